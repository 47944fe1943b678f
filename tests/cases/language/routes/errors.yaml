from: { amqp: { queue: errors } }
steps:
  - idempotent: { key: .key }
  - state: { put: seen, key: .key, value: 'true' }
  - to: { amqp: { routing_key: audit } }
  - id: api
    call:
      http: { target: api, method: GET, path: /x }
      into: found
      errors:
        404: [let: { note: '[$failure.status, $failure.body, $failure.step, $found]' }]
        4xx: reject
  - transform: { map: '$note // $found' }
reply: {}
