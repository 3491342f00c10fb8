package leader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/lifecycle"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// altering is this node's part in changes of ISRs: one AlterPartition is under way. Its answer
// changes nothing, the committed image does; a partition whose proposal was refused proposes anew.
type altering struct {
	pending []stream.ID                 // partitions that may want another ISR
	wants   map[stream.ID]bool          // the same
	body    *kmsg.AlterPartitionRequest // under way, or to be sent again; nil: none
	unsure  bool                        // it went out before, without an answer
	busy    bool
	// unknown says that a follower claimed something with a broker epoch that the committed image
	// does not have, or before all local changes were applied.
	unknown bool
	heard   record.Offset // of the committed image by which such claims were looked at last
	resting bool          // a timer says when to send again
	begun   bool          // the timer of looks for followers that lag is set
}

func newAltering() altering { return altering{wants: map[stream.ID]bool{}} }

// alterRetryMs is how long a refused or unanswered AlterPartition waits.
const alterRetryMs = 50

// updateFollowerFetchState takes what a follower's fetch claims: everything below the offsets that
// it asks for. What it asks in another epoch, or where its log has parted from this one, claims
// nothing. It returns true if it has ignored a partition.
func (l *Leader) updateFollowerFetchState(req *api.FetchRequest) (ignored bool) {
	registered := l.BrokerEpochOf(req.ReplicaID)
	if len(l.replica.LocalChanges) > 0 { // the ISR may be one of before the registration
		registered, l.alterPartition.heard = env.NoBroker, record.NoOffset
	}
	l.alterPartition.unknown = l.alterPartition.unknown || req.ReplicaEpoch != registered
	for i := range req.Partitions {
		p := &req.Partitions[i]
		rep, code := l.fetchable(req, p)
		if code != errcode.None || p.CurrentEpoch != rep.Assigned().LeaderEpoch || diverges(req, rep, p) {
			ignored = true
			continue
		}
		// A fetch may come late, on a connection that the follower has left. Its present session would
		// not name an idle partition again.
		if p.Offset < rep.Claimed(req.ReplicaID) || rep.HeardLaterProcess(req.ReplicaID, req.ReplicaEpoch) {
			l.openParkedSession(rep.ID, req)
			l.replica.Followers.Sessions.Doubt(rep.ID)
		}
		l.configureEarly(rep)
		var facts partition.Facts
		if rep.Heard(req.ReplicaID, req.ReplicaEpoch, registered, p.Offset, p.LogStart, l.NowMs(), &facts) {
			l.CompleteDelayed(rep, &facts)
			l.MaybeAlterISR(rep)
			if len(l.delayedDeletes) > 0 {
				l.TryCompleteDeletes()
			}
		}
	}
	return ignored
}

// openParkedSession answers the parked fetch that opens a follower's session, if a late fetch is about to replace a
// higher position of it. The session exists only after that response, and must exist to be doubted.
func (l *Leader) openParkedSession(id stream.ID, late *api.FetchRequest) {
	for _, w := range l.replica.Followers.Waiters.All(id, nil) {
		if q := w.Request; q != late && q.ReplicaID == late.ReplicaID && q.ReplicaEpoch >= late.ReplicaEpoch &&
			q.SessionEpoch == api.InitialSessionEpoch {
			l.wake(w)
		}
	}
}

// RetryFollowerStates enters what followers claimed before their registration was known here: they
// need not name the partitions again.
func (l *Leader) RetryFollowerStates() {
	at := l.Committed.Offset()
	if !l.alterPartition.unknown || len(l.replica.LocalChanges) > 0 || l.alterPartition.heard == at {
		return
	}
	l.alterPartition.unknown, l.alterPartition.heard = false, at
	for _, id := range l.replica.SortedReplicas() {
		rep := l.replica.Replicas[id]
		var facts partition.Facts
		entered, waits := rep.Registered(l.BrokerEpochOf, &facts)
		if l.alterPartition.unknown = l.alterPartition.unknown || waits; entered {
			l.CompleteDelayed(rep, &facts)
			l.MaybeAlterISR(rep)
		}
	}
}

// CompleteFollowerFetches ends the waits of a new leader's followers, and keeps them short for a
// while: a fetch that is parked here does not name the partition yet, and acknowledgements would
// wait until its time is up.
func (l *Leader) CompleteFollowerFetches(rep *replica.Replica) {
	for _, id := range rep.Assigned().Replicas {
		if id == l.Self {
			continue
		}
		if l.newLeaderUntil == nil {
			l.newLeaderUntil = map[record.NodeID]contract.Instant{}
		}
		l.newLeaderUntil[id] = l.Now.Mono + newLeaderMs*1_000_000
		for _, w := range l.replica.Followers.Waiters.Of(id) {
			l.wake(w)
		}
	}
}

