# When the alerts of deploy/alerts.yml fire, and when they do not: `promtool test rules minutes.yml days.yml`.
rule_files: [../../../deploy/alerts.yml]
evaluation_interval: 15s
tests:
  - name: an instance that is down, and one that is not ready
    interval: 15s
    input_series:
      - { series: 'up{job="trunkline",instance="a"}', values: '1x4 0x60' }
      - { series: 'up{job="trunkline",instance="b"}', values: '1x64' }
      - { series: 'trunkline_ready{job="trunkline",instance="b"}', values: '1x4 0x60' }
      - { series: 'trunkline_ready{job="trunkline",instance="c"}', values: '1x64' }
    alert_rule_test:
      - { eval_time: 2m, alertname: TrunklineDown, exp_alerts: [] }
      - eval_time: 4m
        alertname: TrunklineDown
        exp_alerts:
          - exp_labels: { severity: page, job: trunkline, instance: a }
            exp_annotations: { summary: a does not respond. Look at the state and the log of its service. }
      - { eval_time: 15m, alertname: TrunklineNotReady, exp_alerts: [] }
      - { eval_time: 5m, alertname: TrunklineInstanceNotReady, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrunklineInstanceNotReady
        exp_alerts:
          - exp_labels: { severity: ticket, job: trunkline, instance: b }
            exp_annotations:
              summary: b is not ready. Its /readyz names the routes that are not up, with the reason.
  - name: no instance is ready
    interval: 15s
    input_series:
      - { series: 'trunkline_ready{job="trunkline",instance="a"}', values: '1x4 0x20' }
      - { series: 'trunkline_ready{job="trunkline",instance="b"}', values: '0x24' }
    alert_rule_test:
      - { eval_time: 2m, alertname: TrunklineNotReady, exp_alerts: [] }
      - eval_time: 4m
        alertname: TrunklineNotReady
        exp_alerts:
          - exp_labels: { severity: page, job: trunkline }
            exp_annotations:
              summary: No instance is ready. /readyz names the routes that are not up, with the reason.
  - name: what stops messages
    interval: 15s
    input_series:
      - { series: 'trunkline_route_paused{route="a"}', values: '0x4 1x20' }
      - { series: 'trunkline_route_paused{route="b"}', values: '0x24' }
      - { series: 'trunkline_broker_blocked{adapter="amqp"}', values: '0x4 1x20' }
    alert_rule_test:
      - { eval_time: 90s, alertname: TrunklineRoutePaused, exp_alerts: [] }
      - eval_time: 3m
        alertname: TrunklineRoutePaused
        exp_alerts:
          - exp_labels: { severity: page, route: a }
            exp_annotations:
              summary: "Route a is paused: its dead letters cannot be published, or the store does not work. /readyz has the reason."
      - { eval_time: 90s, alertname: TrunklineBrokerBlocked, exp_alerts: [] }
      - eval_time: 3m
        alertname: TrunklineBrokerBlocked
        exp_alerts:
          - exp_labels: { severity: page, adapter: amqp }
            exp_annotations:
              summary: The broker blocks all publishers because of a memory or disk alarm. Free memory or disk space on its nodes.
  - name: a breaker whose trials are scraped now and then
    interval: 15s
    input_series:
      - { series: 'trunkline_breaker_state{route="a",endpoint="erp"}', values: '0x4 2 2 2 1 2 2 2 1 2 2 2 1 2 2 2 1 2 2 2 1 2 2 2 1 2x120' }
      - { series: 'trunkline_breaker_state{route="a",endpoint="crm"}', values: '0x4 2x10 0x130' }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrunklineBreakerOpen, exp_alerts: [] }
      - eval_time: 7m
        alertname: TrunklineBreakerOpen
        exp_alerts:
          - exp_labels: { severity: ticket, route: a, endpoint: erp }
            exp_annotations: { summary: "erp, which route a needs, has failed for 5 minutes. Its messages wait." }
      - eval_time: 32m
        alertname: TrunklineBreakerOpen
        exp_alerts:
          - exp_labels: { severity: ticket, route: a, endpoint: erp }
            exp_annotations: { summary: "erp, which route a needs, has failed for 5 minutes. Its messages wait." }
          - exp_labels: { severity: page, route: a, endpoint: erp }
            exp_annotations: { summary: "erp, which route a needs, has failed for 30 minutes. Its messages wait." }
  - name: the first dead letter, after the first scrape and before it
    interval: 15s
    input_series:
      - { series: 'trunkline_route_completed_total{route="a",outcome="dead_lettered",instance="a"}', values: '0x20 1x100' }
      - { series: 'trunkline_route_completed_total{route="b",outcome="dead_lettered",instance="a"}', values: '7x120' }
      - { series: 'trunkline_route_completed_total{route="b",outcome="dead_lettered",instance="b"}', values: '_x79 1x41' }
    alert_rule_test:
      - { eval_time: 16m, alertname: TrunklineDeadLetters, exp_alerts: [] }
      - eval_time: 6m
        alertname: TrunklineDeadLetters
        exp_alerts:
          - exp_labels: { severity: ticket, route: a }
            exp_annotations: { summary: "Route a has new dead letters. `trunkline dlq list a` shows the reasons." }
          - exp_labels: { severity: ticket, route: b }
            exp_annotations: { summary: "Route b has new dead letters. `trunkline dlq list b` shows the reasons." }
      - eval_time: 21m
        alertname: TrunklineDeadLetters
        exp_alerts:
          - exp_labels: { severity: ticket, route: b }
            exp_annotations: { summary: "Route b has new dead letters. `trunkline dlq list b` shows the reasons." }
  - name: many messages fail, and one of few
    interval: 1m
    input_series:
      - { series: 'trunkline_route_completed_total{route="a",outcome="dead_lettered"}', values: '0+10x30' }
      - { series: 'trunkline_route_completed_total{route="a",outcome="delivered"}', values: '0+90x30' }
      - { series: 'trunkline_route_completed_total{route="b",outcome="dead_lettered"}', values: '0x10 1x20' }
      - { series: 'trunkline_route_completed_total{route="b",outcome="delivered"}', values: '0x30' }
      - { series: 'trunkline_route_completed_total{route="c",outcome="dead_lettered"}', values: '0+10x30' }
      - { series: 'trunkline_route_completed_total{route="c",outcome="delivered"}', values: '0+990x30' }
    alert_rule_test:
      - eval_time: 20m
        alertname: TrunklineManyFail
        exp_alerts:
          - exp_labels: { severity: page, route: a }
            exp_annotations:
              summary: 10% of the messages of route a become dead letters. A sender, a contract or a participant may have changed.
  - name: messages in flight that hang, wait, or are paused
    interval: 1m
    input_series:
      - { series: 'trunkline_route_in_flight_messages{route="a"}', values: '5x60' }
      - { series: 'trunkline_route_held_messages{route="a"}', values: '0x60' }
      - { series: 'trunkline_route_paused{route="a"}', values: '0x60' }
      - { series: 'trunkline_route_completed_total{route="a",outcome="delivered"}', values: '0+10x10 100x50' }
      - { series: 'trunkline_route_in_flight_messages{route="b"}', values: '5x60' }
      - { series: 'trunkline_route_held_messages{route="b"}', values: '5x60' }
      - { series: 'trunkline_route_completed_total{route="b",outcome="delivered"}', values: '0x60' }
      - { series: 'trunkline_route_in_flight_messages{route="c"}', values: '5x60' }
      - { series: 'trunkline_route_held_messages{route="c"}', values: '0x60' }
      - { series: 'trunkline_route_paused{route="c"}', values: '1x60' }
      - { series: 'trunkline_route_completed_total{route="c",outcome="delivered"}', values: '0x60' }
      - { series: 'trunkline_route_in_flight_messages{route="d"}', values: '0x60' }
      - { series: 'trunkline_route_held_messages{route="d"}', values: '0x60' }
      - { series: 'trunkline_route_completed_total{route="d",outcome="delivered"}', values: '0x60' }
    alert_rule_test:
      - { eval_time: 15m, alertname: TrunklineStuck, exp_alerts: [] }
      - eval_time: 40m
        alertname: TrunklineStuck
        exp_alerts:
          - exp_labels: { severity: page, route: a }
            exp_annotations:
              summary: "Route a has messages in flight and completes none. Restart the bus: the broker redelivers them."
  - name: responses that are late, messages that come again, sessions and processes that end
    interval: 1m
    input_series:
      - { series: 'trunkline_late_answers_total{route="a"}', values: '0+2x30' }
      - { series: 'trunkline_late_answers_total{route="b"}', values: '0x10 3x20' }
      - { series: 'trunkline_route_redelivered_total{route="a"}', values: '0+30x30' }
      - { series: 'trunkline_route_redelivered_total{route="b"}', values: '0x10 250x20' }
      - { series: 'trunkline_route_reconnects_total{route="a"}', values: '0+1x30' }
      - { series: 'trunkline_route_reconnects_total{route="b"}', values: '0x10 1x20' }
      - { series: 'process_start_time_seconds{job="trunkline",instance="a"}', values: '1x5 2x5 3x5 4x15' }
      - { series: 'process_start_time_seconds{job="trunkline",instance="b"}', values: '1x5 2x25' }
      - { series: 'trunkline_store_evicted_total{instance="a"}', values: '0x10 5x20' }
      - { series: 'trunkline_store_evicted_total{instance="b"}', values: '0x30' }
    alert_rule_test:
      - eval_time: 20m
        alertname: TrunklineLateAnswers
        exp_alerts:
          - exp_labels: { severity: ticket, route: a }
            exp_annotations:
              summary: Route a drops responses that arrive too late. The `timeout` of a call is shorter than its participant needs.
      - eval_time: 20m
        alertname: TrunklineRedelivered
        exp_alerts:
          - exp_labels: { severity: ticket, route: a }
            exp_annotations:
              summary: Route a gets the same messages again and again. Look for restarts and lost connections in the log.
      - eval_time: 20m
        alertname: TrunklineReconnects
        exp_alerts:
          - exp_labels: { severity: ticket, route: a }
            exp_annotations:
              summary: Route a loses its session again and again. The log line "route is down" has the reason.
      - eval_time: 20m
        alertname: TrunklineRestarts
        exp_alerts:
          - exp_labels: { severity: ticket, job: trunkline, instance: a }
            exp_annotations:
              summary: a has restarted 3 times in 30 minutes. The end of its log before each start has the reason.
      - eval_time: 20m
        alertname: TrunklineStoreFull
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a }
            exp_annotations:
              summary: The store of keys is full, and duplicates of older messages are processed again. Raise `store.keys`.
  - name: a queue that fills up, seen by two instances
    interval: 15s
    input_series:
      - { series: 'trunkline_queue_filled_ratio{instance="a",route="a",queue="source"}', values: '0.1x4 0.85x40' }
      - { series: 'trunkline_queue_filled_ratio{instance="b",route="a",queue="source"}', values: '0.1x4 0.84x40' }
      - { series: 'trunkline_queue_filled_ratio{instance="a",route="b",queue="dead_letters"}', values: '0.7x44' }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrunklineQueueFillsUp, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrunklineQueueFillsUp
        exp_alerts:
          - exp_labels: { severity: ticket, route: a, queue: source }
            exp_annotations:
              summary: "A queue of route a (source) is more than 80 % full. A full queue refuses messages; /readyz names it."
  - name: sources
    interval: 1m
    input_series:
      - { series: 'trunkline_route_up{route="a"}', values: 1x20 }
      - { series: 'trunkline_route_up{route="b"}', values: 1x20 }
      - { series: 'trunkline_route_up{route="removed"}', values: 0x20 }
      - { series: 'trunkline_source_up{route="removed",source="file",instance="1"}', values: 0x20 }
      - { series: 'trunkline_source_up{route="a",source="file",instance="1"}', values: 0x20 }
      - { series: 'trunkline_source_up{route="b",source="file",instance="1"}', values: 0x20 }
      - { series: 'trunkline_source_up{route="b",source="file",instance="2"}', values: 1x20 }
      - { series: 'trunkline_source_items_total{route="a",source="file",outcome="published"}', values: 0+1x20 }
      - { series: 'trunkline_source_items_total{route="b",source="file",outcome="rejected"}', values: 0x5 1x15 }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrunklineSourceDown, exp_alerts: [] }
      - { eval_time: 4m, alertname: TrunklineSourceRejects, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrunklineSourceDown
        exp_alerts:
          - exp_labels: { severity: page, route: a, source: file }
            exp_annotations: { summary: The source file of route a works on no instance. /readyz has the reason. }
      - eval_time: 8m
        alertname: TrunklineSourceRejects
        exp_alerts:
          - exp_labels: { severity: ticket, route: b, source: file }
            exp_annotations: { summary: The source file of route b has set items aside. The log has the reasons. }

  - name: a stream without room
    interval: 1m
    input_series:
      - { series: 'trunkline_stream_events_total{stream="a",outcome="stored"}', values: 0+1x20 }
      - { series: 'trunkline_stream_events_total{stream="b",outcome="refused"}', values: 0x5 1x15 }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrunklineStreamFull, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrunklineStreamFull
        exp_alerts:
          - exp_labels: { severity: page, stream: b }
            exp_annotations: { summary: "Stream b has no room for new events. Raise its `bytes`." }
