package model

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// This file models committed offsets.

// partitionError returns the topic with a name or an ID, and the error for a partition that cannot be used.
func (r *groupRequest) partitionError(op kmsg.ACLOperation, name string, id record.UUID, number int32) (
	*image.Topic, errcode.Code) {
	t, ok := r.image.Topic(name)
	if !id.IsZero() {
		if t, ok = r.image.TopicByID(id); !ok || r.isUnknownToAuthorizer(id) {
			return nil, errcode.UnknownTopicID
		}
		name = t.Name
	}
	if !r.permits(op, onTopic, name) {
		return nil, errcode.TopicAuthorizationFailed
	} else if !ok || number < 0 || int(number) >= len(t.Partitions) {
		return t, errcode.UnknownTopicOrPartition
	}
	return t, errcode.None
}

// isUnknownToAuthorizer reports whether the authorizer rejects a topic ID before the coordinator sees the request.
func (t *groupTurn) isUnknownToAuthorizer(id record.UUID) bool {
	return !t.filtered && t.view.isUnknownToAuthorizer(id)
}

// asCommit returns an OffsetCommit request, or converts a TxnOffsetCommit request to the version with the same errors.
func (r *groupRequest) asCommit() (q *kmsg.OffsetCommitRequest, transactional bool) {
	txn, transactional := r.request.(*kmsg.TxnOffsetCommitRequest)
	if !transactional {
		return r.request.(*kmsg.OffsetCommitRequest), false
	}
	q = &kmsg.OffsetCommitRequest{Version: 8, Generation: txn.Generation, MemberID: txn.MemberID,
		InstanceID: txn.InstanceID, RetentionTimeMillis: -1}
	if txn.Version >= 6 {
		q.Version = 10
	}
	for _, t := range txn.Topics {
		topic := kmsg.OffsetCommitRequestTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p.Partition,
				Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: p.Metadata})
		}
		q.Topics = append(q.Topics, topic)
	}
	return q, true
}

func (r *groupRequest) tooLarge(metadata *string) bool {
	return len(utf16.Encode([]rune(orBlank(metadata)))) > r.broker.Groups.Config.Groups.MetadataMax
}

// planCommit returns the records of a commit, or its error.
func (r *groupRequest) planCommit() (pairs [][]byte, code errcode.Code) {
	q, transactional := r.asCommit()
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			topic, invalid := r.partitionError(kmsg.ACLOperationRead, t.Topic, t.TopicID, p.Partition)
			if invalid != errcode.None {
				continue
			}
			if code = r.committerError(q, transactional); code != errcode.None {
				return nil, code
			}
			if m := r.g.live.member(q.MemberID); m != nil && !transactional {
				m.expiresAt = r.c.after(m.sessionMs)
			}
			if r.tooLarge(p.Metadata) {
				continue
			}
			if m := r.g.member(q.MemberID); m != nil && !r.mayCommit(m, q.Generation, topic, p.Partition) {
				return nil, staleEpoch(m, q.Version)
			}
			key := kmsg.OffsetCommitKey{Version: 1, Group: r.id, Topic: topic.Name, Partition: p.Partition}
			value := kmsg.OffsetCommitValue{Version: 4, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch,
				Metadata: orBlank(p.Metadata), CommitTimestamp: r.c.step.Wall, TopicID: topic.ID}
			if q.RetentionTimeMillis != -1 {
				value.Version, value.ExpireTimestamp = 1, r.c.step.Wall+q.RetentionTimeMillis
			}
			pairs = append(pairs, value.AppendTo(key.AppendTo(nil)))
		}
	}
	if len(pairs) > 0 && r.c.Refuses {
		return nil, errcode.CoordinatorNotAvailable
	}
	return pairs, errcode.None
}

// committerError checks the member and the generation of a commit.
func (r *groupRequest) committerError(q *kmsg.OffsetCommitRequest, transactional bool) errcode.Code {
	g, anonymous := r.g, q.Generation < 0 && q.MemberID == "" && q.InstanceID == nil
	switch m := g.member(q.MemberID); {
	case g.kind() == shareType, g.kind() == "" && q.Generation >= 0 && q.Version >= 9:
		return errcode.GroupIDNotFound
	case g.kind() == "" && q.Generation >= 0:
		return errcode.IllegalGeneration
	case q.Generation < 0 && g.empty(), anonymous && transactional:
		return errcode.None
	case g.kind() == classicType:
		_, code := g.live.sender(q.MemberID, q.InstanceID, &q.Generation)
		if code == errcode.None && !transactional && g.live.state == classicCompleting {
			return errcode.RebalanceInProgress
		}
		return code
	case m == nil:
		return errcode.UnknownMemberID
	case !transactional && m.Classic == nil && q.Version < 9:
		return errcode.UnsupportedVersion
	case q.Generation > m.epoch:
		return staleEpoch(m, q.Version)
	}
	return errcode.None
}

