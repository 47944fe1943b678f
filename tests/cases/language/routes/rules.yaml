from: { amqp: { queue: rules } }
steps:
  - throttle: { messages: 1, per: 1s, key: .chat }
  - choice:
      - when: .strict
        steps: [{ id: strict, to: { http: { target: ruled, path: /x, success: .body.done } } }]
      - otherwise: [{ id: plain, to: { http: { target: ruled, url_from: .url } } }]
on_error: { retry: { immediate: 0, delayed: [5s, 1m] } }
