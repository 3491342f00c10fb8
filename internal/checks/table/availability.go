package table

// longAvailabilityRows measure what clients experience while a broker is half dead, while leaders change, and in
// the ordinary events of the client matrix.
var longAvailabilityRows = []Check{
	halfDead("disks", "hung-disk hung-controller second-directory no-fsync racks slow-disk"),
	halfDead("links", "unreachable slow-link"),
	halfDead("frozen", "frozen frozen-recorder", root, loopDevices),
	halfDead("shared", "all-disks-slow cpu-overload"),
	halfDead("kafka", "-kafka hung-disk unreachable slow-disk slow-link"),
	remedies("demotion"), remedies("healing"),
	{Name: "leader-changes", Features: features("leader-changes"), Needs: needs(javac, kafka, python), Load: Heavy,
		Takes: 10 * minute, Command: "scripts/e2e leader-changes $ODRADEK"},
	{Name: "client-matrix-long", Features: features("client-matrix"), Needs: needs(javac, kafka, python, kafkajs),
		Load: Alone, Takes: 12 * minute, Command: "scripts/e2e client-matrix $ODRADEK"},
}

func halfDead(name, arguments string, tools ...*Tool) Check {
	return Check{Name: "half-dead-" + name, Features: features("half-dead"), Load: Alone, Takes: 5 * minute,
		Needs: append(tools, javac, kafka, python), Command: "scripts/e2e half-dead $ODRADEK " + arguments}
}

func remedies(action string) Check {
	return Check{Name: "remedies-" + action, Features: features("half-dead"), Load: Alone, Takes: 6 * minute,
		Command: "scripts/e2e remedies $ODRADEK " + action}
}
