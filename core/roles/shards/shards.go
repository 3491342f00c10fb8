// Package shards runs the group, transaction and share coordinators. There is one coordinator, called a Shard, for each
// partition of their internal topics that this node leads. Start with Host.OnRole and Host.OnRequest.
package shards

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/fault"
	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/request"
	"odradek/core/roles/leader"
)

// Host runs the coordinators of this node.
type Host struct {
	*env.Env
	logdir    *logdir.Dirs
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	leader    *leader.Leader

	byKind     [len(config.Coordinators)]coordinators
	events     []shardEvent    // events that have not been delivered yet
	out        coordinator.Out // the outputs of the current call
	acls       aclRules        // authorizes the coordinators' topic lookups
	markersOut env.Bundles[*outgoingMarker]
	builder    record.Builder
	producing  producerIDs
	groups     groupState

	endedShareWrites int64 // the writes of share coordinators that this node no longer leads
}

// New returns a Host that uses the given components, and registers it for leadership changes.
func New(env *env.Env, logdir *logdir.Dirs, lifecycle *lifecycle.Lifecycle, replica *replica.Logs,
	leader *leader.Leader) *Host {
	h := &Host{Env: env, logdir: logdir, lifecycle: lifecycle, replica: replica, leader: leader}
	for kind := range h.byKind {
		h.byKind[kind] = coordinators{coordinatorKind: kinds[kind], topic: config.Coordinators[kind].Topic}
	}
	replica.Listen(h)
	return h
}

// The leader of a partition of __consumer_offsets or __transaction_state coordinates the groups or transactional IDs
// that map to that partition. Packages core/group and core/txn implement the state machines (coordinator.Machine). This
// package loads the state machines, routes requests to them and appends their records.

// Shard is the coordinator of one partition that this node leads. It wraps a state machine and holds the responses that
// wait for a commit.
//
// Invariants: while this node is the leader, the log receives only transaction markers and the records that the Shard
// writes. The Shard appends nothing until it has loaded the existing records.
type Shard struct {
	host         *Host
	of           *coordinators
	Rep          *replica.Replica
	Machine      coordinator.Machine
	from         record.Offset // the log end offset at the election; loading stops there
	loadedTo     record.Offset
	limit        record.Offset // the offset at which PauseTransactions has paused the coordinator
	Began        int64         // when this node became the leader
	LoadTook     int64         // the load time in nanoseconds
	loading      bool          // a Load is in progress
	complete     bool          // all records to load were written when that Load began
	Serves       bool
	ended        bool
	Broken       bool   // a record could not be loaded, so the coordinator serves no requests
	currentToken uint64 // the token of the request being processed, or 0
	partial      bool   // the load skipped records, so the log must not be pruned
	obsolete     obsolete

	written              map[uint64]record.Offset // the end offset of each scope's last uncommitted write
	pendingResponses     []uncommittedResponse    // waiting responses, in offset order
	pendingNotifications []uncommittedResponse    // pending Committed notifications, in offset order
	earlyRequests        []coordinator.Call       // requests that wait until the loaded records are committed
	timers               map[uint64]uint64        // maps the state machine's timer IDs to the core's timer IDs

	pendingTxns []pendingTxn // the transactions whose markers the load has not reached yet

	hasStreams bool // the coordinator is counted in groupState.streamsShards
}

// uncommittedResponse is a response or notification that waits until the high watermark reaches the offset in the
// field at.
type uncommittedResponse struct {
	at    record.Offset
	token uint64
	body  kmsg.Response
}

// coordinators holds all coordinators of one kind on this node.
type coordinators struct {
	*coordinatorKind
	topic    string
	Shards   []*Shard // in partition order
	timers   map[uint64]shardTimer
	requests map[uint64]requestPart // by token
	// disabledNames holds the groups or transactional IDs that were disabled after a panic, and maps each to its
	// partition.
	disabledNames map[string]int32
	deletedTopics []string // deleted topics that are not reported to the coordinators yet

	// whyNotCreated is the error of the last attempt to create the topic, at notCreatedMs.
	whyNotCreated string
	notCreatedMs  int64
}

// coordinatorsOf returns the coordinators that store their state in a topic, or nil.
func (h *Host) coordinatorsOf(topic string) *coordinators {
	if kind, ok := config.CoordinatorOfTopic(topic); ok {
		return &h.byKind[kind]
	}
	return nil
}

// Shards returns this node's coordinators of one kind, in partition order.
func (h *Host) Shards(kind config.CoordinatorKind) []*Shard { return h.byKind[kind].Shards }