// newLeaderMs is how long a follower is expected to learn who leads now, and newLeaderWaitMs the
// longest wait of its fetches meanwhile.
const (
	newLeaderMs     = 1000
	newLeaderWaitMs = 10
)

// fetchWait is how long a fetch may be parked.
func (l *Leader) fetchWait(req *api.FetchRequest) int64 {
	if req.ReplicaID >= 0 && l.Now.Mono < l.newLeaderUntil[req.ReplicaID] {
		return min(int64(req.MaxWaitMs), newLeaderWaitMs)
	}
	return int64(req.MaxWaitMs)
}

// MaybeAlterISR looks at a partition at the end of the Step.
func (l *Leader) MaybeAlterISR(rep *replica.Replica) {
	if len(rep.Assigned().Replicas) < 2 || !rep.Leading() || l.alterPartition.wants[rep.ID] {
		return
	}
	l.alterPartition.wants[rep.ID] = true
	l.alterPartition.pending = append(l.alterPartition.pending, rep.ID)
	l.scheduleLagCheck()
}

func (l *Leader) scheduleLagCheck() {
	if !l.alterPartition.begun {
		l.alterPartition.begun = true
		l.After(env.Key(env.TimerISR, 0), max(l.Config.Replication.LagMs/2, 1))
	}
}

// CheckLaggingFollowers looks for followers that lag, in all partitions that this node leads.
func (l *Leader) CheckLaggingFollowers() {
	l.alterPartition.begun = false
	for _, id := range l.replica.SortedReplicas() {
		l.MaybeAlterISR(l.replica.Replicas[id])
	}
	// A partition that was already waiting behind an AlterPartition request has not scheduled the next check.
	if len(l.alterPartition.pending) > 0 {
		l.scheduleLagCheck()
	}
}

// BrokersChanged looks at the partitions that lack somebody in sync: one that has everything may
// take part again, and does not name them in its fetches as long as nobody writes.
func (l *Leader) BrokersChanged() {
	var lacking []stream.ID
	for id, rep := range l.replica.Replicas { // any order: sorted below
		if a := rep.Assigned(); rep.Leading() && len(a.ISR) < len(a.Replicas) {
			lacking = append(lacking, id)
		}
	}
	replica.SortIDs(lacking)
	for _, id := range lacking {
		l.MaybeAlterISR(l.replica.Replicas[id])
	}
}

// eligible returns a broker's epoch in the committed image, and whether its replica may join the ISR. The broker must
// be active, and the replica's log directory must be online and not excluded as full or demoted.
func (l *Leader) eligible(rep *replica.Replica, id record.NodeID) (epoch int64, ok bool) {
	b, known := l.Committed.Broker(id)
	t, there := l.Committed.TopicByID(rep.ID.Topic)
	if !known || !there || int(rep.ID.Partition) >= len(t.Partitions) {
		return -1, false
	}
	return b.Epoch, l.admits(rep, t.Partitions[rep.ID.Partition], id)
}

// MayAlter reports whether there is something to send, or to look at, and nothing in its way.
func (l *Leader) MayAlter() bool {
	a := &l.alterPartition
	return !a.busy && !a.resting && (len(a.pending) > 0 || a.body != nil) && l.Stop == env.Serving
}

// AlterSlice sends what partitions propose.
func (l *Leader) AlterSlice() {
	a := &l.alterPartition
	if !l.MayAlter() || a.body == nil && !l.propose() {
		return
	}
	a.busy = true
	if !l.lifecycle.AskController(a.body, env.Continuation{Kind: env.CallAlterPartition}) {
		l.OnAlterPartition(nil)
	}
}

// partitionsPerAlter bounds the partitions that one AlterPartition names.
const partitionsPerAlter = 1000

// propose makes a request of what partitions propose; false if none does.
func (l *Leader) propose() bool {
	a := &l.alterPartition
	req := kmsg.NewPtrAlterPartitionRequest()
	req.Version = 3
	req.BrokerID, req.BrokerEpoch = int32(l.Self), l.BrokerEpoch()
	n := min(len(a.pending), l.Config.Limits.Of(partitionsPerAlter))
	replica.SortIDs(a.pending[:n])
	for _, id := range a.pending[:n] {
		delete(a.wants, id)
		rep, ok := l.replica.Replicas[id]
		if !ok {
			continue
		}
		holds := l.replica.HoldsRemoval(rep)
		rep.HoldRemoval(holds)
		members := rep.Propose(l.NowMs(), l.Config.Replication.LagMs,
			func(id record.NodeID) (int64, bool) { return l.eligible(rep, id) })
		if members == nil {
			continue
		}
		l.explainProposal(rep, members)
		rep.Proposed(members)
		addProposal(req, rep, members, holds)
	}
	a.pending = a.pending[:copy(a.pending, a.pending[n:])]
	if len(req.Topics) == 0 {
		return false
	}
	a.body = req
	return true
}

