package table

// promisesOfFormat2 compares with the last release that cannot replay the journal of write-behind.
const promisesOfFormat2 = "scripts/compat -release f2c5dfca "

// featureRows run one short test of each feature. With defaultRows and safetyRows, they must take at most 35 minutes on
// two cores. If they take longer, move repetitions to a long row, but keep at least one test of each feature here.
var featureRows = []Check{
	{Name: "go-test-slow", Quick: true, Features: features("unit"), Load: Computes, Takes: 3 * minute,
		Command: "scripts/slow-tests -json -vet=off -timeout 40m"},
	{Name: "lint", Quick: true, Features: features("lint"), Load: Computes, Takes: 4 * minute,
		Command: "go vet ./... && scripts/lint ."},
	{Name: "race-storage-network", Features: features("race"), Needs: needs(gcc), Load: Computes, Takes: minute,
		Command: race + "./disk/store ./net/tcp"},

	{Name: "simulator", Features: features("simulator"), Load: Computes, Takes: minute,
		Command: "scripts/sweep $ODRADEK 10"},
	{Name: "determinism", Features: features("simulator"), Load: Computes, Takes: 15 * second,
		Command: "scripts/same-digest $ODRADEK --no-race"},
	{Name: "performance-counts", Features: features("performance"), Load: Heavy, Takes: minute,
		Command: "ODRADEK_LONG=1 go test -json -vet=off ./bench/guard -run 'TestCostOf|TestFetchers|TestNoSyncfs'"},
	{Name: "mutations-apply", Features: features("mutation"), Needs: needs(clone), Takes: 5 * second,
		Command: "scripts/prove-checks --applies"},

	// Each test of this row declares its own tools, so the row runs with whatever is installed.
	{Name: "clients", Takes: 6 * minute,
		Features: features("clients", "groups", "transactions", "security", "quotas", "console-browser",
			"confluent-serializers"),
		Command: "scripts/client-tools all; " + withCgo + e2eTest + "-parallel 4 .",
		Tests: []string{"TestFranzGo", "TestOutsideJava", "TestConsole", "TestDemoTour",
			"TestOutsideRegistryPython"}},
	{Name: "e2e-packages", Features: features("test-broker", "lint"), Load: Computes, Takes: 30 * second,
		Command: withCgo + `cd internal/e2e && test -z "$(gofmt -l . | tee /dev/stderr)" && go vet ./... && ` +
			goTest + "$(go list ./... | grep -v -e /e2e$ -e /safety$ -e /iceberg$)"},
	{Name: "data-safety", Features: features("restore", "full-disk", "slow-network"), Takes: 2 * minute,
		Command: e2eTest + "-parallel 6 ./safety"},
	{Name: "streams", Features: features("streams"), Needs: needs(javac, kafka), Takes: minute,
		Command: "scripts/e2e streams-check -quick"},
	{Name: "share-groups", Features: features("share-groups"), Needs: needs(javac, kafka, python), Takes: 40 * second,
		Command: "scripts/e2e share-check $ODRADEK 3"},
	{Name: "history", Features: features("history"), Needs: needs(gcc), Takes: 30 * second,
		Command: "CGO_ENABLED=1 scripts/e2e history-check $ODRADEK 10000"},
	{Name: "failover", Features: features("failover"), Takes: 20 * second,
		Command: "scripts/e2e failover $ODRADEK 6 12 500 -timed=false"},
	{Name: "half-dead", Features: features("half-dead"), Needs: needs(javac, kafka, python), Takes: minute,
		Command: "scripts/e2e half-dead $ODRADEK hung-disk -timed=false"},
	{Name: "drain", Features: features("drain-under-load"), Takes: minute,
		Command: "scripts/e2e moves $ODRADEK drain"},
	{Name: "tiered-storage", Features: features("tiered-storage"), Takes: 2 * minute,
		Needs: needs(javac, kafka, kcat, seaweedFS), Command: "scripts/e2e tier-check $ODRADEK -short -encrypt"},
	{Name: "backup", Features: features("backup"), Needs: needs(seaweedFS), Takes: 40 * second,
		Command: "scripts/e2e backup-drill $ODRADEK 1"},
	{Name: "mirror", Features: features("mirroring"), Needs: needs(kafka), Takes: minute,
		Command: "scripts/e2e mirror-check $ODRADEK manual"},
	{Name: "iceberg", Features: features("iceberg"), Needs: needs(javac, iceberg, pyIceberg, seaweedFS),
		Takes: 2 * minute, Command: e2eTest + "-parallel 3 ./iceberg"},

	{Name: "kafka-directory", Features: features("migration"), Needs: needs(kafka), Takes: 90 * second,
		Command: "scripts/e2e kafka-dir-check $ODRADEK clean,journal"},
	{Name: "differ", Features: features("protocol"), Needs: needs(kafka), Takes: 25 * second,
		Command: "scripts/e2e differ $ODRADEK --requests 800 --seed 1"},
	{Name: "compatibility", Features: features("compatibility"), Needs: needs(releases), Takes: 90 * second,
		Command: "scripts/compat"},
	{Name: "compatibility-journal", Features: features("compatibility"), Needs: needs(format2Release),
		Takes: 20 * second, Command: promisesOfFormat2 + "-only journal"},
	{Name: "chart-values", Features: features("helm"), Needs: needs(helm), Takes: 5 * second,
		Command: "scripts/e2e chart-check -short internal/packages/files/chart"},
	{Name: "chart-pods", Features: features("helm"), Needs: needs(helm, namespaces), Takes: 15 * second,
		Command: "scripts/e2e chart-check -short internal/packages/files/chart $ODRADEK"},
}
