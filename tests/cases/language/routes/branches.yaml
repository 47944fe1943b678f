from: { amqp: { queue: branches } }
steps:
  - id: pay
    call:
      http: { target: api, method: POST, path: /pay }
      errors: { 409: [{ id: declined, to: { amqp: { routing_key: mail }, request: { map: $failure.body } } }] }
  - id: list
    call:
      http: { target: api, method: GET, path: /orders, next_page: .body.next }
      errors: { 404: [] }
  - { id: done, to: { amqp: { routing_key: mail }, request: { map: '"done"' } } }
on_error: { retry: { immediate: 0, delayed: [5s] } }
