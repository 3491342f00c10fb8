package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// ampleSpace is the free space of a log directory that no fault has filled.
const ampleSpace = 1 << 40

// Shortage is the free space of a node's log directories while another program fills them. Writes
// still succeed, as they do while the reserve file lasts.
type Shortage struct {
	Dirs []int // the affected log directories; empty if there is no shortage
	Free int64
}

func freeSpaceIn(n *Node, dir int) int64 {
	if slices.Contains(n.Shortage.Dirs, dir) {
		return n.Shortage.Free
	}
	return ampleSpace
}

// MeasureSpace reports the free space to the core and the log directories, as the production runtime does
// periodically.
func MeasureSpace(n *Node) {
	if n.P == nil || n.P.Stopping {
		return
	}
	if !n.P.Booted { // the boot event carries an older measurement
		n.tellRoom()
		return
	}
	for i, d := range n.P.Dirs {
		free := freeSpaceIn(n, i)
		n.Tell(Lane{Kind: contract.EvSpace}, contract.Event{Kind: contract.EvSpace, Dir: d.Dir.ID(), Free: free})
		d.Dir.SetFreeSpace(free)
		d.Dir.SetScarce(free < logdir.ScarceSpace)
		events := d.Dir.Reclaim(func(stream.ID) bool { return false }, nil)
		if n.Cut {
			break
		}
		n.deliverUpkeep(events)
		d.armSync()
	}
	n.settle()
}

// These are the free space limits, in bytes. Below them, a leader stops writing transaction markers and producers'
// records, and a follower stops copying them.
const (
	minFreeForMarkers       = 2 << 20
	minFreeForLeader        = 16 << 20
	minFreeForCopiedMarkers = 1 << 20
	minFreeForFollower      = 6 << 20
)

// trackFreeSpace records the free space that the core receives.
func (p *process) trackFreeSpace(ev *contract.Event) {
	switch ev.Kind {
	case contract.EvBoot:
		for _, d := range ev.Boot.Dirs {
			p.knownFree = append(p.knownFree, d.Free)
		}
	case contract.EvSpace:
		p.knownFree[ev.Dir] = ev.Free
	}
}

// checkReservedSpace verifies that each append and each compaction of a step respects its free space limit.
func checkReservedSpace(n *Node) {
	p := n.P
	for i := range p.Fx.Jobs {
		job := &p.Fx.Jobs[i]
		if d := p.settledDir(job.Stream); job.Kind == contract.JobCompact && d != nil &&
			p.knownFree[d.Dir.ID()] < minFreeForCleaner {
			n.W.Fail(Correctness, "space", fmt.Sprintf("%s started to compact %v with %d bytes of free space", n.Name,
				job.Stream, p.knownFree[d.Dir.ID()]))
		}
	}
	for i := range p.Fx.Disk {
		op := &p.Fx.Disk[i]
		d := p.settledDir(op.Stream)
		if op.Kind != contract.DiskAppend || d == nil || op.Stream == stream.Metadata ||
			p.knownFree[d.Dir.ID()] >= minFreeForLeader {
			continue
		}
		log, _ := p.Core.Look(op.Stream)
		free, limit := p.knownFree[d.Dir.ID()], minFreeFor(p.Fx.Disk[i:], config.InternalTopic(log.Topic))
		if free < limit {
			n.W.Fail(Correctness, "space", fmt.Sprintf("%s appended a batch to %s-%d with %d bytes of free space, but "+
				"that batch requires %d", n.Name, log.Topic, op.Stream.Partition, free, limit))
		} else if limit < minFreeForFollower {
			n.W.Reach(mark.ReserveUsed)
		}
	}
}

