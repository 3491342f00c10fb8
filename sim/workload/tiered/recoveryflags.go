package tiered

import (
	"fmt"
	"math"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// recoveryFlags is a cluster.Membership that starts each node of a static quorum with the flags for a restore of the
// metadata, until the operator removes them. The flags pause retention and compaction.
type recoveryFlags struct {
	removed bool
	paused  map[*cluster.Node]bool // the node's current process has the flags
}

func (*recoveryFlags) Identity(_ *cluster.Node, voters []string) []contract.KeyValue {
	return []contract.KeyValue{{Key: "controller.quorum.voters", Value: strings.Join(voters, ",")}}
}

func (f *recoveryFlags) Start(n *cluster.Node) contract.QuorumStart {
	f.paused[n] = !f.removed
	return contract.QuorumStart{AcceptsLoss: !f.removed, PausesDeletions: !f.removed}
}

func (*recoveryFlags) Swaps(*cluster.Node) bool { return false }

// checkPause verifies that a process with the flags applies neither retention nor compaction (oracle O8).
func (b *rolledBackCluster) checkPause(n *cluster.Node, fx *contract.Effects) {
	if !b.flags.paused[n] {
		return
	}
	fail := func(action string, id stream.ID) {
		n.W.Fail(cluster.Correctness, "O8", fmt.Sprintf("%s %s of %v while deletions are paused", n.Name, action, id))
	}
	for i := range fx.Disk {
		switch op := &fx.Disk[i]; {
		case op.All || op.Stream == stream.Metadata:
		case op.Kind == contract.DiskDelete && op.To > b.deletableEnd(op.Stream):
			fail("deletes segments", op.Stream)
		case op.Kind == contract.DiskSwap:
			fail("compacts segments", op.Stream)
		}
	}
	for i := range fx.Jobs {
		if job := fx.Jobs[i].Tier; job != nil && job.Kind == contract.TierExpire &&
			(job.Before != math.MinInt64 || job.Excess > 0) {
			fail("expires objects", job.Stream)
		}
	}
}

// deletableEnd returns the offset below which a paused broker may delete its segments, because the records are tiered,
// or because the original cluster had already deleted them.
func (b *rolledBackCluster) deletableEnd(id stream.ID) (end record.Offset) {
	if pointer := b.image.TierPointer(id.Topic, id.Partition); pointer.Tiered {
		end = pointer.End
	}
	return max(end, b.source.check.DeletedBelow(id))
}

// remove restarts the nodes without the flags, one at a time.
func (f *recoveryFlags) remove(s *script) {
	f.removed = true
	for _, n := range s.w.Nodes {
		if f.paused[n] {
			n.Strike(scenario.CleanRestart)
			s.Insist(func() bool { return !f.paused[n] && n.Serving() })
			s.awaitBrokers()
		}
	}
}
