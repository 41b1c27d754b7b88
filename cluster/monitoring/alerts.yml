# Alert rules; docs/operations/alerts.md says what to do.
# Every aggregation keeps the labels `cluster` and `namespace`, so that each cluster is judged separately.
groups:
  - name: folio
    rules:
      # Fires when none of a cluster's targets can draw. It considers all targets of the last hour, so nodes that are
      # down or no longer discovered count too. The second `unless on` ignores targets that only seem to be gone
      # because they have just been given a cluster or namespace label. `for: 90s` leaves 30 s for scraping and
      # evaluation, so the alert fires within two minutes.
      - alert: FolioDrawsStopped
        expr: >-
          count by (cluster, namespace) (last_over_time(up{job="folio"}[1h]))
          unless on (cluster, namespace) (raft_node_ready{job="folio"} == 1 unless draws_possible{job="folio"} == 0)
          unless on (cluster, namespace) (
            (last_over_time(up{job="folio",cluster=""}[1h]) and on (instance, namespace) up{job="folio"}
              or last_over_time(up{job="folio",cluster="",namespace=""}[1h]) and on (instance) up{job="folio"})
            unless on (cluster, namespace) up{job="folio"})
          or absent_over_time(up{job="folio"}[1h])
        for: 90s
        labels: { severity: critical }
        annotations:
          summary: No node is ready to issue numbers
          description: Run folio doctor for the cause and what to do.
          runbook: docs/operations/alerts.md#foliodrawsstopped

      # A paused node is ready and healthy. FolioDrawsStopped pages, and this alert names the cause.
      - alert: FolioDrawsPaused
        expr: max by (cluster, namespace) (draws_paused{job="folio"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Draws are paused after a restore or recovery
          description: >-
            Run folio finish-restore with your applications' lists. Paused:
            {{ range printf "max by (prefix) (sequence_paused{job='folio', cluster=%q, namespace=%q})" $labels.cluster $labels.namespace | query | sortByLabel "prefix" }}{{ .Labels.prefix }}, {{ else }}any sequence that folio doctor names, {{ end }}and all new sequences.
          runbook: docs/operations/alerts.md#foliodrawspaused

      # The last part finds a cluster whose nodes are all down while another cluster keeps `absent` from firing.
      - alert: FolioNoLeader
        expr: >-
          max by (cluster, namespace) (raft_cluster_healthy{job="folio"}) == 0
          or absent(raft_cluster_healthy{job="folio"})
          or (max by (cluster, namespace) (up{job="folio"}) == 0 and on () raft_cluster_healthy{job="folio"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader, so all draws fail
          description: No node can reach a leader with a quorum. Start the nodes that are down; see docs/troubleshooting.md.
          runbook: docs/operations/alerts.md#folionoleader

      - alert: FolioStateDiverged
        expr: sum by (cluster, namespace, instance, what) (raft_state_divergence_total{job="folio"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has diverged from the leader"
          description: /ready shows which node has diverged. Stop it, keep its data directory, and replace its data.
          runbook: docs/operations/alerts.md#foliostatediverged

      - alert: FolioCommandFailed
        expr: time() - max by (cluster, namespace, message_id, command) (command_failure_timestamp_seconds{job="folio"}) < 86400
        labels: { severity: warning }
        annotations:
          summary: "Entry {{ $labels.message_id }} ({{ $labels.command }}) triggered a bug in Folio"
          description: The command had no effect, and other requests are unaffected. Report the bug with a node's log line for this entry.
          runbook: docs/operations/alerts.md#foliocommandfailed

      - alert: FolioNodeDown
        expr: up{job="folio"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: The other nodes keep serving as long as they form a majority.
          runbook: docs/operations/alerts.md#folionodedown

      # A node that is back within a minute never fires FolioNodeDown. Three restarts leave room for a few rollouts.
      # A replaced pod keeps its name but gets a new `instance`, so the starts of all its instances are added up.
      - alert: FolioNodeRestarting
        expr: >-
          changes(process_start_time_seconds{job="folio",pod=""}[30m]) > 3
          or label_replace(
            sum by (cluster, namespace, job, pod) (changes(process_start_time_seconds{job="folio",pod!=""}[30m]) + 1) - 1 > 3,
            "instance", "$1", "pod", "(.+)")
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
          description: Its log says why it stopped. See docs/troubleshooting.md#why-a-node-stopped
          runbook: docs/operations/alerts.md#folionoderestarting

      - alert: FolioVoterMissing
        expr: >-
          max by (cluster, namespace) (raft_voters{job="folio"})
          - count by (cluster, namespace) (raft_role{job="folio",role=~"leader|follower|candidate"} == 1) > 0
          unless on (cluster, namespace) up{job="folio"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Voters that Prometheus doesn't scrape: {{ $value }}"
          description: They were shut down without being removed from the cluster, or they have no scrape target.
          runbook: docs/operations/alerts.md#foliovotermissing

      - alert: FolioNodeNotReady
        expr: raft_node_ready{job="folio"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: GET /ready on this node gives the reason.
          runbook: docs/operations/alerts.md#folionodenotready

      - alert: FolioMemberBehind
        expr: max by (cluster, namespace, member) (raft_member_lag_entries{job="folio"}) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.member }} is {{ $value }} entries behind the leader"
          description: Its disk or its network is too slow for the load. It cannot become the leader until it has caught up.
          runbook: docs/operations/alerts.md#foliomemberbehind

      # Only the cluster's highest term counts, because an empty node reports 0, and one that was down an old term.
      - alert: FolioLeaderChangesOften
        expr: >-
          max by (cluster, namespace) (raft_term{job="folio"})
          - min_over_time(max by (cluster, namespace) (raft_term{job="folio"} > 0)[15m:15s]) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} elections in 15 minutes"
          description: Look for a stalled disk, CPU starvation, or packet loss between the nodes.
          runbook: docs/operations/alerts.md#folioleaderchangesoften

      # After a restart, Prometheus may only see that one of the two counters was reset, so the ratio can exceed 1.
      - alert: FolioDrawsFail
        expr: >-
          clamp_max(sum by (cluster, namespace) (rate(
            {__name__=~"sequential_ids_generated_total|indirect_numbers_total",job="folio",status=~"not_executed|outcome_unknown|failed"}[5m]))
          / sum by (cluster, namespace) (rate(
            {__name__=~"sequential_id_generation_duration_seconds_count|indirect_number_duration_seconds_count",job="folio"}[5m])), 1) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of draws are failing"
          description: Invalid requests don't count. Check the health of the nodes first.
          runbook: docs/operations/alerts.md#foliodrawsfail

      - alert: FolioDrawsSlow
        expr: >-
          histogram_quantile(0.99, sum by (cluster, namespace, le) (rate(
            {__name__=~"sequential_id_generation_duration_seconds_bucket|indirect_number_duration_seconds_bucket",job="folio"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "p99 draw latency is {{ $value | humanizeDuration }}"
          description: The performance dashboard shows whether the disk, CPU or network is the cause.
          runbook: docs/operations/alerts.md#foliodrawsslow

      - alert: FolioInternalErrors
        expr: sum by (cluster, namespace, instance) (increase(requests_refused_total{job="folio",reason="INTERNAL_ERROR"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is returning internal errors"
          description: The node's log has the request id and the error.
          runbook: docs/operations/alerts.md#foliointernalerrors

      - alert: FolioNumbersRunOut
        expr: max by (cluster, namespace, prefix) (sequence_range_used_ratio{job="folio"}) >= 0.9
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.prefix }} has used {{ $value | humanizePercentage }} of its numbers"
          description: Draws fail once the last number is used. folio doctor names the tenant or site, and the command to run.
          runbook: docs/operations/alerts.md#folionumbersrunout

      - alert: FolioValidityEnds
        expr: min by (cluster, namespace, prefix) (sequence_valid_days_left{job="folio"}) <= 14
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.prefix }} {{ if lt $value 0.0 }}is past its last valid day{{ else }}is valid for {{ $value }} more day(s){{ end }}"
          description: Draws fail after the last valid day. folio doctor names the tenant, and the command to run.
          runbook: docs/operations/alerts.md#foliovalidityends

      - alert: FolioClockAhead
        expr: max by (cluster, namespace, instance) (cluster_time_ahead_seconds{job="folio"}) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Cluster time is {{ $value | humanizeDuration }} ahead of the clock of {{ $labels.instance }}"
          description: New numbers are dated with the cluster's time. See docs/operations.md#recover-after-a-clock-ran-fast
          runbook: docs/operations/alerts.md#folioclockahead

      - alert: FolioClockSkewed
        expr: max by (cluster, namespace, instance) (abs(clock_skew_seconds{job="folio"})) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} away from the other voters' clocks"
          description: Synchronise the machine's clock. While a node is down, a slow clock can give numbers an earlier date.
          runbook: docs/operations/alerts.md#folioclockskewed

      - alert: FolioFilesNotChecked
        expr: time() - (storage_scrub_timestamp_seconds{job="folio"} > 0) > 3 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The files of {{ $labels.instance }} have not been scrubbed for three days"
          description: SCRUB_INTERVAL_HOURS sets how often they are checked. With 0, they are only checked at startup.
          runbook: docs/operations/alerts.md#foliofilesnotchecked

      - alert: FolioKeysRunOut
        expr: max by (cluster, namespace) (idempotency_keys{job="folio"} / idempotency_keys_max{job="folio"}) > 0.8
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the idempotency keys are in use"
          description: At the limit, calls with a new key are rejected. Send a document_ref instead, and reuse one client per process.
          runbook: docs/operations/alerts.md#foliokeysrunout

      # A new leader that can't read the archive counts the lag from its election. The second part keeps the earlier lag
      # while the problem lasts, until the new leader's has passed a minute too.
      - alert: FolioArchiveBehind
        expr: >-
          max by (cluster, namespace) (archive_lag_seconds{job="folio"}) > 60
          or (max by (cluster, namespace) (max_over_time(archive_lag_seconds{job="folio"}[100s])) > 60
            and max by (cluster, namespace) (max_over_time(archive_problem{job="folio"}[35s])) == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The archive is at least {{ $value | humanizeDuration }} behind"
          description: Draws continue, but anything not yet archived would be lost if every disk failed. Run folio doctor for the cause.
          runbook: docs/operations/alerts.md#folioarchivebehind

      - alert: FolioArchiveProblem
        expr: archive_problem{job="folio"} == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports a problem with the archive"
          description: The archive can't be reached, was damaged, or holds another history. Run folio doctor for the cause.
          runbook: docs/operations/alerts.md#folioarchiveproblem

      - alert: FolioBackupOld
        expr: >-
          time() - max by (cluster, namespace) (backup_timestamp_seconds{job="folio"} > 0) > 2 * 86400
          unless max by (cluster, namespace) (archive_enabled{job="folio"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The last successful backup is {{ $value | humanizeDuration }} old"
          description: The daily backup job has stopped or is failing. Check its log.
          runbook: docs/operations/alerts.md#foliobackupold

      - alert: FolioNoBackup
        expr: >-
          max by (cluster, namespace) (backup_timestamp_seconds{job="folio"}) == 0
          unless max by (cluster, namespace) (archive_enabled{job="folio"}) == 1
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: The cluster has never been backed up
          description: Set BACKUP_TO, or schedule folio backup. If it is already scheduled, check its log.
          runbook: docs/operations/alerts.md#folionobackup

      - alert: FolioCertificateEnds
        expr: tls_certificate_expiry_timestamp_seconds{job="folio"} - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} for {{ $labels.to }}, or its CA, expires in {{ $value | humanizeDuration }}"
          description: Renew it; nodes reload certificates within a minute. See docs/security.md#renew-certificates
          runbook: docs/operations/alerts.md#foliocertificateends

      # A cluster that has always been open is a choice. While its first keys are rolled out, some nodes require them
      # and others don't yet, so the alert waits.
      - alert: FolioDrawsUnprotected
        expr: >-
          unprotected_access{job="folio",to="draws"} == 1
          and on (cluster, namespace) min_over_time(unprotected_access{job="folio",to="draws"}[1d]) == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lets anyone draw without a key"
          description: A node of this cluster required a key within the last day. Check this node's API_KEYS or API_KEYS_FILE.
          runbook: docs/operations/alerts.md#foliodrawsunprotected

      - alert: FolioDiskFull
        expr: storage_disk_free_bytes{job="folio"} / storage_disk_size_bytes{job="folio"} < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full"
          description: The node stops if it cannot write. Free up space, or enlarge the disk.
          runbook: docs/operations/alerts.md#foliodiskfull

      # The space that a running copy has already taken still counts as room for it.
      - alert: FolioNoRoomForSnapshot
        expr: >-
          storage_disk_free_bytes{job="folio"} + storage_snapshot_bytes{job="folio"} < storage_state_bytes{job="folio"}
          and storage_disk_size_bytes{job="folio"} > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} has no room for a second copy of its state"
          description: If the node falls far behind, it can't catch up. Free up space, or enlarge the disk.
          runbook: docs/operations/alerts.md#folionoroomforsnapshot

      - alert: FolioLogLinesDropped
        expr: increase(log_lines_dropped_total{job="folio"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is dropping log lines"
          description: The log collector is too slow, or the log disk is full.
          runbook: docs/operations/alerts.md#foliologlinesdropped

  # These only use the metrics of `folio number-rows`, so they are silent where it was never scraped.
  - name: folio-number-rows
    rules:
      # A stale save can erase an old invoice's number for a moment, which looks like a long wait.
      - alert: FolioInvoiceWaiting
        expr: max by (cluster, namespace, table) (number_rows_oldest_wait_seconds{job="folio-number-rows"}) > 10 * 60
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "An invoice in {{ $labels.table }} has waited {{ $value | humanizeDuration }} for its number"
          description: The log of folio number-rows says why.
          runbook: docs/operations/alerts.md#folioinvoicewaiting

      - alert: FolioSequenceStopped
        expr: max by (cluster, namespace, table) (number_rows_stopped_sequences{job="folio-number-rows"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "Sequences of {{ $labels.table }} that have stopped: {{ $value }}"
          description: Folio doesn't know the table's latest number, so new numbers could repeat old ones.
          runbook: docs/operations/alerts.md#foliosequencestopped

      # A copy that has stopped reports nothing, so its last success is remembered: for a week while any copy's target is
      # down, and for an hour after the targets are gone. `instance` isn't compared, because a replaced pod has another.
      - alert: FolioNumberRowsDown
        expr: >-
          time() - max by (cluster, namespace, table) (
            max_over_time(number_rows_last_success_timestamp_seconds{job="folio-number-rows"}[1h])
            or last_over_time(number_rows_last_success_timestamp_seconds{job="folio-number-rows"}[7d])
              and on (cluster, namespace) up{job="folio-number-rows"} == 0) > 4 * 60
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No copy of folio number-rows is working on {{ $labels.table }}"
          description: New invoices get no number. Start the command, or read its log.
          runbook: docs/operations/alerts.md#folionumberrowsdown
