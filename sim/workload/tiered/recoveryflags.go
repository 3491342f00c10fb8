package tiered

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// recoveryFlags is a cluster.Membership that starts each node of a static quorum with the flags for a restore of the
// metadata. The operator removes the flags once the cluster runs. Retention and compaction must stay paused until the
// operator resumes them.
type recoveryFlags struct {
	paused, removed bool
	discards        map[*cluster.Node]bool // the node's process has --discard-metadata, or will start with it
}

func (*recoveryFlags) Identity(_ *cluster.Node, voters []string) []contract.KeyValue {
	return []contract.KeyValue{{Key: "controller.quorum.voters", Value: strings.Join(voters, ",")}}
}

func (f *recoveryFlags) Start(n *cluster.Node) contract.QuorumStart {
	f.discards[n] = f.discards[n] && !f.removed
	// A voter that has discarded its metadata must not vote, or it could elect the older of two restored logs.
	abstains := f.discards[n] && slices.Contains(n.W.Voters(), n)
	return contract.QuorumStart{AcceptsLoss: !f.removed && !abstains, PausesDeletions: f.discards[n]}
}

func (*recoveryFlags) Swaps(*cluster.Node) bool { return false }

// checkPause verifies that no broker applies retention or compaction before the operator resumes them (oracle O8).
func (b *rolledBackCluster) checkPause(n *cluster.Node, fx *contract.Effects) {
	if !b.flags.paused {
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

// restartWithoutFlags restarts a random node, as after a reboot of its host.
func (f *recoveryFlags) restartWithoutFlags(s *script) {
	if n := s.w.Nodes[s.rng.IntN(len(s.w.Nodes))]; f.paused {
		f.removed = true
		n.Strike(scenario.Pick(s.rng, scenario.CleanRestart, scenario.PowerLoss))
	}
}

// resume restarts the nodes that still have --discard-metadata, and simulates
// `odradek config alter --brokers --delete log.deletion.paused`.
func (b *rolledBackCluster) resume(s *script) {
	b.flags.removed = true
	for _, n := range b.Nodes {
		if b.flags.discards[n] {
			n.Strike(scenario.CleanRestart)
			s.Insist(func() bool { return !b.flags.discards[n] && n.Serving() })
			s.awaitBrokers()
		}
	}
	b.flags.paused = false
	s.Insist(func() bool {
		if _, set := b.image.ConfigValue(image.ResourceBroker, "", config.DeletionPausedKey); !set {
			return true
		}
		s.Call(proto.Any(), &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
					{Name: config.DeletionPausedKey, Op: kmsg.IncrementalAlterConfigOpDelete}}}}})
		return false
	})
}
