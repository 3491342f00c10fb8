package inject

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// An operator copies a node's disk or one of its log directories, and later puts the copy back. A wipe
// is the restore of an empty copy. One fault decision covers both steps, so that shrinking keeps or
// drops them together. The restore happens only in a state for which the guarantees page promises
// that no acknowledged record is lost.

// restorePatience is how long a restore waits for such a state.
const restorePatience = 2 * Second

// startOrder says what happens to the other nodes around a restore.
type startOrder int

const (
	othersRun       startOrder = iota
	startsFirst                // all nodes lose power, and the restored node starts first
	startsLast                 // likewise, and it starts last
	leadsLastAlone             // the other brokers fail earlier, and the restored node starts first
	startOrderCount            // the number of orders
)

// restore is one restore in progress.
type restore struct {
	kind  scenario.FaultKind
	n     *cluster.Node
	dir   int // the log directory, or wholeDisk
	order startOrder
	age   Time // of the copy when it is put back
	lead  Time // by which the first nodes start before the others

	copied       bool
	backup       memory.Backup
	incarnations int           // how many processes the node had started when it was copied
	registeredAt record.Offset // a metadata offset by which a later controller process is registered; 0: none
	due          Time

	inSync map[stream.ID][]record.NodeID // the ISRs before the other brokers failed
}

const wholeDisk = -1

func (r *restore) path() string {
	if r.dir == wholeDisk {
		return ""
	}
	return strings.TrimSuffix(r.n.Disk.Root(r.dir), "/")
}

// beginRestore takes the copy. Only one node at a time is restored and catching up.
func (w *Injector) beginRestore(k scenario.FaultKind, b *cluster.Strike) {
	r := &restore{kind: k, n: b.N, dir: wholeDisk, order: startOrder(b.RNG.IntN(int(startOrderCount))),
		age: Second/4 + 2*b.Size, lead: Time(1+b.Small) * 50 * Millisecond}
	if dir := b.RNG.IntN(2); w.Opt.Dirs > 1 && b.Half && w.Opt.Nodes[r.n.ID].Broker {
		r.dir = dir
	}
	if k == scenario.WipedInService && r.dir == 0 { // without its metadata directory, a node refuses to start
		r.dir = wholeDisk
	}
	if w.restoring != nil || r.n.P == nil || !r.n.P.Booted || r.dir < 1 && w.Opt.Nodes[r.n.ID].Voter && len(w.Voters()) < 3 {
		return
	}
	w.restoring = r
	switch k {
	case scenario.RestoredBackup:
		r.n.Strike(scenario.CleanRestart) // BeforeRecovery takes the backup
	case scenario.RestoredSnapshot:
		w.copied(r, r.n.Disk.Snapshot(r.path()), "a snapshot is taken")
	default:
		r.copied, r.due = true, w.Now+pollEvery
	}
	w.poll(func() bool { return w.advanceRestore(r) })
}

// backUp copies the directories of a stopped node, if a restore waits for that.
func (w *Injector) backUp(n *cluster.Node) {
	r := w.restoring
	if r == nil || r.n != n || r.copied || w.Phase != cluster.PhaseSafety {
		return
	}
	backup, _ := n.Disk.Backup(r.path()) // a directory that does not exist yet is an empty one
	w.copied(r, backup, "a backup is taken")
}

func (w *Injector) copied(r *restore, backup memory.Backup, what string) {
	r.copied, r.backup, r.incarnations, r.due = true, backup, len(r.n.Incarnations), w.Now+r.age
	w.Note(r.n.Name, "operator: "+what+r.scope())
}

func (r *restore) scope() string {
	if r.dir == wholeDisk {
		return ""
	}
	return " (log directory " + cluster.DirPath(r.dir) + ")"
}

// missedBy reports whether a process of the node started after the copy was taken.
func (r *restore) missedBy(incarnation record.UUID) bool {
	return slices.Contains(r.n.Incarnations[r.incarnations:], incarnation)
}

// advanceRestore takes the next step of a restore. It returns true if there is none left.
func (w *Injector) advanceRestore(r *restore) bool {
	if !r.copied || w.Newest == nil {
		return false
	}
	if c := w.Newest.Controller(r.n.Self()); r.registeredAt == 0 && c != nil && r.missedBy(c.IncarnationID) {
		r.registeredAt = w.Newest.Offset()
	}
	switch {
	case w.Now < r.due:
	case r.order == leadsLastAlone && r.inSync == nil:
		w.failOtherBrokers(r)
	case w.restorable(r):
		w.putBack(r)
		w.poll(func() bool { return w.caughtUp(r) })
		return true
	case w.Now > r.due+restorePatience:
		w.restoring = nil
		return true
	}
	return false
}

