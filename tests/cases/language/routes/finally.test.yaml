- name: the steps run once after the last retry
  send: { json: { text: a } }
  participants: { api: { status: 503, reply: { text: busy } } }
  expect:
    outcome: dead_lettered
    attempts: 4
    sent: { sorry: { json: [a, participant, 503, busy] } }
    dead_letter: { json: { text: a }, headers: { trunkline-failure-finally: null } }

- name: a retry that succeeds needs no apology
  send: { json: { text: a } }
  participants: { api: [{ status: 503 }, { status: 503 }, {}] }
  expect: { sent: { api: {} } }

- name: an invalid document is null
  send: { json: { text: 1 } }
  expect: { outcome: dead_lettered, sent: { sorry: { json: [null, contract, null, null] } } }

- name: the steps are retried
  send: { json: { text: a } }
  participants: { api: { status: 400 }, sorry: [{ fail: nack }, {}] }
  expect: { outcome: dead_lettered, dead_letter: { headers: { trunkline-failure-finally: null } } }

- name: failed steps keep the dead letter and its reason
  send: { json: { text: a } }
  participants: { api: { status: 400 }, sorry: { fail: unroutable } }
  expect: { outcome: dead_lettered, failure: { type: participant, step: api }, sent: {} }
