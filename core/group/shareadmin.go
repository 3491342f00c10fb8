package group

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Kafka's tools print the messages of these two errors.
func unknownShareTopic() *rejection {
	return reject(errcode.UnknownTopicOrPartition, "This server does not host this topic-partition.")
}

func noShareOffsets() *rejection {
	return reject(errcode.UnknownTopicOrPartition, "There is no offset information to delete.")
}

// failure returns the client's error for a task, or nil.
func (op *shareOperation) failure(t *shareTask) *rejection {
	switch {
	case t.code == errcode.None:
		return nil
	case op.step == readEndOffsets && t.hasLag():
		return reject(t.code, "The partition leader did not return the end offset: %v.", t.code)
	case t.pending():
		return reject(errcode.CoordinatorNotAvailable, "The share coordinator is unavailable (%v). Check the "+
			"partitions of __share_group_state, and retry.", t.code)
	}
	return reject(t.code, "The share coordinator rejected the request: %v.", t.code)
}

func (op *shareOperation) firstFailure() *rejection {
	for i := range op.tasks {
		if why := op.failure(&op.tasks[i]); why != nil {
			return why
		}
	}
	return nil
}

// findIdleShareGroup returns a share group if its offsets can be changed now: it has no members and no operation in
// progress.
func (s *Shard) findIdleShareGroup(id string) (*shareGroup, *rejection) {
	switch g, why := s.findShare(id); {
	case id == "":
		return nil, reject(invalidGroupID, "The group id is invalid.")
	case why != nil:
		return nil, why
	case len(g.share.members) > 0:
		return nil, reject(nonEmptyGroup, "The group is not empty.")
	case g.share.operation != nil:
		return nil, shareBusy()
	default:
		return g.share, nil
	}
}

func (s *Shard) alterShareOffsets(in *coordinator.In, token uint64, q *kmsg.AlterShareGroupOffsetsRequest,
	out *coordinator.Out) {
	resp := &kmsg.AlterShareGroupOffsetsResponse{Version: q.Version}
	sg, why := s.findIdleShareGroup(q.GroupID)
	if q.GroupID != "" && s.groups[q.GroupID] == nil { // the request creates the group
		sg, why = &shareGroup{epoch: firstShareEpoch, unusedEpoch: firstShareEpoch}, nil
	}
	set, starts := resolveShareOffsets(in, q, resp)
	if why = cmp.Or(why, checkShareBrokers(in)); why == nil && len(set) > 0 {
		op := newShareOperation(q.GroupID, initializeState, set, newShareClient(in, token, q, resp))
		for i := range op.tasks {
			op.tasks[i].start = starts[op.tasks[i].partitionID]
		}
		epoch := sg.epoch
		if epoch != sg.unusedEpoch { // only a higher state epoch fences leaders that still have the old state
			epoch++
		}
		if why = s.changeShareState(in, op, out, shareEpochPair(q.GroupID, epoch, sg.hash),
			shareTargetEpochPair(q.GroupID, epoch), sg.beginInitializing(set).pair(in.Image, q.GroupID)); why == nil {
			return
		}
	}
	if resp.ErrorCode, resp.ErrorMessage = why.fields(); why != nil {
		resp.Topics = nil
	}
	reply(out, token, coordinator.ScopeOf(q.GroupID), resp)
}

// resolveShareOffsets lists the request's partitions in the response, and returns those that exist.
func resolveShareOffsets(in *coordinator.In, q *kmsg.AlterShareGroupOffsetsRequest,
	resp *kmsg.AlterShareGroupOffsetsResponse) (set []partitionID, starts map[partitionID]int64) {
	starts = map[partitionID]int64{}
	unknown := unknownShareTopic()
	for _, requested := range q.Topics {
		a := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: requested.Topic}
		t, exists := in.Image.Topic(requested.Topic)
		if exists {
			a.TopicID = t.ID
		}
		for _, p := range requested.Partitions {
			result := kmsg.AlterShareGroupOffsetsResponseTopicPartition{Partition: p.Partition}
			if at := (partitionID{a.TopicID, p.Partition}); hasPartition(t, p.Partition) {
				set, starts[at] = append(set, at), max(p.StartOffset, -1)
			} else {
				result.ErrorCode, result.ErrorMessage = unknown.fields()
			}
			a.Partitions = append(a.Partitions, result)
		}
		resp.Topics = append(resp.Topics, a)
	}
	return sortedPartitions(set), starts
}

