from: { schedule: { every: 5m } }
steps:
  - state: { load: cursors, key: '"orders"' }
  - call: { amqp: { routing_key: shop.orders } }
  - state: { save: .last }
  - to: { amqp: { routing_key: erp.orders } }
