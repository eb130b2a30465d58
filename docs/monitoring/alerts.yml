# Alerts for Prometheus on a cluster of quorumd, whose members are scraped as the job "quorumd" (README.md beside this).
groups:
  # Each member assesses the whole cluster, so these rules merge the members' series.
  - name: quorumd-conditions
    rules:
      # One member that is cut off knows no leader either, so this rule names the member.
      - alert: QuorumdNoLeader
        expr: max by (job, cluster, instance) (quorumd_condition{job="quorumd", code=~"no_leader|no_quorum"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows of no leader"
          description: &advice "'quorumd status' says what to do. docs/operating/troubleshooting.md explains the condition."

      # A member that is cut off would name all the others.
      - alert: QuorumdMemberDisconnected
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code=~"member_unreachable|member_refused"}
            unless on (job, cluster, instance) quorumd_condition{job="quorumd", code=~"no_leader|no_quorum"})
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.subject }} takes no part in the cluster"
          description: *advice

      - alert: QuorumdSplit
        expr: max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code="split"})
        labels:
          severity: critical
        annotations:
          summary: "the members form two clusters with different data"
          description: *advice

      - alert: QuorumdCorrupt
        expr: max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code=~"corrupt|diverged"})
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.subject }} holds other data than the other members"
          description: *advice

      - alert: QuorumdNoSpace
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code=~"disk_full|quota_reached|memory_full"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "puts are refused for lack of space: {{ $labels.code }}"
          description: *advice

      - alert: QuorumdStoreNearlyFull
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code=~"quota_nearly_used|memory_nearly_used"})
        for: 1m
        labels:
          severity: info
        annotations:
          summary: "four fifths of the space are used: {{ $labels.code }}"
          description: *advice

      - alert: QuorumdKeyspaceFull
        expr: max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code="keyspace_full"})
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "a keyspace refuses puts at its quota"
          description: *advice

      - alert: QuorumdGroupUnready
        expr: max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code="group_lagging"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.subject }} does not serve all groups"
          description: *advice

      - alert: QuorumdClockSkew
        expr: max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code="clock_skew"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "a clock differs from the members' median"
          description: *advice

      - alert: QuorumdCertificateExpires
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code=~"certificate_expires|certificate_expired"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "a member's certificate expires within 30 days"
          description: *advice

      - alert: QuorumdFaultyMember
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code=~"not_voting|double_vote", severity!="note"})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "a quorum cannot count on the votes of {{ $labels.subject }}"
          description: *advice

      - alert: QuorumdWritesStalled
        expr: max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", code="writes_stalled"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "writes do not commit"
          description: *advice

      # These two cover all other conditions, also those of later versions.
      - alert: QuorumdUnavailable
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", severity="stops",
            code!~"no_leader|no_quorum|member_unreachable|member_refused|split|corrupt|diverged|group_lagging",
            code!~"disk_full|quota_reached|memory_full|certificate_expired|not_voting|double_vote|writes_stalled"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "the cluster is unavailable: {{ $labels.code }} {{ $labels.subject }}"
          description: *advice

      - alert: QuorumdDegraded
        expr: >-
          max by (job, cluster, code, subject) (quorumd_condition{job="quorumd", severity="threatens",
            code!~"no_leader|no_quorum|member_unreachable|member_refused|split|corrupt|diverged|group_lagging",
            code!~"disk_full|quota_reached|memory_full|certificate_expired|not_voting|double_vote|writes_stalled"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the cluster is degraded: {{ $labels.code }} {{ $labels.subject }}"
          description: *advice

  # A member cannot report these: that it is gone, or a threshold that depends on your machines and habits.
  - name: quorumd
    rules:
      - alert: QuorumdAbsent
        expr: >-
          absent(up{job="quorumd"}) unless on () max_over_time(up{job="quorumd"}[1d])
          or (count by (job, cluster) (max_over_time(up{job="quorumd"}[1d])) unless count by (job, cluster) (up{job="quorumd"}))
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus knows no member of the cluster"
          description: "No other alert can fire. Check the pods and the service discovery. A deleted cluster fires for a day."

      - alert: QuorumdMemberLost
        expr: up{job="quorumd"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: >-
            Prometheus cannot read the metrics of {{ $labels.instance }}. As long as a majority is well nothing is lost;
            'quorumd status' on another member says what it knows.

      - alert: QuorumdMajorityLost
        expr: >-
          sum by (job, cluster) (up{job="quorumd"}) <= count by (job, cluster) (up{job="quorumd"}) / 2
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "no majority of the members answers"
          description: "{{ $value }} of the members answer, which are too few to write anything."

      - alert: QuorumdLeaderChanges
        expr: >-
          max by (job, cluster) (increase(quorumd_raft_leader_changes_total{job="quorumd"}[15m])
            or increase(quorumd_group_leader_changes_total{job="quorumd"}[15m])) >= 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the leader changed {{ $value | humanize }} times within 15 minutes"
          description: >-
            Slow disks, a slow network or a busy machine: compare the p99 of syncs and of loop lag with
            the election timeout that quorumd timing shows.

      - alert: QuorumdSlowSync
        expr: >-
          histogram_quantile(0.99,
            sum by (job, cluster, instance, le) (rate(quorumd_log_sync_seconds_bucket{job="quorumd"}[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the p99 of the log's syncs is {{ $value | humanizeDuration }}"
          description: "Its disk is slow or shared with others. Every write waits for the syncs of a majority."

      - alert: QuorumdQuotaNearlyUsed
        # A store gives up its history before it refuses a put, except under HotStuff below level 9.
        expr: >-
          (quorumd_store_bytes{job="quorumd"} - quorumd_store_history_bytes unless quorumd_hotstuff_level < 9
          or quorumd_store_bytes{job="quorumd"}) / (quorumd_store_quota_bytes{job="quorumd"} > 0) > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the store holds {{ $value | humanizePercentage }} of its quota"
          description: >-
            When it is reached puts are refused. Delete keys, or raise it with 'quorumd settings storage.quota_bytes=…'
            or a HotStuff charter, if the machines have the memory.

      - alert: QuorumdSlowWrites
        expr: >-
          histogram_quantile(0.99,
            sum by (job, cluster, instance, le) (rate(quorumd_put_whole_seconds_bucket{job="quorumd"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the p99 of writes is {{ $value | humanizeDuration }}"
          description: "'quorumd latency' shows which of their stages takes so long."

      - alert: QuorumdSlowReads
        expr: >-
          histogram_quantile(0.99,
            sum by (job, cluster, instance, le) (rate(quorumd_read_whole_seconds_bucket{job="quorumd"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the p99 of reads is {{ $value | humanizeDuration }}"
          description: "'quorumd latency' shows which of their stages takes so long."

      - alert: QuorumdFewFilesLeft
        expr: quorumd_process_open_files{job="quorumd"} / quorumd_process_files_max{job="quorumd"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the files open that it may open"
          description: "Clients are refused before the node lacks files for itself. Raise LimitNOFILE of the unit."

      # A member forgets at a restart when it was copied last, so the last eight days of all members count.
      - alert: QuorumdBackupOld
        expr: time() - max by (cluster) (max_over_time(quorumd_backup_last_time_seconds{job="quorumd"}[8d])) > 36 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the last backup was taken {{ $value | humanizeDuration }} ago"
          description: "'systemctl status quorumd-backup' on the member that takes them says why. For backups that are taken less often than daily, raise the bound."

      - alert: QuorumdArchiveOld
        expr: time() - max by (cluster) (max_over_time(quorumd_archive_last_time_seconds{job="quorumd"}[8d])) > 15 * 60
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "the archive ended {{ $value | humanizeDuration }} ago"
          description: "'journalctl -u quorumd-archive' on the archiver's machine says why."

      # A copy without an age was never whole, or a calendar was set back.
      - alert: QuorumdCopyStale
        expr: >-
          quorumd_link_age_seconds{job="quorumd"} > 300
          or (quorumd_link_mode{job="quorumd"} unless quorumd_link_age_seconds{job="quorumd"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the copy of {{ $labels.of }} is stale"
          description: "'quorumd link status' at the site says why. For a site that is often cut off, raise the bound."

      - alert: QuorumdCopyNearLimit
        expr: quorumd_link_size_bytes{job="quorumd"} > 0.8 * quorumd_link_limit_bytes{job="quorumd"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the copy of {{ $labels.of }} is near its limit"
          description: "At its limit the link stops. Delete keys at the source, or run 'quorumd link limit' here."

      - alert: QuorumdSiteCutOff
        expr: quorumd_site_mode{job="quorumd"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the site {{ $labels.of }} is silent, or one of its links has stopped"
          description: "'quorumd link status' at the centre shows its last report and error."

      - alert: QuorumdSiteReadsStale
        expr: quorumd_site_read_age_seconds{job="quorumd"} > 300 and quorumd_site_mode{job="quorumd"} > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the site {{ $labels.of }} is connected, but reads stale keys"
          description: "Its link is too slow for the changes. With a long link.check_every, raise the bound."

      - alert: QuorumdSiteCertificateExpires
        expr: quorumd_site_certificate_expiry_time_seconds{job="quorumd"} - time() < 30 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the certificate of the site {{ $labels.of }} expires within 30 days"
          description: "Run 'quorumd cert renew' with the sites' CA, and copy the result to each member of the site."
