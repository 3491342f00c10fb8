package logevents

import "log/slog"

// mirrorEvents are the events of cluster mirroring.
var mirrorEvents = []Event{
	{Msg: "mirror-failing", Level: slog.LevelWarn, Fields: "mirror reason",
		Description: "a mirror cannot copy some records, offsets or settings; the broker retries",
		Action:      "Correct the cause in the `reason` field, and check the result with `odradek mirror status`."},
	{Msg: "mirror-recovered", Level: slog.LevelInfo, Fields: "mirror",
		Description: "a mirror no longer has an error on this broker"},
	{Msg: "mirror-skipped", Level: slog.LevelWarn, Fields: "topic partition from to",
		Description: "the source has deleted the offsets from `from` up to `to` before the mirror copied them",
		Action:      "Raise the source's retention, or the mirror's `--throttle`."},
}