func (of *coordinators) shard(partition int32) *Shard {
	i, found := slices.BinarySearchFunc(of.Shards, partition,
		func(s *Shard, p int32) int { return int(s.Rep.ID.Partition - p) })
	if !found {
		return nil
	}
	return of.Shards[i]
}

// shardTimer identifies a timer by its coordinator and by the ID that the coordinator's state machine uses.
type shardTimer struct {
	of    *Shard
	timer uint64
}

// OnRole starts or stops a coordinator when its replica gains or loses leadership. A leader that is re-elected in a new
// epoch keeps its state, because its log has not changed.
func (h *Host) OnRole(rep *replica.Replica) {
	kindState := h.coordinatorsOf(rep.Topic)
	leads := kindState != nil && rep.Leading() && rep.Failed() == errcode.None
	switch s, _ := rep.Listener.(*Shard); {
	case leads && s == nil:
		h.loadShard(h.newShard(kindState, rep))
	case !leads && s != nil:
		h.stopShard(s)
	}
}

func (h *Host) newShard(kindState *coordinators, rep *replica.Replica) *Shard {
	s := &Shard{host: h, of: kindState, Rep: rep, Machine: kindState.newMachine(h), from: rep.Ends.Log,
		loadedTo: rep.Start,
		Began:    int64(h.Now.Mono), limit: unpaused, written: map[uint64]record.Offset{}, timers: map[uint64]uint64{}}
	rep.Listen(s)
	at, _ := slices.BinarySearchFunc(kindState.Shards, rep.ID.Partition,
		func(s *Shard, p int32) int { return int(s.Rep.ID.Partition - p) })
	kindState.Shards = slices.Insert(kindState.Shards, at, s)
	return s
}

// stopShard stops a coordinator that has lost leadership, and fails its pending requests with NOT_COORDINATOR.
func (h *Host) stopShard(s *Shard) {
	h.detachShard(s)
	for name, partition := range s.of.disabledNames { // any order: the entries are independent
		if partition == s.Rep.ID.Partition {
			delete(s.of.disabledNames, name)
		}
	}
	for _, w := range s.pendingResponses {
		request.Fail(w.body, errcode.NotCoordinator)
		h.completePart(s.of, w.token, w.body)
	}
	s.pendingResponses, s.pendingNotifications, s.earlyRequests = nil, nil, nil
	if s.Serves {
		h.out.Reset(s.Machine, s.Rep.Ends.Log)
		s.Machine.Resigned(&h.out)
		for _, r := range h.out.Replies {
			h.completePart(s.of, r.Token, r.Body)
		}
	}
}

// detachShard detaches a coordinator, so that it receives no more calls.
func (h *Host) detachShard(s *Shard) {
	s.ended = true
	h.countStreamsShards(s)
	s.Rep.Listen(nil)
	if s.of.onEnd != nil {
		s.of.onEnd(h, s)
	}
	if m, ok := s.Machine.(interface{ Memory() *coordinator.Memory }); ok {
		m.Memory().Release()
	}
	s.of.Shards = slices.DeleteFunc(s.of.Shards, func(other *Shard) bool { return other == s })
	for _, id := range s.timers { // any order: the timers are independent
		h.Timers.Cancel(env.Key(env.TimerShard, id))
		delete(s.of.timers, id)
	}
}

// callShard runs one operation on a coordinator's state machine. It then executes the resulting writes, timers,
// responses and requests.
func (h *Host) callShard(s *Shard, call func(*coordinator.In, *coordinator.Out)) {
	out := &h.out
	out.Reset(s.Machine, s.Rep.Ends.Log)
	in := coordinator.In{Mono: int64(h.Now.Mono), Wall: h.Now.Wall, Image: h.Committed, Random: &h.Random,
		Epoch: s.Rep.Assigned().LeaderEpoch, Refused: h.appendError(s),
		MaxBatch: s.Rep.MaxBatch, NextID: record.NoProducer, Rules: (*coordinatorRules)(h), Config: h.NodeConfig(),
		DeletionsPaused: h.DeletionsPaused(), ExpiryPaused: h.ExpiryPaused(), Jumps: &h.ClockJumps}
	if s.of.nextProducerID != nil {
		in.NextID = s.of.nextProducerID(h, s)
	}
	if h.Effects.Explain {
		in.Explain = h.recordReason
	}
	if f := fault.Catch(func() { call(&in, out) }); f != nil {
		h.handlePanic(s, in.Whose, f)
		return
	}
	h.countStreamsShards(s)
	if out.TookID {
		h.producing.next++
	}
	for i := range out.Writes {
		h.appendShardBatch(s, &out.Writes[i])
	}
	if out.Limit.Name != "" {
		h.NoteLimit(out.Limit)
	}
	if out.Obsolete != 0 {
		h.prune(s, out.Obsolete)
	}
	for _, t := range out.Timers {
		h.setShardTimer(s, t)
	}
	for _, r := range out.Replies {
		h.respondWhenCommitted(s, &r)
	}
	// A transaction decision that was loaded from the log may be uncommitted and could still be lost. Its markers must
	// not be sent before the decision is committed.
	if s.Rep.HighWatermark() < s.from {
		s.earlyRequests = append(s.earlyRequests, out.Calls...)
		return
	}
	for i := range out.Calls {
		s.of.send(h, s, &out.Calls[i])
	}
}

