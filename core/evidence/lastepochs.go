package evidence

import (
	"fmt"

	"odradek/core/record"
	"odradek/core/stream"
)

// LastEpoch is the leader epoch of the last record that a log had at a clean shutdown. An earlier copy of the
// partition's directory can be as long as that log, if it ends with records that were later truncated. Only its
// lower epoch reveals such a copy.
type LastEpoch struct {
	ID    stream.ID
	Epoch record.Epoch
}

func (e LastEpoch) append(dst []byte) []byte {
	return fmt.Appendf(dst, "last.epoch=%v %d %d\n", e.ID.Topic, e.ID.Partition, e.Epoch)
}

func parseLastEpoch(value string) (e LastEpoch, err error) {
	var topic string
	if _, err = fmt.Sscanf(value, "%s %d %d", &topic, &e.ID.Partition, &e.Epoch); err == nil {
		e.ID.Topic, err = record.ParseUUID(topic)
	}
	return e, err
}
