# Tests for the alert rules: promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: A silo is lost, and its partitions continue with two replicas.
    interval: 30s
    input_series:
      - { series: 'up{job="streamcoord", instance="silo1"}', values: "1x30" }
      - { series: 'up{job="streamcoord", instance="silo2"}', values: "1x30" }
      - { series: 'up{job="streamcoord", instance="silo3"}', values: "1x9 0x20" }
      - { series: 'streamcoord_replication_offline{job="streamcoord", instance="silo1"}', values: "0x9 5 0x20" }
      - { series: 'streamcoord_replication_under_replicated{job="streamcoord", instance="silo1"}', values: "0x9 5x20" }
      - { series: 'streamcoord_replication_under_replicated{job="streamcoord", instance="silo2"}', values: "0x9 7x20" }
    alert_rule_test:
      - { eval_time: 6m, alertname: StreamCoordOfflinePartitions, exp_alerts: [] }
      - eval_time: 7m
        alertname: StreamCoordSiloDown
        exp_alerts:
          - exp_labels: { severity: critical, job: streamcoord, instance: silo3 }
            exp_annotations:
              summary: silo3 is not responding.
              description: >-
                Other silos take over its partitions, unless StreamCoordDatabaseUnreachable is also firing. With two of three silos down,
                topics with min.insync.replicas=2 reject acks=all writes. Check its log and host, then restart it. If its disk is lost,
                start it with an empty data directory to rebuild it from its peers.
      - { eval_time: 8m, alertname: StreamCoordUnderReplicated, exp_alerts: [] }
    promql_expr_test:
      - expr: count(ALERTS{alertname="StreamCoordUnderReplicated", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{ labels: "{}", value: 1 }]

  - name: The first disk failure fires the alert, because the counter starts at zero.
    interval: 30s
    input_series:
      - { series: 'streamcoord_log_disk_failures_total{job="streamcoord", instance="silo1"}', values: "0x9 1x20" }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="StreamCoordDiskFailures"}', eval_time: 4m, exp_samples: [] }
      - expr: count(ALERTS{alertname="StreamCoordDiskFailures", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: "{}", value: 1 }]

  - name: An idle tree counts as lagging only if another has advanced.
    interval: 30s
    input_series:
      - { series: 'streamcoord_znodes_applied_zxid{job="streamcoord", instance="silo1"}', values: "100x19 110+10x20" }
      - { series: 'streamcoord_znodes_applied_zxid{job="streamcoord", instance="silo2"}', values: "100x40" }
      - { series: 'streamcoord_znodes_applied_zxid{job="streamcoord", instance="silo3"}', values: "100x19 105+10x20" }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="StreamCoordTreeBehind"}', eval_time: 9m, exp_samples: [] }
      - expr: ALERTS{alertname="StreamCoordTreeBehind", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="StreamCoordTreeBehind", alertstate="firing", instance="silo2", job="streamcoord", severity="critical"}'
            value: 1

  - name: A problem that every silo lists is one alert, with the problem's severity.
    interval: 30s
    input_series:
      - series: 'streamcoord_problems_listed{job="streamcoord", instance="silo1", kind="mirror-blocked", severity="warning"}'
        values: "1x14 stale"
      - series: 'streamcoord_problems_listed{job="streamcoord", instance="silo2", kind="mirror-blocked", severity="warning"}'
        values: "1x14 stale"
    alert_rule_test:
      - { eval_time: 4m, alertname: StreamCoordProblem, exp_alerts: [] }
      - eval_time: 6m
        alertname: StreamCoordProblem
        exp_alerts:
          - exp_labels: { severity: warning, job: streamcoord, kind: mirror-blocked }
            exp_annotations:
              summary: The cluster lists a problem of the kind mirror-blocked.
              description: Run "streamcoord problems" for its cause, its effect and the command that helps.
      - { eval_time: 9m, alertname: StreamCoordProblem, exp_alerts: [] }

  - name: A group that is behind is one alert across a move of its coordinator. One without members is none.
    interval: 30s
    input_series:
      - series: 'streamcoord_group_lag_seconds{job="streamcoord", instance="silo1", group="billing", topic="orders"}'
        values: "600x5 stale"
      - { series: 'streamcoord_group_members{job="streamcoord", instance="silo1", group="billing"}', values: "2x5 stale" }
      - series: 'streamcoord_group_lag_seconds{job="streamcoord", instance="silo2", group="billing", topic="orders"}'
        values: "_x6 600x20"
      - { series: 'streamcoord_group_members{job="streamcoord", instance="silo2", group="billing"}', values: "_x6 2x20" }
      - { series: 'streamcoord_group_lag_seconds{job="streamcoord", instance="silo1", group="retired", topic="orders"}', values: "900x26" }
      - { series: 'streamcoord_group_members{job="streamcoord", instance="silo1", group="retired"}', values: "0x26" }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="StreamCoordGroupBehind", alertstate="firing"}', eval_time: 4m, exp_samples: [] }
      - expr: count by (group, topic) (ALERTS{alertname="StreamCoordGroupBehind", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{group="billing", topic="orders"}', value: 1 }]

  - name: A user's waits on all silos add up.
    interval: 30s
    input_series:
      - { series: 'streamcoord_user_throttled_seconds_total{job="streamcoord", instance="silo1", user="bulk"}', values: "0+10x60" }
      - { series: 'streamcoord_user_throttled_seconds_total{job="streamcoord", instance="silo2", user="bulk"}', values: "0+10x60" }
      - { series: 'streamcoord_user_throttled_seconds_total{job="streamcoord", instance="silo1", user="calm"}', values: "0+10x60" }
    promql_expr_test:
      - expr: count by (user) (ALERTS{alertname="StreamCoordUserThrottled", alertstate="firing"})
        eval_time: 25m
        exp_samples: [{ labels: '{user="bulk"}', value: 1 }]
