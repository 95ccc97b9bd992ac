# Example alerts for a nightly scrub; see docs/monitoring.md.
# Results are absent while a run is in progress. last_over_time keeps their alerts firing meanwhile.
groups:
  - name: kafsck
    rules:
      - alert: KafsckRecordsLost
        expr: last_over_time(kafsck_lost_partitions[2d]) > 0
        labels: {severity: critical}
        annotations:
          summary: Records are lost. Run kafsck loss before any broker is restarted.
      - alert: KafsckRecordsAtRisk
        expr: last_over_time(kafsck_at_risk_records[2d]) > 0
        labels: {severity: critical}
        annotations:
          summary: A leader's next start deletes records. Run kafsck loss.
      - alert: KafsckDamage
        expr: sum without (severity) (last_over_time(kafsck_findings{severity=~"damage|loss"}[2d])) > 0
        labels: {severity: critical}
        annotations:
          summary: Log directories are damaged. Run kafsck check.
      - alert: KafsckReplicasDiverge
        expr: last_over_time(kafsck_diverging_partitions[2d]) > 0
        labels: {severity: critical}
        annotations:
          summary: Replicas differ. Run kafsck diff.
      - alert: KafsckUncleanElection
        expr: time() - last_over_time(kafsck_last_unclean_election_timestamp_seconds[2d]) < 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: There was an unclean election in the last two days. Run kafsck history.
      - alert: KafsckBrokersMissing # silent for a scrub that always reads one broker
        expr: last_over_time(kafsck_absent_brokers[2d]) > 0 and max_over_time(kafsck_compared_partitions[7d]) > 0
        labels: {severity: warning}
        annotations:
          summary: The scrub ran without some of the brokers.
      - alert: KafsckRunIncomplete
        expr: kafsck_run_complete == 0 and kafsck_exit_code
        labels: {severity: warning}
        annotations:
          summary: The scrub failed or is incomplete. Read its output.
      - alert: KafsckRunUnfinished
        expr: time() - kafsck_run_timestamp_seconds > 12 * 3600 unless kafsck_exit_code
        labels: {severity: warning}
        annotations:
          summary: The scrub was killed, or has run for over 12 hours.
      - alert: KafsckRunOverdue
        expr: time() - last_over_time(kafsck_run_timestamp_seconds[7d]) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: No scrub has started for 26 hours.
      - alert: KafsckMetricsAbsent
        expr: absent_over_time(kafsck_run_timestamp_seconds[1d])
        labels: {severity: warning}
        annotations:
          summary: No kafsck metrics were scraped for a day.
