package table

import (
	"fmt"
	"time"
)

// Split a long row that takes over 15 minutes.

// longCodeRows run the long forms of the Go tests, the race detector, the fuzzer and other builds.
var longCodeRows = []Check{
	{Name: "go-test-long", Features: features("unit"), Load: Computes, Takes: 5 * minute,
		Command: goTest + "$(go list ./... | grep -v -e ^odradek/sim -e ^odradek/bench)",
		Tests:   []string{"TestLargeTable"}},
	{Name: "bench-tests", Features: features("performance"), Load: Alone, Takes: 2 * minute,
		Command: goTest + "./bench/...", Tests: []string{"TestCostOfARequest"}},
	{Name: "production-inline", Features: features("performance"), Load: Alone, Takes: 18 * minute,
		Command: "go run ./bench production --binary $ODRADEK --dir $SCRATCH --paths inline"},
	{Name: "production-parallel", Features: features("performance"), Load: Alone, Takes: 18 * minute,
		Command: "go run ./bench production --binary $ODRADEK --dir $SCRATCH --paths parallel"},
	{Name: "production-age", Features: features("performance"), Load: Heavy, Takes: 31 * minute,
		Command: "go run ./bench production --binary $ODRADEK --dir $SCRATCH --age 30m"},
	{Name: "bench-jetstream", Features: features("performance", "lint"), Load: Computes, Takes: 2 * minute,
		Command: `cd bench/jetstream && test -z "$(gofmt -l . | tee /dev/stderr)" && go vet ./... && ` +
			goTest + "./... && ../../scripts/lint bench/jetstream"},
	{Name: "lint-e2e", Features: features("lint"), Needs: needs(gcc), Load: Computes, Takes: 2 * minute,
		Command: "scripts/lint internal/e2e"},
	{Name: "crash-subsets-long", Features: features("power-loss"), Load: Computes, Takes: 8 * minute,
		Command: goTest + "./disk/segment -run TestEveryCrashSubset -thorough 100000",
		Tests:   []string{"TestEveryCrashSubset"}},
	{Name: "byte-flips", Features: features("corruption"), Load: Computes, Takes: 5 * minute,
		Command: "GOGC=1600 " + goTest + "./disk/segment -run TestEveryByteFlipped -thorough 100000",
		Tests:   []string{"TestEveryByteFlipped"}},
	{Name: "damaged-files", Features: features("corruption"), Load: Heavy, Takes: 6 * minute,
		Command: e2eTest + "-parallel 5 ./safety -run TestDamagedFiles",
		Tests:   []string{"TestDamagedFiles", "TestDamagedFilesOfAnOnlyReplica", "TestDamagedFilesOfANode"}},
	{Name: "guided-recovery", Features: features("restore"), Load: Heavy, Takes: 2 * minute,
		Command: e2eTest + "-parallel 6 ./safety -run 'TestGuidedRecovery|TestDegradedReports'",
		Tests:   []string{"TestGuidedRecovery", "TestDegradedReports"}},
	{Name: "seeded-hosts", Features: features("concurrency"), Load: Computes, Takes: 5 * minute,
		Command: goTest + "./disk/store ./net/tcp ./node/runtime -run TestSeeded -seeds 0-1999",
		Tests: []string{"odradek/disk/store.TestSeeded", "odradek/net/tcp.TestSeeded",
			"odradek/node/runtime.TestSeeded"}},
	{Name: "properties", Features: features("unit"), Load: Computes, Takes: 8 * minute,
		Command: "scripts/properties --for 5m"},
	{Name: "race-node", Features: features("race"), Needs: needs(gcc), Load: Computes, Takes: 8 * minute,
		Command: race + "./disk/store/... ./net/tcp/... ./node/..."},
	{Name: "race-clients", Features: features("race"), Needs: needs(gcc), Load: Computes, Takes: 10 * minute,
		Command: race + "./clientlib/... ./internal/admin/... ./internal/services/registry/... " +
			"./internal/services/httpproxy ./internal/testkit/reconfiguretest ./bench/load ./bench/run ./bench/target"},
	{Name: "fuzz", Features: features("fuzz"), Load: Alone, Takes: 10 * minute, Command: "scripts/fuzz 3"},
	{Name: "cross-vet", Features: features("platforms"), Load: Computes, Takes: 5 * minute,
		Command: "scripts/cross --short"},
}

