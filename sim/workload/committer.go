package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/linearizability"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// offsetCommitter commits and fetches offsets for a group member on a separate connection. A commit can therefore
// arrive after the group has moved on without the member.
type offsetCommitter struct {
	pacing
	member         *subscriber
	line           *Line
	rng            prng.Source
	hasCoordinator bool
	delayedCommit  *kmsg.OffsetCommitRequest // a commit that is sent later
	request        oracle.GroupRequest
	fetchedFinal   bool                      // it has fetched the committed offsets since the faults stopped
	inFlight       *kmsg.OffsetCommitRequest // the commit in flight
}

func (r *offsetCommitter) Poll(now Time) kmsg.Request {
	w := r.member.client.W
	if r.waits(now) || !r.member.client.known || w.Phase > cluster.PhaseDrain {
		return nil
	}
	r.nextAt = now + Time(r.rng.N(uint64(r.member.opt.Session/2))) + Millisecond
	if r.hasCoordinator && w.elsewhere(r.line, r.member.group.group) {
		return nil
	}
	req := r.next()
	if req != nil {
		r.busy, r.request = true, w.recordGroupRequest(r.line.Ch.Node, r.member.group.group)
		r.inFlight, _ = req.(*kmsg.OffsetCommitRequest)
	}
	return req
}

func (r *offsetCommitter) next() kmsg.Request {
	switch held := r.delayedCommit; {
	case !r.hasCoordinator:
		return &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: r.member.group.group}
	case held != nil:
		r.delayedCommit = nil
		return held
	case r.rng.IntN(3) == 0, r.member.client.W.Phase == cluster.PhaseDrain && !r.fetchedFinal:
		return r.fetchOffsets()
	case r.member.client.W.Opt.Groups.Deletes && r.member.client.W.Phase == cluster.PhaseSafety && r.rng.IntN(30) == 0:
		return r.remove()
	}
	req := r.commit()
	if req == nil || r.rng.IntN(4) > 0 {
		return req
	}
	r.delayedCommit = req.(*kmsg.OffsetCommitRequest)
	return nil
}

// commit builds a commit for the member's partitions. Sometimes it commits as a non-member, like an operator's tool.
func (r *offsetCommitter) commit() kmsg.Request {
	m := r.member
	req := kmsg.NewPtrOffsetCommitRequest()
	req.SetVersion(int16(scenario.Between(&r.rng, 2, 9)))
	req.Group, req.MemberID, req.Generation, req.InstanceID = m.group.group, m.id, m.generation, m.instance()
	of := m.owned
	if m.group.opt.Manual || r.rng.IntN(12) == 0 {
		req.MemberID, req.Generation, req.InstanceID, of = "", -1, nil, m.client.W.partitions()
	} else if !m.synced || len(of) == 0 {
		return nil
	} else if m.opt.Instance != "" {
		req.SetVersion(max(req.Version, 7)) // Older versions have no instance ID.
	}
	if m.usesConsumerProtocol && req.Generation >= 0 {
		req.SetVersion(9)
	}
	if req.Version < 5 && !m.client.W.Groups.KeepsOffsets() && r.rng.IntN(4) > 0 {
		req.RetentionTimeMillis = int64(r.rng.IntN(200_000))
		if m.client.W.pipeline != nil {
			req.RetentionTimeMillis /= 400 // Short enough to expire during a transaction.
		}
	}
	for _, t := range byTopic(of[:1+r.rng.IntN(len(of))]) {
		out := kmsg.NewOffsetCommitRequestTopic()
		out.Topic = t.Topic
		for _, p := range t.Partitions {
			m.group.next++
			name := fmt.Sprintf("%s/%d", m.group.group, m.group.next)
			part := kmsg.NewOffsetCommitRequestTopicPartition()
			part.Partition, part.Offset, part.Metadata = p, m.group.next, &name
			out.Partitions = append(out.Partitions, part)
		}
		req.Topics = append(req.Topics, out)
	}
	return req
}