// failOtherBrokers stops the other brokers for longer than a session, so that the node to be
// restored is the last replica in each ISR.
func (w *Injector) failOtherBrokers(r *restore) {
	r.inSync, r.due = map[stream.ID][]record.NodeID{}, w.Now+w.Opt.Session()+Second/4
	for _, p := range w.placesOn(r) {
		r.inSync[p.ID] = p.Isr
	}
	for _, n := range w.Nodes {
		if o := w.Opt.Nodes[n.ID]; n != r.n && o.Broker && !o.Voter {
			n.DownUntil = r.due + r.lead
			n.Strike(scenario.ProcessCrash)
		}
	}
}

// placesOn returns the partitions that a restore affects.
func (w *Injector) placesOn(r *restore) (places []cluster.Place) {
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			if slices.Contains(p.Replicas, r.n.Self()) && (r.dir == wholeDisk || inDir(r.n, t, i, r.dir)) {
				places = append(places, cluster.PlaceOf(t, int32(i)))
			}
		}
	}
	return places
}

// restorable reports whether the guarantees promise that the restore loses nothing now.
func (w *Injector) restorable(r *restore) bool {
	if r.dir < 1 && w.Opt.Nodes[r.n.ID].Voter && !w.quorumSurvives(r) {
		return false
	}
	b, registered := w.Newest.Broker(r.n.Self())
	for _, p := range w.placesOn(r) {
		others := p.Replicas
		if !registered || !r.missedBy(b.Incarnation) {
			// The restore looks like a crash, so only replicas that were in sync are compared.
			others = slices.Concat(p.Isr, r.inSync[p.ID])
		}
		if !w.Replicas.Replaceable(r.n.Self(), p.ID, fmt.Sprintf("%s-%d", p.Topic, p.ID.Partition), others) {
			return false
		}
	}
	return true
}

func (w *Injector) otherVoters(n *cluster.Node) []*cluster.Node {
	return slices.DeleteFunc(w.Voters(), func(v *cluster.Node) bool { return v == n })
}

// provable reports whether each other voter has stored a controller registration that the copy lacks.
func (w *Injector) provable(r *restore) bool {
	return r.registeredAt > 0 && !slices.ContainsFunc(w.otherVoters(r.n), func(v *cluster.Node) bool {
		return !w.Quorum.Stores(v.Self(), r.registeredAt)
	})
}

// quorumSurvives reports whether the restore is provable, or else each other voter has all that this
// voter has confirmed, with no election under way.
func (w *Injector) quorumSurvives(r *restore) bool {
	return w.provable(r) || !slices.ContainsFunc(w.otherVoters(r.n), func(v *cluster.Node) bool {
		if v.P == nil || !v.P.Booted || !w.Quorum.Replaces(v.Self(), r.n.Self()) {
			return true
		}
		q := v.Quorum()
		return !q.Led || q.Epoch != w.Quorum.Epoch() || q.Epoch < w.Quorum.StoredEpoch(r.n.Self())
	})
}

// putBack replaces the node's files with the copy.
func (w *Injector) putBack(r *restore) {
	n := r.n
	var ids []stream.ID
	for _, p := range w.placesOn(r) {
		ids = append(ids, p.ID)
		if slices.Contains(p.Isr, n.Self()) && len(p.Isr) == 1 || slices.Contains(p.Elr, n.Self()) {
			w.Reach(mark.LastReplicaRestored)
		}
	}
	w.Struck(r.kind, n.Name)
	w.Note(n.Name, "operator: the files are replaced"+r.scope())
	cutPower(n)
	if w.Restored(n, ids); r.dir < 1 {
		w.Quorum.Restored(n.Self(), w.provable(r))
	}
	if err := n.Disk.Restore(r.path(), r.backup); err != nil {
		w.Fail(cluster.Crash, "wipe", err.Error())
	}
	for _, other := range w.Nodes {
		if other != n && (r.order == startsFirst || r.order == startsLast) {
			cutPower(other)
		}
		if other != n && r.order == startsFirst && w.Opt.Nodes[other.ID].Broker || other == n && r.order == startsLast {
			other.DownUntil = w.Now + r.lead
		}
	}
}

// caughtUp ends a restore once the node has what it had lost, so that the next one can begin.
func (w *Injector) caughtUp(r *restore) bool {
	n := r.n
	if n.P == nil || !n.P.Booted || w.Quorum.EndOf(n.Self()) <= w.Newest.Offset() || len(n.Outdated) > 0 ||
		!w.Quorum.Stores(n.Self(), w.Newest.Offset()) {
		return false
	}
	w.restoring = nil
	return true
}