var longSimulatorRows = []Check{
	{Name: "simulator-tests", Features: features("simulator"), Load: Computes, Takes: 8 * minute,
		Command: goTest + "./sim/..."},
	{Name: "simulator-long", Features: features("simulator"), Load: Computes, Takes: 3 * minute,
		Command: "scripts/sweep $ODRADEK 1"},
	{Name: "swarm", Features: features("simulator"), Load: Computes, Takes: 9 * minute,
		Command: "go run ./sim/planted swarm"},
	{Name: "determinism-race", Features: features("simulator", "race"), Needs: needs(gcc), Load: Computes,
		Takes: 3 * minute, Command: "scripts/same-digest $ODRADEK"},
	{Name: "planted", Features: features("simulator", "mutation"), Load: Computes, Takes: 3 * minute,
		Command: "go run ./sim/planted --sample 2"},
	{Name: "planted-compile", Features: features("mutation"), Load: Computes, Takes: 5 * minute,
		Command: "go run ./sim/planted --compile"},
	{Name: "debug-a-seed", Features: features("simulator", "flight-recorder"), Load: Computes, Takes: 4 * minute,
		Command: "go run ./sim/planted --debug $ODRADEK"},
	{Name: "shrinker", Features: features("simulator"), Load: Alone, Takes: 2 * minute,
		Command: "scripts/shrink-check fsync-tried-again"},
}

// clientShards is the number of rows that share the long forms of the tests in internal/e2e.
const clientShards = 6

func longClientRows() []Check {
	deliverySweeps := withCgo + e2eTest + "-parallel 3 . -delivery-seeds 20 -run "
	rows := []Check{
		{Name: "connect", Features: features("connect"), Needs: needs(kafka, kafkaBefore), Takes: minute,
			Command: "scripts/e2e foreign-clients $ODRADEK '^TestOutsideConnect$'"},
		{Name: "mirrormaker", Features: features("mirrormaker"), Needs: needs(kafka, kafkaBefore), Takes: minute,
			Command: "scripts/e2e foreign-clients $ODRADEK '^TestOutsideMirror$'"},
		{Name: "flink", Features: features("flink", "transactions"), Needs: needs(javac, flink), Takes: minute,
			Command: "scripts/e2e flink-check $ODRADEK"},
		{Name: "debezium", Features: features("debezium", "connect"), Needs: needs(postgres, debezium), Takes: minute,
			Command: "scripts/e2e debezium-check $ODRADEK"},
		{Name: "streams-long", Features: features("streams"), Needs: needs(javac, kafka), Takes: 8 * minute,
			Command: "scripts/e2e streams-check"},
		{Name: "share-groups-long", Features: features("share-groups"), Needs: needs(javac, kafka, python),
			Takes: 2 * minute, Command: "scripts/e2e share-check $ODRADEK"},
		{Name: "client-race", Features: features("go-client", "performance"), Takes: 30 * second,
			Command: "scripts/e2e client-race $ODRADEK -rounds 1 -scale 10"},
		{Name: "testkits", Features: features("test-broker"), Needs: needs(javac, maven, npm, python),
			Takes: 6 * minute, Command: "scripts/testkits-check"},
		{Name: "delivery-sweeps", Features: features("test-broker"), Needs: needs(python), Takes: 2 * minute,
			Tests:   []string{"TestDeliveryExamples"},
			Command: deliverySweeps + "'TestDeliveryExamples/(python|sqlite|go)'"},
		{Name: "delivery-sweeps-java", Features: features("test-broker"), Needs: needs(javac, kafka), Load: Computes,
			Takes: 5 * minute, Tests: []string{"TestDeliveryExamples"},
			Command: deliverySweeps + "'TestDeliveryExamples/(java|streams)'"},
		{Name: "e2e-packages-long", Features: features("restore", "full-disk", "slow-network"), Takes: 4 * minute,
			Command: withCgo + "cd internal/e2e && " + goTest +
				"-parallel 6 $(go list ./... | grep -v -e /e2e$ -e /iceberg$)"},
	}
	for shard := 1; shard <= clientShards; shard++ {
		rows = append(rows, Check{Name: fmt.Sprint("clients-long-", shard), Features: features("clients"),
			Needs: needs(gcc, javac, kafka, kafkaBefore, kcat, chromium), Takes: 6 * minute,
			Command: fmt.Sprintf(`%sscripts/client-tools all && tests=$(scripts/shard %d/%d internal/e2e) && `+
				`%s-run "$tests" .`, withCgo, shard, clientShards, e2eTest)})
	}
	return rows
}

