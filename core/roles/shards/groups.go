package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/request"
)

// groupKind coordinates consumer groups and their committed offsets.
var groupKind = coordinatorKind{
	newMachine: func(h *Host) coordinator.Machine { return group.New(h.groupConfig()) },
	example:    &group.Shard{},
	diskFloor:  logdir.GroupFloor,

	ownerLogKey: "group",
	waiting:     "group coordinator requests",
	damaged:     contract.NoteGroupsDamaged,
	lost:        "offset commits in the corrupt range are lost, so the groups resume from older committed offsets",
	unreadable:  contract.NoteGroupsUnreadable,
	unserved:    "the consumer groups stored in this partition are unavailable",
	notCreated:  contract.NoteNoGroups,
	noService:   "consumer groups are unavailable",

	watchesTopics: true,
	intercept:     (*Host).interceptGroupRequest,
	disabled:      (*Host).groupProtocolDisabled,
	onEnd:         func(h *Host, s *Shard) { h.groups.ended.Add(groupTotals(s)) },
	send:          (*Host).sendGroupCall,
	masks:         group.Masks,
}

// groupState is the state that all group coordinators on this node share.
type groupState struct {
	ended  group.Totals       // the counters of the coordinators that this node no longer leads
	budget coordinator.Budget // also for transactional IDs

	creating   bool  // __share_group_state is being created
	createAtMs int64 // the earliest time for the next attempt

	streamsShards int // the number of coordinators that store a streams group
}

func (h *Host) groupConfig() group.Config {
	g := &h.Config.Groups
	return group.Config{MaxSize: g.MaxSize, MinSessionMs: g.MinSessionMs, MaxSessionMs: g.MaxSessionMs,
		InitialDelayMs: g.InitialDelayMs, OffsetMetadataMax: g.MetadataMax,
		ConsumerMaxSize: g.ConsumerMaxSize, ConsumerSessionMs: g.ConsumerSessionMs, ConsumerBeatMs: g.ConsumerBeatMs,
		RetentionCheckMs: g.RetentionCheckMs,
		ConsumerAssignMs: g.ConsumerAssignMs, LargeAbove: g.LargeAbove, Assignors: g.Assignors, Upgrade: g.Upgrade,
		Downgrade:      g.Downgrade,
		RegexRefreshMs: g.RegexRefreshMs, ClassicOnly: g.ClassicOnly, Limits: h.Config.Limits,
		Budget: &h.groups.budget}
}

// GroupBudget returns the memory for the groups, offsets and transactional IDs of all coordinators.
func (h *Host) GroupBudget() *coordinator.Budget { return &h.groups.budget }

// GroupTotals returns the counters of all group coordinators since the node started.
func (h *Host) GroupTotals() group.Totals {
	totals := h.groups.ended
	for _, s := range h.Shards(config.GroupCoordinator) {
		totals.Add(groupTotals(s))
	}
	return totals
}

func groupTotals(s *Shard) group.Totals {
	if m, ok := s.Machine.(*group.Shard); ok {
		return m.Totals()
	}
	return group.Totals{}
}

func (h *Host) groupProtocolDisabled(route *request.Route) bool {
	return route.Protocol == request.ConsumerProtocol &&
		(h.Config.Groups.ClassicOnly || h.Committed.Feature(image.GroupVersion) == 0)
}

func (h *Host) interceptGroupRequest(r *contract.Request) bool {
	if request.RouteOf(r.Key).Protocol == request.ShareProtocol && h.Committed.Feature(image.ShareVersion) == 0 {
		h.Answer(r, request.CoordinatorError(r.Body, errcode.UnsupportedVersion))
		return true
	}
	if request.RouteOf(r.Key).Protocol == request.StreamsProtocol {
		if refusal := h.rejectStreamsRequest(r); refusal != nil {
			h.Answer(r, refusal)
			return true
		}
	}
	if r.Key != api.TxnOffsetCommit {
		return false
	}
	h.onTxnOffsetCommit(r)
	return true
}

// onTxnOffsetCommit handles an offset commit within a transaction. If necessary, it first verifies that the transaction
// is open.
func (h *Host) onTxnOffsetCommit(r *contract.Request) {
	q := r.Body.(*kmsg.TxnOffsetCommitRequest)
	t, ok := h.Committed.Topic(config.GroupsTopic)
	if !ok || len(t.Partitions) == 0 {
		h.routeRequest(r)
		return
	}
	by := coordinator.Producer{ID: record.ProducerID(q.ProducerID), Epoch: q.ProducerEpoch}
	s := h.byKind[config.GroupCoordinator].shard(coordinator.PartitionFor(q.Group, int32(len(t.Partitions))))
	if !h.NodeConfig().VerifiesTransactions && r.Version < txnOffsetCommitAddsPartition {
		if s != nil && s.Serves {
			// Reject a fenced producer here, because no other check does so while verification is disabled.
			if e, known := s.Rep.Producers.Lookup(by.ID); known && by.Epoch < e.Epoch {
				h.Answer(r, request.CoordinatorError(q, errcode.InvalidProducerEpoch))
				return
			}
		}
		h.routeRequest(r)
		return
	}
	if s == nil || !s.Serves || s.Rep.Producers.Continues(by.ID, by.Epoch) {
		h.routeRequest(r)
		return
	}
	code := h.leader.VerifyCommit(s.Rep, q.TransactionalID, by, r.Version >= txnOffsetCommitAddsPartition,
		offsetCommitBytes, r)
	if code != errcode.None {
		h.OnCommitVerified(r, code)
	}
}

// OnCommitVerified commits the offsets if their transaction is open, and otherwise responds with the error.
func (h *Host) OnCommitVerified(r *contract.Request, code errcode.Code) {
	switch {
	case code == errcode.None:
		h.routeRequest(r)
		return
	case code == errcode.NotLeaderOrFollower:
		code = errcode.NotCoordinator
	case code == errcode.NotEnoughReplicas, code == errcode.ConcurrentTransactions:
		code = errcode.CoordinatorLoadInProgress // clients back off and retry
	case code == errcode.ProducerFenced:
		code = errcode.InvalidProducerEpoch
	case code == errcode.TransactionAbortable && r.Version < 4:
		code = errcode.InvalidTxnState
	}
	h.Answer(r, request.CoordinatorError(r.Body, code))
}

const (
	// txnOffsetCommitAddsPartition is the first version of TxnOffsetCommit that implicitly adds the group's partition
	// to the transaction.
	txnOffsetCommitAddsPartition = 5
	offsetCommitBytes            = 4 << 10 // the size that a commit is charged while it awaits verification
)
