package oracle

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
)

// Groups records the facts about group coordinators that the workloads need. Package model checks the coordinators.
// Times are event numbers.
type Groups struct {
	OnCommitted func(*record.Batch) // optional: receives each committed batch, once from each coordinator

	findings
	rules    GroupRules
	terms    [][]leaderTerm // indexed by partition
	assigned map[storedGeneration]bool
	// converted holds the generations in which a consumer group became a classic group.
	converted map[storedGeneration]bool
}

// GroupRules describes the group settings of a run.
type GroupRules struct {
	Partitions  int   // partitions of __consumer_offsets
	RetentionMs int64 // offset retention
	Deletes     bool  // administrators also delete offsets
	Relaxed     bool  // brokers seldom flush, so a power loss may destroy committed data
	Transacts   bool  // transactions also commit offsets
}

type storedGeneration struct {
	group      string
	generation int32
}

// leaderTerm records the event since which a node leads, according to the newest metadata.
type leaderTerm struct {
	leader record.NodeID
	epoch  record.Epoch
	since  int64
}

// KeepsOffsets reports whether a committed offset always remains until the next commit.
func (l *Groups) KeepsOffsets() bool {
	return l.rules.RetentionMs >= LongRetentionMs && !l.rules.Deletes && !l.rules.Relaxed && !l.rules.Transacts
}

// LongRetentionMs is a retention time that exceeds the length of any run.
const LongRetentionMs = 10_000 * 60_000

// CoordinatorTerm identifies an uninterrupted period in which one process coordinates a group.
type CoordinatorTerm struct {
	process process
	term    int
}

// NewGroups returns an empty record.
func NewGroups(run Run, rules GroupRules) *Groups {
	return &Groups{findings: findings{run}, rules: rules, terms: make([][]leaderTerm, rules.Partitions),
		assigned: map[storedGeneration]bool{}, converted: map[storedGeneration]bool{}}
}

func (l *Groups) partitionOf(group string) int32 {
	return coordinator.PartitionFor(group, int32(len(l.terms)))
}

// CoordinatorTermOf returns the current term of a node's process for a group.
func (l *Groups) CoordinatorTermOf(node record.NodeID, life uint32, group string) CoordinatorTerm {
	return CoordinatorTerm{process{node, life}, len(l.terms[l.partitionOf(group)])}
}

// Committed is called for each committed batch of __consumer_offsets.
func (l *Groups) Committed(b *record.Batch) {
	const classicGroupKey, consumerGroupKey = 2, 3
	converts := false
	for it := b.Records(nil, nil); !b.Control() && it.Next(); {
		var v kmsg.GroupMetadataValue
		r := &it.Record
		converts = converts || r.Key[1] == consumerGroupKey && r.Value == nil
		if r.Key[1] == classicGroupKey && r.Value != nil && v.ReadFrom(r.Value) == nil {
			stored := storedGeneration{string(coordinator.Owner(r.Key)), v.Generation}
			l.assigned[stored], l.converted[stored] = true, l.converted[stored] || converts
		}
	}
	if l.OnCommitted != nil {
		l.OnCommitted(b)
	}
}

// Assigned reports whether a generation may have received its assignment.
func (l *Groups) Assigned(group string, generation int32) bool {
	return l.assigned[storedGeneration{group, generation}]
}

// Converted reports whether a consumer group became a classic group in a generation.
func (l *Groups) Converted(group string, generation int32) bool {
	return l.converted[storedGeneration{group, generation}]
}

// Observe records the leaders of __consumer_offsets in the newest metadata, which is nil in a single-node cluster.
func (l *Groups) Observe(_ *Step, newest *image.Image) {
	if newest == nil {
		return
	}
	t, ok := newest.Topic(config.GroupsTopic)
	for i := 0; ok && i < min(len(t.Partitions), len(l.terms)); i++ {
		p, n := t.Partitions[i], len(l.terms[i])
		if n > 0 && l.terms[i][n-1].leader == p.Leader {
			continue
		}
		if l.terms[i] = append(l.terms[i], leaderTerm{p.Leader, p.LeaderEpoch, l.run.Event()}); n >= 2 {
			l.reach(mark.CoordinatorMoved)
		}
	}
}

// GroupRequest records when a client sent a request for a group, and what the node knew at that time.
type GroupRequest struct {
	Call  int64
	group string
	node  record.NodeID
	epoch record.Epoch // leader epoch of the group's partition, as far as the node knew
}

// Ask is called before a node receives a request for a group. img is the node's metadata, or nil if it is not running.
func (l *Groups) Ask(node record.NodeID, group string, img *image.Image) GroupRequest {
	a := GroupRequest{Call: l.run.Event(), group: group, node: node, epoch: record.NoEpoch}
	if img == nil {
		return a
	}
	if t, ok := img.Topic(config.GroupsTopic); ok && int(l.partitionOf(group)) < len(t.Partitions) {
		a.epoch = t.Partitions[l.partitionOf(group)].LeaderEpoch
	}
	return a
}

// Certain reports whether the response must reflect the state after the request was sent. That is not so if the node
// had not learned of its successor.
func (l *Groups) Certain(a *GroupRequest) bool {
	for _, r := range l.terms[l.partitionOf(a.group)] {
		if r.epoch > a.epoch && r.leader != a.node {
			return r.since >= a.Call
		}
	}
	return true
}

// CommittedAs returns the metadata with which a member identifies itself in a transactional offset commit.
func CommittedAs(member string, generation int32) string {
	return fmt.Sprintf("%d %s", generation, member)
}
