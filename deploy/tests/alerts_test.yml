# promtool test rules alerts_test.yml
rule_files: [../prometheus/alerts.yml]
evaluation_interval: 5m
tests:
  - name: a healthy broker is silent until the next run is overdue
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0+0x400}
      - {series: 'kafsck_run_complete', values: 1+0x400}
      - {series: 'kafsck_exit_code', values: 0+0x400}
      - {series: 'kafsck_lost_partitions', values: 0+0x400}
      - {series: 'kafsck_at_risk_records', values: 0+0x400}
      - {series: 'kafsck_diverging_partitions', values: 0+0x400}
      - {series: 'kafsck_findings{severity="damage"}', values: 0+0x400}
      - {series: 'kafsck_findings{severity="note"}', values: 9+0x400}
      - {series: 'kafsck_absent_brokers', values: 2+0x400}
      - {series: 'kafsck_compared_partitions', values: 0+0x400}
      - {series: 'kafsck_last_unclean_election_timestamp_seconds', values: -200000+0x400}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: []
      - expr: *firing
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="KafsckRunOverdue"}', value: 1}
  - name: results keep firing while the next run is in progress
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0+0x400}
      - {series: 'kafsck_lost_partitions', values: 1 stale}
      - {series: 'kafsck_at_risk_records', values: 1 stale}
      - {series: 'kafsck_diverging_partitions', values: 1 stale}
      - {series: 'kafsck_findings{severity="damage"}', values: 1 stale}
      - {series: 'kafsck_findings{severity="loss"}', values: 1 stale}
      - {series: 'kafsck_absent_brokers', values: 1 stale}
      - {series: 'kafsck_compared_partitions', values: 1 stale}
      - {series: 'kafsck_last_unclean_election_timestamp_seconds', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="KafsckRecordsLost"}', value: 1}
          - {labels: '{alertname="KafsckRecordsAtRisk"}', value: 1}
          - {labels: '{alertname="KafsckDamage"}', value: 1}
          - {labels: '{alertname="KafsckReplicasDiverge"}', value: 1}
          - {labels: '{alertname="KafsckUncleanElection"}', value: 1}
          - {labels: '{alertname="KafsckBrokersMissing"}', value: 1}
  - name: a clean run resolves an alert
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0+0x400}
      - {series: 'kafsck_run_complete', values: 1+0x400}
      - {series: 'kafsck_exit_code', values: 0+0x400}
      - {series: 'kafsck_lost_partitions', values: 1 stale 0}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples: []
  - name: only one broker's bundle arrives
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0 0}
      - {series: 'kafsck_compared_partitions', values: 9 0}
      - {series: 'kafsck_absent_brokers', values: 0 2}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="KafsckBrokersMissing"}', value: 1}
  - name: a failed run
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0+0x400}
      - {series: 'kafsck_run_complete', values: 0+0x400}
      - {series: 'kafsck_exit_code', values: 2+0x400}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="KafsckRunIncomplete"}', value: 1}
  - name: a killed run
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0+0x400}
      - {series: 'kafsck_run_complete', values: 0+0x400}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples: []
      - expr: *firing
        eval_time: 13h
        exp_samples:
          - {labels: '{alertname="KafsckRunUnfinished"}', value: 1}
  - name: the file disappears
    interval: 5m
    input_series:
      - {series: 'kafsck_run_timestamp_seconds', values: 0 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 2h
        exp_samples: []
      - expr: *firing
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="KafsckMetricsAbsent"}', value: 1}
          - {labels: '{alertname="KafsckRunOverdue"}', value: 1}