func (h *Host) recordReason(group, member string, rebalances bool, because string) {
	r := contract.Reason{Rule: contract.RuleRemoves, Group: group, Member: member, Because: because}
	if rebalances {
		r.Rule = contract.RuleRebalances
	}
	h.Effects.Reasons = append(h.Effects.Reasons, r)
}

// AcceptsWrites reports whether the coordinator's log can accept an append now.
func (s *Shard) AcceptsWrites() bool { return s.host.appendError(s) == errcode.None }

// appendError returns the reason why a coordinator's log cannot accept an append now, or None.
func (h *Host) appendError(s *Shard) errcode.Code {
	code := s.Rep.CanAppend(-1)
	if code == errcode.None && h.logdir.Dirs[s.Rep.Dir].Free < s.of.diskFloor {
		code = errcode.CoordinatorNotAvailable
	}
	return code
}

// appendShardBatch appends one atomic batch. The coordinator has already checked that it can be written.
func (h *Host) appendShardBatch(s *Shard, w *coordinator.Write) {
	build := &h.builder
	spec := record.PlainSpec(0)
	if w.Producer != coordinator.NoProducer {
		spec.Attributes, spec.ProducerID, spec.ProducerEpoch = record.AttrTransactional, w.Producer.ID, w.Producer.Epoch
	}
	build.Reset(spec)
	for _, p := range w.Pairs {
		build.Append(h.Now.Wall, p.Key, p.Value, nil)
	}
	b, err := build.Build(nil)
	if err != nil {
		panic("invariant: cannot build a coordinator batch: " + err.Error())
	}
	b.Data = slices.Clone(b.Data)
	h.replica.AppendTo(s.Rep, &b)
	s.written[w.Scope] = b.NextOffset()
	if w.Notify != 0 {
		s.pendingNotifications = append(s.pendingNotifications,
			uncommittedResponse{at: b.NextOffset(), token: w.Notify})
	}
}

func (h *Host) setShardTimer(s *Shard, t coordinator.Timer) {
	id, exists := s.timers[t.ID]
	if t.At == 0 {
		if exists {
			h.Timers.Cancel(env.Key(env.TimerShard, id))
			delete(s.timers, t.ID)
			delete(s.of.timers, id)
		}
		return
	}
	if !exists {
		id = h.NewID()
		s.timers[t.ID] = id
		if s.of.timers == nil {
			s.of.timers = map[uint64]shardTimer{}
		}
		s.of.timers[id] = shardTimer{s, t.ID}
	}
	h.Timers.Set(env.Key(env.TimerShard, id), t.At)
}

// findTimer finds a coordinator's timer by its ID in the core's timer queue.
func (h *Host) findTimer(id uint64) (shardTimer, bool) {
	for kind := range h.byKind {
		if t, ok := h.byKind[kind].timers[id]; ok {
			return t, true
		}
	}
	return shardTimer{}, false
}

// ShardDue delivers an expired timer to its coordinator.
func (h *Host) ShardDue(id uint64) {
	t, ok := h.findTimer(id)
	if !ok {
		return
	}
	delete(t.of.of.timers, id)
	delete(t.of.timers, t.timer)
	h.callShard(t.of, func(in *coordinator.In, out *coordinator.Out) { t.of.Machine.Due(in, t.timer, out) })
}

