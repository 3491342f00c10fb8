package logevents

import "log/slog"

// storageEvents concern log directories and the flight recorder.
var storageEvents = []Event{
	{Msg: "log directory given up: its partitions are offline until the node is started with it",
		Level: slog.LevelError, Fields: "path reason",
		Description: "a log directory is unusable and was taken offline; the other directories remain in service",
		Action:      "See [Disk failure](../operations/troubleshooting.md#disk-failure)."},
	{Msg: "left alone in a log directory", Level: slog.LevelWarn, Fields: "path reason",
		Description: "the broker ignores a file or directory that it does not recognize",
		Action:      "Inspect the file or directory named in the `path` field, and delete it if you do not need it."},
	{Msg: "the metadata log is not in the first of log.dirs, and Apache Kafka cannot open this layout",
		Level: slog.LevelWarn, Fields: "path hint",
		Description: "Odradek supports this directory layout, but a rollback to Kafka would fail",
		Action:      "Before you roll back to Kafka, follow the steps in the `hint` field."},
	{Msg: "another process removed or replaced an active segment", Level: slog.LevelWarn, Fields: "path hint",
		Description: "a segment file disappeared while the broker was writing to it",
		Action: "The `hint` field states whether the broker restored the segment file. Exclude the log directories " +
			"from cleanup jobs."},
	{Msg: "another process removed or replaced the journal", Level: slog.LevelWarn, Fields: "path hint",
		Description: "the write-ahead journal disappeared while the broker was running; no records are lost",
		Action:      "Exclude `odradek-journal*` from cleanup jobs."},
	{Msg: "the journal was removed while the node was down", Level: slog.LevelWarn, Fields: "path hint",
		Description: "the write-ahead journal is missing; after a power loss, the last acknowledged records may " +
			"be lost",
		Action: "Exclude `odradek-journal*` from cleanup jobs."},
	{Msg: "the journal directory was removed while the node was down", Level: slog.LevelWarn, Fields: "path hint",
		Description: "the directory of the write-ahead journal is missing",
		Action:      "Follow the advice in the `hint` field, and exclude `odradek-journal*` from cleanup jobs."},
	{Msg: "rewrote data that an earlier failed write had left only in the page cache", Level: slog.LevelWarn,
		Fields:      "path hint",
		Description: "the broker recovered from an earlier disk write error; no records are lost",
		Action:      "Check the disk and the kernel log."},
	{Msg: "writes are waiting for disk space", Level: slog.LevelError, Fields: "path reason hint",
		Description: "the disk is completely full, and writes are blocked",
		Action:      "Free disk space. See [Disk full](../operations/troubleshooting.md#disk-full)."},
	{Msg: "writes no longer wait for disk space", Level: slog.LevelInfo, Fields: "path",
		Description: "disk space is available again, and writes have resumed"},
	{Msg: "the halt log was deleted to free disk space", Level: slog.LevelWarn, Fields: "file",
		Description: "the disk is almost full, so the node deleted the diagnostic file of an earlier failure",
		Action:      "See [Disk full](../operations/troubleshooting.md#disk-full)."},
	{Msg: "flight recordings were deleted to free disk space", Level: slog.LevelWarn, Fields: "path files hint",
		Description: "the disk is almost full, so the flight recorder deleted its own files; topic data is not " +
			"affected",
		Action: "Free disk space, or set `recorder.path` to another disk."},
	{Msg: "nothing more is recorded, and the node goes on", Level: slog.LevelWarn,
		Fields:      "path reason what-to-do where",
		Description: "flight recorder stopped; the broker still serves produce and fetch requests",
		Action: "Follow the advice in the `what-to-do` field. If an internal error stopped the flight recorder, the " +
			"level is ERROR."},
	{Msg: "the recording goes on", Level: slog.LevelInfo, Fields: "path",
		Description: "flight recorder resumed"},
	{Msg: "the node's state is not recorded: once its start has left the ring, its recording is told but not replayed",
		Level: slog.LevelWarn, Fields: "reason what-to-do",
		Description: "the flight recorder cannot save snapshots of the node's state; once the oldest recorded events " +
			"are overwritten, you can view a recording but not replay it",
		Action: "Follow the advice in the `what-to-do` field."},
}
