package oracle

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// checkLeaderChange reads the first record of a quorum epoch with kmsg. The broker uses one function to write and to
// read each record, so it cannot notice a layout that Kafka would not understand.
func (q *Quorum) checkLeaderChange(n *quorumNode, b *record.Batch) {
	var first kmsg.Record
	if first.ReadFrom(b.Data[record.HeaderSize:]) != nil || len(first.Key) != 4 ||
		record.ControlType(binary.BigEndian.Uint16(first.Key[2:])) != record.ControlLeaderChange {
		return
	}
	var change kmsg.LeaderChangeMessage
	err := change.ReadFrom(first.Value)
	if err != nil || change.LeaderID != int32(n.ID) || len(change.Voters) == 0 {
		q.fail("Q1", "%s began quorum epoch %d with a record that does not name it and the voters: "+
			"%+v (error: %v)", n.Name, b.LeaderEpoch, change, err)
	}
}
