package follower

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/repair"
)

// If the replicas are corrupt in different places, a log that is being copied again reaches offsets that its leader
// has lost. The follower then appends the batches from its own former segments (design record 23). They are no
// different from any other tail: the next fetch names their leader epoch, and the leader has them truncated if its own
// log had other batches.

// onLeaderCorrupt handles a leader that cannot read the batch at the end of this log.
func (f *Follower) onLeaderCorrupt(rep *replica.Replica) {
	f.delayFetch(rep)
	if f.maySalvage(rep) {
		f.state(rep.ID).wantsSalvage = true
		f.repairQueue.Add(rep.ID)
	}
}

// maySalvage reports whether a replica is intact and is catching up with its leader.
func (f *Follower) maySalvage(rep *replica.Replica) bool {
	return rep != nil && len(rep.Lost) == 0 && !rep.Cutting() && !rep.InSync() && f.replica.Fetchers.Copies(rep.ID)
}

// beginSalvage reads the kept segments, if the leader has failed a fetch since the last attempt.
func (f *Follower) beginSalvage(rep *replica.Replica) {
	if !f.maySalvage(rep) || !f.state(rep.ID).wantsSalvage {
		return
	}
	f.state(rep.ID).wantsSalvage = false
	m := &repair.Mend{Stream: rep.ID, Wants: contract.OffsetRange{From: rep.Ends.Log}}
	f.repairQueue.Now = m
	f.repairStep(m, repair.Salvaging,
		&contract.Mend{Salvage: true, Base: rep.Ends.Log, Bytes: f.Config.Limits.Bytes(repairBytes)})
}

// onSalvaged appends the batches that were read from the kept segments, unless the log has changed in the meantime.
func (f *Follower) onSalvaged(m *repair.Mend, batches []byte) {
	f.repairQueue.Now = nil
	rep := f.replica.Replicas[m.Stream]
	if m.Void || f.Stop != env.Serving || !f.maySalvage(rep) || rep.Ends.Log != m.Wants.From {
		return
	}
	f.leader.Guard(rep, func() {
		for it := record.StoredBatches(batches); it.Next(); {
			b := it.Batch
			b.Frame = record.NoFrame
			if !f.continuesLog(rep, &b) || !f.hasSpace(rep, &b) || f.fillGap(rep, &b) != nil ||
				f.copyBatch(rep, &b) != nil {
				break
			}
		}
		if rep.Ends.Log > m.Wants.From {
			f.Note(contract.NoteSalvaged, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
				env.Number("from", m.Wants.From), env.Number("to", rep.Ends.Log))
			f.replica.Fetchers.Advance(rep.Position())
		}
	})
}

// continuesLog reports whether a batch of the replica's former log may follow the leader's batches.
func (f *Follower) continuesLog(rep *replica.Replica, b *record.Batch) bool {
	if b.Legacy { // it states neither its first offset nor an epoch
		return false
	}
	if !rep.Compaction.On {
		return b.BaseOffset == rep.Ends.Log
	}
	// Replicas compact independently, so one log may have a value whose tombstone the other has removed. Neither has
	// removed a tombstone or a marker that was written within delete.retention.ms.
	written := lastWritten(rep)
	if rep.Start == rep.Ends.Log && b.BaseOffset == rep.Ends.Log {
		written = b.MaxTimestamp
	}
	age := int64(f.Now.Wall - written)
	return age >= 0 && age < rep.Compaction.TombstonesMs
}

// lastWritten estimates when the leader appended the log's last record, or returns 0. It takes the earlier of two
// times, because producers choose timestamps, and a copy of a file can have a new modification time.
func lastWritten(rep *replica.Replica) record.UnixMillis {
	for _, s := range slices.Backward(rep.Segments()) {
		switch {
		case s.Size == 0 || s.MaxTimestamp < 0:
		case s.Touched > 0:
			return min(s.MaxTimestamp, s.Touched)
		default:
			return s.MaxTimestamp
		}
	}
	return 0
}
