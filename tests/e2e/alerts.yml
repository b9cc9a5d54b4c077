# What Prometheus makes of packaging/monitoring/rules.yml; `promtool test rules` runs it.
rule_files: [../../packaging/monitoring/rules.yml]
evaluation_interval: 15s
tests:
  - name: a cluster that serves, and then is down as a whole
    interval: 15s
    input_series:
      - {series: 'up{job="databend-meta", instance="meta-1"}', values: '1x8 0x20'}
      - {series: 'up{job="databend-meta", instance="meta-2"}', values: '1x8 0x20'}
      - {series: 'metasrv_server_is_leader{job="databend-meta", instance="meta-1"}', values: '1x8 stale'}
      - {series: 'metasrv_server_is_leader{job="databend-meta", instance="meta-2"}', values: '0x8 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 2m, exp_samples: []}
      - expr: 'ALERTS{severity="critical"}'
        eval_time: 4m
        exp_samples: [{labels: 'ALERTS{alertname="MetaNoMetrics", alertstate="firing", job="databend-meta", severity="critical"}', value: 1}]
  - name: a node that runs without a leader
    interval: 15s
    input_series:
      - {series: 'metasrv_server_is_leader{job="databend-meta", instance="meta-1"}', values: '0x20'}
    promql_expr_test:
      - expr: 'ALERTS{alertname="MetaNoLeader"}'
        eval_time: 1m
        exp_samples: [{labels: 'ALERTS{alertname="MetaNoLeader", alertstate="firing", job="databend-meta", severity="critical"}', value: 1}]
  - name: findings that every node reports fire once, and notices never
    interval: 1m
    input_series:
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="link_down", severity="warning", node="2"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-2", code="link_down", severity="warning", node="2"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="repeated_corruption", severity="urgent", node="3"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="low_space", severity="urgent", node="3"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="disk_slow", severity="warning", node="1"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="far_behind", severity="warning", node="2"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="quarantined", severity="warning", node="2"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="states_differ", severity="urgent", node="1"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="repaired", severity="notice", node="1"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-1", code="no_quorum", severity="urgent", node=""}', values: '0x20'}
    promql_expr_test:
      - expr: 'count by (alertname, node) (ALERTS{alertname!="MetaNoMetrics", alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MetaFindingWarning", node="2"}', value: 1}
          - {labels: '{alertname="MetaFindingUrgent", node="3"}', value: 1}
          - {labels: '{alertname="MetaDiskFull", node="3"}', value: 1}
          - {labels: '{alertname="MetaDiskSlow", node="1"}', value: 1}
          - {labels: '{alertname="MetaMemberFarBehind", node="2"}', value: 1}
          - {labels: '{alertname="MetaStateWrong", node="2"}', value: 1}
          - {labels: '{alertname="MetaStateDisputed", node="1"}', value: 1}
  - name: one failed request to the archive, then an outage that ends with a gap
    interval: 1m
    input_series:
      - {series: 'metasrv_archive_upload_interval_seconds{job="databend-meta", instance="meta-1"}', values: '2x120'}
      - {series: 'metasrv_archive_lag_seconds{job="databend-meta", instance="meta-1"}', values: '17x20 60+60x19 2x80'}
      - {series: 'metasrv_archive_failures_total{job="databend-meta", instance="meta-1"}', values: '0 1x19 30+30x19 600x80'}
      - {series: 'metasrv_archive_gaps_total{job="databend-meta", instance="meta-1"}', values: '0x40 1x80'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 12m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 25m
        exp_samples: [{labels: '{alertname="MetaArchiveBehind"}', value: 1}]
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{labels: '{alertname="MetaArchiveBehind"}', value: 1}, {labels: '{alertname="MetaArchiveFails"}', value: 1}]
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{labels: '{alertname="MetaArchiveGap"}', value: 1}]
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 110m
        exp_samples: []
  - name: full backups that stop, while a follower has an older listing
    interval: 1m
    input_series:
      - {series: 'metasrv_archive_full_interval_seconds{job="databend-meta", instance="meta-1"}', values: '600x40'}
      - {series: 'metasrv_archive_full_backup_age_seconds{job="databend-meta", instance="meta-1"}', values: '0+60x40'}
      - {series: 'metasrv_archive_full_backup_age_seconds{job="databend-meta", instance="meta-2"}', values: '3000+60x40'}
      - {series: 'metasrv_archive_has_full_backup{job="databend-meta", instance="meta-1"}', values: '1x40'}
      - {series: 'metasrv_archive_has_full_backup{job="databend-meta", instance="meta-3"}', values: '0x40'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{labels: '{alertname="MetaArchiveFullBackupOld"}', value: 1}]
  - name: a first full backup that never ends
    interval: 1m
    input_series:
      - {series: 'metasrv_archive_has_full_backup{job="databend-meta", instance="meta-1"}', values: '0x40'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertname=~"MetaArchive.*", alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{labels: '{alertname="MetaArchiveWithoutFullBackup"}', value: 1}]
  - name: one dead node of three fires one alert, which names it and links to a node that runs
    interval: 1m
    input_series:
      - {series: 'up{job="databend-meta", instance="meta-1:28002"}', values: '0x20'}
      - {series: 'up{job="databend-meta", instance="meta-2:28002"}', values: '1x20'}
      - {series: 'metasrv_server_is_leader{job="databend-meta", instance="meta-2:28002"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-2:28002", code="no_answer", severity="warning", node="1"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-2:28002", code="last_quorum", severity="urgent", node=""}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS)', eval_time: 10m, exp_samples: [{labels: '{alertname="MetaMemberMissing"}', value: 1}]}
    alert_rule_test:
      - alertname: MetaMemberMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: databend-meta, node: '1', severity: critical}
            exp_annotations:
              summary: 'Node 1 does not answer the other members. The next failure stops all writes.'
              action: 'Start it. On Kubernetes, check that its pod has a machine and a volume.'
              runbook_url: 'https://meta-2:28002/manual?page=recover/runbooks.md#metamembermissing'
  - name: a lost quorum fires one critical alert, and a warning for each missing node
    interval: 1m
    input_series:
      - {series: 'up{job="databend-meta", instance="meta-1"}', values: '0x20'}
      - {series: 'metasrv_server_is_leader{job="databend-meta", instance="meta-3"}', values: '0x20'}
      - {series: 'metasrv_server_node_is_health{job="databend-meta", instance="meta-3"}', values: '0x20'}
      - {series: 'metasrv_server_current_leader_id{job="databend-meta", instance="meta-3"}', values: '0x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-3", code="no_answer", severity="warning", node="1"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-3", code="no_answer", severity="warning", node="2"}', values: '1x20'}
      - {series: 'metasrv_server_findings{job="databend-meta", instance="meta-3", code="no_quorum", severity="urgent", node=""}', values: '1x20'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS)'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MetaNoLeader", severity="critical"}', value: 1}
          - {labels: '{alertname="MetaMemberMissing", severity="warning"}', value: 2}
