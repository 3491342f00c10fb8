# The cases of TestAlertsFire. Values are in the notation of promtool, with one sample per minute: 1+2x3 is 1 3 5 7, and
# _ is a missing sample. Each series gets the labels job and instance, unless it has them.

# A cluster that uses every feature. It has harmless events, such as a restart of one minute. No alert may fire in two
# hours.
healthy:
  up: 1x29 0 1x90
  up{instance="b"}: 1x120
  up{job="other"}: 0x120
  kafka_controller_kafkacontroller_fencedbrokercount: 0x29 1 0x90
  kafka_controller_kafkacontroller_activecontrollercount: 1x29 0x90
  kafka_controller_kafkacontroller_activecontrollercount{instance="b"}: 0x30 1x89
  kafka_controller_kafkacontroller_activecontrollercount{job="odradek-west"}: 1x120
  kafka_controller_kafkacontroller_activecontrollercount{job="odradek-brokers"}: 0x120
  kafka_server_raftmetrics_current_leader: 1x120
  kafka_server_raftmetrics_current_leader{job="odradek-brokers"}: 1x120
  kafka_server_raftmetrics_current_state{current_state="follower"}: 1x120
  kafka_server_raftmetrics_current_state{job="odradek-brokers",current_state="observer"}: 1x120
  kafka_controller_kafkacontroller_offlinepartitionscount: 0x120
  kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka"}: 1x120
  odradek_troubles{urgency="now"}: 0x120
  odradek_troubles{urgency="soon"}: 0x30 1x3 0x85
  odradek_troubles{urgency="watch"}: 1x120
  odradek_demoted: 0x120
  odradek_io_overloaded: 0x29 1x4 0x85
  odradek_healing_blocked: 0x29 1x4 0x85
  kafka_server_replicamanager_underminisrpartitioncount: 0x120
  kafka_server_replicamanager_underreplicatedpartitions: 0x29 8x4 0x85
  kafka_controller_controllerstats_uncleanleaderelections_total: 0x120
  odradek_committed_truncations_total: 0x120
  odradek_truncation_refused_replicas: 0x120
  kafka_log_logmanager_offlinelogdirectorycount: 0x120
  # Retention frees the space that producers have used in 20 minutes.
  odradek_storage_disk_free_bytes{directory="/data"}: 4e11-1e9x19 4e11-1e9x19 4e11-1e9x19 4e11-1e9x19 4e11-1e9x19
  odradek_storage_disk_total_bytes{directory="/data"}: 1e12x120
  odradek_storage_disk_free_inodes{directory="/data"}: 2e5x120
  odradek_storage_disk_total_inodes{directory="/data"}: 1e6x120
  # A new disk receives replicas for an hour. Its file system has no limit on inodes.
  odradek_storage_disk_free_bytes{directory="/new"}: 1e12-5e9x59 7e11x60
  odradek_storage_disk_total_bytes{directory="/new"}: 1e12x120
  odradek_disk_fsync_seconds_bucket{directory="/data",le="0.01"}: 0+1000x120
  odradek_disk_fsync_seconds_bucket{directory="/data",le="1"}: 0+1001x120
  odradek_disk_fsync_seconds_bucket{directory="/data",le="+Inf"}: 0+1001x120
  odradek_disk_wait_seconds{directory="/data"}: 0.5x120
  odradek_damaged_ranges_total: 0x120
  odradek_damaged_replicas: 0x120
  kafka_log_logcleanermanager_uncleanable_partitions_count: 0x120
  odradek_deletions_paused: 0x29 1x10 0x79
  odradek_connections_dropped_total{reason="limit"}: 0x120
  odradek_connections_dropped_total{reason="left"}: 0+1x120
  odradek_connections_waiting{reason="memory"}: 0x29 5 5 0x88
  odradek_tls_certificate_expires_timestamp_seconds{listener="SSL"}: 2592000x120
  kafka_consumergroup_lag_seconds{consumergroup="billing",topic="orders",partition="0"}: 3x29 900 3x89
  kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance: 0x29 1 1 0x88
  odradek_share_oldest_unfinished_seconds{group="workers",topic="jobs",partition="0"}: 30x120
  odradek_transaction_oldest_seconds: 60x120
  odradek_tier_store_failing: 0x29 1 0x89
  kafka_server_brokertopicmetrics_remotecopylagbytes: 0x44 1e9+1e9x9 0x65
  odradek_tier_damaged_offsets: 0x120
  odradek_backup_restorable: 0 1x119
  odradek_backup_age_seconds: 0+60x59 0+60x60
  odradek_backup_interval_seconds: 3600x120
  odradek_mirror_failing{mirror="east"}: 0x29 1 0x89
  odradek_mirror_recovery_point_age_seconds{mirror="east"}: 10x120
  odradek_mirror_skipped_offsets_total{mirror="east"}: 0x120
  odradek_mirror_gaps{mirror="east"}: 0 2x119
  odradek_iceberg_failing{topic="orders"}: 0x29 1 0x89
  odradek_iceberg_age_seconds{topic="orders"}: 120x120
  odradek_iceberg_bad_records_total{topic="orders"}: 7x120
  odradek_schema_registry_requests_total{request="register",code="40401"}: 0+9x120
  odradek_schema_registry_requests_total{request="register",code="50002"}: 0x29 1x90
  odradek_schema_registry_id_conflicts_total: 0x120
  odradek_http_proxy_requests_total{request="produce",code="200"}: 0+9x120
  odradek_http_proxy_requests_total{request="produce",code="50003"}: 0x29 1x90
  odradek_http_proxy_slots_waiting{kind="produce"}: 0x29 3 0x89

