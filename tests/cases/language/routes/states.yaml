from: { amqp: { queue: states } }
steps:
  - state: { load: chat, key: .chat, contract: note }
  - state: { load: count, key: .user, into: count }
  - state: { save: '{ text: .text }' }
  - state: { save: '($count // 0) + 1', into: count }
  - state: { put: last, key: .user, value: .chat, keep: 90d }
  - to: { amqp: { routing_key: out }, request: { map: '[$state.text, $count]' } }
