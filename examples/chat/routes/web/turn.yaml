description: A visitor writes in the chat, and the bot answers in their conversation.
from:
  http: { path: /chat/messages, callers: [guest] }
accepts: web/message
ordered_by: $caller.claims.sub
steps:
  - to: { stream: { name: chat, key: $caller.claims.sub, event: visitor } }
  - let: { number: '(.text | capture("(?<digits>[0-9]{1,10})").digits) // null' }
  - choice:
      - when: $number
        steps:
          - id: orders
            call:
              amqp: { routing_key: chat.order-status }
              request: { map: '{ order_id: $number, channel: "web", customer: { id: $caller.claims.sub } }' }
              timeout: 3s
          - transform:
              to: web/reply
              map: |
                if .status == "unknown" then { text: "I cannot find order \($number)." } else
                  (.lines | map("\(.quantity) × \(.text)") | join(", ")) as $lines
                  | (if .promised then " It is promised for \(.promised)." else "" end) as $promise
                  | { text: "Order \($number) is \($lines) for \(.total.amount) \(.total.currency).\($promise)" }
                end
      - otherwise:
          - transform: { to: web/reply, map: '{ text: "Which order do you mean?", buttons: [{ text: "Order 4711" }] }' }
  - to: { stream: { name: chat, key: $caller.claims.sub } }
on_error:
  retry: { delayed: [] }
  breaker: off
  finally:
    - to: { stream: { name: chat, key: $caller.claims.sub, event: visitor } }
    - transform: { to: web/reply, map: '{ text: "Sorry, I cannot reach our order system.", buttons: [{ text }] }' }
    - to: { stream: { name: chat, key: $caller.claims.sub } }
