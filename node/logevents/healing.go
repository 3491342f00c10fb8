package logevents

import "log/slog"

// healingEvents are the events of self-healing.
var healingEvents = []Event{
	{Msg: "healing-started", Level: slog.LevelInfo, Fields: "goal reason partitions bytes throttle",
		Description: "self-healing is starting partition reassignments"},
	{Msg: "healing-ended", Level: slog.LevelInfo,
		Description: "no reassignment of self-healing is in progress any more, and its throttles are removed"},
	{Msg: "healing-blocked", Level: slog.LevelWarn, Fields: "reason",
		Description: "self-healing cannot repair the cluster; the broker retries",
		Action:      "Correct the cause in the `reason` field, and check the result with `odradek cluster healing`."},
}
