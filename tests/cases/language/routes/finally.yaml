from: { amqp: { queue: finally } }
accepts: note
steps:
  - transform: { map: '{ changed: true }' }
  - id: api
    to: { http: { target: api, method: PUT, path: /x } }
on_error:
  retry: { immediate: 1, delayed: [5s] }
  finally:
    - to: { amqp: { routing_key: sorry }, request: { map: '[.text, $failure.type, $failure.status, $failure.body]' } }
