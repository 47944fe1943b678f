# `severity: page`: messages do not flow, so wake the operator. `severity: ticket`: no message is lost, so it can wait
# until morning.
groups:
  - name: trunkline
    rules:
      - alert: TrunklineDown
        expr: up{job="trunkline"} == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} does not respond. Look at the state and the log of its service."
      - alert: TrunklineNotReady
        expr: max by (job) (trunkline_ready) == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: No instance is ready. /readyz names the routes that are not up, with the reason.
      - alert: TrunklineInstanceNotReady
        expr: trunkline_ready == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} is not ready. Its /readyz names the routes that are not up, with the reason."
      - alert: TrunklineRoutePaused
        expr: trunkline_route_paused == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Route {{ $labels.route }} is paused: its dead letters cannot be published, or the store does not work. /readyz has the reason."
      - alert: TrunklineSourceDown
        expr: max by (route, source) (trunkline_source_up) == 0 and on (route) max by (route) (trunkline_route_up) == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The source {{ $labels.source }} of route {{ $labels.route }} works on no instance. /readyz has the reason."
      - alert: TrunklineSourceRejects
        expr: sum by (route, source) (increase(trunkline_source_items_total{outcome="rejected"}[10m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: "The source {{ $labels.source }} of route {{ $labels.route }} has set items aside. The log has the reasons."
      - alert: TrunklineBrokerBlocked
        expr: trunkline_broker_blocked == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The broker blocks all publishers because of a memory or disk alarm. Free memory or disk space on its nodes.
      # A half-open breaker (1) counts too: it lets a few messages through, and the endpoint still fails.
      - alert: TrunklineBreakerOpen
        expr: trunkline_breaker_state > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.endpoint }}, which route {{ $labels.route }} needs, has failed for 5 minutes. Its messages wait."
      - alert: TrunklineBreakerOpen
        expr: trunkline_breaker_state > 0
        for: 30m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.endpoint }}, which route {{ $labels.route }} needs, has failed for 30 minutes. Its messages wait."
      # The second part finds dead letters from before the first scrape of a new instance.
      - alert: TrunklineDeadLetters
        expr: >-
          sum by (route) (increase(trunkline_route_completed_total{outcome="dead_lettered"}[10m])) > 0
          or sum by (route) (trunkline_route_completed_total{outcome="dead_lettered"}
          unless trunkline_route_completed_total{outcome="dead_lettered"} offset 10m) > 0
        labels: { severity: ticket }
        annotations:
          summary: "Route {{ $labels.route }} has new dead letters. `trunkline dlq list {{ $labels.route }}` shows the reasons."
      - alert: TrunklineManyFail
        expr: >-
          sum by (route) (rate(trunkline_route_completed_total{outcome="dead_lettered"}[10m]))
          / sum by (route) (rate(trunkline_route_completed_total{outcome!="postponed"}[10m])) > 0.05
          and sum by (route) (increase(trunkline_route_completed_total{outcome="dead_lettered"}[10m])) > 10
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the messages of route {{ $labels.route }} become dead letters. A sender, a contract or a participant may have changed."
      - alert: TrunklineStuck
        expr: >-
          sum by (route) (trunkline_route_in_flight_messages) > 0
          and sum by (route) (rate(trunkline_route_completed_total[10m])) == 0
          and sum by (route) (trunkline_route_held_messages) == 0
          unless sum by (route) (trunkline_route_paused) > 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "Route {{ $labels.route }} has messages in flight and completes none. Restart the bus: the broker redelivers them."
      - alert: TrunklineSilent
        expr: >-
          sum by (route) (rate(trunkline_route_received_total[1h])) == 0
          and sum by (route) (rate(trunkline_route_received_total[1h] offset 1w)) > 0.01
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "Route {{ $labels.route }} has received nothing for an hour, unlike a week ago. Ask its senders."
      - alert: TrunklineSlow
        expr: >-
          histogram_quantile(0.99, sum by (route, le) (rate(trunkline_route_duration_seconds_bucket[10m])))
          > 3 * histogram_quantile(0.99, sum by (route, le) (rate(trunkline_route_duration_seconds_bucket[1h] offset 1d)))
          and histogram_quantile(0.99, sum by (route, le) (rate(trunkline_route_duration_seconds_bucket[10m]))) > 0.1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Route {{ $labels.route }} takes {{ $value | humanizeDuration }} for its slowest messages, three times as long as yesterday."
      - alert: TrunklineLateAnswers
        expr: sum by (route) (increase(trunkline_late_answers_total[10m])) > 10
        labels: { severity: ticket }
        annotations:
          summary: "Route {{ $labels.route }} drops responses that arrive too late. The `timeout` of a call is shorter than its participant needs."
      - alert: TrunklineRedelivered
        expr: sum by (route) (increase(trunkline_route_redelivered_total[15m])) > 250
        labels: { severity: ticket }
        annotations:
          summary: "Route {{ $labels.route }} gets the same messages again and again. Look for restarts and lost connections in the log."
      - alert: TrunklineReconnects
        expr: increase(trunkline_route_reconnects_total[15m]) > 5
        labels: { severity: ticket }
        annotations:
          summary: "Route {{ $labels.route }} loses its session again and again. The log line \"route is down\" has the reason."
      - alert: TrunklineRestarts
        expr: changes(process_start_time_seconds{job="trunkline"}[30m]) > 2
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes. The end of its log before each start has the reason."
      - alert: TrunklineStoreFull
        expr: increase(trunkline_store_evicted_total[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: The store of keys is full, and duplicates of older messages are processed again. Raise `store.keys`.
      - alert: TrunklineStreamFull
        expr: sum by (stream) (increase(trunkline_stream_events_total{outcome="refused"}[10m])) > 0
        labels: { severity: page }
        annotations:
          summary: "Stream {{ $labels.stream }} has no room for new events. Raise its `bytes`."
      - alert: TrunklineQueueFillsUp
        expr: max by (route, queue) (trunkline_queue_filled_ratio) > 0.8
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "A queue of route {{ $labels.route }} ({{ $labels.queue }}) is more than 80 % full. A full queue refuses messages; /readyz names it."