// respondWhenCommitted delays a response until the state that it reflects is committed. That state includes the loaded
// records, so that no client sees state that the next leader may lack.
func (h *Host) respondWhenCommitted(s *Shard, r *coordinator.Reply) {
	if r.Scope == coordinator.NoWait {
		h.completePart(s.of, r.Token, r.Body)
		return
	}
	at := s.from
	if r.Scope == coordinator.AllScopes {
		at = s.Rep.Ends.Log
	} else {
		at = max(at, s.written[r.Scope])
	}
	if at <= s.committed() {
		h.completePart(s.of, r.Token, r.Body)
		return
	}
	// Insert after any responses with the same offset.
	i, _ := slices.BinarySearchFunc(s.pendingResponses, at+1, func(w uncommittedResponse, at record.Offset) int {
		return int(w.at - at)
	})
	s.pendingResponses = slices.Insert(s.pendingResponses, i, uncommittedResponse{at, r.Token, r.Body})
	h.After(env.Key(env.TimerCommitted, r.Token), s.of.commitTimeoutMs(h.Config))
}

// OnWritten resumes a load that may have been waiting for the written data.
func (s *Shard) OnWritten() { s.host.loadShard(s) }

func (s *Shard) OnHighWatermarkUpdated() { s.host.releaseCommitted(s) }

// OnMarker applies a transaction marker to the coordinator's pending offsets.
func (s *Shard) OnMarker(b *record.Batch, commit bool) {
	for _, scope := range s.Machine.Mark(b.BaseOffset, coordinator.Producer{ID: b.ProducerID, Epoch: b.ProducerEpoch},
		commit) {
		s.written[scope] = b.NextOffset()
	}
}

// TakesMarkers reports whether the coordinator has loaded, so that OnMarker may be called.
func (s *Shard) TakesMarkers() bool { return s.Serves }

// releaseCommitted releases the responses, notifications and requests that were waiting for the high watermark.
func (h *Host) releaseCommitted(s *Shard) {
	committed, n := s.committed(), 0
	for ; n < len(s.pendingResponses) && s.pendingResponses[n].at <= committed; n++ {
		h.completePart(s.of, s.pendingResponses[n].token, s.pendingResponses[n].body)
	}
	s.pendingResponses = slices.Delete(s.pendingResponses, 0, n)
	for n = 0; n < len(s.pendingNotifications) && s.pendingNotifications[n].at <= committed; n++ {
		h.events = append(h.events, shardEvent{of: s, committed: s.pendingNotifications[n].token})
	}
	s.pendingNotifications = slices.Delete(s.pendingNotifications, 0, n)
	if committed >= s.from && len(s.earlyRequests) > 0 {
		for i := range s.earlyRequests {
			s.of.send(h, s, &s.earlyRequests[i])
		}
		s.earlyRequests = nil
	}
	if committed >= s.Rep.Ends.Log {
		clear(s.written)
	}
}

// CommitOverdue fails a request whose write was not replicated in time. The write stays in the log and may still be
// committed.
func (h *Host) CommitOverdue(token uint64) {
	for kind := range h.byKind {
		kindState := &h.byKind[kind]
		for _, s := range kindState.Shards {
			s.pendingResponses = slices.DeleteFunc(s.pendingResponses, func(w uncommittedResponse) bool {
				if w.token != token {
					return false
				}
				request.Fail(w.body, errcode.CoordinatorNotAvailable)
				h.completePart(kindState, token, w.body)
				return true
			})
		}
	}
}

// TopicDeleted queues a notification that a topic was deleted.
func (h *Host) TopicDeleted(name string) {
	for kind := range h.byKind {
		if kindState := &h.byKind[kind]; kindState.watchesTopics && len(kindState.Shards) > 0 {
			kindState.deletedTopics = append(kindState.deletedTopics, name)
		}
	}
}

// MetadataSkipped queues a notification for each topic that a fetched snapshot no longer has. Restored metadata may
// lack topics that still exist, so nothing is reported while deletions are paused.
func (h *Host) MetadataSkipped(old *image.Image) {
	for t := range old.Topics() {
		if _, exists := h.Committed.TopicByID(t.ID); !exists && !h.DeletionsPaused() {
			h.TopicDeleted(t.Name)
		}
	}
}

// NotifyDeletedTopics notifies all coordinators of the topics that were deleted since the last call.
func (h *Host) NotifyDeletedTopics() {
	for kind := range h.byKind {
		h.reportDeletedTopics(&h.byKind[kind])
	}
}

func (h *Host) reportDeletedTopics(kindState *coordinators) {
	deleted := kindState.deletedTopics
	kindState.deletedTopics = nil
	for _, t := range deleted {
		for _, s := range slices.Clone(kindState.Shards) {
			if s.Serves {
				h.callShard(s, func(in *coordinator.In, out *coordinator.Out) {
					s.Machine.TopicChanged(in, record.UUID{}, t, out)
				})
			}
		}
	}
}