func staleEpoch(m *modernMember, version int16) errcode.Code {
	if m.Classic != nil || version < 9 {
		return errcode.IllegalGeneration
	}
	return errcode.StaleMemberEpoch
}

// mayCommit accepts an earlier epoch for a partition that the member has held since then (KIP-1251). Unlike Kafka,
// Odradek rejects the current epoch for the task of another member.
func (r *groupRequest) mayCommit(m *modernMember, epoch int32, t *image.Topic, number int32) bool {
	p := groupPartition{string(t.ID[:]), number}
	if a := r.g.as(streamsType); a != nil {
		if p.of = a.topology.Readers()[t.Name]; a.heldByOther(m.id, p) {
			return false
		}
	}
	return epoch == m.epoch || m.holds(p) && m.since[p] <= epoch
}

func (r *groupRequest) commitOffsets(q *kmsg.OffsetCommitRequest) {
	if q.UnknownTags.Len() > 0 {
		r.c.trusted, r.remote = true, true
	} else if pairs, code := r.planCommit(); !r.reject(code) {
		r.c.commits = pairs
		r.accept(nil)
	}
}

// commitInTransaction runs in every step until the response, because the coordinator first asks the transaction
// coordinator. The model does not know its verdict, and allows each of its errors.
func (r *groupRequest) commitInTransaction() {
	q, step := r.request.(*kmsg.TxnOffsetCommitRequest), &r.broker.Groups.step
	if !r.remote {
		r.remote, r.rejections = true, append(r.invalid(), errcode.InvalidTxnState, errcode.InvalidProducerEpoch,
			errcode.InvalidProducerIDMapping, errcode.TransactionAbortable, errcode.CoordinatorNotAvailable,
			errcode.CoordinatorLoadInProgress, errcode.NotCoordinator)
	}
	allow := func(codes ...errcode.Code) {
		for _, code := range codes {
			if !slices.Contains(r.rejections, code) {
				r.rejections = append(r.rejections, code)
			}
		}
		r.rejections = slices.DeleteFunc(r.rejections, func(code errcode.Code) bool { // old clients do not know these
			return code == errcode.CoordinatorLoadInProgress && q.Version < 2 ||
				code == errcode.TransactionAbortable && q.Version < 4
		})
	}
	now := &groupRequest{groupTurn: r.groupTurn, id: r.id}
	if !r.wrote { // a topic may be deleted and created again in the meantime
		r.image = step.Image
	}
	if allow(now.route()...); now.c == nil {
		return
	}
	if r.c == nil {
		r.c, r.g = now.c, now.g
	}
	if len(now.c.Written) == 0 && step.Event.Request == nil && step.Event.Answer == nil && len(step.Replies) == 0 {
		return
	}
	pairs, code := now.planCommit()
	if code != errcode.None {
		allow(code)
	} else if len(pairs) == 0 && !slices.Contains(r.invalidIn, r.image) {
		r.invalidIn = append(r.invalidIn, r.image)
		if !r.decided {
			r.acceptNow(nil)
		}
	}
	for _, b := range now.c.Written {
		var written [][]byte
		for it := b.Records(nil, nil); int64(b.ProducerID) == q.ProducerID && it.Next(); {
			written = append(written, slices.Concat(it.Record.Key, it.Record.Value))
		}
		if len(pairs) == 0 || b.ProducerEpoch != q.ProducerEpoch || !slices.EqualFunc(pairs, written, bytes.Equal) {
			continue
		}
		now.c.verified = append(now.c.verified, b.BaseOffset)
		if !r.wrote { // or a retry has the same offsets
			r.c, r.g, r.needs, r.wrote = now.c, now.g, b.NextOffset(), true
			r.acceptNow(nil)
		}
	}
}

