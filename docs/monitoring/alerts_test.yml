# promtool test rules alerts_test.yml: when the rules fire, and when they do not.
rule_files:
  - alerts.yml
evaluation_interval: 15s

tests:
  # All is well: nothing fires.
  - interval: 15s
    input_series:
      - series: 'up{job="quorumd", instance="n1"}'
        values: "1x80"
      - series: 'up{job="quorumd", instance="n2"}'
        values: "1x80"
      - series: 'up{job="quorumd", instance="n3"}'
        values: "1x80"
      - series: 'quorumd_raft_leader_changes_total{job="quorumd", instance="n1"}'
        values: "7x80"
      - series: 'quorumd_store_bytes{job="quorumd", instance="n1"}'
        values: "89x80"
      - series: 'quorumd_store_quota_bytes{job="quorumd", instance="n1"}'
        values: "100x80"
    alert_rule_test:
      - {eval_time: 20m, alertname: QuorumdAbsent, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdMemberLost, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdMemberDisconnected, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdMajorityLost, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdNoLeader, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdLeaderChanges, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdNoSpace, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdCorrupt, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdQuotaNearlyUsed, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorumdStoreNearlyFull, exp_alerts: []}

  # One member is lost after a minute: not at once, and once for that member; the majority stays.
  - interval: 15s
    input_series:
      - series: 'up{job="quorumd", instance="n1"}'
        values: "1x40"
      - series: 'up{job="quorumd", instance="n2"}'
        values: "1x40"
      - series: 'up{job="quorumd", instance="n3"}'
        values: "1x3 0x36"
      - series: 'up{job="other", instance="elsewhere"}'
        values: "0x40"
    alert_rule_test:
      - {eval_time: 1m45s, alertname: QuorumdMemberLost, exp_alerts: []}
      - eval_time: 3m
        alertname: QuorumdMemberLost
        exp_alerts:
          - exp_labels: {job: quorumd, instance: n3, severity: warning}
            exp_annotations:
              summary: "n3 does not answer"
              description: >-
                Prometheus cannot read the metrics of n3. As long as a majority is well nothing is lost;
                'quorumd status' on another member says what it knows.
      - {eval_time: 3m, alertname: QuorumdMajorityLost, exp_alerts: []}

  # Two of three are.
  - interval: 15s
    input_series:
      - series: 'up{job="quorumd", instance="n1"}'
        values: "1x20"
      - series: 'up{job="quorumd", instance="n2"}'
        values: "0x20"
      - series: 'up{job="quorumd", instance="n3"}'
        values: "0x20"
    alert_rule_test:
      - eval_time: 3m
        alertname: QuorumdMajorityLost
        exp_alerts:
          - exp_labels: {job: quorumd, severity: critical}
            exp_annotations:
              summary: "no majority of the members answers"
              description: "1 of the members answer, which are too few to write anything."

  # Only a further group changes its leader.
  - interval: 1m
    input_series:
      - series: 'quorumd_group_leader_changes_total{job="quorumd", instance="n1", of="3"}'
        values: "0+1x20"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="QuorumdAbsent"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="QuorumdLeaderChanges"}', value: 1}

  # Leaders change, the store fills up, and syncs and requests take long.
  - interval: 1m
    input_series:
      - series: 'quorumd_raft_leader_changes_total{job="quorumd", instance="n1"}'
        values: "0+1x40"
      - series: 'quorumd_store_bytes{job="quorumd", instance="n1"}'
        values: "95x40"
      - series: 'quorumd_store_quota_bytes{job="quorumd", instance="n1"}'
        values: "100x40"
      - series: 'quorumd_store_bytes{job="quorumd", instance="unbounded"}'
        values: "95x40"
      - series: 'quorumd_store_bytes{job="quorumd", instance="compacts"}'
        values: "98x40"
      - series: 'quorumd_store_history_bytes{job="quorumd", instance="compacts"}'
        values: "50x40"
      - series: 'quorumd_store_quota_bytes{job="quorumd", instance="compacts"}'
        values: "100x40"
      - series: 'quorumd_store_quota_bytes{job="quorumd", instance="unbounded"}'
        values: "0x40"
      - series: 'quorumd_log_sync_seconds_bucket{job="quorumd", instance="slow", le="0.1"}'
        values: "0+90x40"
      - series: 'quorumd_log_sync_seconds_bucket{job="quorumd", instance="slow", le="0.25"}'
        values: "0+100x40"
      - series: 'quorumd_log_sync_seconds_bucket{job="quorumd", instance="slow", le="+Inf"}'
        values: "0+100x40"
      - series: 'quorumd_log_sync_seconds_bucket{job="quorumd", instance="fast", le="0.1"}'
        values: "0+100x40"
      - series: 'quorumd_log_sync_seconds_bucket{job="quorumd", instance="fast", le="+Inf"}'
        values: "0+100x40"
      - series: 'quorumd_put_whole_seconds_bucket{job="quorumd", instance="slow", le="0.5"}'
        values: "0+90x40"
      - series: 'quorumd_put_whole_seconds_bucket{job="quorumd", instance="slow", le="1"}'
        values: "0+100x40"
      - series: 'quorumd_put_whole_seconds_bucket{job="quorumd", instance="slow", le="+Inf"}'
        values: "0+100x40"
      - series: 'quorumd_read_whole_seconds_bucket{job="quorumd", instance="fast", le="0.5"}'
        values: "0+100x40"
      - series: 'quorumd_read_whole_seconds_bucket{job="quorumd", instance="fast", le="+Inf"}'
        values: "0+100x40"
      - series: 'quorumd_read_whole_seconds_bucket{job="quorumd", instance="slow", le="0.5"}'
        values: "0+90x40"
      - series: 'quorumd_read_whole_seconds_bucket{job="quorumd", instance="slow", le="1"}'
        values: "0+100x40"
      - series: 'quorumd_read_whole_seconds_bucket{job="quorumd", instance="slow", le="+Inf"}'
        values: "0+100x40"
      - series: 'quorumd_process_open_files{job="quorumd", instance="n1"}'
        values: "900x40"
      - series: 'quorumd_process_files_max{job="quorumd", instance="n1"}'
        values: "1024x40"
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname!="QuorumdAbsent"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorumdLeaderChanges"}', value: 1}
          - {labels: '{alertname="QuorumdQuotaNearlyUsed", instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumdSlowSync", instance="slow"}', value: 1}
          - {labels: '{alertname="QuorumdSlowWrites", instance="slow"}', value: 1}
          - {labels: '{alertname="QuorumdSlowReads", instance="slow"}', value: 1}
          - {labels: '{alertname="QuorumdFewFilesLeft", instance="n1"}', value: 1}

  # One member took the last backup at 1 h; another one was started anew, and forgot an older one.
  - interval: 15m
    input_series:
      - series: 'quorumd_backup_last_time_seconds{job="quorumd", instance="n1"}'
        values: "_x4 3600x240"
      - series: 'quorumd_backup_last_time_seconds{job="quorumd", instance="n2"}'
        values: "1800x8 _x240"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="QuorumdAbsent"})
        eval_time: 36h
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="QuorumdAbsent"})
        eval_time: 38h
        exp_samples:
          - {labels: '{alertname="QuorumdBackupOld"}', value: 1}

  # The archiver stops after 10 minutes, and its member then restarts.
  - interval: 1m
    input_series:
      - series: 'quorumd_archive_last_time_seconds{job="quorumd", instance="n1"}'
        values: "0+60x10 _x30"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="QuorumdAbsent"})
        eval_time: 24m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="QuorumdAbsent"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorumdArchiveOld"}', value: 1}

  # Each condition fires one alert, although two members report it. A short one, an ordinary note and the view of a
  # member that is cut off fire none.
  - interval: 1m
    input_series:
      - {series: 'up{job="quorumd", instance="n1"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n3", code="no_leader", severity="stops"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="member_unreachable", severity="threatens", subject="n3"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n3", code="member_unreachable", severity="threatens", subject="n1"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="not_voting", severity="note", subject="n4"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="split", severity="stops"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="corrupt", severity="threatens", subject="n2"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="disk_full", severity="stops", subject="n1"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="quota_nearly_used", severity="note"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="keyspace_full", severity="note", subject="t"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="group_lagging", severity="threatens", subject="n2"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="clock_skew", severity="note"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="certificate_expires", severity="note"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="not_voting", severity="threatens", subject="n2"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="writes_stalled", severity="stops"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="not_serving", severity="stops"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="archive_failing", severity="threatens"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n2", code="archive_failing", severity="threatens"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="site_silent", severity="note", subject="s1"}', values: "1x20"}
      - {series: 'quorumd_condition{job="quorumd", instance="n1", code="lagging", severity="threatens", subject="n3"}', values: "_x18 1 1"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="QuorumdNoLeader"}', value: 1}
          - {labels: '{alertname="QuorumdMemberDisconnected"}', value: 1}
          - {labels: '{alertname="QuorumdSplit"}', value: 1}
          - {labels: '{alertname="QuorumdCorrupt"}', value: 1}
          - {labels: '{alertname="QuorumdNoSpace"}', value: 1}
          - {labels: '{alertname="QuorumdStoreNearlyFull"}', value: 1}
          - {labels: '{alertname="QuorumdKeyspaceFull"}', value: 1}
          - {labels: '{alertname="QuorumdGroupUnready"}', value: 1}
          - {labels: '{alertname="QuorumdClockSkew"}', value: 1}
          - {labels: '{alertname="QuorumdCertificateExpires"}', value: 1}
          - {labels: '{alertname="QuorumdFaultyMember"}', value: 1}
          - {labels: '{alertname="QuorumdWritesStalled"}', value: 1}
          - {labels: '{alertname="QuorumdUnavailable"}', value: 1}
          - {labels: '{alertname="QuorumdDegraded"}', value: 1}

  # All targets of one of two clusters vanish.
  - interval: 1m
    input_series:
      - {series: 'up{job="quorumd", cluster="a", instance="a1"}', values: "1x30"}
      - {series: 'up{job="quorumd", cluster="b", instance="b1"}', values: "1x5 stale"}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QuorumdAbsent", cluster="b"}', value: 1}

  # Prometheus has never had a target.
  - interval: 1m
    input_series:
      - {series: 'up{job="other", instance="elsewhere"}', values: "1x30"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QuorumdAbsent"}', value: 1}

  - name: a copy is stale
    interval: 1m
    input_series:
      - {series: 'quorumd_link_age_seconds{job="quorumd", instance="n1", of="a/"}', values: "3+60x30"}
      - {series: 'quorumd_link_age_seconds{job="quorumd", instance="n1", of="b/"}', values: "3x30"}
      - {series: 'quorumd_link_mode{job="quorumd", instance="n1", of="b/"}', values: "2x30"}
    alert_rule_test:
      - {eval_time: 14m, alertname: QuorumdCopyStale, exp_alerts: []}
      - eval_time: 16m
        alertname: QuorumdCopyStale
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumd, instance: n1, of: a/}
            exp_annotations:
              summary: "n1: the copy of a/ is stale"
              description: "'quorumd link status' at the site says why. For a site that is often cut off, raise the bound."

  - name: the copy of s1 is near its limit
    interval: 1m
    input_series:
      - {series: 'quorumd_link_size_bytes{job="quorumd", instance="n1", of="s1"}', values: "70x9 90x30"}
      - {series: 'quorumd_link_limit_bytes{job="quorumd", instance="n1", of="s1"}', values: "100x40"}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorumdCopyNearLimit, exp_alerts: []}
      - eval_time: 22m
        alertname: QuorumdCopyNearLimit
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumd, instance: n1, of: s1}
            exp_annotations:
              summary: "n1: the copy of s1 is near its limit"
              description: "At its limit the link stops. Delete keys at the source, or run 'quorumd link limit' here."

  - name: the site s1 is silent, or one of its links has stopped
    interval: 1m
    input_series:
      - {series: 'quorumd_site_mode{job="quorumd", instance="n1", of="s1"}', values: "1x9 0x30"}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorumdSiteCutOff, exp_alerts: []}
      - eval_time: 22m
        alertname: QuorumdSiteCutOff
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumd, instance: n1, of: s1}
            exp_annotations:
              summary: "n1: the site s1 is silent, or one of its links has stopped"
              description: "'quorumd link status' at the centre shows its last report and error."

  - name: the site s1 is connected, but reads stale keys
    interval: 1m
    input_series:
      - {series: 'quorumd_site_read_age_seconds{job="quorumd", instance="n1", of="s1"}', values: "60x9 400x30"}
      - {series: 'quorumd_site_mode{job="quorumd", instance="n1", of="s1"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorumdSiteReadsStale, exp_alerts: []}
      - eval_time: 22m
        alertname: QuorumdSiteReadsStale
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumd, instance: n1, of: s1}
            exp_annotations:
              summary: "n1: the site s1 is connected, but reads stale keys"
              description: "Its link is too slow for the changes. With a long link.check_every, raise the bound."

  - name: the certificate of the site s1 expires within 30 days
    interval: 1m
    input_series:
      - {series: 'quorumd_site_certificate_expiry_time_seconds{job="quorumd", instance="n1", of="s1"}', values: "2592590x40"}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorumdSiteCertificateExpires, exp_alerts: []}
      - eval_time: 22m
        alertname: QuorumdSiteCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumd, instance: n1, of: s1}
            exp_annotations:
              summary: "n1: the certificate of the site s1 expires within 30 days"
              description: "Run 'quorumd cert renew' with the sites' CA, and copy the result to each member of the site."