// shareOffsetsAltered sends the AlterShareGroupOffsets response. It fails the whole request if any partition has
// failed, because clients retry only request-level errors.
func (s *Shard) shareOffsetsAltered(in *coordinator.In, op *shareOperation, resp *kmsg.AlterShareGroupOffsetsResponse,
	out *coordinator.Out) {
	why := cmp.Or(s.shareInitialized(in, op, out), op.firstFailure())
	if resp.ErrorCode, resp.ErrorMessage = why.fields(); why != nil {
		resp.Topics = nil
	}
	reply(out, op.client.token, coordinator.ScopeOf(op.group), resp)
}

func (s *Shard) deleteShareOffsets(in *coordinator.In, token uint64, q *kmsg.DeleteShareGroupOffsetsRequest,
	out *coordinator.Out) {
	resp := &kmsg.DeleteShareGroupOffsetsResponse{Version: q.Version}
	sg, why := s.findIdleShareGroup(q.GroupID)
	var ids []record.UUID
	if why == nil {
		stored := allPartitions(in.Image, sg.topics())
		for _, requested := range q.Topics {
			a := kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: requested.Topic}
			switch t, exists := in.Image.Topic(requested.Topic); {
			case !exists:
				a.ErrorCode, a.ErrorMessage = unknownShareTopic().fields()
			case len(partitionsOfTopic(stored, t.ID)) == 0:
				a.ErrorCode, a.ErrorMessage = noShareOffsets().fields()
			default:
				a.TopicID, ids = t.ID, append(ids, t.ID)
			}
			resp.Topics = append(resp.Topics, a)
		}
	}
	if len(ids) > 0 {
		if why = s.deleteShareState(in, q.GroupID, ids, newShareClient(in, token, q, resp), out); why == nil {
			return
		}
		resp.Topics = nil
	}
	resp.ErrorCode, resp.ErrorMessage = why.fields()
	reply(out, token, coordinator.ScopeOf(q.GroupID), resp)
}

func (s *Shard) deleteShareState(in *coordinator.In, id string, topics []record.UUID, c *shareClient,
	out *coordinator.Out) *rejection {
	set := allPartitions(in.Image, topics)
	intent := s.groups[id].share.beginDeleting(set).pair(in.Image, id)
	return s.changeShareState(in, newShareOperation(id, deleteState, set, c), out, intent)
}

func (s *Shard) shareOffsetsDeleted(in *coordinator.In, op *shareOperation, resp *kmsg.DeleteShareGroupOffsetsResponse,
	out *coordinator.Out) {
	why := op.firstFailure()
	if why == nil {
		set := make([]partitionID, len(op.tasks))
		for i, t := range op.tasks {
			set[i] = t.partitionID
		}
		why = writeBatch(in, op.group, out, s.groups[op.group].share.endDeleting(set).pair(in.Image, op.group))
	}
	if resp.ErrorCode, resp.ErrorMessage = why.fields(); why != nil {
		resp.Topics = nil
	}
	reply(out, op.client.token, coordinator.ScopeOf(op.group), resp)
}

// shareUndecided marks the share groups in a DeleteGroups response until deleteNextShareGroup reaches them.
const shareUndecided = errcode.OperationNotAttempted

// deleteNextShareGroup deletes the state of the next share group of a DeleteGroups request, or sends the response.
func (s *Shard) deleteNextShareGroup(in *coordinator.In, c *shareClient, out *coordinator.Out) {
	resp := c.response.(*kmsg.DeleteGroupsResponse)
	for ; c.at < len(resp.Groups); c.at++ {
		a := &resp.Groups[c.at]
		if a.ErrorCode != int16(shareUndecided) {
			continue
		}
		in.Whose = a.Group
		sg, why := s.findIdleShareGroup(a.Group)
		if g := s.groups[a.Group]; g.shareOrStreamsType() == shareType && g.share.unreadable &&
			g.share.operation == nil {
			sg, why = g.share, removeShareMembers(in, g, slices.Clone(g.share.members), out)
		}
		if why == nil && len(sg.topics()) == 0 {
			why = writeBatch(in, a.Group, out, shareTombstones(a.Group)...)
		} else if why == nil {
			if why = s.deleteShareState(in, a.Group, sg.topics(), c, out); why == nil {
				return
			}
		}
		a.ErrorCode, _ = why.fields()
	}
	reply(out, c.token, scopeOfAll(c.request.(*kmsg.DeleteGroupsRequest).Groups), resp)
}

func (s *Shard) shareGroupDeleted(in *coordinator.In, op *shareOperation, resp *kmsg.DeleteGroupsResponse,
	out *coordinator.Out) {
	why := op.firstFailure()
	if why == nil {
		why = writeBatch(in, op.group, out, shareTombstones(op.group)...)
	}
	a := &resp.Groups[op.client.at]
	a.ErrorCode, a.ErrorMessage = why.fields()
	op.client.at++
	s.deleteNextShareGroup(in, op.client, out)
}
