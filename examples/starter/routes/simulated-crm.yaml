description: Logs and discards each inquiry. Delete this route when a real CRM consumes the queue.
from:
  amqp: { queue: crm.inquiries }
accepts: crm#Inquiry
steps:
  - choice:
      - when: .Inquiry.Customer == "00000"
        steps:
          - fail: { reason: '"the CRM does not know this customer"' }
      - otherwise:
          - log: '"the CRM received an inquiry of customer " + .Inquiry.Customer'
