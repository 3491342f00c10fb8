package cluster

import (
	"fmt"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// FullAt is the free space in bytes below which the core takes no records; near it a large batch is refused
// and a small one behind it is not.
const FullAt = 16 << 20

// ailments are what faults have done, or are about to do, to a node. They end with healing; those of a
// process end with it.
type ailments struct {
	// The power fails just before file operation cutAt; 0: it does not.
	CutAt int
	// Armed are the kinds of which the next write or fsync fails, whose path begins with failIn.
	Armed     [scenario.FaultKinds]bool
	FailIn    string
	FailSmall bool // only one of a small file: those of logs are many more
	Keep      Time // a share of a second: how much of a short write is written

	SlowUntil Time
	SlowBy    Time    // factor
	RoomAt    Time    // when the quota goes
	Met       bool    // a write has met it
	Shut      [2]Time // by simnet.Side of its clients' connections that receives: nothing reaches it before

	Impairment scenario.Impairment // "" if it has none
	hung       []Event             // of its disk

	DownUntil  Time // no process starts before
	Bottleneck Bottleneck
	Misrouted  map[*Node]*Node // which node it reaches when it connects to another
	CutAtReuse bool            // the power fails after the next write over the start of a journal part
	Shortage   Shortage

	Tidy int // somebody works in the directories before the next start: what is drawn for it, from 1 on
	Bare int // somebody removes index files before the next start: likewise

	DamageAtStart func() // damages a file before the next start; nil if there is no such fault

	AwaitsLoss []DeferredFault // what falls with the next power loss

	cached  []cachedBytes // see pagecache.go
	sending bool          // the records of responses are being read

	Recovers bool // what is to be cut is being read: no read is made wrong

	Drift     int64 // of the wall clock, in a million
	driftFrom Time
	DriftEnds Time
}

// The cures: what evMend ends.
const (
	MendQuota uint64 = iota
	MendDrift
)

// mend ends what was to last for a while.
func (n *Node) mend(what uint64) {
	switch {
	case what == MendQuota && n.W.Now >= n.RoomAt && n.RoomAt > 0:
		n.Disk.SetQuota(-1)
		n.RoomAt = 0
		n.tellRoom()
	case what == MendDrift && n.W.Now >= n.DriftEnds:
		n.SettleDrift()
		n.Drift = 0
	}
}

// tellRoom tells a process that it has room again, as the host's poll does.
func (n *Node) tellRoom() {
	switch {
	case n.P == nil: // the next one looks for itself
	case !n.P.Booted:
		n.W.After(50*Millisecond, Event{Kind: EvRoom, Who: n.ID, Life: n.Life})
	default:
		for i := range n.P.Dirs {
			n.Tell(Lane{Kind: contract.EvSpace},
				contract.Event{Kind: contract.EvSpace, Dir: stream.DirID(i), Free: freeSpaceIn(n, i)})
		}
	}
}

// markNext notes what a start makes of a segment that began before what is before it was durable.
func (n *Node) markNext(op memory.Op) {
	if n.P == nil || n.P.Ready || !strings.HasSuffix(op.Path, ".log.next") || strings.Contains(op.Path, "-delete/") {
		return
	}
	switch op.Kind {
	case memory.OpRename:
		n.W.Reach(mark.NextTaken)
	case memory.OpRemove:
		n.W.Reach(mark.NextDropped)
	}
}

// before is the disk's hook: faults strike between any two file operations.
func (n *Node) before(op memory.Op) error {
	if n.CutAt > 0 && op.N >= n.CutAt {
		n.CutAt = 0
		if n.P != nil && !n.P.Ready && (op.Kind == memory.OpWrite || op.Kind == memory.OpTruncate ||
			op.Kind == memory.OpSyncData) {
			n.W.Reach(mark.CutInRecovery)
		}
		n.W.RecordFault(scenario.PowerLossAt, n.Name)
		n.W.Note(n.Name, fmt.Sprintf("before operation %d %s %s", op.N, op.Kind, op.Path))
		n.LosePower()
		return nil
	}
	checkJournalWrite(n, op)
	if n.CutAtReuse && reusesJournal(n, op) {
		n.CutAtReuse, n.CutAt = false, op.N+1
		n.W.RecordFault(scenario.JournalReuseCut, n.Name)
	}
	if !n.Serving() {
		n.markNext(op)
		return nil
	}
	if op.Kind == memory.OpSyncData && n.W.ActiveRace() == scenario.SyncErrorAtPage && syncsNewPage(n, op.Path) {
		n.Armed[scenario.FailedWriteback], n.FailIn, n.FailSmall = true, "", false
	}
	if n.W.ActiveRace() == scenario.ErrorAtRareStep {
		n.armAtRareStep(op)
	}
	if !n.Armed[scenario.WriteError] && !n.Armed[scenario.ShortWrite] && !n.Armed[scenario.SyncError] &&
		!n.Armed[scenario.FailedWriteback] {
		return nil
	}
	small := isSmallFile(op)
	here := strings.HasPrefix(op.Path, n.FailIn) && (small || !n.FailSmall)
	defer func(armed [scenario.FaultKinds]bool) {
		if small && armed != n.Armed {
			n.W.Reach(mark.SmallFileFailed)
		}
	}(n.Armed)
	switch {
	case n.Armed[scenario.WriteError] && (op.Kind == memory.OpWrite || changesNames(op.Kind)) && here:
		n.Disarm(scenario.WriteError)
		n.injected = op.Path
		return vfs.ErrIO
	case n.Armed[scenario.ShortWrite] && op.Kind == memory.OpWrite && here:
		n.Disarm(scenario.ShortWrite)
		n.injected = op.Path
		n.Disk.FailWrite(op.Path, op.Len*int64(n.Keep)/int64(Second))
	case n.Armed[scenario.SyncError] && ((op.Kind == memory.OpSyncData || op.Kind == memory.OpSyncDir) && here ||
		op.Kind == memory.OpSyncAll):
		n.Disarm(scenario.SyncError)
		n.synced, n.injected = true, op.Path
		return vfs.ErrIO
	case n.Armed[scenario.FailedWriteback] && op.Kind == memory.OpSyncData && here:
		n.Disarm(scenario.FailedWriteback)
		n.injected = op.Path
		return vfs.ErrIO
	}
	return nil
}

// isSmallFile reports whether an operation is of an index, a checkpoint, a list or the like.
func isSmallFile(op memory.Op) bool {
	return op.Kind != memory.OpSyncDir && op.Kind != memory.OpSyncAll && op.Kind != memory.OpMkdir &&
		!strings.HasSuffix(op.Path, ".log") && !strings.HasSuffix(op.Path, ".log.next") &&
		!strings.Contains(op.Path, oracle.JournalFolder)
}

// changesNames reports whether an operation changes what a folder holds.
func changesNames(kind memory.OpKind) bool {
	switch kind {
	case memory.OpCreate, memory.OpMkdir, memory.OpRename, memory.OpRemove, memory.OpTruncate:
		return true
	}
	return false
}

func (n *Node) Disarm(k scenario.FaultKind) {
	n.Armed[k] = false
	n.W.RecordFault(k, n.Name)
}

// full counts a quota once a write has met it. A write that was to fall short besides says that there is no
// room, and whoever can may go on then.
func (n *Node) full() {
	n.injected = ""
	n.recordDiskFault()
	if !n.Met {
		n.Met = true
		n.W.RecordFault(scenario.NoSpace, n.Name)
	}
}

func (n *Node) SettleDrift() {
	n.Skew += n.drifted()
	n.driftFrom = n.W.Now
}

// Heals ends all ailments.
func (n *Node) Heals() {
	n.SettleDrift()
	// What a slow disk has begun takes its time all the same.
	n.ailments = ailments{driftFrom: n.W.Now, SlowUntil: min(n.SlowUntil, n.W.Now), cached: n.cached}
	n.Disk.SetQuota(-1)
}