// longClusterRows put real nodes under faults.
var longClusterRows = []Check{
	{Name: "torture-many-cores", Features: features("history", "torture"), Needs: needs(gcc), Takes: 90 * second,
		Command: "CGO_ENABLED=1 GOMAXPROCS=16 scripts/e2e torture $ODRADEK 0.75 45s"},
	diskFaults("no-write-behind"), diskFaults("no-aio"), diskFaults("no-direct-io"), diskFaults("no-huge-pages"),
	{Name: "stalls", Features: features("latency"), Takes: minute,
		Command: "scripts/e2e stalls $ODRADEK -partitions 100"},
	{Name: "reassignment", Features: features("reassignment"), Takes: 2 * minute,
		Command: "scripts/e2e moves $ODRADEK manual faults"},
	{Name: "voters", Features: features("quorum"), Takes: 3 * minute,
		Command: "scripts/e2e voters-check $ODRADEK kubernetes lost-volume lost-majority"},
	{Name: "tiered-storage-long", Features: features("tiered-storage"), Takes: 5 * minute,
		Needs: needs(javac, kafka, kcat, seaweedFS), Command: "scripts/e2e tier-check $ODRADEK"},
	{Name: "tiered-storage-files", Features: features("tiered-storage"), Takes: 2 * minute,
		Needs: needs(javac, kafka, kcat), Command: "scripts/e2e tier-check $ODRADEK -short -files"},
	{Name: "backup-long", Features: features("backup"), Needs: needs(seaweedFS), Takes: 2 * minute,
		Command: "scripts/e2e backup-drill $ODRADEK"},
	{Name: "azure", Features: features("tiered-storage"), Needs: needs(azurite), Takes: 2 * minute,
		Command: e2eTest + "./azure"},
	{Name: "azure-tiered-storage", Features: features("tiered-storage"), Takes: 5 * minute,
		Needs: needs(javac, kafka, kcat, azurite), Command: "scripts/e2e tier-check $ODRADEK -azure"},
	{Name: "azure-backup", Features: features("backup"), Needs: needs(azurite), Takes: 2 * minute,
		Command: "scripts/e2e backup-drill $ODRADEK 2 -azure -faults"},
	{Name: "mirror-clients", Features: features("mirroring"), Takes: 5 * minute,
		Needs:   needs(javac, kafka, kafkaOld, kcat),
		Command: "scripts/e2e mirror-check $ODRADEK kafka kafka-2.8 streams failback services"},
	{Name: "mirror-cutover", Features: features("mirroring"), Takes: 3 * minute,
		Needs:   needs(gcc, javac, kafka, kcat, npm, python),
		Command: withCgo + "scripts/e2e foreign-clients $ODRADEK '^TestMirrorCutover$'"},
	{Name: "mirror-rollback", Features: features("mirroring"), Needs: needs(releases), Takes: 2 * minute,
		Command: "scripts/e2e mirror-check $ODRADEK rollback"},
	{Name: "rolling-upgrade", Features: features("compatibility", "mirroring", "tiered-storage", "iceberg"),
		Needs: needs(releases), Takes: 3 * minute, Command: "scripts/e2e mirror-check $ODRADEK upgrade"},
	{Name: "mirror-costs", Features: features("mirroring"), Needs: needs(kafkaBefore), Takes: 3 * minute,
		Command: "scripts/e2e mirror-check $ODRADEK costs idle"},
	{Name: "iceberg-costs", Features: features("iceberg"), Needs: needs(javac, icebergSink, pyIceberg), Load: Alone,
		Takes: 4 * minute, Command: e2eTest + "./iceberg -run TestIcebergCosts", Tests: []string{"TestIcebergCosts"}},
	{Name: "iceberg-spark", Features: features("iceberg"), Needs: needs(javac, iceberg, spark, pyIceberg, seaweedFS),
		Takes: 6 * minute, Command: e2eTest + "./iceberg -run TestSparkShares",
		Tests: []string{"TestSparkSharesTheTable"}},
	{Name: "iceberg-spark-reads", Features: features("iceberg"), Needs: needs(javac, iceberg, spark, seaweedFS),
		Takes: 2 * minute, Command: e2eTest + "./iceberg -run TestSparkReads",
		Tests: []string{"TestSparkReadsEveryType", "TestSparkReadsOneDayOfABackfill"}},
	{Name: "recording-planted", Features: features("flight-recorder"), Load: Computes, Takes: 4 * minute,
		Command: "scripts/e2e recording-check planted"},
}

