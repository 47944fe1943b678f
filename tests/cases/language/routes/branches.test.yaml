- name: a retry takes the same branch without a new request
  send: { json: {} }
  participants:
    pay: { status: 409, reply: { json: { why: limit } } }
    list: [{ status: 503 }, { status: 404 }]
  expect: { attempts: 2, sent: { done: { json: done }, declined: { json: { why: limit } } } }

- name: a missing later page is a failure
  send: { json: {} }
  participants:
    pay: { reply: { json: {} } }
    list: [{ reply: { json: { next: "/orders?page=2" } } }, { status: 404 }]
  expect: { outcome: dead_lettered, failure: { step: list } }
