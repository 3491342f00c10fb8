package follower

import (
	"errors"

	"odradek/core/contract"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/repair"
)

// A log that is copied again keeps its former segments, because its leader may be corrupt too. Such a copy never takes
// its directory's last free space. It deletes those segments instead, so any number of copies fit (design record 23).

// releaseBytes is the space that a copy frees in advance, because each release delays its next fetch.
const releaseBytes = 64 << 20

var errNeedsKeptSpace = errors.New("disk space is low, so the broker first deletes segments that it has kept from " +
	"the corrupt log")

// makeSpace returns an error if a batch from the leader must wait for the space of the kept segments. Only such a batch
// releases segments that are not replaced yet, because they may be the last copy while the leader cannot send it.
func (f *Follower) makeSpace(rep *replica.Replica, b *record.Batch) error {
	if !rep.KeepsSegments || rep.InSync() || f.logdir.Dirs[rep.Dir].Leaves(logdir.ScarceSpace, b.Size) {
		return nil
	}
	f.queueRelease(rep, int64(b.Size)+f.Config.Limits.Bytes(releaseBytes))
	return errNeedsKeptSpace
}

// queueRelease deletes the kept segments that the new copy has replaced, and others until they add up to bytes.
func (f *Follower) queueRelease(rep *replica.Replica, bytes int64) {
	f.state(rep.ID).release = &contract.Mend{Release: true, Bytes: bytes}
	f.repairQueue.Add(rep.ID)
}

// beginRelease starts the queued release of a replica, and reports whether there was one.
func (f *Follower) beginRelease(rep *replica.Replica) bool {
	if rep == nil {
		return false
	}
	s := f.state(rep.ID)
	step := s.release
	s.release = nil
	if step == nil || len(rep.Lost) > 0 || rep.Cutting() {
		return false
	}
	s.unrepairableReason = "" // New corruption then waits in the queue, so this step cannot delete its segments.
	step.Base = rep.Ends.Durable
	f.repairQueue.Now = &repair.Mend{Stream: rep.ID}
	f.repairStep(f.repairQueue.Now, repair.Releasing, step)
	return true
}

// onReleased counts the freed space at once, because the next measurement may take a second.
func (f *Follower) onReleased(m *repair.Mend, done *contract.Mended) {
	f.repairQueue.Now = nil
	if rep := f.replica.Replicas[m.Stream]; rep != nil && !m.Void {
		rep.SetKeepsSegments(done.KeepsSegments)
		f.logdir.Dirs[rep.Dir].Spend(-done.Released)
		f.repairQueue.Add(rep.ID) // a salvage may be waiting
	}
}