func (r *offsetCommitter) fetchOffsets() kmsg.Request {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.SetVersion(int16(scenario.Between(&r.rng, 1, 9)))
	req.RequireStable = r.rng.IntN(2) == 0
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group = r.member.group.group
	for _, t := range byTopic(r.member.client.W.partitions()) {
		req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
		group.Topics = append(group.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	req.Group, req.Groups = group.Group, []kmsg.OffsetFetchRequestGroup{group}
	return req
}

// remove builds an administrator's request to delete offsets or the whole group.
func (r *offsetCommitter) remove() kmsg.Request {
	if r.rng.IntN(2) == 0 {
		req := kmsg.NewPtrDeleteGroupsRequest()
		req.SetVersion(2)
		req.Groups = []string{r.member.group.group}
		return req
	}
	req := kmsg.NewPtrOffsetDeleteRequest()
	req.Group = r.member.group.group
	for _, t := range byTopic(r.member.client.W.partitions()) {
		out := kmsg.OffsetDeleteRequestTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out.Partitions = append(out.Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: p})
		}
		req.Topics = append(req.Topics, out)
	}
	return req
}

func (r *offsetCommitter) Answered(req kmsg.Request, resp kmsg.Response) {
	r.busy, r.inFlight = false, nil
	switch a := resp.(type) {
	case *kmsg.FindCoordinatorResponse:
		r.hasCoordinator = errcode.Code(a.ErrorCode) == errcode.None
	case *kmsg.OffsetCommitResponse:
		q := req.(*kmsg.OffsetCommitRequest)
		for i := range a.Topics {
			for j, p := range a.Topics[i].Partitions {
				r.record(linearizability.Commit, commitOutcome(errcode.Code(p.ErrorCode)), q.Topics[i].Topic,
					p.Partition, q.Topics[i].Partitions[j].Offset)
			}
		}
	case *kmsg.OffsetFetchResponse:
		r.onOffsetFetched(a)
	}
}

func commitOutcome(code errcode.Code) linearizability.Outcome {
	switch code {
	case errcode.None:
		return linearizability.OK
	case errcode.NotCoordinator, errcode.CoordinatorNotAvailable, errcode.RequestTimedOut:
		return linearizability.Unknown // The commit may be in a log, and may still be committed.
	}
	return linearizability.Fail
}

func (r *offsetCommitter) onOffsetFetched(a *kmsg.OffsetFetchResponse) {
	check := func(topic string, partition int32, offset int64, code int16) {
		if code == 0 {
			r.fetchedFinal = r.member.client.W.Phase == cluster.PhaseDrain
			if r.member.client.W.Groups.Certain(&r.request) {
				r.record(linearizability.Committed, "", topic, partition, offset)
			}
		}
	}
	if a.ErrorCode != 0 {
		return
	}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			check(t.Topic, p.Partition, p.Offset, p.ErrorCode)
		}
	}
	for _, g := range a.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				check(t.Topic, p.Partition, p.Offset, max(p.ErrorCode, g.ErrorCode))
			}
		}
	}
}

// record adds a commit or a fetched offset to the history. No history is kept if offsets can expire or be deleted.
func (r *offsetCommitter) record(
	op linearizability.Kind, outcome linearizability.Outcome, topic string, partition int32, offset int64,
) {
	w := r.member.client.W
	if !w.Groups.KeepsOffsets() {
		return
	}
	w.Past.ops = append(w.Past.ops, r.operation(op, outcome, topic, partition, offset))
}

func (r *offsetCommitter) operation(op linearizability.Kind, outcome linearizability.Outcome, topic string,
	partition int32,
	offset int64) linearizability.Operation {
	return linearizability.Operation{Op: op, Process: int(r.member.client.id), Group: r.member.group.group,
		Topic:     topic,
		Partition: partition, Call: r.request.Call, Return: r.member.client.W.Past.event(), Outcome: outcome,
		Offset: offset}
}

// pending returns the commits that have no response yet, and therefore an unknown outcome.
func (r *offsetCommitter) pending() (ops []linearizability.Operation) {
	if r.inFlight == nil || !r.member.client.W.Groups.KeepsOffsets() {
		return nil
	}
	for i := range r.inFlight.Topics {
		t := &r.inFlight.Topics[i]
		for _, p := range t.Partitions {
			ops = append(ops, r.operation(linearizability.Commit, linearizability.Unknown, t.Topic, p.Partition,
				p.Offset))
		}
	}
	return ops
}

func (r *offsetCommitter) Lost() {
	past := &r.member.client.W.Past
	past.ops = append(past.ops, r.pending()...)
	r.busy, r.inFlight = false, nil
}

func (r *offsetCommitter) Unfinished() string {
	if !r.fetchedFinal {
		return "no coordinator has returned the committed offsets of group " + r.member.group.group
	}
	return ""
}
