# Prometheus's alerts for Walrus: docs/operating/monitoring.md. Each cluster needs a job of its own, with "walrus" in its name.
# Every node reports the gauges of the whole cluster, so the rules take their maximum.
# Where a rule reads walrus_findings, the threshold is that of `walrus-cli status`.
groups:
  - name: walrus-critical
    rules:
      - alert: WalrusClusterDown
        expr: max by (job) (up{job=~".*walrus.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} answers Prometheus."
          description: "Check the nodes with walrus-cli status. If they run, check the address and the login of the scrape."
      - alert: WalrusNoRaftLeader
        expr: max by (job) (walrus_raft_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no Raft leader."
          description: "Start nodes until a majority of the voters is up. Until then nothing can be changed."
      - alert: WalrusPartitionsUnavailable
        # A node that is cut off from a working majority reports all partitions, and is not believed.
        expr: >-
          (max by (job) (walrus_partitions_unavailable and on (job, instance) walrus_raft_has_leader == 1)
          or max by (job) (walrus_partitions_unavailable)) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} cannot be written to."
          description: "walrus-cli status names them, with the cause and the next step."
      - alert: WalrusPartitionsUnreadable
        expr: >-
          max by (job, partition) (walrus_partition_problem{kind="unreadable"} and on (job, instance) walrus_raft_has_leader == 1)
          or (max by (job) (walrus_problems{kind="unreadable"} and on (job, instance) walrus_raft_has_leader == 1) > 0
          unless on (job) walrus_partition_problem{kind="unreadable"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Records of {{ or $labels.partition \"some partitions\" }} in {{ $labels.job }} cannot be read."
          description: "walrus-cli status names the cause and the next step."
      - alert: WalrusNodeProblem
        expr: walrus_problems{kind=~"disk_full|disk_failing|damaged_file|raft_suspended|not_responding"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.kind }}."
          description: "walrus-cli status names the cause and the next step."
      - alert: WalrusSegmentsLost
        expr: max by (job) (walrus_lost_segments) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} segments of {{ $labels.job }} are lost."
          description: "No node has their records any more. Trim the topics past them."
      - alert: WalrusBackupLate
        expr: max by (job) (walrus_backup_late) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The backup of {{ $labels.job }} has no recent recovery point."
          description: "walrus-cli status says what holds it up. The first backup of much data takes a while."
      - alert: WalrusDiskNearlyFull
        expr: walrus_disk_free_bytes / walrus_disk_size_bytes and on (job, instance) walrus_findings{kind="disk_nearly_full"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free."
          description: "Shorten the retention of large topics, or enlarge the disk."
      - alert: WalrusInodesNearlyGone
        expr: walrus_disk_free_inodes and on (job, instance) walrus_findings{kind="inodes_nearly_gone"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value }} inodes left."
          description: "Each segment takes two. Trim topics, or give them larger segments."
      - alert: WalrusDiskFillsUp
        expr: >-
          walrus_disk_free_bytes / walrus_disk_size_bytes < 0.4
          and predict_linear(walrus_disk_free_bytes[1h], 4 * 3600) < 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "At this rate the disk of {{ $labels.instance }} is full within 4 hours."
          description: "Shorten the retention of large topics, or enlarge the disk."
      - alert: WalrusMetadataFull
        expr: max by (job) (walrus_findings{kind="metadata_full"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} refuses new topics, groups and transactional ids, or is about to."
          description: "walrus-cli status shows which table takes the metadata's budget. Delete what is unused, or raise --memory-bytes or --metadata-bytes."
      - alert: WalrusCertificateExpired
        expr: walrus_findings{kind="certificate_expired"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A certificate that {{ $labels.instance }} needs has expired."
          description: "New connections fail. Check the files of --tls-cert, --tls-ca and --tls-client-ca."

  - name: walrus-warning
    rules:
      - alert: WalrusMetadataNearlyFull
        expr: >-
          max by (job) (sum without (table) (walrus_metadata_bytes) / walrus_metadata_budget_bytes
          and on (job, instance) walrus_findings{kind=~"metadata_nearly_full|metadata_full"} > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The metadata of {{ $labels.job }} takes {{ $value | humanizePercentage }} of its budget."
          description: "walrus-cli status shows which table takes it. Delete what is unused, or raise --memory-bytes or --metadata-bytes."
      - alert: WalrusBackupFailing
        expr: max by (job) (walrus_backup_failing) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The bucket of {{ $labels.job }} gives errors, or lacks records."
          description: "walrus-cli status has the server's message."
      - alert: WalrusBackupHasAnotherCluster
        expr: max by (job) (walrus_backup_successors + walrus_backup_held) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Another cluster was restored or copied from {{ $labels.job }}."
          description: "One of the two may run by mistake, and a hold keeps old objects from being deleted. See walrus-cli status."
      - alert: WalrusNodeDown
        expr: up{job=~".*walrus.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: "Start the node again, or remove it from the cluster."
      - alert: WalrusNodeUnreachable
        # Also for a node that service discovery has dropped, and that so has no series "up".
        expr: max by (job, peer) (walrus_peer_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "No other node of {{ $labels.job }} reaches node {{ $labels.peer }}."
          description: "Check that it runs, and that its internal port can be reached."
      - alert: WalrusLinkBroken
        # WalrusNodeUnreachable covers a node that no other reaches.
        expr: walrus_peer_up == 0 and on (job, peer) max by (job, peer) (walrus_peer_up) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach node {{ $labels.peer }}, although another node does."
          description: "walrus-cli status names the likely cause."
      - alert: WalrusNodeDegraded
        expr: walrus_in_trouble == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is degraded, and leads no partitions."
          description: "Its /healthz gives the reason. It leads again by itself once the cause is gone."
      - alert: WalrusLinkUnreliable
        expr: walrus_findings{kind=~"link_unstable|link_corrupts"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.kind }}."
          description: "walrus-cli status names the link."
      - alert: WalrusOverloaded
        expr: walrus_problems{kind="overloaded"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writers wait at {{ $labels.instance }}, since it is overloaded."
          description: "walrus-cli status names the resource and the heaviest clients."
      - alert: WalrusShortOfMemory
        expr: walrus_findings{kind=~"memory_too_small|memory_nearly_full|pool_nearly_full"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.kind }}."
          description: "walrus-cli status has the figures, and the node's page in the console shows each pool."
      - alert: WalrusUnderReplicated
        expr: max by (job) (walrus_partitions_short_of_copies) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} are under-replicated."
          description: "The next failure may stop them. The cluster restores the replicas once enough nodes are up."
      - alert: WalrusBadReplicas
        expr: walrus_problems{kind="bad_replica"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows of {{ $value }} partitions with a damaged, failed or lagging replica."
          description: "walrus-cli status names them, with the cause and the next step."
      - alert: WalrusScrubLate
        # A node that has never finished one counts from its start.
        expr: >-
          ((time() - (walrus_scrub_finished_timestamp_seconds > 0)) or walrus_uptime_seconds)
          and on (job, instance) walrus_findings{kind="scrub_late"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has finished no scrub for {{ $value | humanizeDuration }}."
          description: "Damage may go unnoticed. It is restarted too often, or has more data than a scrub reads in --scrub-interval-s."
      - alert: WalrusClockOff
        expr: abs(walrus_clock_timestamp_seconds - timestamp(walrus_clock_timestamp_seconds)) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from that of Prometheus by {{ $value | humanizeDuration }}."
          description: "Synchronize the clocks. A node that is an hour behind refuses the records of Kafka's clients."
      - alert: WalrusRepairFailing
        expr: increase(walrus_repair_copies_failed_total[15m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to copy segments."
          description: "Its log gives the reason."
      - alert: WalrusDamageFound
        # Damage that is found at the start is in the first sample already, which is no increase.
        expr: >-
          increase(walrus_damage_found_total[1h]) > 0
          or (walrus_damage_found_total > 0 and walrus_uptime_seconds < 3600)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt data."
          description: "Damaged replicas are replaced by intact ones. Check the disk."
      - alert: WalrusDeadLetters
        expr: sum by (job, topic, group) (increase(walrus_queue_dead_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The work queue {{ $labels.group }} of {{ $labels.topic }} has given records up."
          description: "Find out why its workers fail. Then send the dead letters back in the console. Without a dead-letter topic, the log has their offsets."
      - alert: WalrusDeadLettersWaiting
        expr: sum by (job, topic, group) (walrus_queue_dead_waiting) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The work queue {{ $labels.group }} of {{ $labels.topic }} cannot move its dead letters."
          description: "The log of the partition's leader has the cause, such as a missing ACL. The queue stops when too many wait."
      - alert: WalrusGroupBehind
        # Age suits any rate of records. A group that catches up is left alone, and so is a casual use of GET.
        expr: >-
          max by (job, topic, group, kind) (walrus_group_lag_seconds) > 300
          unless max by (job, topic, group, kind) (walrus_group_lag_seconds)
          < max by (job, topic, group, kind) (walrus_group_lag_seconds offset 5m) - 30
          unless on (job, topic, group) max by (job, topic, group) (walrus_shared_cursor_relied_on) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}."
          description: "Its consumers have stopped or are too slow. Delete the group if it is not used any more."
      - alert: WalrusTransactionOpen
        expr: max by (job) (walrus_oldest_transaction_age_seconds and on (job, instance) walrus_findings{kind="long_transaction"} > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction in {{ $labels.job }} has been open for {{ $value | humanizeDuration }}."
          description: "Readers of its partitions wait for it. `walrus-cli transaction list` names its producer."
      - alert: WalrusMirrorStopped
        expr: max by (job, mirror) (walrus_mirror_partitions_stopped) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.mirror }} has partitions that wait for an operator."
          description: "`walrus-cli mirror status` names the topics and the reason."
      - alert: WalrusMirrorFailing
        expr: max by (job, mirror) (walrus_mirror_problems) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.mirror }} cannot copy some topics or groups."
          description: "`walrus-cli mirror status` names the topics and the reason."
      - alert: WalrusMirrorBehind
        expr: max by (job, mirror) (walrus_mirror_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind its source."
          description: "`walrus-cli mirror status` names the topics and the reason."
      - alert: WalrusCompactionFailing
        expr: increase(walrus_cleaner_failed_passes_total[15m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Compaction keeps failing on {{ $labels.instance }}."
          description: "Compacted topics grow, and erased values stay. The node's log has the cause."
      - alert: WalrusCompactionPaused
        expr: walrus_cleaner_paused == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Compaction is paused on {{ $labels.instance }}."
          description: "Compacted topics grow, and erased values stay. Start the node without --pause-cleaner."
      - alert: WalrusSlowWrites
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(walrus_request_duration_seconds_bucket{op="write"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the writes through {{ $labels.instance }} take over {{ $value | humanizeDuration }}."
          description: "The board shows whether the time goes to the disk, to replication or to a busy processor."
      - alert: WalrusServerErrors
        expr: >-
          sum by (job, instance) (rate(walrus_request_errors_total{fault="server"}[5m]))
          / sum by (job, instance) (rate(walrus_request_duration_seconds_count[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of the requests."
          description: "The label code of walrus_request_errors_total names the errors."
      - alert: WalrusCertificateExpires
        expr: sum without (kind, severity) (walrus_findings{kind=~"certificate_expiring|certificate_expired"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "A certificate in the files of {{ $labels.instance }} has less than 30 days left."
          description: "walrus-cli status names it. Replace its file."
      - alert: WalrusFailureNotTolerated
        expr: max by (job, kind) (walrus_findings{kind=~"no_failure_tolerated|rack_failure_not_tolerated"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The failure of one node or rack can stop {{ $labels.job }}, or some of its partitions."
          description: "walrus-cli status names the cause and the next step."
      - alert: WalrusFinding
        # The kinds that no other rule covers.
        expr: walrus_findings{kind=~"not_voting|foreign_node|unchecked|disk_filling|no_space_for_repair|repair_paused|tokens_refused|open_to_all|unsafe_setting|quarantine_large|dead_letters_held|inactive_groups_deleted"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.kind }}."
          description: "walrus-cli status names the cause and the next step."
      - alert: WalrusOidcKeysFailing
        expr: walrus_oidc_keys_failing > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read the keys of the identity provider."
          description: "Its log has the cause. The keys that it has work for a day."
      - alert: WalrusFailedLogins
        expr: sum by (job) (rate(walrus_failed_logins_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} logins a second fail in {{ $labels.job }}."
          description: "A client has a wrong password or token, or somebody is guessing. The node's log has the addresses."
