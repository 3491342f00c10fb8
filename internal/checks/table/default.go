package table

// defaultRows need only Go. Together they must take at most five minutes on two cores. If they take longer, mark the
// slowest tests with need.Slow.
var defaultRows = []Check{
	// Many tests wait for nodes, so more packages than cores run at the same time.
	{Name: "go-test", Quick: true, Features: features("unit", "architecture"), Load: Computes, Takes: 4 * minute,
		Command: "ODRADEK_SHORT=1 " + goTest + "-p $((CORES + 2)) ./...",
		Tests:   []string{"TestArchitectureRules", "TestPlannerIsSafeAndConverges"}},
	{Name: "seeds", Features: features("simulator"), Load: Computes, Takes: 5 * second,
		Command: "$ODRADEK sim --profile cluster --seeds 2-5 --jobs 1"},
	{Name: "node-loss", Features: features("failover"), Takes: 15 * second,
		Command: "go run ./internal/checks/nodeloss $ODRADEK $SCRATCH"},
}
