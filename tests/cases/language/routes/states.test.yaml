- name: three states are saved once despite a retry
  state: { chat: { c: { text: old } }, count: { u: 4 }, last: { u: other } }
  send: { json: { chat: c, user: u, text: new } }
  participants: { out: [{ fail: nack }, {}] }
  expect:
    attempts: 2
    sent: { out: { json: [old, 4] } }
    state: { chat: { c: { text: new } }, count: { u: 5 }, last: { u: c } }

- name: an invalid new state saves none
  send: { json: { chat: c, user: u, text: 1 } }
  expect:
    outcome: dead_lettered
    failure: { type: contract, reason: the new state }
    state: { chat: { c: null }, count: { u: null }, last: { u: null } }

- name: an invalid stored state is not used
  state: { chat: { c: { txet: old } } }
  send: { json: { chat: c, user: u, text: new } }
  expect: { outcome: dead_lettered, failure: { type: contract, step: 1-state, reason: "the stored state `chat`" } }
