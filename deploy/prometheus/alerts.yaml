# Check with: promtool check rules alerts.yaml && promtool test rules alerts.test.yaml
# The rules expect a scrape job named streamcoord. docs/operating/monitoring.md describes the metrics.
groups:
  - name: streamcoord-availability
    rules:
      - alert: StreamCoordSiloDown
        expr: up{job="streamcoord"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is not responding."
          description: >-
            Other silos take over its partitions, unless StreamCoordDatabaseUnreachable is also firing. With two of three silos down, topics
            with min.insync.replicas=2 reject acks=all writes. Check its log and host, then restart it. If its disk is lost, start it with
            an empty data directory to rebuild it from its peers.
      - alert: StreamCoordDatabaseUnreachable
        expr: min by (job) (streamcoord_database_reachable) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The quorum has no majority, or PostgreSQL is not responding.
          description: >-
            Current leaders keep serving. Until it is back, partitions that lose their leader stay offline, and those that lose a
            follower cannot complete acks=all writes. Check the voters or the database server, and the network.
      - alert: StreamCoordVoterDown
        expr: max by (job) (streamcoord_quorum_voters_down) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A voter of the quorum is down.
          description: Failover needs a majority of the voters. Find the silo with streamcoord cluster status, and start or replace it.
      - alert: StreamCoordTooFewVoters
        expr: max by (job) (streamcoord_quorum_voters) < 3
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The quorum cannot lose any voter.
          description: Start silos until there are three that are not drained. They become voters by themselves.
      - alert: StreamCoordQuorumUnstable
        expr: min by (job) (changes(streamcoord_quorum_term[15m])) > 10
        labels:
          severity: warning
        annotations:
          summary: The quorum keeps electing new leaders.
          description: Check the voters for CPU starvation, restarts and packet loss.
      - alert: StreamCoordNotScraped
        expr: absent(up{job="streamcoord"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No silos are being scraped.
          description: The streamcoord job has no targets, so no other alert can fire. Fix the scrape configuration.
      - alert: StreamCoordOfflinePartitions
        expr: max by (job) (streamcoord_replication_offline) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have no leader."
          description: >-
            All their in-sync replicas are down, and a replica that may lack committed records is not elected. Restart the stopped silos,
            beginning with the last to stop. If all are running, search their logs for event 2831 (failed takeover) and check PostgreSQL,
            which leader elections require.
      - alert: StreamCoordUnderMinIsr
        expr: sum by (job) (streamcoord_replication_under_min_isr) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions reject acks=all writes."
          description: >-
            Fewer replicas are in sync than min.insync.replicas requires. Restart the silos that host the other replicas. If all are
            running, check for a slow disk or network.
      - alert: StreamCoordUnderReplicated
        expr: sum by (job) (streamcoord_replication_under_replicated) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions are under-replicated."
          description: >-
            No data is lost, but the cluster may not tolerate another failure. Start any stopped silo. If all are running, check
            StreamCoordFollowerLag and the disk of the silo whose received bytes are lagging.

  - name: streamcoord-replication
    rules:
      - alert: StreamCoordIsrFlapping
        expr: sum by (job) (rate(streamcoord_replication_isr_shrinks_total[5m])) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Replicas repeatedly fall out of sync.
          description: >-
            A follower's disk or network is near capacity. Compare streamcoord_log_flush_duration_seconds across silos, and check
            dotnet_gc_pause_time_seconds_total for pauses.
      - alert: StreamCoordLeadershipMoving
        expr: sum by (job) (rate(streamcoord_replication_leader_changes_total[5m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Leadership keeps moving between silos.
          description: >-
            Silos are repeatedly declared dead and then rejoin. Check their logs for pauses and missed probes. Cluster:ProbeTimeoutMs and
            Cluster:MissedProbesMax control failure detection; use the same values on all silos.
      - alert: StreamCoordFollowerLag
        expr: min_over_time(streamcoord_replication_follower_lag[10m]) > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A follower of {{ $labels.instance }} lags by {{ $value }} records."
          description: >-
            The follower is not catching up. This is expected for a while after a restart. Otherwise, check the followers' disks and
            network.
      - alert: StreamCoordCommitSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(streamcoord_replication_commit_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 replication wait for acks=all on {{ $labels.instance }} is {{ $value | humanizeDuration }}."
          description: The slowest in-sync replica determines this latency. Compare flush durations across silos and check the network.

  - name: streamcoord-disk
    rules:
      - alert: StreamCoordDiskNearlyFull
        expr: streamcoord_log_disk_free_bytes / streamcoord_log_disk_size_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free."
          description: Lower retention, delete topics or enlarge the disk before the silo refuses produce requests.
      - alert: StreamCoordDiskFull
        expr: streamcoord_log_disk_full == 1
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is full."
          description: >-
            The silo refuses produce requests, and passes its partitions to silos that have space. Reads, znode writes and deletions
            continue. Lower retention, delete topics or free up space; produce requests resume automatically.
      - alert: StreamCoordDiskStalled
        expr: streamcoord_log_disk_stalled == 1
        labels:
          severity: critical
        annotations:
          summary: "A write to the disk of {{ $labels.instance }} does not return."
          description: Other replicas have taken over where there are any. Check the disk, its file system and the kernel log.
      - alert: StreamCoordDiskFailures
        expr: increase(streamcoord_log_disk_failures_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "Disk writes are failing on {{ $labels.instance }}."
          description: >-
            The disk is full or failing. Unacknowledged appends are rejected, and reads continue. If the disk is full, free space or lower
            retention; appends resume automatically. Otherwise, check the kernel log and replace the disk.
      - alert: StreamCoordDamagedRanges
        expr: increase(streamcoord_log_damaged_ranges_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} found corrupt data on its disk."
          description: >-
            The silo's log lists the files and offsets. Check the disk. The silo repairs the ranges from other replicas or the tier.
            If there is no other copy, restore a backup.
      - alert: StreamCoordScrubbingStopped
        expr: increase(streamcoord_log_scrubbed_bytes_total[8d]) == 0 and streamcoord_log_scrubbed_bytes_total offset 8d > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has not checked its files for over a week."
          description: Damage in files that nobody reads would go unnoticed. Check Log:ScrubIntervalMs and the silo's problems.
      - alert: StreamCoordFlushSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(streamcoord_log_flush_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 flush latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}."
          description: Slow flushes delay acknowledgements. Check the disk for errors and competing workloads.

  - name: streamcoord-znodes
    rules:
      - alert: StreamCoordTreeBehind
        expr: streamcoord_znodes_applied_zxid < on (job) group_left () max by (job) (streamcoord_znodes_applied_zxid offset 1m)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The znode tree on {{ $labels.instance }} lags another silo by more than a minute."
          description: >-
            Its ZooKeeper clients read stale data. If its log has event 2402 (stopped serving the znode tree), restart the silo. If that
            does not help, restart it with an empty data directory. Without that event, check for a network partition or a slow disk.
      - alert: StreamCoordTreeApplyLag
        expr: min_over_time(streamcoord_znodes_apply_lag[5m]) > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot keep up with znode writes."
          description: Writes arrive faster than this silo applies them. Check its CPU and disk, and identify the busiest writers.
      - alert: StreamCoordSessionsExpire
        expr: sum by (job) (rate(streamcoord_znodes_expired_sessions_total[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: ZooKeeper sessions are expiring.
          description: Client heartbeats are not arriving in time. Check the network, client pauses and the requested session timeouts.

  - name: streamcoord-balancing
    rules:
      - alert: StreamCoordBalanceGoalUnmet
        expr: max by (job) (streamcoord_balance_unmet_goals) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The cluster cannot rebuild or balance some replicas.
          description: Run streamcoord cluster balance status, which names each goal and what would help.
      - alert: StreamCoordBalanceStalled
        expr: >-
          max by (job) (streamcoord_balance_moves) > 0 and max by (job) (changes(streamcoord_balance_moves[30m])) == 0
          and max by (job) (delta(streamcoord_balance_left_bytes[30m])) >= 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The balancer's moves make no progress.
          description: Run streamcoord cluster balance status. Check the throttle, and that the brokers of the moves are running.

  - name: streamcoord-backups
    rules:
      - alert: StreamCoordBackupFails
        expr: max by (job) (streamcoord_backup_failing) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The scheduled backup keeps failing.
          description: Read the cause at /health/problems. Check the target's free space, permissions and keys.
      - alert: StreamCoordBackupOverdue
        expr: min by (job) (streamcoord_backup_overdue_seconds) > 0 or max by (job) (streamcoord_backup_last_success_seconds) == 0
        for: 6h
        labels:
          severity: critical
        annotations:
          summary: A scheduled backup is six hours late.
          description: Check that the controller has the Backup options, and read its log. If backups take this long, raise the limit.

  # To alert one team, route by the labels group, topic and user.
  - name: streamcoord-usage
    rules:
      - alert: StreamCoordGroupBehind
        expr: >-
          max by (job, group, topic) (streamcoord_group_lag_seconds) > 300
          and on (job, group) max by (job, group) (streamcoord_group_members) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}."
          description: Its members are slow or stuck. 'streamcoord explain group' names the cause.
      - alert: StreamCoordUserThrottled
        expr: sum by (job, user) (rate(streamcoord_user_throttled_seconds_total[5m])) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Quotas keep delaying user {{ $labels.user }}."
          description: Find its quota with 'streamcoord quotas list'. Raise the quota, or reduce the user's traffic.
      - alert: StreamCoordSeriesOmitted
        expr: streamcoord_topic_omitted + streamcoord_group_omitted > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has too many topics or groups to report them all."
          description: The smallest topics and the least lags have no series. Delete unused topics and groups, or add silos.

  - name: streamcoord-queues
    rules:
      - alert: StreamCoordDeadLettersStuck
        expr: streamcoord_queue_archiving > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Share group {{ $labels.group }} cannot write its dead letters."
          description: The records are kept until retention deletes them. 'streamcoord explain group' names the cause.
      - alert: StreamCoordQueueRecordsDeleted
        expr: increase(streamcoord_queue_deleted_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Records of {{ $labels.topic }} were deleted before share group {{ $labels.group }} finished them."
          description: Set the group's share.retention.wait.enable, raise its share.retention.wait.max.bytes, or add workers.
      - alert: StreamCoordQueueDropsJobs
        expr: increase(streamcoord_queue_dropped_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Share group {{ $labels.group }} drops the jobs that fail."
          description: Give it dead letters with 'streamcoord queues create --adopt'.
      - alert: StreamCoordQueueHoldsRetention
        expr: streamcoord_queue_retention_used >= 0.1
        labels:
          severity: warning
        annotations:
          summary: "Retention in {{ $labels.topic }} waits for share group {{ $labels.group }}."
          description: At its limit, producers are refused or the oldest jobs are deleted. 'streamcoord explain group' names the cause.

  - name: streamcoord-mirrors
    rules:
      - alert: StreamCoordMirrorBlocked
        expr: streamcoord_mirror_problems > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} is not copying everything."
          description: Run 'streamcoord mirror status', which names each problem with its remedy.
      - alert: StreamCoordMirrorFallsBehind
        expr: streamcoord_mirror_lag > 10000 and delta(streamcoord_mirror_lag[10m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The lag of mirror {{ $labels.mirror }} keeps growing."
          description: A failover would lose these records. Check the mirror's throttle, the source's quotas and the network.
      - alert: StreamCoordMirrorSourceWritten
        expr: streamcoord_mirror_left_behind > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has records beyond the promotion."
          description: They are not copied. Move the producers that still write there, save the records, and delete the mirror.

  - name: streamcoord-tier
    rules:
      - alert: StreamCoordTierHasProblems
        expr: streamcoord_tier_problems > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Tiered storage is failing on {{ $labels.instance }}."
          description: Run "streamcoord tier status". Records stay on the disk until they are uploaded, so watch the free space.
      - alert: StreamCoordTierFallsBehind
        expr: streamcoord_tier_pending_bytes > 10e9 and delta(streamcoord_tier_pending_bytes[1h]) > 1e9
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The uploads of {{ $labels.instance }} do not keep up."
          description: Run "streamcoord tier status TOPIC" for the cause, and check Tier:UploadBytesPerSecond.

  - name: streamcoord-problems
    rules:
      # One alert for each kind of problem that the console lists. Some of the rules above warn of the same, with more detail.
      - alert: StreamCoordProblem
        expr: max by (job, kind, severity) (streamcoord_problems_listed) > 0
        for: 5m
        labels:
          severity: "{{ $labels.severity }}"
        annotations:
          summary: "The cluster lists a problem of the kind {{ $labels.kind }}."
          description: Run "streamcoord problems" for its cause, its effect and the command that helps.

  - name: streamcoord-tls
    rules:
      - alert: StreamCoordCertificateEnds
        expr: streamcoord_tls_certificate_left_seconds < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          description: Replace the files at Tls:CertificatePath and Tls:KeyPath. New connections use the new certificate without a restart.
