from: { amqp: { queue: variables } }
accepts: note
steps:
  - let: { author: $headers.author, rounds: 0, exact: 1.50, copy: { value: ., contract: note }, first: $copy.text }
  - transform: signed
  - choice:
      - when: $values.is_open or .amount > 100
        steps: [let: { large: 'true' }]
  - loop:
      while: $rounds < 3
      at_most: 5
      steps: [let: { rounds: $rounds + 1 }]
  - split:
      by: '[.]'
      steps:
        - let: { first: '"\($first) in a part"' }
        - to: { amqp: { routing_key: parts }, request: { map: $first } }
  - to:
      - { amqp: { exchange: authors, routing_key_from: '"out-\($author)"' }, request: { map: '[$first, $large, $rounds, $exact, $values.texts.hello, $values.no?]' } }
      - amqp: { routing_key: out }
