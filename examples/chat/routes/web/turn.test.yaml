- name: an order is looked up
  arrives: { caller: guest, claims: { sub: v1 } }
  send: { json: { id: "1", text: "Where is 4711?" } }
  participants:
    orders:
      expect: { json: { order_id: "4711", channel: web, customer: { id: v1 } } }
      reply: { json: { order_id: "0000004711", status: unknown } }
  expect:
    sent:
      stream chat:
        - { arguments: { key: v1, event: visitor }, json: { id: "1", text: "Where is 4711?" } }
        - { arguments: { key: v1, event: message }, json: { text: I cannot find order 4711. } }

- name: the bot apologizes if the order system is silent
  arrives: { caller: guest, claims: { sub: v1 } }
  send: { json: { id: "1", text: "4711" } }
  participants:
    orders: { fail: timeout }
  expect:
    outcome: dead_lettered
    sent:
      stream chat:
        - json: { id: "1", text: "4711" }
        - json: { text: "Sorry, I cannot reach our order system.", buttons: [{ text: "4711" }] }