// diskFaults runs the tests for power loss, failed writes and full disks on one write path, on ext4 and on XFS.
func diskFaults(path string) Check {
	return Check{Name: "disk-faults-" + path, Features: features("power-loss", "full-disk"), Load: Heavy,
		Needs: needs(root, xfs, strace, loopDevices), Takes: 4 * minute, Command: "scripts/e2e write-path " + path +
			" 'for fs in ext4 xfs; do scripts/e2e power-loss -fs $fs $ODRADEK; " + e2eTest + "-parallel 6 ./safety " +
			`-run "FailedFsync|FailedTailWrite|FullDisk" -failed-fsync-fs $fs -full-disk-fs $fs; done'`}
}

// longKafkaRows compare Odradek with Apache Kafka, or run the two together.
func longKafkaRows() []Check {
	rows := []Check{
		withKafka("kafka-classes", "tooling", 5*second, "scripts/e2e kafka-classes"),
		withKafka("kafka-keys", "configuration", 15*second, "scripts/kafka-keys --check"),
		withKafka("avro", "schema-registry", 20*second, "scripts/e2e avro-check 500"),
		withKafka("go-client", "go-client", 30*second, "scripts/e2e client-check $ODRADEK"),
		withKafka("dump", "migration", 40*second, "scripts/e2e dump-check $ODRADEK"),
		withKafka("apply", "apply", minute, "scripts/e2e apply-check $ODRADEK -topics 500"),
		withKafka("kafka-tools", "tools", 3*minute, "scripts/e2e tools-check $ODRADEK"),
		withKafka("differ-long", "protocol", 90*second, "scripts/e2e differ $ODRADEK --seed 2 && "+
			"scripts/e2e differ $ODRADEK --rights --requests 800 && "+
			"scripts/e2e differ $ODRADEK --share --requests 800"),
		withKafka("kafka-directory-long", "migration", 2*minute, "scripts/e2e kafka-dir-check $ODRADEK kill,tiered"),
		withKafka("kafka-journal", "migration", 3*minute,
			"scripts/e2e kafka-dir-check $ODRADEK journal-dirs,journal-off"),
		withKafka("share-migration", "share-groups", minute, "scripts/e2e share-migration $ODRADEK directory -short"),
		withKafka("voters-kafka", "quorum", 5*minute, "scripts/e2e voters-check $ODRADEK ours formats static"),
		withKafka("voters-mixed", "quorum", 6*minute,
			"scripts/e2e voters-check $ODRADEK kafka-first ours-first static-mix"),
		withKafka("reassignment-kafka", "reassignment", 4*minute, "scripts/e2e moves $ODRADEK tool cruise kafka"),
		{Name: "quotas", Features: features("quotas"), Needs: needs(kafka), Load: Alone, Takes: 4 * minute,
			Command: "scripts/e2e quotas $ODRADEK rates"},
		withKafka("bench-compare", "performance", minute, "go run ./bench compare --kafka .kafka --cells catchup/1M "+
			"--rounds 1 --length 500ms --warm 1s --reread 50M --out $SCRATCH/results"),
		{Name: "sweep-clients", Features: features("performance"), Needs: needs(javac, kafka, kcat), Load: Alone,
			Takes: minute, Tests: []string{"TestSweepAgreesWithRealClients"},
			Command: goTest + "./bench -run TestSweepAgreesWithRealClients -kafka ../.kafka"},
	}
	for _, part := range []string{"clients", "tools", "transactions", "server", "storage", "connect"} {
		rows = append(rows, kafkaSuite(part, part))
	}
	for _, part := range []string{"core", "mirror", "streams"} {
		for shard := 1; shard <= suiteShards; shard++ {
			rows = append(rows,
				kafkaSuite(fmt.Sprint(part, "-", shard), fmt.Sprintf("-shard %d/%d %s", shard, suiteShards, part)))
		}
	}
	return rows
}

