package oracle

import (
	"bytes"

	"odradek/core/coordinator"
	"odradek/core/group"
	"odradek/core/record"
	"odradek/sim/mark"
)

// CheckCoordinator verifies that a coordinator's state equals what a new coordinator would load from the log. This
// shows that no group state exists only in memory. The check runs after a graceful shutdown, when the files hold
// everything that was appended.
func CheckCoordinator(run Run, node, partition string, machine coordinator.Machine, files [][]byte) {
	fresh := group.New(group.Defaults())
	for _, data := range files {
		for it := record.Batches(data); it.Next(); {
			if it.Batch.CheckCRC() != nil || replayInto(fresh, &it.Batch) != nil {
				return // The log is corrupt.
			}
		}
	}
	f, state := findings{run}, machine.(*group.Shard).AppendStored(nil)
	if reloaded := fresh.AppendStored(nil); !bytes.Equal(state, reloaded) {
		f.fail("P4",
			"%s: the coordinator's in-memory state for %s differs from the state after a reload from the log; in "+
				"memory:\n%s\nafter a reload:\n%s",
			node, partition, state, reloaded)
	} else if len(state) > 0 {
		f.reach(mark.GroupsCompared)
	}
}

func replayInto(m coordinator.Machine, b *record.Batch) error {
	by := coordinator.NoProducer
	if b.Attributes&record.AttrTransactional != 0 {
		by = coordinator.Producer{ID: b.ProducerID, Epoch: b.ProducerEpoch}
	}
	if marker, ends := b.Marker(); ends {
		m.Mark(b.BaseOffset, by, marker.Commit)
		return nil
	}
	records := b.Records(nil, nil)
	for records.Next() {
		if err := m.Replay(b.BaseOffset+record.Offset(records.Record.OffsetDelta), by, records.Record.Key,
			records.Record.Value); err != nil {
			return err
		}
	}
	return records.Err()
}
