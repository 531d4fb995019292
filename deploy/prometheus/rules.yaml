# Alerts for one cluster, scraped as the job "akkakv". docs/operating/runbook.md says what to do for each.
groups:
  - name: akkakv
    rules:
      - alert: AkkaKvNodeDown
        expr: up{job="akkakv"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          runbook: docs/operating/runbook.md#akkakvnodedown
      - alert: AkkaKvNoNodeReady
        expr: absent(akkakv_ready == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node reports that it is ready."
          runbook: docs/operating/runbook.md#akkakvnonodeready
      - alert: AkkaKvNodeNotReady
        expr: akkakv_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready."
          runbook: docs/operating/runbook.md#akkakvnodenotready
      - alert: AkkaKvMemberUnreachable
        expr: min by (job, member) (akkakv_member_reachable) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node cannot reach {{ $labels.member }}."
          runbook: docs/operating/runbook.md#akkakvmemberunreachable
      - alert: AkkaKvQuorumFailures
        expr: rate(akkakv_quorum_failures_total[2m]) + rate(akkakv_shortages_total[2m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Requests on {{ $labels.instance }} miss their quorum."
          runbook: docs/operating/runbook.md#akkakvquorumfailures
      - alert: AkkaKvOverloaded
        expr: rate(akkakv_shed_requests_total[2m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses requests because of its limits."
          runbook: docs/operating/runbook.md#akkakvoverloaded
      - alert: AkkaKvSlowRequests
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(akkakv_request_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the requests on {{ $labels.instance }} take over 0.5 s."
          runbook: docs/operating/runbook.md#akkakvslowrequests
      - alert: AkkaKvDiskFull
        expr: akkakv_store_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its disk is nearly full."
          runbook: docs/operating/runbook.md#akkakvdiskfull
      - alert: AkkaKvDiskLow
        expr: akkakv_store_free_bytes < 2 ^ 30 or akkakv_store_free_bytes < akkakv_store_log_bytes / 4
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The free space of {{ $labels.instance }} is below 1 GiB or a quarter of its log."
          runbook: docs/operating/runbook.md#akkakvdisklow
      - alert: AkkaKvBacklogGrowing
        expr: akkakv_store_free_bytes / (akkakv_store_backlog_growth > 0) < 3 * 86400
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            The backlog of {{ $labels.instance }} has
            {{ with printf "akkakv_store_backlog_bytes{instance=%q}" $labels.instance | query }}{{ first . | value | humanize }}B{{ end }},
            and fills the disk in {{ humanizeDuration $value }}.
          runbook: docs/operating/runbook.md#akkakvbackloggrowing
      - alert: AkkaKvBacklogFailing
        expr: akkakv_store_backlog_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its backlog."
          runbook: docs/operating/runbook.md#akkakvbacklogfailing
      - alert: AkkaKvMemoryFull
        expr: akkakv_store_memory_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes because its memory is full."
          runbook: docs/operating/runbook.md#akkakvmemoryfull
      - alert: AkkaKvMemoryLow
        expr: akkakv_store_memory_low == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its store's memory."
          runbook: docs/operating/runbook.md#akkakvmemorylow
      - alert: AkkaKvCompactionFailing
        expr: akkakv_store_compaction_failing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot compact its log."
          runbook: docs/operating/runbook.md#akkakvcompactionfailing
      - alert: AkkaKvDamagedRecords
        expr: increase(akkakv_damaged_records_found_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found damaged records on its disk."
          runbook: docs/operating/runbook.md#akkakvdamagedrecords
      - alert: AkkaKvDamagedFiles
        expr: akkakv_store_damaged_files > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot replace its damaged files."
          runbook: docs/operating/runbook.md#akkakvdamagedfiles
      - alert: AkkaKvHintsOld
        expr: max by (job, target) (akkakv_hint_oldest_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hints for {{ $labels.target }} are older than an hour."
          runbook: docs/operating/runbook.md#akkakvhintsold
      - alert: AkkaKvHintsLost
        expr: increase(akkakv_hints_dropped_total[1h]) + increase(akkakv_hints_expired_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Hints on {{ $labels.instance }} were dropped or expired."
          runbook: docs/operating/runbook.md#akkakvhintslost
      - alert: AkkaKvMessagesDropped
        expr: rate(akkakv_messages_dropped_total[2m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops messages of its peers."
          runbook: docs/operating/runbook.md#akkakvmessagesdropped
      - alert: AkkaKvClockSkew
        expr: abs(akkakv_clock_skew_seconds) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of {{ $labels.instance }} and {{ $labels.member }} differ by over a second."
          runbook: docs/operating/runbook.md#akkakvclockskew
      - alert: AkkaKvIdsRefused
        expr: rate(akkakv_ids_refused_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses requests for ids."
          runbook: docs/operating/runbook.md#akkakvidsrefused
      - alert: AkkaKvCertificateExpiring
        expr: akkakv_certificate_expiry_seconds < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days."
          runbook: docs/operating/runbook.md#akkakvcertificateexpiring
      - alert: AkkaKvEncryptionFailing
        expr: akkakv_store_encryption_failing == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read or rotate its encryption keys."
          runbook: docs/operating/runbook.md#akkakvencryptionfailing
      - alert: AkkaKvBackupOld
        expr: min by (job) (akkakv_backup_age_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last good backup is more than 26 hours old."
          runbook: docs/operating/runbook.md#akkakvbackupold
      - alert: AkkaKvBackupBehind
        expr: min by (job) (akkakv_backup_lag_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The continuous backup has added no instant for five minutes."
          runbook: docs/operating/runbook.md#akkakvbackupbehind