// chooseCommitImage selects the metadata that explains why a transactional commit wrote nothing. The response waits for
// the group's earlier writes, so a missing topic or partition may exist by the time it is sent.
func (r *groupRequest) chooseCommitImage(actual kmsg.Response) {
	errorsOf := func(resp kmsg.Response) []errcode.Code { return groupErrors(reflect.ValueOf(resp).Elem(), r.id) }
	for _, img := range r.invalidIn {
		r.image = img
		if slices.Equal(errorsOf(r.commitResponse(errcode.None, false, actual)), errorsOf(actual)) {
			return
		}
	}
}

// commitResponse gives each partition its own error, or the group's. If the coordinator is not available, an invalid
// partition may have either.
func (r *groupRequest) commitResponse(code errcode.Code, replaced bool, actual kmsg.Response) kmsg.Response {
	q, transactional := r.asCommit()
	resp, txn := &kmsg.OffsetCommitResponse{}, &kmsg.TxnOffsetCommitResponse{}
	reported := groupErrors(reflect.ValueOf(actual).Elem(), r.id)
	for _, t := range q.Topics {
		topic := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		txnTopic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			_, own := r.partitionError(kmsg.ACLOperationRead, t.Topic, t.TopicID, p.Partition)
			if own == errcode.None && r.tooLarge(p.Metadata) && (code == errcode.None ||
				code == errcode.CoordinatorNotAvailable && (!replaced || transactional)) {
				own = errcode.OffsetMetadataTooLarge
			}
			if own == errcode.None || replaced && (len(r.denied()) > 0 ||
				own != errcode.TopicAuthorizationFailed && !r.isUnknownToAuthorizer(t.TopicID) &&
					!slices.Contains(reported, own)) {
				own = code
			}
			result := kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(own)}
			topic.Partitions = append(topic.Partitions, result)
			txnTopic.Partitions = append(txnTopic.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition(result))
		}
		resp.Topics, txn.Topics = append(resp.Topics, topic), append(txn.Topics, txnTopic)
	}
	if transactional {
		return txn
	}
	return resp
}

func noCommittedOffset(number int32, code errcode.Code) kmsg.OffsetFetchResponseGroupTopicPartition {
	return kmsg.OffsetFetchResponseGroupTopicPartition{Partition: number, Offset: -1, LeaderEpoch: -1,
		Metadata: new(string), ErrorCode: int16(code)}
}

