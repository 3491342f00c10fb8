package table

// longAvailabilityRows measure what clients experience while a broker is half dead, and while leaders change.
var longAvailabilityRows = []Check{
	halfDead("disks", "hung-disk hung-controller second-directory no-fsync racks slow-disk"),
	halfDead("links", "unreachable slow-link"),
	halfDead("frozen", "frozen frozen-recorder", root, loopDevices),
	halfDead("shared", "all-disks-slow cpu-overload"),
	halfDead("kafka", "-kafka hung-disk unreachable slow-disk slow-link"),
	leaderChanges("1"), leaderChanges("2"), leaderChanges("3"), leaderChanges("4"),
}

func halfDead(name, arguments string, tools ...*Tool) Check {
	return Check{Name: "half-dead-" + name, Features: features("half-dead"), Load: Alone, Takes: 5 * minute,
		Needs: append(tools, javac, kafka, python), Command: "scripts/e2e half-dead $ODRADEK " + arguments}
}

// leaderChanges returns a quarter of the 2,000 rounds, which would take too long for one row.
func leaderChanges(part string) Check {
	return Check{Name: "leader-changes-" + part, Features: features("leader-changes"), Takes: 10 * minute,
		Needs: needs(javac, kafka, python), Command: "scripts/e2e leader-changes $ODRADEK 500"}
}
