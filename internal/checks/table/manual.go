package table

var manualRows = []Check{
	{Name: "pictures", Features: features("console-browser"), Needs: needs(chromium),
		Command: `scripts/e2e pictures out/pictures "${CONSOLE:?set it to the URL of a console}" / /topics /groups`,
		Reason:  "a person judges the screenshots"},
	{Name: "boards", Features: features("metrics"), Needs: needs(prometheus),
		Command: `scripts/e2e boards ${BOARDS:?set it to the JSON files of Grafana dashboards}`,
		Reason:  "the repository contains no third-party dashboards"},
	{Name: "measurements", Features: features("performance"), Needs: needs(javac, kafka), Load: Alone,
		Command: "export GOMAXPROCS=$(nproc); scripts/e2e moves $ODRADEK measure && " +
			"scripts/e2e quotas $ODRADEK cost && scripts/e2e recording-check cost",
		Reason: "it needs an idle machine and 15 GB of disk space, and a person judges the figures"},
	{Name: "planted-all", Features: features("simulator", "mutation"), Load: Alone, Command: "scripts/planted",
		Reason: "it searches for every bug, which can take hours; the row planted runs a sample"},
}
