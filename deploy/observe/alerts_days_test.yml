# Cases that span days, evaluated less often: promtool test rules alerts_days_test.yml
rule_files: [alerts.yml]
evaluation_interval: 5m

tests:
  - name: no comparison for more than a day
    interval: 1m  # a series without samples for five minutes is gone
    input_series:
      - {series: 'openefs_compare_last_pass_timestamp_seconds{instance="c1"}', values: '0x600 36000x3600'}
      - {series: 'openefs_compare_last_pass_timestamp_seconds{instance="c2"}', values: '0x4200'}
    alert_rule_test:
      - {eval_time: 33h, alertname: OpenefsNotCompared, exp_alerts: []}
      - eval_time: 42h
        alertname: OpenefsNotCompared
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "Reconciliation last finished 1d 8h 0m 0s ago"}
