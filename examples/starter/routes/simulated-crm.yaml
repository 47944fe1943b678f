description: Logs and discards each inquiry. Delete this route when a real CRM consumes the queue.
from:
  amqp: { queue: crm.inquiries }
accepts: crm#Inquiry
steps:
  - log: '"the CRM received an inquiry of customer " + .Inquiry.Customer'
# A sender that asks for a reply gets its inquiry back.
reply: {}
