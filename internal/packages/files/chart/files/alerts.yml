# Prometheus alerting rules for Odradek. docs/operations/monitoring.md explains how to load them.
#
# The rules select the scrape jobs whose names begin with odradek, and treat each job as one cluster. Every selector
# begins with the same matcher for the job, so that you or the Helm chart can replace it throughout. The annotation
# runbook names a section of the manual.
groups:
  - name: odradek-cluster
    rules:
      - alert: OdradekClusterDown
        expr: max by (namespace, job) (up{job=~"odradek.*"}) == 0 or absent(up{job=~"odradek.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape any node of the cluster.
          description: If the nodes are running, check the name, the targets and the credentials of the scrape job.
          runbook: docs/operations/monitoring.md#prometheus-metrics
      - alert: OdradekNodeDown
        expr: up{job=~"odradek.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape node {{ $labels.instance }}.
          runbook: docs/operations/recovery.md#broker-down
      - alert: OdradekBrokerFenced
        expr: max by (namespace, job) (kafka_controller_kafkacontroller_fencedbrokercount{job=~"odradek.*"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A broker of cluster {{ $labels.job }} is offline (fenced).
          runbook: docs/operations/recovery.md#broker-down
      # A job that has only brokers cannot count the controllers, so it is enough that a broker follows a leader.
      - alert: OdradekNoActiveController
        expr: |-
          sum by (namespace, job) (kafka_controller_kafkacontroller_activecontrollercount{job=~"odradek.*"}) != 1
          unless on (namespace, job) (
            kafka_server_raftmetrics_current_leader{job=~"odradek.*"} >= 0
            unless on (namespace, job)
              kafka_server_raftmetrics_current_state{job=~"odradek.*", current_state!="observer"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.job }} does not have exactly one active controller.
          runbook: docs/operations/recovery.md#quorum-lost
      # The next two alerts also cover the problems that have no metric of their own, such as a wrong clock.
      - alert: OdradekNodeCritical
        expr: odradek_troubles{job=~"odradek.*", urgency="now"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.instance }} reports a critical problem.
          description: Run odradek cluster health, or read the node's /readyz?verbose.
          runbook: docs/operations/monitoring.md#health-checks
      - alert: OdradekNodeWarning
        expr: odradek_troubles{job=~"odradek.*", urgency="soon"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} reports a problem that makes the cluster unhealthy.
          description: Run odradek cluster health.
          runbook: docs/operations/monitoring.md#health-checks
      - alert: OdradekBrokerDemoted
        expr: odradek_demoted{job=~"odradek.*"} > 0
        labels: {severity: warning}
        annotations:
          summary: The controller has demoted broker {{ $labels.instance }} as slow or stalled.
          runbook: docs/operations/demotion.md#if-a-broker-is-demoted
      - alert: OdradekBrokerOverloaded
        expr: odradek_io_overloaded{job=~"odradek.*"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Load makes a disk or the link of broker {{ $labels.instance }} slow.
          runbook: docs/operations/demotion.md#if-a-broker-is-overloaded
      - alert: OdradekHealingBlocked
        expr: max by (namespace, job) (odradek_healing_blocked{job=~"odradek.*"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Self-healing cannot repair cluster {{ $labels.job }} until you act.
          description: Run odradek cluster healing.
          runbook: docs/operations/self-healing.md#if-healing-is-paused

  - name: odradek-partitions
    rules:
      - alert: OdradekOfflinePartitions
        expr: max by (namespace, job) (kafka_controller_kafkacontroller_offlinepartitionscount{job=~"odradek.*"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.job }} has partitions without a leader.
          runbook: docs/operations/recovery.md#offline-partitions
      - alert: OdradekUnderMinISR
        expr: kafka_server_replicamanager_underminisrpartitioncount{job=~"odradek.*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Broker {{ $labels.instance }} rejects writes with acks=all, because too few replicas are in sync.
          runbook: docs/operations/troubleshooting.md#under-replicated-partitions
      - alert: OdradekUnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions{job=~"odradek.*"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} leads under-replicated partitions.
          runbook: docs/operations/troubleshooting.md#under-replicated-partitions
      # A node can count such an event before its first scrape, which increase() does not see. The second condition
      # matches a series that began above zero in the last hour.
      - alert: OdradekUncleanLeaderElection
        expr: |-
          increase(kafka_controller_controllerstats_uncleanleaderelections_total{job=~"odradek.*"}[1h]) > 0
          or kafka_controller_controllerstats_uncleanleaderelections_total{job=~"odradek.*"} > 0 unless
            last_over_time(
              kafka_controller_controllerstats_uncleanleaderelections_total{job=~"odradek.*"}[1d] offset 1h)
        labels: {severity: critical}
        annotations:
          summary: Controller {{ $labels.instance }} has elected a leader that was not in sync.
          description: Acknowledged records may be lost. Check unclean.leader.election.enable.
          runbook: docs/operations/recovery.md#offline-partitions
      - alert: OdradekCommittedRecordsTruncated
        expr: |-
          increase(odradek_committed_truncations_total{job=~"odradek.*"}[1h]) > 0
          or odradek_committed_truncations_total{job=~"odradek.*"} > 0 unless
            last_over_time(odradek_committed_truncations_total{job=~"odradek.*"}[1d] offset 1h)
        labels: {severity: critical}
        annotations:
          summary: Broker {{ $labels.instance }} has truncated committed records that their leader lacked.
          runbook: docs/operations/recovery.md#recover-truncated-records
      - alert: OdradekReplicasDiverged
        expr: odradek_truncation_refused_replicas{job=~"odradek.*"} > 0
        labels: {severity: critical}
        annotations:
          summary: Broker {{ $labels.instance }} holds committed records that their leader lacks.
          runbook: docs/operations/recovery.md#resolve-diverged-replicas

  - name: odradek-disks
    rules:
      - alert: OdradekLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount{job=~"odradek.*"} > 0
        labels: {severity: critical}
        annotations:
          summary: A log directory of broker {{ $labels.instance }} has failed.
          runbook: docs/operations/recovery.md#disk-failure
      - alert: OdradekDiskFull
        expr: odradek_storage_disk_free_bytes{job=~"odradek.*"} < 32 * 1024 * 1024
        labels: {severity: critical}
        annotations:
          summary: Directory {{ $labels.directory }} on node {{ $labels.instance }} is full, and writes are failing.
          runbook: docs/operations/recovery.md#disk-full
      - alert: OdradekDiskSpaceLow
        expr: |-
          odradek_storage_disk_free_bytes{job=~"odradek.*"}
            / odradek_storage_disk_total_bytes{job=~"odradek.*"} < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Less than 10% of {{ $labels.directory }} on node {{ $labels.instance }} is free.
          runbook: docs/operations/recovery.md#disk-full
      # The second condition ignores a burst of writes to a disk that is mostly empty.
      - alert: OdradekDiskFillingUp
        expr: |-
          predict_linear(odradek_storage_disk_free_bytes{job=~"odradek.*"}[1h], 6 * 3600) < 0
          and odradek_storage_disk_free_bytes{job=~"odradek.*"}
            / odradek_storage_disk_total_bytes{job=~"odradek.*"} < 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Directory {{ $labels.directory }} on node {{ $labels.instance }} will be full within six hours.
          description: The forecast continues the trend of the last hour.
          runbook: docs/operations/recovery.md#disk-full
      # A file system without a limit on inodes has no such series.
      - alert: OdradekInodesExhausted
        expr: odradek_storage_disk_free_inodes{job=~"odradek.*"} < 8
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.instance }} cannot create files in {{ $labels.directory }}, which is out of inodes.
          runbook: docs/operations/recovery.md#out-of-inodes
      - alert: OdradekInodesLow
        expr: |-
          odradek_storage_disk_free_inodes{job=~"odradek.*"}
            / odradek_storage_disk_total_inodes{job=~"odradek.*"} < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Less than 10% of the inodes of {{ $labels.directory }} on node {{ $labels.instance }} are free.
          runbook: docs/operations/recovery.md#out-of-inodes
      - alert: OdradekDiskSlow
        expr: histogram_quantile(0.99, rate(odradek_disk_fsync_seconds_bucket{job=~"odradek.*"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The p99 fsync latency of {{ $labels.directory }} on broker {{ $labels.instance }} exceeds 100 ms.
          description: Check the disk's IOPS and throughput limits.
          runbook: docs/operations/troubleshooting.md#high-latency
      # The histogram of OdradekDiskSlow omits a sync that hangs.
      - alert: OdradekDiskStalled
        expr: odradek_disk_wait_seconds{job=~"odradek.*"} > 5
        labels: {severity: critical}
        annotations:
          summary: A write to {{ $labels.directory }} on broker {{ $labels.instance }} has waited for over 5 seconds.
          runbook: docs/operations/demotion.md#if-no-broker-is-demoted
      - alert: OdradekCorruptionFound
        expr: |-
          increase(odradek_damaged_ranges_total{job=~"odradek.*"}[1h]) > 0
          or odradek_damaged_ranges_total{job=~"odradek.*"} > 0 unless
            last_over_time(odradek_damaged_ranges_total{job=~"odradek.*"}[1d] offset 1h)
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} has found corrupt records.
          runbook: docs/operations/recovery.md#data-corruption
      - alert: OdradekCorruptionNotRepaired
        expr: odradek_damaged_replicas{job=~"odradek.*"} > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: Broker {{ $labels.instance }} has had corrupt replicas for an hour.
          runbook: docs/operations/recovery.md#data-corruption
      - alert: OdradekCompactionBlocked
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count{job=~"odradek.*"} > 0
        labels: {severity: warning}
        annotations:
          summary: Log compaction is blocked on broker {{ $labels.instance }}.
          runbook: docs/operations/troubleshooting.md#log-compaction-is-blocked
      - alert: OdradekRetentionPaused
        expr: odradek_deletions_paused{job=~"odradek.*"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Retention and compaction are paused on broker {{ $labels.instance }}.
          runbook: docs/operations/recovery.md#resume-retention-and-compaction

  - name: odradek-clients
    rules:
      - alert: OdradekConnectionsRejected
        expr: |-
          increase(odradek_connections_dropped_total{job=~"odradek.*", reason="limit"}[10m]) > 0
          or odradek_connections_dropped_total{job=~"odradek.*", reason="limit"} > 0 unless
            last_over_time(odradek_connections_dropped_total{job=~"odradek.*", reason="limit"}[1d] offset 10m)
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} rejects connections that exceed a limit.
          runbook: docs/operations/sizing.md#connections
      - alert: OdradekConnectionsWaiting
        expr: odradek_connections_waiting{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Connections to node {{ $labels.instance }} are waiting for a resource ({{ $labels.reason }}).
          runbook: docs/operations/sizing.md#memory
      - alert: OdradekCertificateExpiring
        expr: odradek_tls_certificate_expires_timestamp_seconds{job=~"odradek.*"} - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            The certificate of listener {{ $labels.listener }} on node {{ $labels.instance }} has under 14 days left.
          runbook: docs/operations/security.md#certificate-rotation
      - alert: OdradekConsumerLag
        expr: max by (namespace, job, consumergroup, topic) (kafka_consumergroup_lag_seconds{job=~"odradek.*"}) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.consumergroup }} is more than ten minutes behind in topic {{ $labels.topic }}.
          runbook: docs/operations/troubleshooting.md#consumer-lag-grows
      - alert: OdradekRebalanceStuck
        expr: kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Consumer groups on broker {{ $labels.instance }} have been rebalancing for five minutes.
          runbook: docs/operations/consumer-groups.md#diagnose-a-slow-rebalance
      - alert: OdradekShareGroupLag
        expr: max by (namespace, job, group, topic) (odradek_share_oldest_unfinished_seconds{job=~"odradek.*"}) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A share group has an unfinished record that is more than ten minutes old.
          runbook: docs/develop/share-groups.md#monitor-and-reset-a-share-group
      - alert: OdradekTransactionHanging
        expr: odradek_transaction_oldest_seconds{job=~"odradek.*"} > 900
        labels: {severity: warning}
        annotations:
          summary: A transaction on broker {{ $labels.instance }} has been open for more than 15 minutes.
          runbook: docs/operations/troubleshooting.md#hanging-transaction

  - name: odradek-object-store
    rules:
      - alert: OdradekObjectStoreFailing
        expr: odradek_tier_store_failing{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} cannot use the object store, or a restore point does not expire.
          description: The metric odradek_tier_operation_failing names the operation.
          runbook: docs/operations/tiered-storage.md#troubleshooting
      - alert: OdradekUploadBacklogGrowing
        expr: |-
          min_over_time(kafka_server_brokertopicmetrics_remotecopylagbytes{job=~"odradek.*", topic=""}[15m])
            > min_over_time(
              kafka_server_brokertopicmetrics_remotecopylagbytes{job=~"odradek.*", topic=""}[15m] offset 30m)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The backlog of uploads to the object store keeps growing on broker {{ $labels.instance }}.
          runbook: docs/operations/tiered-storage.md#monitoring
      - alert: OdradekObjectsDamaged
        expr: odradek_tier_damaged_offsets{job=~"odradek.*"} > 0
        labels: {severity: critical}
        annotations:
          summary: Broker {{ $labels.instance }} has found missing or corrupt objects in the object store.
          runbook: docs/operations/recovery.md#missing-or-corrupt-objects
      - alert: OdradekBackupNotRestorable
        expr: odradek_backup_restorable{job=~"odradek.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} knows no restore point, or the newest one lacks an object or a key.
          description: Run odradek tier verify.
          runbook: docs/operations/continuous-backup.md#verify-a-restore-point
      - alert: OdradekBackupBehind
        expr: |-
          min by (namespace, job) (odradek_backup_age_seconds{job=~"odradek.*"})
            > 3 * max by (namespace, job) (odradek_backup_interval_seconds{job=~"odradek.*"}) + 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The backup of cluster {{ $labels.job }} has missed three restore points.
          runbook: docs/operations/continuous-backup.md#troubleshooting

  - name: odradek-mirrors
    rules:
      - alert: OdradekMirrorFailing
        expr: max by (namespace, job, mirror) (odradek_mirror_failing{job=~"odradek.*"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Mirror {{ $labels.mirror }} has an error or a problem topic.
          description: >-
            Run odradek mirror status {{ $labels.mirror }}. After a promotion, a producer may still write to the source.
          runbook: docs/operations/mirroring.md#troubleshooting
      - alert: OdradekMirrorBehind
        expr: max by (namespace, job, mirror) (odradek_mirror_recovery_point_age_seconds{job=~"odradek.*"}) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A failover of mirror {{ $labels.mirror }} would lose more than five minutes of records.
          description: Run odradek mirror status {{ $labels.mirror }}.
          runbook: docs/operations/mirroring.md#recovery-point-objective-rpo
      - alert: OdradekMirrorSkippedRecords
        expr: |-
          increase(odradek_mirror_skipped_offsets_total{job=~"odradek.*"}[1h]) > 0
          or odradek_mirror_skipped_offsets_total{job=~"odradek.*"} > 0 unless
            last_over_time(odradek_mirror_skipped_offsets_total{job=~"odradek.*"}[1d] offset 1h)
        labels: {severity: warning}
        annotations:
          summary: The source of mirror {{ $labels.mirror }} has deleted records before they were copied.
          description: Raise the mirror's throttle or the source's retention.
          runbook: docs/operations/mirroring.md#limits
      # Some gaps are permanent, so this compares with the median of the last day.
      - alert: OdradekMirrorGaps
        expr: |-
          max by (namespace, job, mirror) (odradek_mirror_gaps{job=~"odradek.*"})
            > max by (namespace, job, mirror) (quantile_over_time(0.5, odradek_mirror_gaps{job=~"odradek.*"}[1d]))
        for: 15m
        labels: {severity: info}
        annotations:
          summary: The source of mirror {{ $labels.mirror }} has new users, ACLs or other state that this cluster lacks.
          runbook: docs/operations/mirroring.md#what-a-mirror-copies

  - name: odradek-iceberg
    rules:
      - alert: OdradekIcebergFailing
        expr: odradek_iceberg_failing{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The Iceberg table of topic {{ $labels.topic }} is failing or stopped.
          runbook: docs/operations/recovery.md#iceberg-table-is-failing-or-stopped
      - alert: OdradekIcebergBehind
        expr: odradek_iceberg_age_seconds{job=~"odradek.*"} > 900
        labels: {severity: warning}
        annotations:
          summary: The Iceberg table of topic {{ $labels.topic }} is more than 15 minutes behind.
          runbook: docs/operations/iceberg.md#monitoring
      - alert: OdradekIcebergBadRecords
        expr: increase(odradek_iceberg_bad_records_total{job=~"odradek.*"}[1h]) > 0
        labels: {severity: info}
        annotations:
          summary: Topic {{ $labels.topic }} has records that cannot be decoded for its Iceberg table.
          description: Query the column _kafka_error.
          runbook: docs/operations/iceberg.md#monitoring

  - name: odradek-http
    rules:
      - alert: OdradekSchemaRegistryErrors
        expr: |-
          sum by (namespace, job, instance) (
            rate(odradek_schema_registry_requests_total{job=~"odradek.*", code=~"5.*"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The schema registry on broker {{ $labels.instance }} keeps returning server errors.
          runbook: docs/operations/schema-registry.md#availability
      - alert: OdradekSchemaIDConflict
        expr: |-
          increase(odradek_schema_registry_id_conflicts_total{job=~"odradek.*"}[1h]) > 0
          or odradek_schema_registry_id_conflicts_total{job=~"odradek.*"} > 0 unless
            last_over_time(odradek_schema_registry_id_conflicts_total{job=~"odradek.*"}[1d] offset 1h)
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} has read two schemas with the same ID.
          runbook: docs/operations/schema-registry.md#metrics
      - alert: OdradekHTTPAPIErrors
        expr: |-
          sum by (namespace, job, instance) (
            rate(odradek_http_proxy_requests_total{job=~"odradek.*", code=~"5.*"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The HTTP API on broker {{ $labels.instance }} keeps returning server errors.
          runbook: docs/develop/http-api.md#errors-and-limits
      - alert: OdradekHTTPAPIRequestsWaiting
        expr: odradek_http_proxy_slots_waiting{job=~"odradek.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Requests to the HTTP API on broker {{ $labels.instance }} keep waiting for a slot.
          runbook: docs/develop/http-api.md#errors-and-limits
