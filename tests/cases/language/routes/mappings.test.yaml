- name: a request has the schema with all that it refers to
  send: { json: { words: '{ "text": "a" }' } }
  participants:
    asked:
      expect:
        json:
          type: object
          properties: { text: { type: string }, amount: { $ref: "#/$defs/money" }, reply: { $ref: "#" } }
          required: [text]
          additionalProperties: false
          $defs: { money: { type: number, minimum: 0.10 } }
      reply: { json: { answer: b } }
  expect: { reply: { json: { text: b } } }

- name: a variable violates its contract
  send: { json: { said: '{ "text": 1 }' } }
  expect: { outcome: dead_lettered, failure: { type: contract, step: 2-let, path: /text, reason: "`$parsed`" } }

- name: an inline mapping violates its contract
  send: { json: { said: '{ "text": "a" }' } }
  participants: { asked: { reply: { json: { answer: 1 } } } }
  expect: { outcome: dead_lettered, failure: { type: contract, step: 4-transform, path: /text } }
