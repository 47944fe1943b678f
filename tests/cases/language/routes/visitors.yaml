from: { http: { path: /messages, callers: [guest] } }
steps:
  - to: { stream: { name: chat, key: .key } }
