- name: finally gets a failed group
  send: { json: { text: a } }
  participants: { api: { status: 400 } }
  expect: { outcome: dead_lettered, sent: { sorry: { json: array } } }
