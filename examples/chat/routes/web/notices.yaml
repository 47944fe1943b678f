description: A shipment notice appears in the conversation of its customer.
from:
  amqp:
    queue: web.notices
    bindings: [{ exchange: chat, routing_key: notify.web }]
accepts: web/orders#/$defs/notice
steps:
  - set: { headers: { customer: .customer } }
  - transform: web/notice
  - to: { stream: { name: chat, key: $headers.customer } }