func (r *groupRequest) fetchOffsets(q *kmsg.OffsetFetchRequest) {
	g, asked := r.g, kmsg.OffsetFetchRequestGroup{MemberEpoch: -1}
	if q.Version >= 8 {
		asked = q.Groups[r.index]
	} else if q.Topics != nil || q.Version < 2 {
		asked.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for _, t := range q.Topics {
		asked.Topics = append(asked.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	m := g.member(orBlank(asked.MemberID))
	named := len(g.modern) > 0 && (asked.MemberID != nil || asked.MemberEpoch >= 0)
	if r.rejectIf(g.kind() == shareType, errcode.GroupIDNotFound) || r.rejectIf(named && m == nil,
		errcode.UnknownMemberID) || named && r.rejectIf(asked.MemberEpoch != m.epoch, staleEpoch(m, 9)) {
		return
	}
	if asked.Topics == nil {
		asked.Topics = r.committedTopics(q.Version)
	}
	entry := &kmsg.OffsetFetchResponseGroup{Group: r.id}
	for _, t := range asked.Topics {
		result := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, number := range t.Partitions {
			topic, code := r.partitionError(describe, t.Topic, t.TopicID, number)
			if topic == nil {
				topic = &image.Topic{Name: t.Topic}
			}
			at, p := groupPartition{topic.Name, number}, noCommittedOffset(number, errcode.None)
			switch o := g.offset(at, record.NoProducer); {
			case code != errcode.None && code != errcode.UnknownTopicOrPartition:
				p.ErrorCode = int16(code)
			case q.RequireStable && g.hasPending(at):
				p.ErrorCode = int16(errcode.UnstableOffsetCommit)
			case o != nil && o.belongsTo(topic.ID):
				if p.Offset, p.Metadata = o.Offset, new(o.Metadata); o.Version >= 3 {
					p.LeaderEpoch = o.LeaderEpoch
				}
			}
			result.Partitions = append(result.Partitions, p)
		}
		entry.Topics = append(entry.Topics, result)
	}
	r.accept(entry)
}

// committedTopics returns the partitions that have an offset and that the client may describe.
func (r *groupRequest) committedTopics(version int16) (topics []kmsg.OffsetFetchRequestGroupTopic) {
	for _, o := range r.g.offsets {
		var id record.UUID
		if t, ok := r.image.Topic(o.of); ok {
			id = t.ID
		}
		if o.producer != record.NoProducer || !o.belongsTo(id) || id.IsZero() && version >= 10 ||
			version >= 10 && r.isUnknownToAuthorizer(id) || !r.permits(describe, onTopic, o.of) {
			continue
		}
		i := slices.IndexFunc(topics, func(t kmsg.OffsetFetchRequestGroupTopic) bool { return t.Topic == o.of })
		if i < 0 {
			i, topics = len(topics), append(topics, kmsg.OffsetFetchRequestGroupTopic{Topic: o.of, TopicID: id})
		}
		topics[i].Partitions = append(topics[i].Partitions, o.number)
	}
	return topics
}

// singleFetchResponse returns the response of the versions with one group. Version 1 has errors only for partitions.
func (r *groupRequest) singleFetchResponse(q *kmsg.OffsetFetchRequest, code errcode.Code) kmsg.Response {
	resp := &kmsg.OffsetFetchResponse{ErrorCode: int16(code)}
	var topics []kmsg.OffsetFetchResponseGroupTopic
	if code == errcode.None && r.entry != nil {
		topics = r.entry.(*kmsg.OffsetFetchResponseGroup).Topics
	}
	for i := 0; code != errcode.None && q.Version < 2 && i < len(q.Topics); i++ {
		topics = append(topics, kmsg.OffsetFetchResponseGroupTopic{Topic: q.Topics[i].Topic})
		for _, number := range q.Topics[i].Partitions {
			topics[i].Partitions = append(topics[i].Partitions, noCommittedOffset(number, code))
		}
	}
	for _, t := range topics {
		topic := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// consumes reports whether a member subscribes to a topic, or has a subscription that is not known yet.
func (g *storedGroup) consumes(topic string) bool {
	if a := g.as(consumerType, streamsType); a != nil {
		return slices.ContainsFunc(a.members, func(m *modernMember) bool {
			_, resolved := a.patterns[m.Regex]
			return a.subscribes(m, topic) || m.Regex != "" && !resolved ||
				a.kind == streamsType && a.topology.Readers()[topic] != ""
		})
	}
	return g.live.protocolType == consumerType && slices.ContainsFunc(g.live.members, func(m *classicMember) bool {
		var subscription kmsg.ConsumerMemberMetadata
		return subscription.ReadFrom(m.metadata(g.live.protocol)) != nil || slices.Contains(subscription.Topics, topic)
	})
}

func (r *groupRequest) deleteOffsets(q *kmsg.OffsetDeleteRequest) {
	g, resp := r.g, &kmsg.OffsetDeleteResponse{}
	if r.rejectIf(g.kind() == "" || g.kind() == shareType, errcode.GroupIDNotFound) ||
		r.rejectIf(g.live.state != classicEmpty && g.live.protocolType != consumerType, errcode.NonEmptyGroup) ||
		r.cannotWrite() {
		return
	}
	for _, t := range q.Topics {
		result := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			_, code := r.partitionError(kmsg.ACLOperationRead, t.Topic, record.UUID{}, p.Partition)
			if g.consumes(t.Topic) {
				code = cmp.Or(code, errcode.GroupSubscribedToTopic)
			}
			for _, o := range g.offsets {
				if code == errcode.None && o.groupPartition == (groupPartition{t.Topic, p.Partition}) {
					r.c.deletes = append(r.c.deletes, o)
				}
			}
			result.Partitions = append(result.Partitions,
				kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		resp.Topics = append(resp.Topics, result)
	}
	r.accept(resp)
}

func (r *groupRequest) deleteGroup() {
	switch entry := (&kmsg.DeleteGroupsResponseGroup{Group: r.id}); {
	case r.rejectIf(r.g.kind() == "", errcode.GroupIDNotFound), r.rejectIf(!r.g.empty(), errcode.NonEmptyGroup):
	case r.g.kind() == shareType:
		topics := r.g.as(shareType).shareTopics()
		r.acceptAfterShareState(entry, func() {
			for i := 0; i < len(topics) && len(r.parts) == 1; i++ { // a group that waits for its turn can change
				r.stateDeleted(topics[i].ID)
			}
		})
	case !r.cannotWrite():
		r.c.deletes, r.c.deleted = append(r.c.deletes, r.g.offsets...), append(r.c.deleted, r.g)
		r.accept(entry)
	}
}
