- name: the error reply of another route has a status and a body
  send: { json: {} }
  participants:
    other: { reply: { json: { detail: gone }, headers: { trunkline-error: gone, trunkline-failure-status: "404" } } }
  expect: { reply: { json: [participant, gone] } }

- name: a failure that no condition matches is retried
  send: { json: {} }
  participants: { other: { fail: timeout } }
  expect: { outcome: dead_lettered, attempts: 3 }
