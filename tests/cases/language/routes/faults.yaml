from: { amqp: { queue: faults } }
steps:
  - id: api
    call:
      http: { target: api, path: /soap, soap: {} }
      errors: { UnknownOrder: reject, Locked: [transform: { map: $failure.code }] }
reply: {}
