# Alert rules; docs/operations/alerts.md says what to do.
groups:
  - name: folio
    rules:
      - alert: FolioNoLeader
        expr: max(raft_cluster_healthy{job="folio"}) == 0 or absent(raft_cluster_healthy{job="folio"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: All draws fail
          description: No node knows a leader that has a majority. Start the nodes that are down; see docs/troubleshooting.md.
          runbook: docs/operations/alerts.md#folionoleader

      - alert: FolioStateDiverged
        expr: sum by (instance, what) (raft_state_divergence_total{job="folio"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has other data than the leader"
          description: /ready shows which node is wrong. Stop it, keep its folder, and replace its data.
          runbook: docs/operations/alerts.md#foliostatediverged

      - alert: FolioCommandFailed
        expr: time() - max by (message_id, command) (command_failure_timestamp_seconds{job="folio"}) < 86400
        labels: { severity: warning }
        annotations:
          summary: "Entry {{ $labels.message_id }} ({{ $labels.command }}) hit a bug in Folio"
          description: The command changed nothing, and all other requests go on. Report the bug with a node's log line for this entry.
          runbook: docs/operations/alerts.md#foliocommandfailed

      - alert: FolioNodeDown
        expr: up{job="folio"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: The other nodes keep serving as long as they are a majority.
          runbook: docs/operations/alerts.md#folionodedown

      - alert: FolioVoterMissing
        expr: >-
          max(raft_voters{job="folio"}) - count(raft_role{job="folio",role=~"leader|follower|candidate"} == 1) > 0
          unless on () up{job="folio"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Voters that Prometheus doesn't scrape: {{ $value }}"
          description: They are gone without being removed, or they run without a scrape target.
          runbook: docs/operations/alerts.md#foliovotermissing

      - alert: FolioNodeNotReady
        expr: raft_node_ready{job="folio"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: GET /ready at this node says why.
          runbook: docs/operations/alerts.md#folionodenotready

      - alert: FolioMemberBehind
        expr: max by (member) (raft_member_lag_entries{job="folio"}) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.member }} is {{ $value }} entries behind the leader"
          description: Its disk or its network is too slow for the load. Until it has caught up it cannot take over.
          runbook: docs/operations/alerts.md#foliomemberbehind

      - alert: FolioLeaderChangesOften
        expr: max(max_over_time(raft_term{job="folio"}[15m])) - min(min_over_time(raft_term{job="folio"}[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} elections in 15 minutes"
          description: Look for a disk that hangs, a machine without enough CPU, or a network that drops packets between the nodes.
          runbook: docs/operations/alerts.md#folioleaderchangesoften

      - alert: FolioDrawsFail
        expr: >-
          sum(rate(sequential_ids_generated_total{job="folio",status=~"not_executed|outcome_unknown|failed"}[5m]))
          / sum(rate(sequential_id_generation_duration_seconds_count{job="folio"}[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the draws fail"
          description: Invalid requests don't count. Look at the health of the nodes first.
          runbook: docs/operations/alerts.md#foliodrawsfail

      - alert: FolioDrawsSlow
        expr: >-
          histogram_quantile(0.99, sum by (le) (rate(sequential_id_generation_duration_seconds_bucket{job="folio"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One draw in a hundred takes longer than {{ $value | humanizeDuration }}"
          description: The performance dashboard tells disk, CPU and network apart.
          runbook: docs/operations/alerts.md#foliodrawsslow

      - alert: FolioInternalErrors
        expr: sum by (instance) (increase(requests_refused_total{job="folio",reason="INTERNAL_ERROR"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} failed to answer a call"
          description: Its log has the request's id and the error.
          runbook: docs/operations/alerts.md#foliointernalerrors

      - alert: FolioNumbersRunOut
        expr: max by (prefix) (sequence_range_used_ratio{job="folio"}) > 0.9
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.prefix }} has used {{ $value | humanizePercentage }} of its numbers"
          description: Raise its maximum, or have its next range ready. After the last number, draws are rejected.
          runbook: docs/operations/alerts.md#folionumbersrunout

      - alert: FolioClockAhead
        expr: max by (instance) (cluster_time_ahead_seconds{job="folio"}) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster's time is {{ $value | humanizeDuration }} ahead of the clock of {{ $labels.instance }}"
          description: Numbers get that date. docs/operations.md#recover-after-a-clock-ran-fast
          runbook: docs/operations/alerts.md#folioclockahead

      - alert: FolioFilesNotChecked
        expr: time() - (storage_scrub_timestamp_seconds{job="folio"} > 0) > 3 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The files of {{ $labels.instance }} were not checked for three days"
          description: SCRUB_INTERVAL_HOURS says how often they should be; at 0 they are checked at each start only.
          runbook: docs/operations/alerts.md#foliofilesnotchecked

      - alert: FolioKeysRunOut
        expr: max(idempotency_keys{job="folio"} / idempotency_keys_max{job="folio"}) > 0.8
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the idempotency keys are in use"
          description: At the limit, calls with a new key are rejected. Send a document_ref instead, and reuse one client per process.
          runbook: docs/operations/alerts.md#foliokeysrunout

      - alert: FolioArchiveBehind
        expr: max(archive_lag_seconds{job="folio"}) > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The archive is {{ $value | humanizeDuration }} behind"
          description: Draws continue, but losing every disk would lose the documents since then. folio doctor says why.
          runbook: docs/operations/alerts.md#folioarchivebehind

      - alert: FolioBackupOld
        expr: time() - max(backup_timestamp_seconds{job="folio"} > 0) > 2 * 86400 unless max(archive_enabled{job="folio"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The last good backup is {{ $value | humanizeDuration }} old"
          description: The daily backup job has stopped or fails. Its own log says why.
          runbook: docs/operations/alerts.md#foliobackupold

      - alert: FolioNoBackup
        expr: max(backup_timestamp_seconds{job="folio"}) == 0 unless max(archive_enabled{job="folio"}) == 1
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: The cluster has never had a backup
          description: Set BACKUP_TO, or schedule folio backup. If it is scheduled, its own log says why it fails.
          runbook: docs/operations/alerts.md#folionobackup

      - alert: FolioCertificateEnds
        expr: tls_certificate_expiry_timestamp_seconds{job="folio"} - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} for {{ $labels.to }}, or its authority, expires in {{ $value | humanizeDuration }}"
          description: Renew it; nodes read new files within a minute. docs/security.md#renew-certificates
          runbook: docs/operations/alerts.md#foliocertificateends

      - alert: FolioDiskFull
        expr: storage_disk_free_bytes{job="folio"} / storage_disk_size_bytes{job="folio"} < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full"
          description: A node that cannot write stops. Free space, or give it a larger disk.
          runbook: docs/operations/alerts.md#foliodiskfull

      - alert: FolioLogLinesDropped
        expr: increase(log_lines_dropped_total{job="folio"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Lines are missing in the log of {{ $labels.instance }}"
          description: The log's reader is too slow, or its disk is full.
          runbook: docs/operations/alerts.md#foliologlinesdropped
