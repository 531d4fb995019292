# promtool test rules rules.test.yaml
rule_files: [rules.yaml]
tests:
  - name: A node within the thresholds raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="akkakv"}', values: 1+0x70}
      - {series: 'akkakv_ready', values: 1+0x70}
      - {series: 'akkakv_member_reachable{member="b"}', values: 1+0x70}
      - {series: 'akkakv_quorum_failures_total', values: 0+0x60 1+0x9}
      - {series: 'akkakv_shortages_total', values: 0+0x70}
      - {series: 'akkakv_shed_requests_total', values: 7+0x70}
      - {series: 'akkakv_request_duration_seconds_bucket{le="0.5"}', values: 0+995x70}
      - {series: 'akkakv_request_duration_seconds_bucket{le="1"}', values: 0+1000x70}
      - {series: 'akkakv_request_duration_seconds_bucket{le="+Inf"}', values: 0+1000x70}
      - {series: 'akkakv_store_full', values: 0+0x70}
      - {series: 'akkakv_store_memory_low', values: 0+0x70}
      - {series: 'akkakv_store_memory_full', values: 0+0x70}
      - {series: 'akkakv_store_free_bytes', values: 3e9+0x70}
      - {series: 'akkakv_store_backlog_growth', values: 10000+0x70}
      - {series: 'akkakv_store_backlog_failing', values: 0+0x70}
      - {series: 'akkakv_store_log_bytes', values: 1e10+0x70}
      - {series: 'akkakv_store_compaction_failing', values: 0+0x70}
      - {series: 'akkakv_damaged_records_found_total', values: 1+0x70}
      - {series: 'akkakv_store_damaged_files', values: 0+0x30 1+0x39}
      - {series: 'akkakv_hint_oldest_age_seconds{target="b"}', values: 3000+0x70}
      - {series: 'akkakv_hints_dropped_total', values: 1+0x70}
      - {series: 'akkakv_hints_expired_total', values: 0+0x70}
      - {series: 'akkakv_messages_dropped_total', values: 7+0x70}
      - {series: 'akkakv_clock_skew_seconds', values: 0.5+0x70}
      - {series: 'akkakv_ids_refused_total', values: 7+0x70}
      - {series: 'akkakv_certificate_expiry_seconds', values: 2600000+0x70}
      - {series: 'akkakv_store_encryption_failing', values: 0+0x70}
      - {series: 'akkakv_backup_age_seconds{instance="a"}', values: 86400+60x70}
      - {series: 'akkakv_backup_age_seconds{instance="left-out"}', values: 200000+60x70}
      - {series: 'akkakv_backup_lag_seconds{instance="a"}', values: 300+0x70}
      - {series: 'akkakv_backup_lag_seconds{instance="left-out"}', values: 1000+60x70}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples: []
  - name: A node beyond the thresholds raises every alert
    interval: 1m
    input_series:
      - {series: 'up{job="akkakv"}', values: 0+0x70}
      - {series: 'akkakv_ready', values: 0+0x70}
      - {series: 'akkakv_member_reachable{member="b"}', values: 0+0x70}
      - {series: 'akkakv_quorum_failures_total', values: 0+0x70}
      - {series: 'akkakv_shortages_total', values: 0+1x70}
      - {series: 'akkakv_shed_requests_total', values: 0+1x70}
      - {series: 'akkakv_request_duration_seconds_bucket{le="0.5"}', values: 0+900x70}
      - {series: 'akkakv_request_duration_seconds_bucket{le="1"}', values: 0+1000x70}
      - {series: 'akkakv_request_duration_seconds_bucket{le="+Inf"}', values: 0+1000x70}
      - {series: 'akkakv_store_full', values: 1+0x70}
      - {series: 'akkakv_store_memory_low', values: 1+0x70}
      - {series: 'akkakv_store_memory_full', values: 1+0x70}
      - {series: 'akkakv_store_free_bytes', values: 2e9+0x70}
      - {series: 'akkakv_store_backlog_growth', values: 10000+0x70}
      - {series: 'akkakv_store_backlog_bytes', values: 5e8+0x70}
      - {series: 'akkakv_store_backlog_failing', values: 1+0x70}
      - {series: 'akkakv_store_log_bytes', values: 1e10+0x70}
      - {series: 'akkakv_store_compaction_failing', values: 1+0x70}
      - {series: 'akkakv_damaged_records_found_total', values: 0+0x30 1+0x39}
      - {series: 'akkakv_store_damaged_files', values: 1+0x70}
      - {series: 'akkakv_hint_oldest_age_seconds{target="b"}', values: 4000+0x70}
      - {series: 'akkakv_hints_dropped_total', values: 0+0x70}
      - {series: 'akkakv_hints_expired_total', values: 0+0x30 1+0x39}
      - {series: 'akkakv_messages_dropped_total', values: 0+1x70}
      - {series: 'akkakv_clock_skew_seconds', values: -2+0x70}
      - {series: 'akkakv_ids_refused_total', values: 0+1x70}
      - {series: 'akkakv_certificate_expiry_seconds', values: 2500000+0x70}
      - {series: 'akkakv_store_encryption_failing', values: 1+0x70}
      - {series: 'akkakv_backup_age_seconds', values: 93601+60x70}
      - {series: 'akkakv_backup_lag_seconds', values: 301+0x70}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="AkkaKvNoNodeReady"}', value: 1}
          - {labels: '{alertname="AkkaKvNodeDown"}', value: 1}
          - {labels: '{alertname="AkkaKvNodeNotReady"}', value: 1}
          - {labels: '{alertname="AkkaKvMemberUnreachable"}', value: 1}
          - {labels: '{alertname="AkkaKvQuorumFailures"}', value: 1}
          - {labels: '{alertname="AkkaKvOverloaded"}', value: 1}
          - {labels: '{alertname="AkkaKvSlowRequests"}', value: 1}
          - {labels: '{alertname="AkkaKvDiskFull"}', value: 1}
          - {labels: '{alertname="AkkaKvDiskLow"}', value: 1}
          - {labels: '{alertname="AkkaKvBacklogGrowing"}', value: 1}
          - {labels: '{alertname="AkkaKvBacklogFailing"}', value: 1}
          - {labels: '{alertname="AkkaKvMemoryFull"}', value: 1}
          - {labels: '{alertname="AkkaKvMemoryLow"}', value: 1}
          - {labels: '{alertname="AkkaKvCompactionFailing"}', value: 1}
          - {labels: '{alertname="AkkaKvDamagedRecords"}', value: 1}
          - {labels: '{alertname="AkkaKvDamagedFiles"}', value: 1}
          - {labels: '{alertname="AkkaKvHintsOld"}', value: 1}
          - {labels: '{alertname="AkkaKvHintsLost"}', value: 1}
          - {labels: '{alertname="AkkaKvMessagesDropped"}', value: 1}
          - {labels: '{alertname="AkkaKvClockSkew"}', value: 1}
          - {labels: '{alertname="AkkaKvIdsRefused"}', value: 1}
          - {labels: '{alertname="AkkaKvCertificateExpiring"}', value: 1}
          - {labels: '{alertname="AkkaKvEncryptionFailing"}', value: 1}
          - {labels: '{alertname="AkkaKvBackupOld"}', value: 1}
          - {labels: '{alertname="AkkaKvBackupBehind"}', value: 1}
