- name: an expected status takes its branch
  send: { json: { key: k } }
  participants: { api: { status: 404, reply: { json: { why: gone } } } }
  expect: { reply: { json: [404, { why: gone }, api, null] }, sent: { audit: {} } }

- name: a rejection sends and saves nothing else
  send: { json: { key: k }, properties: { message_id: m } }
  participants: { api: { status: 409, reply: { text: too late } } }
  expect:
    outcome: rejected
    sent: {}
    state: { seen: { k: null } }
    reply:
      json: { type: "urn:trunkline:problem:rejected", title: The request was rejected, status: 409, detail: too late, message_id: m }

- name: a rejected key can be used again
  before: [{ json: { key: k } }]
  send: { json: { key: k } }
  participants: { api: [{ before: true, status: 400 }, { reply: { json: 1 } }] }
  expect: { reply: { json: 1 } }

- name: a rejection without a sender is a dead letter
  send: { json: { key: k }, properties: { reply_to: null } }
  participants: { api: { status: 400 } }
  expect: { outcome: dead_lettered, failure: { type: rejected, step: api } }

- name: a refused login is not the mistake of the sender
  send: { json: { key: k } }
  participants: { api: { status: 403 } }
  expect: { outcome: dead_lettered, failure: { type: participant } }

- name: a busy target is retried
  send: { json: { key: k } }
  participants: { api: [{ status: 429 }, { reply: { json: 1 } }] }
  expect: { attempts: 2, reply: { json: 1 } }
