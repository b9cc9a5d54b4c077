# Alerts for a cluster whose nodes Prometheus scrapes as job `databend-meta`, at /v1/metrics of their admin ports.
# One cause fires one alert, so some rules are silent while a more specific one applies.
# A runbook's URL leads to the admin port of a node that runs. Replace its scheme if those ports have no TLS.
groups:
  - name: databend-meta
    rules:
      - alert: MetaNodeDown
        expr: >-
          up{job="databend-meta"} == 0
          unless on (job, namespace) metasrv_server_findings{job="databend-meta", code="no_answer"} > 0
          unless on (job) absent(metasrv_server_is_leader{job="databend-meta"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}, although no member is missing.'
          action: 'Check the login, the CA and the route of the scrape. Take a removed node out of the targets.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metanodedown'
      - alert: MetaNoLeader
        expr: 'max by (job, namespace) (metasrv_server_is_leader{job="databend-meta"}) == 0'
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'No node leads: nothing can be written.'
          action: 'Start the nodes that are down until a majority runs. If a majority is lost for good, restore a backup.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metanoleader'
      - alert: MetaNoMetrics
        expr: 'absent(metasrv_server_is_leader{job="databend-meta"})'
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No node reports metrics: the whole cluster is down, or Prometheus does not reach it.'
          action: 'Run `databend-metactl status --check`. If the cluster serves, check the targets of Prometheus: no other alert can fire meanwhile.'
          runbook_url: 'file:///usr/share/doc/databend-meta/recover/runbooks.md#metanometrics'
      - alert: MetaMemberMissing
        # The value is 2 if the cluster has no voter to spare, and otherwise 1.
        expr: >-
          2 * (max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="no_answer"}) > 0)
          and on (job, namespace) metasrv_server_findings{job="databend-meta", code="last_quorum"} > 0
          or max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="no_answer"}) > 0
        for: 2m
        labels: {severity: '{{ if gt $value 1.0 }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: 'Node {{ $labels.node }} does not answer the other members.{{ if gt $value 1.0 }} The next failure stops all writes.{{ end }}'
          action: 'Start it. On Kubernetes, check that its pod has a machine and a volume.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metamembermissing'
      - alert: MetaNodeNotServing
        expr: >-
          metasrv_server_node_is_health{job="databend-meta"} == 0 and metasrv_server_current_leader_id{job="databend-meta"} == 0
          unless on (job, namespace) max by (job, namespace) (metasrv_server_is_leader{job="databend-meta"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} runs, but knows no leader.'
          action: 'Look at `databend-metactl status --check` of this node: the others may be down, or out of its reach.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metanodenotserving'
      - alert: MetaLeaderChangesOften
        expr: 'increase(metasrv_server_leader_changes_total{job="databend-meta"}[15m]) > 3'
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: 'The leader changed more than three times in a quarter of an hour.'
          action: 'Look for slow disks and lost packets between the nodes; raise `heartbeat_interval` if the network is slow by nature.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaleaderchangesoften'
      - alert: MetaMemberFarBehind
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="far_behind"}) > 0'
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} is far behind the leader.'
          action: 'It catches up by itself. If the number grows, its disk or its network is too slow for the load.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metamemberfarbehind'
      - alert: MetaDiskSpaceLow
        expr: 'metasrv_server_disk_free_bytes{job="databend-meta"} > 0 < 1073741824'
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanize1024 }}B are free on the disk of {{ $labels.instance }}.'
          action: 'Add space or remove other files. Below 512 MiB the node takes only deletions, below 256 MiB it stores nothing.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metadiskspacelow'
      - alert: MetaDiskFull
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="low_space"}) > 0'
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of node {{ $labels.node }} is almost full. When that holds for a majority, only deletions are accepted.'
          action: 'Add space now. The node serves again by itself when it has free space.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metadiskfull'
      - alert: MetaDiskSlow
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code=~"disk_slow|disk_stalled"}) > 0'
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The log''s disk of node {{ $labels.node }} is slow or completes no writes.'
          action: 'Look for what else uses it. A node whose disk hangs for a minute exits: repair or replace the disk, then start it.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metadiskslow'
      - alert: MetaWritesSlow
        expr: 'histogram_quantile(0.99, sum by (job, namespace, instance, le) (rate(metasrv_meta_network_rpc_delay_write_ms_bucket{job="databend-meta"}[5m]))) > 500'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'One of a hundred writes through {{ $labels.instance }} takes more than half a second.'
          action: 'Compare the stages in the dashboard: a slow disk, a slow network, or more load than the machines can take.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metawritesslow'
      - alert: MetaCallsFail
        expr: 'rate(metasrv_meta_network_req_failed_total{job="databend-meta"}[5m]) > 0.05 * (rate(metasrv_meta_network_req_failed_total{job="databend-meta"}[5m]) + rate(metasrv_meta_network_req_success_total{job="databend-meta"}[5m]))'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'More than one call of twenty to {{ $labels.instance }} fails.'
          action: 'The answers say why: look at the clients'' logs. Wrong logins, requests above a limit, and writes without a leader are the usual reasons.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metacallsfail'
      - alert: MetaWatchesTooSlow
        expr: 'increase(metasrv_server_watches_ended_too_slow_total{job="databend-meta"}[15m]) > 0'
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} ended watches whose clients did not keep up.'
          action: 'Look for clients that hang or are overloaded; they read and watch again by themselves.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metawatchestooslow'
      - alert: MetaStateWrong
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="quarantined"}) > 0'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} found its own state to be corrupt and could not replace it for five minutes.'
          action: 'It needs a leader to fetch the state from. If it comes back, check the memory and the disk of the machine.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metastatewrong'
      - alert: MetaStateDisputed
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="states_differ"}) > 0'
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: 'The voters'' states differed, and no majority agreed.'
          action: 'Take a backup of every node, and compare `/v1/cluster/state_hash` of all.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metastatedisputed'
      - alert: MetaVersionsDiffer
        expr: 'max by (job, namespace) (metasrv_server_findings{job="databend-meta", code="versions_differ"}) > 0'
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: 'The nodes have run different versions for a day.'
          action: 'Finish the upgrade, one node after the other.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaversionsdiffer'
      - alert: MetaCertificateExpires
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="certificate_expires"}) > 0'
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of node {{ $labels.node }} nears its expiry.'
          action: 'Renew it; `databend-metactl status --check` names the file. The node loads a replaced file without a restart.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metacertificateexpires'
      - alert: MetaCertificateExpiresSoon
        expr: 'max by (job, namespace, node) (metasrv_server_findings{job="databend-meta", code="certificate_expires_soon"}) > 0'
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: 'A certificate of node {{ $labels.node }} is about to expire, or has expired.'
          action: 'Renew it now. After its expiry no new connection succeeds.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metacertificateexpiressoon'
      # Every other finding (docs/reference/findings.md). The excluded codes have an alert of their own in this file.
      - alert: MetaFindingUrgent
        expr: >-
          max by (job, namespace, code, node) (metasrv_server_findings{job="databend-meta", severity="urgent", code!~"no_leader|low_space|disk_stalled|states_differ|certificate_expires_soon"}) > 0
          unless on (job, namespace, code) (metasrv_server_findings{job="databend-meta", code="last_quorum"} and on (job, namespace) metasrv_server_findings{job="databend-meta", code="no_answer"} > 0)
          unless on (job, namespace, code) (metasrv_server_findings{job="databend-meta", code="no_quorum"} and on (job, namespace) max by (job, namespace) (metasrv_server_is_leader{job="databend-meta"}) == 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster has the urgent finding {{ $labels.code }}{{ with $labels.node }} about node {{ . }}{{ end }}.'
          action: '`databend-metactl status --check` prints the details and the remedy.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metafindingurgent'
      - alert: MetaFindingWarning
        expr: 'max by (job, namespace, code, node) (metasrv_server_findings{job="databend-meta", severity="warning", code!~"no_answer|far_behind|disk_slow|quarantined|archive|certificate_expires"}) > 0'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster has the finding {{ $labels.code }}{{ with $labels.node }} about node {{ . }}{{ end }}.'
          action: '`databend-metactl status --check` prints the details and the remedy.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metafindingwarning'
      # A node without the table [backup] exports no metrics of the archive, so these alerts stay silent.
      - alert: MetaArchiveBehind
        expr: 'metasrv_archive_lag_seconds{job="databend-meta"} > 30 * metasrv_archive_upload_interval_seconds{job="databend-meta"}'
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has writes that the archive has lacked for {{ $value | humanizeDuration }}.'
          action: 'Check the leader''s log and the storage. If only followers alert, they do not see the storage that the leader writes to.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaarchivebehind'
      - alert: MetaArchiveFails
        expr: 'increase(metasrv_archive_failures_total{job="databend-meta"}[5m]) > 0'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Requests of {{ $labels.instance }} to the archive keep failing.'
          action: '`databend-metactl status --check` of this node shows the error. Repair the storage or the credentials; the node retries.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaarchivefails'
      - alert: MetaArchiveWithoutFullBackup
        expr: 'max by (job, namespace) (metasrv_archive_has_full_backup{job="databend-meta"}) == 0'
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: 'No node finds a full backup of the current history, so the current state cannot be restored.'
          action: 'Check the leader''s log. Until the archive works, take backups with `databend-metactl export`.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaarchivewithoutfullbackup'
      - alert: MetaArchiveFullBackupOld
        expr: 'min by (job, namespace) (metasrv_archive_full_backup_age_seconds{job="databend-meta"}) > 2 * max by (job, namespace) (metasrv_archive_full_interval_seconds{job="databend-meta"})'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The last full backup is {{ $value | humanizeDuration }} old.'
          action: 'Check the leader''s log. Without new full backups a restore takes longer and the archive grows.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaarchivefullbackupold'
      - alert: MetaArchiveGap
        expr: 'increase(metasrv_archive_gaps_total{job="databend-meta"}[1h]) > 0'
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has purged entries that the archive lacks: an interval cannot be restored.'
          action: '`databend-metactl backup status` shows the restorable intervals. To outlast a longer outage of the storage, raise `backup.log_keep`.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaarchivegap'
      - alert: MetaArchiveFull
        expr: 'increase(metasrv_archive_early_deletions_total{job="databend-meta"}[1h]) > 0'
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: 'The storage of the archive was full, so {{ $labels.instance }} deleted backups within the retention period.'
          action: 'Add space, shorten `backup.retention`, or run `databend-metactl backup prune`.'
          runbook_url: 'https://{{ with query `up{job="databend-meta"} == 1` }}{{ (first .).Labels.instance }}{{ end }}/manual?page=recover/runbooks.md#metaarchivefull'
