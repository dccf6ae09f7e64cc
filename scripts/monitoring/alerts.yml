# Alert rules for Prometheus; see ddb-metrics(7). They expect one job for each cluster, with a name that begins with "ddb".
groups:
  - name: ddb
    rules:
      - alert: DdbServerDown
        expr: up{job=~"ddb.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Start it again, or read its log. ddb-status shows what depends on it."
      - alert: DdbServerNotReady
        expr: ddb_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, but cannot serve"
          description: "Its /readyz says why."
      - alert: DdbServerRestarts
        expr: changes(process_start_time_seconds{job=~"ddb.*"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in half an hour"
          description: "Its log says why it ended."
      - alert: DdbOracleWithoutLeader
        expr: max by (job) (ddb_oracle_leading) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The oracle has no leader: no transaction can begin"
          description: "Start its members until most of them run; see ddb-oracle status."
      - alert: DdbRangesWithoutLeader
        expr: max by (job) (ddb_replicas_leaderless) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Ranges have no leader: statements that need them fail"
          description: "Start the nodes that are down. ddb-status names the ranges."
      - alert: DdbNodeLost
        expr: max by (job, node, address) (ddb_node_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} at {{ $labels.address }} is out of touch: its ranges have a replica less"
          description: "Start it again, or replace it as in ddb-deploy(7)."
      - alert: DdbRangesStopped
        expr: max by (job) (ddb_replicas_stopped) > 0
        labels: {severity: critical}
        annotations:
          summary: "The replicas of a range differ, and no majority agrees: it serves nobody"
          description: "ddb-node status names the range."
      - alert: DdbReplicasDamaged
        expr: ddb_replicas_damaged > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has damaged replicas that were not rebuilt yet"
          description: "Check its disk and its memory."
      - alert: DdbDiskFull
        expr: ddb_disk_full == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          description: "Free some space, or add a node. It goes on by itself."
      - alert: DdbDiskLow
        expr: ddb_disk_free_bytes / ddb_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          description: "Free some space, or add a node."
      - alert: DdbDiskFillsUp
        expr: predict_linear(ddb_disk_free_bytes[1h], 4 * 3600) < 0 and ddb_disk_free_bytes / ddb_disk_size_bytes < 0.4
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four hours"
          description: "ddb-route top --by rows shows what writes much."
      - alert: DdbDiskSlow
        expr: histogram_quantile(0.99, rate(ddb_log_sync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)"
          description: "Commits wait for them. Check the disk, and what else uses it."
      - alert: DdbDiskSick
        expr: max without (cause) (ddb_fault{cause=~"slow_disk|hung_disk"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow or hangs"
          description: "Look at iostat -x 1 and journalctl -k there. ddb-status says how to give the server up."
      - alert: DdbServerStarved
        expr: ddb_fault{cause="starved"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is starved of processor time"
          description: "Look for other load, a quota, steal time or swapping there: vmstat 1."
      # Only links to peers that run, and are not starved.
      - alert: DdbLinkBroken
        expr: >
          max without (cause) (ddb_fault{cause=~"cut_link|lossy_link"})
          and on (job, peer) (ddb_peer_info unless on (job, instance) ddb_fault{cause="starved"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The link from {{ $labels.instance }} to {{ $labels.peer }} is cut or loses packets"
          description: "Check routes and firewalls between them."
      - alert: DdbClocksDisagree
        expr: max by (job, server) (abs(ddb_clock_offset_seconds)) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.server }} is {{ $value | humanizeDuration }} off: nothing is deleted by age"
          description: "Set that clock, or stop that server."
      - alert: DdbClockWrong
        expr: ddb_fault{cause="false_clock"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the cluster's time"
          description: "ddb-status says which is right, and what helps."
      - alert: DdbBackupFailing
        expr: max by (job) (ddb_backup_problems) > 0
        labels: {severity: warning}
        annotations:
          summary: "Backups fail, are late, or have begun a new timeline"
          description: "ddb-status check names the destination and the error."
      - alert: DdbBackupOld
        expr: time() - (max by (job) (ddb_backup_last_timestamp_seconds) > 0) > 26 * 3600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          description: "Find out why ddb-backup does not run, or fails."
      - alert: DdbBackupMissing
        expr: max by (job) (ddb_backup_last_timestamp_seconds) == 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "This cluster has never been backed up"
          description: "Run ddb-backup."
      - alert: DdbCertificateExpires
        expr: ddb_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Run ddb-setup update, or ddb-keys renew, and install the new one."
      - alert: DdbAuthorityExpires
        expr: ddb_authority_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The authority of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}, and all its certificates with it"
          description: "Replace the authority: see ddb-keys(1)."
      - alert: DdbFileDescriptorsLow
        expr: process_open_fds{job=~"ddb.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: "Raise its limit, or find the client that opens so many connections."
      - alert: DdbStatementsFail
        expr: sum by (job, class) (rate(ddb_statement_errors_total{class=~"08|53|58|XX"}[5m])) > 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Statements fail because of the cluster, with SQLSTATE class {{ $labels.class }}"
          description: "ddb-status shows what is wrong, ddb-route top --by errors which statements fail."
      - alert: DdbStatementsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(ddb_statement_duration_seconds_bucket{kind!="definition"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Statements take {{ $value | humanizeDuration }} (p99)"
          description: "See ddb-route top and ddb-route sessions."
      - alert: DdbStatementBlocked
        expr: ddb_oldest_waiting_statement_seconds > 60
        labels: {severity: warning}
        annotations:
          summary: "A statement at {{ $labels.instance }} has waited for a lock for {{ $value | humanizeDuration }}"
          description: "ddb-route sessions shows for whom; ddb-route end ends that session."
      - alert: DdbTransactionOld
        expr: ddb_oldest_transaction_seconds > 1800
        labels: {severity: warning}
        annotations:
          summary: "A transaction at {{ $labels.instance }} has been open for {{ $value | humanizeDuration }}"
          description: "It keeps its locks, and holds up schema changes. ddb-route sessions shows it first."
