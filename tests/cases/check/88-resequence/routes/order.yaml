description: Orders go to the ERP in the order of their numbers.
from:
  amqp: { queue: shop.orders }
accepts: shop/order
steps:
  - call: { amqp: { routing_key: prices }, accepts: shop/order }
  - resequence: { key: .number, number: 7, timeout: 30 days, limit: 5000, keep: 1w }
  - transform: order-to-erp
  - to: { amqp: { exchange: erp, routing_key: order.create } }
