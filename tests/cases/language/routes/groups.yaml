from: { amqp: { queue: groups } }
accepts: note
steps:
  - aggregate: { key: .text, count: 1, timeout: 1m }
  - { id: api, to: { http: { target: api, method: PUT, path: /x } } }
on_error:
  finally: [to: { amqp: { routing_key: sorry }, request: { map: type } }]