# A fault replaces or adds series. Exactly the alerts in fires must be firing at the minute at, which is 15 by default.
faults:
  - fires: [OdradekClusterDown, OdradekNodeDown]
    series: {up: 1 0x14, 'up{instance="b"}': 1 0x14}
  - fires: [OdradekClusterDown]
    series: {up: _x15, 'up{instance="b"}': _x15}
  - fires: [OdradekNodeDown]
    series: {up: 1 0x14}
  - fires: [OdradekBrokerFenced]
    series: {kafka_controller_kafkacontroller_fencedbrokercount: 0 1x14}
  - fires: [OdradekNoActiveController]
    series: {kafka_controller_kafkacontroller_activecontrollercount: 1 0x14}
  - fires: [OdradekNoActiveController]
    series: {'kafka_server_raftmetrics_current_leader{job="odradek-brokers"}': 1 -1x14}
  - fires: [OdradekNodeCritical]
    series: {'odradek_troubles{urgency="now"}': 0 1x14}
  - fires: [OdradekNodeWarning]
    series: {'odradek_troubles{urgency="soon"}': 0 1x14}
  # The alert stays pending when another broker becomes the healer.
  - fires: [OdradekHealingBlocked]
    series: {odradek_healing_blocked: 1x7 stale, 'odradek_healing_blocked{instance="b"}': _x8 1x7}
  - fires: [OdradekBrokerDemoted]
    series: {odradek_demoted: 0 1x14}
  - fires: [OdradekBrokerOverloaded]
    series: {odradek_io_overloaded: 0 1x14}

  - fires: [OdradekOfflinePartitions]
    series: {kafka_controller_kafkacontroller_offlinepartitionscount: 0 2x14}
  - fires: [OdradekUnderMinISR]
    series: {kafka_server_replicamanager_underminisrpartitioncount: 0 2x14}
  - fires: [OdradekUnderReplicatedPartitions]
    series: {kafka_server_replicamanager_underreplicatedpartitions: 0 2x14}
  - fires: [OdradekUncleanLeaderElection]
    series: {kafka_controller_controllerstats_uncleanleaderelections_total: 0 1x14}
  - fires: [OdradekCommittedRecordsTruncated]
    at: 70
    series: {odradek_committed_truncations_total: 0x65 1x4}
  # These events precede the first scrape. Their alerts end after an hour.
  - fires:
      - OdradekCommittedRecordsTruncated
      - OdradekCorruptionFound
      - OdradekMirrorSkippedRecords
      - OdradekSchemaIDConflict
      - OdradekUncleanLeaderElection
    series: &beforeFirstScrape
      odradek_committed_truncations_total: _ 1x70
      odradek_damaged_ranges_total: _ 1x70
      odradek_mirror_skipped_offsets_total{mirror="east"}: _ 1x70
      odradek_schema_registry_id_conflicts_total: _ 1x70
      kafka_controller_controllerstats_uncleanleaderelections_total: _ 1x70
  - {fires: [], at: 65, series: *beforeFirstScrape}
  - fires: [OdradekReplicasDiverged]
    series: {odradek_truncation_refused_replicas: 0 1x14}

  - fires: [OdradekLogDirectoryOffline]
    series: {kafka_log_logmanager_offlinelogdirectorycount: 0 1x14}
  - fires: [OdradekDiskFull, OdradekDiskSpaceLow]
    series: {'odradek_storage_disk_free_bytes{directory="/data"}': 1e7x15}
  - fires: [OdradekDiskSpaceLow]
    series: {'odradek_storage_disk_free_bytes{directory="/data"}': 9e10x15}
  # The first disk will be full in five hours, and the second in thirteen.
  - fires: [OdradekDiskFillingUp]
    at: 30
    series: {'odradek_storage_disk_free_bytes{directory="/data"}': 33e10-1e9x30}
  - fires: []
    at: 30
    series: {'odradek_storage_disk_free_bytes{directory="/data"}': 33e10-4e8x30}
  - fires: [OdradekInodesExhausted, OdradekInodesLow]
    series: {'odradek_storage_disk_free_inodes{directory="/data"}': 0x15}
  - fires: [OdradekInodesLow]
    series: {'odradek_storage_disk_free_inodes{directory="/data"}': 9e4x15}
  - fires: [OdradekDiskSlow]
    series: {'odradek_disk_fsync_seconds_bucket{directory="/data",le="0.01"}': 0+900x15}
  - fires: [OdradekDiskStalled]
    series: {'odradek_disk_wait_seconds{directory="/data"}': 0x14 20}
  - fires: [OdradekCorruptionFound]
    series: {odradek_damaged_ranges_total: 0 1x14}
  - fires: [OdradekCorruptionNotRepaired]
    at: 65
    series: {odradek_damaged_replicas: 0 1x64}
  - fires: [OdradekCompactionBlocked]
    series: {kafka_log_logcleanermanager_uncleanable_partitions_count: 0 1x14}
  - fires: [OdradekRetentionPaused]
    at: 65
    series: {odradek_deletions_paused: 0 1x64}

  - fires: [OdradekConnectionsRejected]
    series: {'odradek_connections_dropped_total{reason="limit"}': 0x10 4x4}
  - fires: [OdradekConnectionsRejected]
    series: {'odradek_connections_dropped_total{reason="limit"}': _x10 4x5}
  - fires: [OdradekConnectionsWaiting]
    series: {'odradek_connections_waiting{reason="memory"}': 0 5x14}
  - fires: [OdradekCertificateExpiring]
    series: {'odradek_tls_certificate_expires_timestamp_seconds{listener="SSL"}': 1123200x15}
  - fires: [OdradekConsumerLag]
    series: {'kafka_consumergroup_lag_seconds{consumergroup="billing",topic="orders",partition="1"}': 300+60x15}
  - fires: [OdradekRebalanceStuck]
    series: {kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance: 0 1x14}
  - fires: [OdradekShareGroupLag]
    series: {'odradek_share_oldest_unfinished_seconds{group="workers",topic="jobs",partition="0"}': 300+60x15}
  - fires: [OdradekTransactionHanging]
    series: {odradek_transaction_oldest_seconds: 60+60x15}

  - fires: [OdradekObjectStoreFailing]
    series: {odradek_tier_store_failing: 0 1x14}
  - fires: [OdradekUploadBacklogGrowing]
    at: 50
    series: {kafka_server_brokertopicmetrics_remotecopylagbytes: 0+1e8x50}
  - fires: [OdradekObjectsDamaged]
    series: {odradek_tier_damaged_offsets: 0 100x14}
  - fires: [OdradekBackupNotRestorable]
    series: {odradek_backup_restorable: 1 0x14}
  - fires: [OdradekBackupBehind]
    series: {odradek_backup_interval_seconds: 60x15}

  - fires: [OdradekMirrorFailing]
    series: {'odradek_mirror_failing{mirror="east"}': 0 1x14}
  - fires: [OdradekMirrorBehind]
    series: {'odradek_mirror_recovery_point_age_seconds{mirror="east"}': 10+60x15}
  - fires: [OdradekMirrorSkippedRecords]
    series: {'odradek_mirror_skipped_offsets_total{mirror="east"}': 0 50x14}
  - fires: [OdradekMirrorGaps]
    at: 50
    series: {'odradek_mirror_gaps{mirror="east"}': 2x30 3x19}

  - fires: [OdradekIcebergFailing]
    series: {'odradek_iceberg_failing{topic="orders"}': 0 1x14}
  - fires: [OdradekIcebergBehind]
    series: {'odradek_iceberg_age_seconds{topic="orders"}': 120+60x15}
  - fires: [OdradekIcebergBadRecords]
    series: {'odradek_iceberg_bad_records_total{topic="orders"}': 7 8x14}

  - fires: [OdradekSchemaRegistryErrors]
    series: {'odradek_schema_registry_requests_total{request="register",code="50002"}': 0+1x15}
  - fires: [OdradekSchemaIDConflict]
    series: {odradek_schema_registry_id_conflicts_total: 0 1x14}
  - fires: [OdradekHTTPAPIErrors]
    series: {'odradek_http_proxy_requests_total{request="produce",code="50003"}': 0+1x15}
  - fires: [OdradekHTTPAPIRequestsWaiting]
    series: {'odradek_http_proxy_slots_waiting{kind="produce"}': 0 3x14}
