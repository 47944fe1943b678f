from: { amqp: { queue: catch } }
steps:
  - try:
      steps:
        - let: { lost: '1' }
        - call: { amqp: { routing_key: other } }
      catch:
        - when: $failure.status == 404
          steps: [transform: { map: '[$failure.type, $failure.body.detail]' }]
reply: {}
