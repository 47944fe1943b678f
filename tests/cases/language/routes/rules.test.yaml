- name: null leaves the decision to the status
  send: { json: { chat: 1, url: 'https://ruled.example.com/a?b=c#d' } }
  participants: { plain: { expect: { request: 'POST https://ruled.example.com/a?b=c' }, reply: { json: {} } } }
  expect: { outcome: delivered }

- name: the rule accepts a status
  send: { json: { chat: 1, url: /a } }
  participants: { plain: { status: 404 } }
  expect: { outcome: delivered }

- name: the rule reads a wait
  send: { json: { chat: 1, url: /a } }
  participants: { plain: [{ status: 429, reply: { json: { wait: 30 } } }, {}] }
  expect: { delays: [1m] }

- name: the rule explains an answer that the step refuses
  send: { json: { chat: 1, strict: true } }
  participants: { strict: { reply: { json: { ok: false, error: no channel } } } }
  expect: { outcome: dead_lettered, failure: { reason: "ruled reports: no channel" } }

- name: the rule cannot accept an answer that the step refuses
  send: { json: { chat: 1, strict: true } }
  participants: { strict: { status: 404, reply: { json: {} } } }
  expect: { outcome: dead_lettered }

- name: a refused token uses up no retries
  send: { json: { chat: 1, url: /a } }
  participants: { plain: [{ status: 401 }, { status: 401 }, { status: 401 }, {}] }
  expect: { delays: [30s, 30s, 30s] }

- name: a longer wait in the header wins
  send: { json: { chat: 1, url: /a } }
  participants: { plain: [{ status: 429, reply: { json: { wait: 1 }, headers: { retry-after: "40" } } }, {}] }
  expect: { delays: [1m] }
