description: An inquiry of the shop becomes an inquiry of the CRM.
from:
  amqp: { queue: shop.inquiries }
accepts: shop
steps:
  - transform: shop-to-crm
  - to: { amqp: { routing_key: crm.inquiries } }
on_error:
  retry: { immediate: 2, delayed: [5s, 1m, 10m] }
