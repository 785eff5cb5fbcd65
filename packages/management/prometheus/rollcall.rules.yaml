# Alerts for clusters of Rollcall. Load this file with `rule_files`, and adapt it to your cluster.
# Each alert has a section in the documentation, which `runbook_url` names.
#
# A node that starts, a new leader and a singleton that moves are normal for a moment. Their rules look back one minute
# in the expression, and not only with `for`, so that a rolling restart does not even make them pending.
groups:
  - name: rollcall
    rules:
      - alert: RollcallNodeNotUp
        expr: rollcall_node_up == 0 and max_over_time(rollcall_node_up[1m]) == 0 and rollcall_node_up offset 1m == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.address }} is not an up member of {{ $labels.system }}."
          description: "`rollcall explain {{ $labels.address }}` says why. If its situation is DOWN, restart the process."
          runbook_url: docs/reference/metrics.md#rollcallnodenotup

      - alert: RollcallMemberUnreachable
        expr: sum by (system, address) (rollcall_members{reachability="unreachable", status!="down"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.address }} cannot reach {{ $value }} of the members of {{ $labels.system }}."
          description: "`rollcall explain {{ $labels.address }}` names them. Check whether their processes run, then the network."
          runbook_url: docs/reference/metrics.md#rollcallmemberunreachable

      - alert: RollcallSplit
        expr: >-
          sum by (system) (
            rollcall_node_leader and min_over_time(rollcall_node_leader[1m]) == 1 and rollcall_node_leader offset 1m == 1
          ) > 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.system }} has {{ $value }} leaders: it has split into separate clusters."
          description: "Repair the network between the sides, or restart the nodes of the smaller one."
          runbook_url: docs/reference/metrics.md#rollcallsplit

      - alert: RollcallNoLeader
        expr: >-
          sum by (system) (rollcall_node_leader) == 0
          and sum by (system) (max_over_time(rollcall_node_leader[1m])) == 0
          and sum by (system) (rollcall_node_leader offset 1m) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.system }} has no leader, so no node can join or be removed."
          description: "Start the missing nodes. `rollcall explain` says how many the settings ask for."
          runbook_url: docs/reference/metrics.md#rollcallnoleader

      # This alert is silent until a recording rule states how many members a system should have:
      #
      #   - record: system:rollcall_members:expected
      #     expr: vector(4)
      #     labels:
      #       system: orders
      #
      # It counts the members of the largest cluster of the last five minutes, or 0 if no node has reported.
      - alert: RollcallTooFewMembers
        expr: >-
          (
            max by (system) (max_over_time(rollcall_members{status="up", reachability="reachable"}[5m]))
            or 0 * max by (system) (system:rollcall_members:expected)
          ) < max by (system) (system:rollcall_members:expected)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The largest cluster of {{ $labels.system }} has {{ $value }} members, which is fewer than expected."
          description: "Start the missing nodes. If they run, compare `rollcall members` and `rollcall discover` on their machines."
          runbook_url: docs/reference/metrics.md#rollcalltoofewmembers

      - alert: RollcallNodesRefused
        expr: >-
          sum by (system, address, code) (increase(rollcall_handshake_rejections_total{code=~"CERTIFICATE_REFUSED|INCOMPATIBLE_PROTOCOL|NOT_ADMITTED|UNAUTHENTICATED"}[10m]))
          > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A node may not join {{ $labels.system }}, or tries without permission: {{ $labels.code }}."
          description: "`refusals` in `rollcall explain {{ $labels.address }} --all` has the address of the other node."
          runbook_url: docs/reference/metrics.md#rollcallnodesrefused

      - alert: RollcallDiscoveryFailing
        expr: rollcall_discovery_state{state="retrying"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.address }} cannot read the list of nodes of {{ $labels.system }}."
          description: "Members stay connected, but new nodes may not find them. Check the registry with `rollcall discover`."
          runbook_url: docs/reference/metrics.md#rollcalldiscoveryfailing

      - alert: RollcallSingletonMissing
        expr: >-
          max by (system) (
            rollcall_singletons_without_instance > 0
            and min_over_time(rollcall_singletons_without_instance[1m]) > 0
            and rollcall_singletons_without_instance offset 1m > 0
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} singletons of {{ $labels.system }} run nowhere. Calls to them wait."
          description: "`rollcall explain` names the members that a new instance waits for."
          runbook_url: docs/reference/metrics.md#rollcallsingletonmissing

      - alert: RollcallCallsFailing
        expr: >-
          sum by (system, actor_class, method) (rate(rollcall_call_outcomes_total{outcome!~"ok|expected|aborted"}[5m]))
          / sum by (system, actor_class, method) (rate(rollcall_call_outcomes_total[5m]))
          > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls to {{ $labels.actor_class }}.{{ $labels.method }} fail."
          description: "`rollcall explain` says why, and `rollcall keys` for which keys."
          runbook_url: docs/reference/metrics.md#rollcallcallsfailing

      - alert: RollcallCallsTimingOut
        expr: sum by (system, address) (rate(rollcall_outgoing_call_errors_total{code="TIMED_OUT"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Calls from {{ $labels.address }} time out."
          description: "`rollcall explain` names busy keys, and nodes that it cannot reach."
          runbook_url: docs/reference/metrics.md#rollcallcallstimingout

      - alert: RollcallCallsWaiting
        expr: sum by (system, address, actor_class) (rollcall_waiting_calls) > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} calls wait for actors of the class {{ $labels.actor_class }} on {{ $labels.address }}."
          description: "The actors are slower than their callers. A full mailbox refuses calls with MAILBOX_FULL."
          runbook_url: docs/reference/metrics.md#rollcallcallswaiting

      - alert: RollcallStoreFailing
        expr: >-
          sum by (system, address) (increase(rollcall_store_failures_total[2m])) > 0
          or max by (system, address) (rollcall_job_store_failing) == 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Requests of {{ $labels.address }} to a store fail."
          description: "`rollcall explain {{ $labels.address }}` has the error. Check the database, and the rights of the node."
          runbook_url: docs/reference/metrics.md#rollcallstorefailing

      - alert: RollcallAlarmsOverdue
        expr: max by (system, actor_type) (rollcall_alarm_delay_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Alarms of {{ $labels.actor_type }} are up to {{ $value | humanizeDuration }} late."
          description: "`rollcall explain` names the nodes. Read their log: onAlarm throws or is slow, or the store fails."
          runbook_url: docs/reference/metrics.md#rollcallalarmsoverdue

      - alert: RollcallSendsStuck
        # The range covers the minute in which a sender that has moved is not reported.
        expr: max by (system, actor_type) (max_over_time(rollcall_sends_stuck[2m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Sends of {{ $labels.actor_type }} are stuck."
          description: "`rollcall explain` names the oldest send and its error. `rollcall entity` can deliver or drop it."
          runbook_url: docs/reference/metrics.md#rollcallsendsstuck

      - alert: RollcallJobFailing
        expr: max by (system, schedule) (rollcall_job_consecutive_failures) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.schedule }} of {{ $labels.system }} fails, or its last run was cut short."
          description: "`rollcall explain` has the error. The alert ends with the next run that succeeds."
          runbook_url: docs/reference/metrics.md#rollcalljobfailing

      - alert: RollcallWorkersMissing
        # A worker that keeps failing runs for a moment now and then.
        expr: max_over_time(rollcall_workers_missing[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Workers of the type {{ $labels.actor_type }} do not run on {{ $labels.address }}."
          description: "`rollcall explain` names one of them, with its error or with what it waits for."
          runbook_url: docs/reference/metrics.md#rollcallworkersmissing

      - alert: RollcallJobOverdue
        expr: rollcall_job_overdue == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A run of the job {{ $labels.schedule }} on {{ $labels.address }} does not end."
          description: "Find what it waits for, or restart the node. If the job needs this long, raise its option overdueMs."
          runbook_url: docs/reference/metrics.md#rollcalljoboverdue

      - alert: RollcallJobMissed
        expr: rollcall_job_missed == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.schedule }} has missed a run."
          description: "No node could run it in time. Start it with runNow(), or set its option missed."
          runbook_url: docs/reference/metrics.md#rollcalljobmissed

      - alert: RollcallJobGone
        expr: |
          max by (system, schedule) (max_over_time(rollcall_job_consecutive_failures[1h]))
          unless max by (system, schedule) (max_over_time(rollcall_job_consecutive_failures[5m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No node has the job {{ $labels.schedule }} any more."
          description: "Start a node that schedules it, unless you have removed the job."
          runbook_url: docs/reference/metrics.md#rollcalljobgone

      - alert: RollcallLeaseLost
        expr: sum by (system, address) (increase(rollcall_leases_lost_total[10m])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.address }} lost a lease while it worked under it."
          description: "`rollcall explain {{ $labels.address }}` names the lease. Look for an outage of the registry, or a pause of the process."
          runbook_url: docs/reference/metrics.md#rollcallleaselost

      - alert: RollcallLeaseRegistryFailing
        expr: rollcall_lease_registry_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.registry }} gives no leases to {{ $labels.address }}."
          description: "`rollcall explain {{ $labels.address }}` has the error. Check the registry, and the rights of the node."
          runbook_url: docs/reference/metrics.md#rollcallleaseregistryfailing

      - alert: RollcallTopicMessagesDropped
        expr: sum by (system, address, reason) (increase(rollcall_topic_dropped_messages_total[10m])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Subscribers on {{ $labels.address }} did not get all messages: {{ $labels.reason }}."
          description: "`rollcall explain {{ $labels.address }}` names the topics."
          runbook_url: docs/reference/metrics.md#rollcalltopicmessagesdropped

      - alert: RollcallFramesDropped
        expr: rate(rollcall_dropped_total{kind="frames"}[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.address }} drops messages to other nodes, because its send buffers are full."
          description: "The network or a receiving node is too slow. Send less, or raise the limits in settings.association."
          runbook_url: docs/reference/metrics.md#rollcallframesdropped

      - alert: RollcallEventLoopBlocked
        expr: >-
          (
            min_over_time(rollcall_event_loop_delay_seconds{quantile="0.99"}[1m]) > 0.1
            or min_over_time(nodejs_eventloop_lag_p99_seconds[1m]) > 0.1
          )
          and on (job, instance) rollcall_node_up and on (job, instance) rollcall_node_up offset 1m
        for: 4m
        labels:
          severity: warning
        annotations:
          summary: "The event loop of {{ $labels.instance }} is blocked for up to {{ $value | humanizeDuration }}."
          description: "Other nodes may take the node for unreachable. Find the synchronous work with a CPU profile."
          runbook_url: docs/reference/metrics.md#rollcalleventloopblocked

      - alert: RollcallCertificateExpires
        expr: rollcall_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.address }} expires in {{ $value | humanizeDuration }}."
          description: "Replace the files in settings.tls. The node reads them again without a restart."
          runbook_url: docs/reference/metrics.md#rollcallcertificateexpires

      - alert: RollcallCaExpires
        expr: rollcall_ca_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A CA of {{ $labels.address }} expires in {{ $value | humanizeDuration }}."
          description: "Replace the CA on every node, and the certificates that it has signed."
          runbook_url: docs/reference/metrics.md#rollcallcaexpires

      - alert: RollcallTlsFilesUnusable
        expr: rollcall_tls_problems > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The TLS files of {{ $labels.address }} would keep nodes from connecting."
          description: "`rollcall explain` has the reason. Correct the files before the node restarts."
          runbook_url: docs/reference/metrics.md#rollcalltlsfilesunusable
