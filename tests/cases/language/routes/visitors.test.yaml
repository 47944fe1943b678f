- name: a visitor cannot write to another conversation
  arrives: { caller: guest, claims: { sub: own } }
  send: { json: { key: other } }
  expect: { outcome: dead_lettered, failure: { type: permission } }
