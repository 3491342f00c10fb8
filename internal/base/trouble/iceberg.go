package trouble

import "fmt"

const (
	icebergPage = "docs/operations/iceberg.md"
	tableHolds  = "retention and compaction of the topic wait"
)

// TableFailing returns the problem of an Iceberg table that a broker cannot read or update.
func TableFailing(broker int32, topic, reason string) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: "iceberg-failing " + topic, Effect: tableHolds,
		Text: fmt.Sprintf("the Iceberg table of topic %s is failing on broker %d: %s", topic, broker, reason),
		Next: "odradek iceberg status " + topic}
}

// TableStopped returns the problem of an Iceberg table that does not match its topic.
func TableStopped(topic, reason string) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: "iceberg-stopped " + topic, Effect: tableHolds,
		Text: fmt.Sprintf("the Iceberg table of topic %s is stopped: %s", topic, reason),
		Next: "odradek iceberg resume --dry-run " + topic}
}

// TableRecordsBad returns the problem of an Iceberg table whose latest records are all bad.
func TableRecordsBad(topic string, count int64) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: "iceberg-bad-records " + topic,
		Text:   fmt.Sprintf("every recent record of topic %s is bad in its Iceberg table (%d in a row)", topic, count),
		Effect: "queries see nulls, and the column _kafka_error has the reason",
		Next:   icebergPage + "#bad-records"}
}

// TableHoldEnded returns the notice of a log directory that is too full to keep records for Iceberg tables.
func TableHoldEnded(broker int32, path string) Trouble {
	return Trouble{Urgency: Watch, Broker: -1, Key: fmt.Sprint("iceberg-hold ", broker, " ", path),
		Text:   fmt.Sprintf("the disk of %s on broker %d is at least 90%% full", path, broker),
		Effect: "retention and compaction can remove records that Iceberg tables lack",
		Next:   icebergPage + "#retention"}
}
