# `promtool test rules integration/extensions/prometheus/rules.test.yaml`
rule_files:
  - ../../../packages/management/prometheus/rollcall.rules.yaml
evaluation_interval: 30s
tests:
  - name: a node that is not up for two minutes
    interval: 30s
    input_series:
      - series: rollcall_node_up{system="shop", address="a:1"}
        values: 1 0 0 0 0 0 0
      - series: rollcall_node_up{system="shop", address="b:1"}
        values: 1 0 0 0 1 1 1
    alert_rule_test:
      - eval_time: 2m
        alertname: RollcallNodeNotUp
      - eval_time: 3m
        alertname: RollcallNodeNotUp
        exp_alerts:
          - exp_labels: { system: shop, address: "a:1", severity: critical }
            exp_annotations:
              summary: a:1 is not an up member of shop.
              description: "`rollcall explain a:1` says why. If its situation is DOWN, restart the process."
              runbook_url: docs/reference/metrics.md#rollcallnodenotup

  - name: two sides of a split, and a member that is down already
    interval: 30s
    input_series:
      - series: rollcall_node_leader{system="shop", address="a:1"}
        values: 1x10
      - series: rollcall_node_leader{system="shop", address="b:1"}
        values: 0 0 1x8
      - series: rollcall_members{system="shop", address="a:1", status="up", reachability="unreachable"}
        values: 0 0 1x8
      - series: rollcall_members{system="shop", address="b:1", status="down", reachability="unreachable"}
        values: 1x10
    promql_expr_test:
      - expr: ALERTS{alertname=~"RollcallSplit|RollcallMemberUnreachable", alertstate="firing"}
        eval_time: 1m
      - expr: count by (alertname, address) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="RollcallSplit"}'
            value: 1
          - labels: '{alertname="RollcallMemberUnreachable", address="a:1"}'
            value: 1

  - name: two machines with a cluster each, whose nodes have the same addresses
    interval: 30s
    input_series:
      - series: system:rollcall_members:expected{system="shop"}
        values: 4x30
      - series: rollcall_members{system="shop", instance="a", address="127.0.0.1:1", status="up", reachability="reachable"}
        values: 2x30
      - series: rollcall_members{system="shop", instance="b", address="127.0.0.1:1", status="up", reachability="reachable"}
        values: 2x30
    alert_rule_test:
      - eval_time: 4m
        alertname: RollcallTooFewMembers
      - eval_time: 5m
        alertname: RollcallTooFewMembers
        exp_alerts:
          - exp_labels: { system: shop, severity: warning }
            exp_annotations:
              summary: The largest cluster of shop has 2 members, which is fewer than expected.
              description: "Start the missing nodes. If they run, compare `rollcall members` and `rollcall discover` on their machines."
              runbook_url: docs/reference/metrics.md#rollcalltoofewmembers

  - name: a system that has lost a member, and one of which no node reports
    interval: 30s
    input_series:
      - series: system:rollcall_members:expected{system="shop"}
        values: 4x30
      - series: rollcall_members{system="shop", instance="a", address="a:1", status="up", reachability="reachable"}
        values: 4 3x29
      - series: system:rollcall_members:expected{system="mail"}
        values: 4x30
    promql_expr_test:
      - expr: count by (system) (ALERTS{alertname="RollcallTooFewMembers", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - labels: '{system="mail"}'
            value: 1
      - expr: count by (system) (ALERTS{alertname="RollcallTooFewMembers", alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - labels: '{system="mail"}'
            value: 1
          - labels: '{system="shop"}'
            value: 1

  - name: a rolling restart, a larger cluster than expected, and a system without an expected size
    interval: 30s
    input_series:
      - series: system:rollcall_members:expected{system="shop"}
        values: 4x30
      - series: rollcall_members{system="shop", instance="a", address="a:1", status="up", reachability="reachable"}
        values: 4 3 3 4 3 3 3 4 3 3 4 3 3 4x17
      - series: system:rollcall_members:expected{system="mail"}
        values: 4x30
      - series: rollcall_members{system="mail", instance="b", address="b:1", status="up", reachability="reachable"}
        values: 5x30
      - series: rollcall_members{system="chat", instance="c", address="c:1", status="up", reachability="reachable"}
        values: 1x30
    promql_expr_test:
      - expr: count_over_time(ALERTS[15m])
        eval_time: 15m

  - name: no leader, no singleton, and a registry that is away
    interval: 30s
    input_series:
      - series: rollcall_node_leader{system="shop", address="a:1"}
        values: 0x20
      - series: rollcall_singletons_without_instance{system="shop", address="a:1"}
        values: 1x20
      - series: rollcall_discovery_state{system="shop", address="a:1", state="retrying"}
        values: 1x20
      - series: rollcall_discovery_state{system="shop", address="a:1", state="live"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="RollcallNoLeader"}'
            value: 1
          - labels: '{alertname="RollcallSingletonMissing"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname="RollcallDiscoveryFailing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="RollcallDiscoveryFailing"}'
            value: 1

  - name: a node without the secret, whose first attempt is the first rejection
    interval: 30s
    input_series:
      - series: rollcall_handshake_rejections_total{system="shop", address="a:1", code="UNAUTHENTICATED"}
        values: 0 0 1x60
      - series: rollcall_handshake_rejections_total{system="shop", address="a:1", code="NODE_LEAVING"}
        values: 0 0 1x60
    promql_expr_test:
      - expr: count by (code) (ALERTS{alertname="RollcallNodesRefused", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{code="UNAUTHENTICATED"}'
            value: 1
      - expr: ALERTS{alertname="RollcallNodesRefused"}
        eval_time: 20m

  - name: calls that fail, time out and wait, and dropped frames
    interval: 30s
    input_series:
      - series: rollcall_call_outcomes_total{system="shop", address="a:1", actor_class="Clerk", method="place", outcome="ok"}
        values: 0+90x40
      - series: rollcall_call_outcomes_total{system="shop", address="a:1", actor_class="Clerk", method="place", outcome="TIMED_OUT"}
        values: 0+10x40
      - series: rollcall_call_outcomes_total{system="shop", address="a:1", actor_class="Clerk", method="count", outcome="ok"}
        values: 0+90x40
      - series: rollcall_call_outcomes_total{system="shop", address="a:1", actor_class="Clerk", method="count", outcome="TIMED_OUT"}
        values: 0+1x40
      - series: rollcall_outgoing_call_errors_total{system="shop", address="a:1", code="TIMED_OUT"}
        values: 0+1x40
      - series: rollcall_outgoing_call_errors_total{system="shop", address="b:1", code="NODE_DOWN"}
        values: 0+1x40
      - series: rollcall_waiting_calls{system="shop", address="a:1", actor_class="Clerk"}
        values: 1001x40
      - series: rollcall_dropped_total{system="shop", address="a:1", kind="frames"}
        values: 0+1x40
      - series: rollcall_dropped_total{system="shop", address="a:1", kind="log_lines"}
        values: 0+1x40
    alert_rule_test:
      - eval_time: 15m
        alertname: RollcallCallsFailing
        exp_alerts:
          - exp_labels: { system: shop, actor_class: Clerk, method: place, severity: warning }
            exp_annotations:
              summary: 10% of the calls to Clerk.place fail.
              description: "`rollcall explain` says why, and `rollcall keys` for which keys."
              runbook_url: docs/reference/metrics.md#rollcallcallsfailing
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="RollcallCallsFailing"}'
            value: 1
          - labels: '{alertname="RollcallCallsTimingOut"}'
            value: 1
          - labels: '{alertname="RollcallCallsWaiting"}'
            value: 1
          - labels: '{alertname="RollcallFramesDropped"}'
            value: 1

  - name: a blocked event loop, whichever metrics the application has
    interval: 30s
    input_series:
      - series: rollcall_event_loop_delay_seconds{system="shop", address="a:1", quantile="0.99", job="shop", instance="a:2"}
        values: 0.2x20
      - series: rollcall_event_loop_delay_seconds{system="shop", address="a:1", quantile="1", job="shop", instance="a:2"}
        values: 0.3x20
      - series: rollcall_node_up{system="shop", address="a:1", job="shop", instance="a:2"}
        values: 1x20
      - series: rollcall_node_up{system="shop", address="b:1", job="shop", instance="b:2"}
        values: 1x20
      - series: nodejs_eventloop_lag_p99_seconds{job="shop", instance="b:2"}
        values: 0.2x20
      - series: nodejs_eventloop_lag_p99_seconds{job="other", instance="c:2"}
        values: 0.2x20
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="RollcallEventLoopBlocked", alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{instance="a:2"}'
            value: 1
          - labels: '{instance="b:2"}'
            value: 1

  - name: a certificate that expires within three days, and one that does not
    interval: 30s
    input_series:
      - series: rollcall_certificate_expiry_timestamp_seconds{system="shop", address="a:1"}
        values: 172800x40
      - series: rollcall_certificate_expiry_timestamp_seconds{system="shop", address="b:1"}
        values: 864000x40
    promql_expr_test:
      - expr: count by (address) (ALERTS{alertname="RollcallCertificateExpires", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{address="a:1"}'
            value: 1

  - name: a CA that expires and TLS files that stay unusable, and a node whose files are replaced one by one
    interval: 30s
    input_series:
      - series: rollcall_ca_expiry_timestamp_seconds{system="shop", address="a:1"}
        values: 864000x40
      - series: rollcall_ca_expiry_timestamp_seconds{system="shop", address="b:1"}
        values: 8640000x40
      - series: rollcall_tls_problems{system="shop", address="a:1"}
        values: 1x40
      - series: rollcall_tls_problems{system="shop", address="b:1"}
        values: 0x27 1x3 0x8
    promql_expr_test:
      - expr: count by (alertname, address) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="RollcallCaExpires", address="a:1"}'
            value: 1
          - labels: '{alertname="RollcallTlsFilesUnusable", address="a:1"}'
            value: 1

  - name: a rolling restart, whose passing states the scrapes happen to see
    interval: 30s
    input_series:
      - series: rollcall_node_up{system="shop", address="a:1", job="shop", instance="a:2"}
        values: 1 1 1 0 stale _ _ _
      - series: rollcall_node_up{system="shop", address="b:1", job="shop", instance="b:2"}
        values: _ _ _ 0 1 1 1 1
      - series: rollcall_node_leader{system="shop", address="a:1"}
        values: 1 1 1 0 stale _ _ _
      - series: rollcall_node_leader{system="shop", address="b:1"}
        values: _ _ _ 0 1 1 1 1
      - series: rollcall_node_leader{system="shop", address="c:1"}
        values: 0 0 1 0 0 1 0 0
      - series: rollcall_singletons_without_instance{system="shop", address="b:1"}
        values: _ _ _ 1 0 1 0 0
      - series: nodejs_eventloop_lag_p99_seconds{job="shop", instance="b:2"}
        values: _ _ _ 0.5 0 0 0 0
      - series: rollcall_dropped_total{system="shop", address="c:1", kind="undelivered_frames"}
        values: 0+1x7
      - series: rollcall_call_outcomes_total{system="shop", address="c:1", actor_class="Auction", method="bid", outcome="ok"}
        values: 0+100x7
      - series: rollcall_call_outcomes_total{system="shop", address="c:1", actor_class="Auction", method="bid", outcome="expected"}
        values: 0+90x7
    promql_expr_test:
      - expr: count_over_time(ALERTS[10m])
        eval_time: 3m30s

  - name: a job that goes on failing after it has moved, one that failed once, and one that hangs
    interval: 30s
    input_series:
      - series: rollcall_job_consecutive_failures{system="shop", address="a:1", schedule="backup"}
        values: 1x5 stale
      - series: rollcall_job_consecutive_failures{system="shop", address="b:1", schedule="backup"}
        values: _x4 1x10 0x10
      - series: rollcall_job_consecutive_failures{system="shop", address="b:1", schedule="mail"}
        values: 0 1 0x20
      - series: rollcall_job_overdue{system="shop", address="b:1", schedule="report"}
        values: 1x20
      - series: rollcall_job_overdue{system="shop", address="b:1", schedule="mail"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname, schedule) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="RollcallJobFailing", schedule="backup"}'
            value: 1
          - labels: '{alertname="RollcallJobOverdue", schedule="report"}'
            value: 1
      - expr: ALERTS{alertname="RollcallJobFailing"}
        eval_time: 9m

  - name: a worker that keeps failing, and workers that were missing during a move
    interval: 30s
    input_series:
      - series: rollcall_workers_missing{system="shop", address="a:1", actor_type="mailbox"}
        values: 1 1 0 1 1 1 0 1 1 1 0 1 1 1
      - series: rollcall_workers_missing{system="shop", address="a:1", actor_type="consumer"}
        values: 0 8 8 0x10
    promql_expr_test:
      - expr: count by (alertname, actor_type) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="RollcallWorkersMissing", actor_type="mailbox"}'
            value: 1

  - name: a store that keeps failing for actors or for a job, and one that has failed once
    interval: 30s
    input_series:
      - series: rollcall_store_failures_total{system="shop", address="a:1", store="postgres(shop)"}
        values: 0+3x12 36x30
      - series: rollcall_store_failures_total{system="shop", address="b:1", store="postgres(shop)"}
        values: 0 0 5x40
      - series: rollcall_job_store_failing{system="shop", address="c:1", schedule="report"}
        values: 1x12 0x30
    promql_expr_test:
      - expr: count by (alertname, address) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="RollcallStoreFailing", address="a:1"}'
            value: 1
          - labels: '{alertname="RollcallStoreFailing", address="c:1"}'
            value: 1
      - expr: ALERTS
        eval_time: 10m

  - name: an alarm that stays overdue while it moves, and alarms that are a little late
    interval: 30s
    input_series:
      - series: rollcall_alarm_delay_seconds{system="shop", address="a:1", actor_type="cart"}
        values: 0+30x6 stale
      - series: rollcall_alarm_delay_seconds{system="shop", address="b:1", actor_type="cart"}
        values: 0x6 210+30x10 0x10
      - series: rollcall_alarm_delay_seconds{system="shop", address="b:1", actor_type="auction"}
        values: 8x30
    promql_expr_test:
      - expr: count by (alertname, actor_type) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="RollcallAlarmsOverdue", actor_type="cart"}'
            value: 1
      - expr: ALERTS
        eval_time: 11m

  - name: a send that stays stuck while its sender moves, and one that is stuck for a minute
    interval: 30s
    input_series:
      - series: rollcall_sends_stuck{system="shop", address="a:1", actor_type="wallet"}
        values: 1x5 stale
      - series: rollcall_sends_stuck{system="shop", address="b:1", actor_type="wallet"}
        values: _x8 1x6 stale
      - series: rollcall_sends_stuck{system="shop", address="b:1", actor_type="cart"}
        values: 1x2 stale
    promql_expr_test:
      - expr: count by (alertname, actor_type) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="RollcallSendsStuck", actor_type="wallet"}'
            value: 1
      - expr: ALERTS
        eval_time: 11m

  - name: a job that has missed its time
    interval: 30s
    input_series:
      - series: rollcall_job_missed{system="shop", address="a:1", schedule="report"}
        values: 0 1x60
    promql_expr_test:
      - expr: count by (alertname, schedule) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="RollcallJobMissed", schedule="report"}'
            value: 1

  - name: a job that no node has any more, and one that has moved
    interval: 30s
    input_series:
      - series: rollcall_job_consecutive_failures{system="shop", address="a:1", schedule="backup"}
        values: 0x5 stale
      - series: rollcall_job_consecutive_failures{system="shop", address="a:1", schedule="mail"}
        values: 0x5 stale
      - series: rollcall_job_consecutive_failures{system="shop", address="b:1", schedule="mail"}
        values: _x8 0x40
    promql_expr_test:
      - expr: count by (alertname, schedule) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="RollcallJobGone", schedule="backup"}'
            value: 1

  - name: one lost lease, a registry that gives none, and one burst of dropped messages
    interval: 30s
    input_series:
      - series: rollcall_leases_lost_total{system="shop", address="a:1"}
        values: 0 0 1x60
      - series: rollcall_lease_registry_failing{system="shop", address="b:1", registry="etcd(shop)"}
        values: 1x14 0x50
      - series: rollcall_topic_dropped_messages_total{system="shop", address="c:1", reason="overflow"}
        values: 0 0 70x60
      - series: rollcall_topic_dropped_messages_total{system="shop", address="c:1", reason="missed"}
        values: 0x60
    promql_expr_test:
      - expr: count by (alertname, address) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="RollcallLeaseLost", address="a:1"}'
            value: 1
          - labels: '{alertname="RollcallLeaseRegistryFailing", address="b:1"}'
            value: 1
          - labels: '{alertname="RollcallTopicMessagesDropped", address="c:1"}'
            value: 1
      - expr: ALERTS
        eval_time: 20m