// suiteShards is the number of rows that share each of the largest parts of Kafka's tests.
const suiteShards = 3

func kafkaSuite(name, arguments string) Check {
	return Check{Name: "kafka-suite-" + name, Features: features("kafka-suite"), Load: Alone,
		Needs: needs(javac, kafkaTests), Takes: 10 * minute, Command: "scripts/e2e kafka-suite $ODRADEK " + arguments}
}

func withKafka(name, feature string, takes time.Duration, command string) Check {
	return Check{Name: name, Features: features(feature), Needs: needs(javac, kafka), Takes: takes, Command: command}
}

// longReleaseRows test the packages, and upgrades from earlier releases.
var longReleaseRows = []Check{
	{Name: "compatibility-all", Features: features("compatibility"), Needs: needs(releases), Takes: 12 * minute,
		Command: "scripts/compat -whole"},
	{Name: "recovery-released", Features: features("compatibility", "power-loss"), Needs: needs(releases),
		Load: Computes, Takes: 10 * minute, Command: "scripts/compare-recovery"},
	{Name: "containers", Features: features("containers"), Load: Heavy, Takes: 6 * minute,
		Needs:   needs(root, podman, dockerCompose, javac, maven, containers),
		Command: "scripts/e2e container-check"},
	{Name: "chart-long", Features: features("helm"), Needs: needs(helm, namespaces), Takes: 2 * minute,
		Command: "scripts/e2e chart-check internal/packages/files/chart $ODRADEK"},
	{Name: "kubernetes", Features: features("helm", "kubernetes"), Takes: 6 * minute,
		Needs: needs(helm, apiServer, namespaces, releases), Command: "scripts/e2e kubernetes-check $ODRADEK"},
	{Name: "operator-cluster", Features: features("kubernetes", "operator"), Takes: 5 * minute,
		Needs: needs(helm, apiServer, namespaces), Command: "scripts/e2e kubernetes-check $ODRADEK operator"},
	{Name: "operator-resources", Features: features("kubernetes", "operator"), Takes: 5 * minute,
		Needs: needs(helm, apiServer, namespaces), Command: "scripts/e2e kubernetes-check $ODRADEK resources"},
	{Name: "operator-recovery", Features: features("kubernetes", "operator"), Takes: 6 * minute,
		Needs: needs(helm, apiServer, namespaces), Command: "scripts/e2e kubernetes-check $ODRADEK recovery"},
	{Name: "operator-rotation", Features: features("helm", "kubernetes", "operator"), Takes: 5 * minute,
		Needs: needs(helm, apiServer, namespaces), Command: "scripts/e2e kubernetes-check $ODRADEK rotation"},
	{Name: "operator-full-disk", Features: features("kubernetes", "operator"), Takes: 3 * minute,
		Needs: needs(helm, apiServer, namespaces), Command: "scripts/e2e kubernetes-check $ODRADEK full-disk"},
	{Name: "operator-planner", Features: features("operator", "mutation"), Load: Computes, Takes: 2 * minute,
		Command: goTest + "./internal/admin/operator/planner",
		Tests:   []string{"TestPlannerIsSafeAndConverges", "TestPlantedMistakes"}},
	{Name: "operator-module", Features: features("operator", "lint"), Load: Computes, Takes: 5 * minute,
		Command: `cd clientlib/operator && test -z "$(gofmt -l . | tee /dev/stderr)" && go vet . && ` +
			goTest + ". && ../../scripts/lint clientlib/operator"},
	{Name: "debian-package", Features: features("packages"), Needs: needs(root, debootstrap, nspawn, releases),
		Takes: 5 * minute, Command: "scripts/package-check"},
}
