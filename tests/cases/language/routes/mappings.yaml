from: { amqp: { queue: mappings } }
steps:
  - normalize:
      to: note
      inputs: [{ when: .words, transform: { map: '{ text: .words }' } }, { transform: { map: '{ text: .said }' } }]
  - let: { parsed: { value: '.text | fromjson', contract: note } }
  - call: { amqp: { routing_key: asked }, request: { map: 'schema("note")' } }
  - transform: { map: '{ text: .answer }', to: note }
reply: { contract: note }
