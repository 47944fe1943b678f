description: A shipment notice appears in the conversation of its customer.
from:
  amqp:
    queue: web.notices
    bindings: [{ exchange: chat, routing_key: notify.web }]
steps:
  - to:
      stream: { name: chat, key: .customer }
      request:
        to: web/reply
        map: |
          { text,
            links: [ .parcels[] | {
              text: "Track with \(.carrier)",
              url: "https://tracking.example/\(.carrier | ascii_downcase | @uri)/\(.tracking | @uri)" } ] }
