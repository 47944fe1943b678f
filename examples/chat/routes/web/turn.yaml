description: A visitor writes in the chat, and the bot answers in their conversation.
from:
  http: { path: /chat/messages, callers: [guest] }
accepts: web/message
steps:
  - to: { stream: { name: chat, key: $caller.claims.sub, event: visitor } }
  - choice:
      - when: .text | test("[0-9]")
        steps:
          - try:
              steps:
                - transform: web/question
                - id: orders
                  call: { amqp: { routing_key: chat.order-status }, timeout: 3s, accepts: web/orders#/$defs/status }
                - transform: web/answer
              catch:
                - steps: [transform: web/apology]
      - otherwise: [transform: web/help]
  - to: { stream: { name: chat, key: $caller.claims.sub } }
