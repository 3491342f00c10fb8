package table

import "strings"

// gateRows names the long rows that must pass on the commit of a release. TestGateTakesUnderThreeHours limits their
// total duration.
var gateRows = strings.Fields(slowGateRows + shortGateRows)

// slowGateRows protect stored data, upgrades and the packages, so the gate has them whatever they cost.
const slowGateRows = `
	simulator-long swarm damaged-files differ-long race-node
	disk-faults-no-write-behind disk-faults-no-aio disk-faults-no-direct-io disk-faults-no-huge-pages
	rolling-upgrade compatibility-all debian-package containers
`

// shortGateRows take up to two minutes each.
const shortGateRows = `
	bench-jetstream lint-e2e guided-recovery planted-compile shrinker
	connect mirrormaker flink debezium share-groups-long client-race
	torture-many-cores stalls reassignment voters half-dead-frozen half-dead-shared
	tiered-storage-long tiered-storage-files backup-long azure azure-tiered-storage azure-backup
	mirror-cutover mirror-rollback mirror-costs iceberg-spark-reads
	kafka-classes kafka-keys avro go-client dump apply kafka-tools
	kafka-directory-long kafka-journal share-migration bench-compare sweep-clients
	chart-long operator-full-disk operator-planner operator-module
`
