package table

// safetyRows protect acknowledged data, so CI runs them for every change.
var safetyRows = []Check{
	{Name: "power-loss", Features: features("power-loss"), Needs: needs(root, xfs, loopDevices), Load: Heavy,
		Takes: 30 * second, Command: "scripts/e2e power-loss $ODRADEK"},
	{Name: "crash-subsets", Features: features("power-loss"), Load: Computes, Takes: minute,
		Command: "ODRADEK_LONG=1 " + goTest + "./disk/segment -run TestEveryCrashSubset -thorough 1000",
		Tests:   []string{"TestEveryCrashSubset"}},
	{Name: "torture", Features: features("history", "torture"), Needs: needs(gcc), Load: Heavy, Takes: minute,
		Command: "CGO_ENABLED=1 scripts/e2e torture $ODRADEK 0.75 45s"},
	diskFaults("default"),
	{Name: "race-cluster", Features: features("race-cluster"), Needs: needs(gcc), Load: Alone, Takes: 90 * second,
		Command: "scripts/race-cluster"},
	{Name: "beside-kafka", Features: features("migration"), Needs: needs(javac, kafka), Load: Heavy,
		Takes: 90 * second, Command: "scripts/e2e beside-kafka $ODRADEK 1"},
	{Name: "upgrade-simulation", Features: features("compatibility", "simulator"), Needs: needs(releases),
		Load: Computes, Takes: 30 * second, Command: "scripts/releases --seeds 0-9"},
	{Name: "kafka-suite-sample", Features: features("kafka-suite"), Needs: needs(javac, kafkaTests), Load: Heavy,
		Takes: 100 * second, Command: "scripts/e2e kafka-suite $ODRADEK -jobs 2 " +
			"{TxnOffsetCommit,OffsetFetch,OffsetsForLeaderEpoch,DescribeQuorum,DescribeCluster}RequestTest " +
			"{MetadataQuorum,UserScramCredentials}CommandTest TransactionsTest.testFencingOnCommit " +
			"'ConsumerGroupHeartbeatRequestTest.testStaticMembersRejoinWithDifferent*'"},
	{Name: "history-long", Features: features("history"), Needs: needs(gcc), Load: Heavy, Takes: 80 * second,
		Command: "CGO_ENABLED=1 scripts/e2e history-check $ODRADEK"},
}