// minFreeFor returns the free space limit of the append ops[0]. Empty batches, with which a follower fills the offsets
// that compaction has removed, have the limit of the batch that follows them.
func minFreeFor(ops []contract.DiskOp, internal bool) int64 {
	next := slices.IndexFunc(ops, func(op contract.DiskOp) bool {
		return op.Kind == contract.DiskAppend && op.Stream == ops[0].Stream &&
			(op.Batch.Control() || op.Batch.Count > 0)
	})
	switch reserved := internal || next >= 0 && ops[next].Batch.Control(); {
	case reserved && ops[0].Copied:
		return minFreeForCopiedMarkers
	case reserved:
		return 0 // the limits differ by coordinator, and the promotion of a mirror has none
	case ops[0].Copied:
		return minFreeForFollower
	}
	return minFreeForLeader
}

// fullReplica is a replica in a full log directory.
type fullReplica struct {
	id   stream.ID
	node record.NodeID
}

// CheckFullReplicas checks that a replica in a full log directory leaves the ISR, and with it the
// leadership, within a broker session timeout if the other in-sync replicas satisfy min.insync.replicas.
func (w *World) CheckFullReplicas() {
	was := w.fullSince
	if w.fullSince = nil; w.Newest == nil || !slices.ContainsFunc(w.Nodes, hasSpaceShortage) {
		return
	}
	w.fullSince = map[fullReplica]Time{}
	lastFault := w.lastFaultTime()
	for t := range w.Newest.Topics() {
		for i := range int32(len(t.Partitions)) {
			p := PlaceOf(t, i)
			for _, id := range w.removableFullReplicas(p) {
				at := fullReplica{p.ID, id}
				since := max(cmp.Or(was[at], w.Now), lastFault)
				if w.fullSince[at] = since; w.Now > since+w.Opt.Session()+4*w.Opt.LongestTrip() {
					w.Fail(Liveness, "full", fmt.Sprintf("%s-%d: broker %d has had a full disk for %s and is still in "+
						"the ISR %v (leader %d), although the other replicas satisfy min.insync.replicas",
						p.Topic, i, id, w.Now-since, p.Isr, p.Leader))
				}
			}
		}
	}
}

func hasSpaceShortage(n *Node) bool { return len(n.Shortage.Dirs) > 0 }

// removableFullReplicas returns the members of an ISR whose log directory is full, provided that the other members
// satisfy min.insync.replicas.
func (w *World) removableFullReplicas(p PartitionState) (full []record.NodeID) {
	leader := w.LeaderIn(p)
	if leader == nil {
		return nil
	}
	for _, id := range p.Isr {
		n := w.Nodes[id-1]
		if n.P == nil || n.P.Where[p.ID] == nil {
			return nil
		}
		if n.P.knownFree != nil && n.P.knownFree[n.P.Where[p.ID].Dir.ID()] < minFreeForLeader {
			full = append(full, id)
		}
	}
	if s, _ := leader.P.Core.Look(p.ID); len(p.Isr)-len(full) < min(int(s.MinInsync), len(p.Replicas)) {
		return nil
	}
	return full
}

// lastFaultTime returns when a fault last affected any node or the metadata quorum.
func (w *World) lastFaultTime() (since Time) {
	if leader := w.QuorumLeader(); leader == nil || !leader.Quorum().Active {
		return w.Now
	}
	all := slices.Repeat([]bool{true}, len(w.Nodes))
	for _, n := range w.Nodes {
		since = max(since, n.disturbedUntil(all))
	}
	return min(since, w.Now)
}

// blocksMarkers reports whether a disk is too full even for transaction markers.
func blocksMarkers(n *Node) bool { return hasSpaceShortage(n) && n.Shortage.Free < minFreeForMarkers }

// noteRejectionsForSpace reports the partitions that have rejected a batch while a directory of the node was full.
func (n *Node) noteRejectionsForSpace(r *api.ProduceResponse) {
	for i := range r.Partitions {
		if x := &r.Partitions[i]; x.Err != errcode.None && slices.Min(n.P.knownFree) < 2*minFreeForLeader {
			n.W.Records.RejectedForSpace(x.Topic, x.Partition)
		}
	}
}