func addProposal(req *kmsg.AlterPartitionRequest, rep *replica.Replica, members []partition.Member, holds bool) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].TopicID != rep.ID.Topic {
		t := kmsg.NewAlterPartitionRequestTopic()
		t.TopicID = rep.ID.Topic
		req.Topics = append(req.Topics, t)
	}
	p := kmsg.NewAlterPartitionRequestTopicPartition()
	p.Partition, p.LeaderEpoch, p.PartitionEpoch = rep.ID.Partition, int32(rep.Assigned().LeaderEpoch),
		rep.Assigned().PartitionEpoch
	for _, m := range members {
		e := kmsg.NewAlterPartitionRequestTopicPartitionNewEpochISR()
		e.BrokerID, e.BrokerEpoch = int32(m.ID), m.Epoch
		p.NewEpochISR = append(p.NewEpochISR, e)
	}
	if holds {
		p.UnknownTags.Set(image.HoldsRemovalTag, nil)
	}
	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, p)
}

// OnAlterPartition takes the controller's answer. Without one nobody knows whether the change was
// committed: the same is asked again, until an answer or the committed image tells, and what it
// would add counts all that time.
func (l *Leader) OnAlterPartition(resp kmsg.Response) {
	a := &l.alterPartition
	a.busy = false
	r, ok := resp.(*kmsg.AlterPartitionResponse)
	if !ok || lifecycle.Again(errcode.Code(r.ErrorCode)) {
		a.unsure = true
		l.alterLater()
		return
	}
	asked := a.body.Topics
	a.body = nil
	for i := range asked {
		for j := range asked[i].Partitions {
			id := stream.ID{Topic: asked[i].TopicID, Partition: asked[i].Partitions[j].Partition}
			code, result := errcode.Code(r.ErrorCode), alterResult(r, id)
			if code == errcode.None {
				code = errcode.Code(result.ErrorCode)
			}
			if refuses(code) || code == errcode.None && l.ignored(id, &asked[i].Partitions[j], result) {
				l.refused(id)
				l.alterLater()
			}
		}
	}
	a.unsure = false
}

// ignored records that the controller has accepted a proposal. It returns true if the proposal only confirmed a removal
// and no metadata record will follow, as with Kafka's controller.
func (l *Leader) ignored(id stream.ID, asked *kmsg.AlterPartitionRequestTopicPartition,
	result *kmsg.AlterPartitionResponseTopicPartition) bool {
	rep, ok := l.replica.Replicas[id]
	if !ok {
		return false
	}
	if asked.UnknownTags.Len() == 0 { // with HoldsRemovalTag, the confirmation is still due
		rep.ProposalAccepted(result.PartitionEpoch)
	}
	return rep.Assigned().Removes && result.PartitionEpoch == asked.PartitionEpoch
}

// alterResult finds what an answer says of a partition.
func alterResult(r *kmsg.AlterPartitionResponse, id stream.ID) *kmsg.AlterPartitionResponseTopicPartition {
	for i := range r.Topics {
		if t := &r.Topics[i]; t.TopidID == id.Topic {
			for j := range t.Partitions {
				if p := &t.Partitions[j]; p.Partition == id.Partition {
					return p
				}
			}
		}
	}
	return &kmsg.AlterPartitionResponseTopicPartition{ErrorCode: int16(errcode.UnknownServerError)}
}

// refuses reports whether a proposal will never be committed. Of another partition epoch or leader
// the committed image is about to tell: the controller answers when what it goes by is committed.
func refuses(code errcode.Code) bool {
	switch code {
	case errcode.None, errcode.InvalidUpdateVersion, errcode.FencedLeaderEpoch, errcode.NewLeaderElected:
		return false
	}
	return true
}

// refused ends a proposal that will never be committed.
func (l *Leader) refused(id stream.ID) {
	rep, ok := l.replica.Replicas[id]
	if !ok {
		return
	}
	var facts partition.Facts
	rep.Refused(l.alterPartition.unsure, &facts)
	l.CompleteDelayed(rep, &facts)
	l.MaybeAlterISR(rep)
}

func (l *Leader) alterLater() {
	if !l.alterPartition.resting {
		l.alterPartition.resting = true
		l.After(env.Key(env.TimerAlter, 0), alterRetryMs)
	}
}

// AlterDue ends the rest after a request that came to nothing.
func (l *Leader) AlterDue() { l.alterPartition.resting = false }
