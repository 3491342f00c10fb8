package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle/sharecheck"
)

// This file models ShareFetch and ShareAcknowledge (KIP-932, KIP-1206, KIP-1222 and design record 64).

const (
	shareAckTimeoutMs = 20_000 // how long a request waits for its acknowledgements to be stored
	shareLoadGraceMs  = 500    // how much longer than its maximum wait a fetch waits for the disk or the coordinator
	shareBackoffMs    = 500    // the longest pause between two requests to the share coordinator
)

type sharePartitionResult = kmsg.ShareFetchResponseTopicPartition

type shareSession struct {
	conn  contract.ConnID
	epoch int32 // of the next request
	parts map[stream.ID]*sessionPart
	fetch *shareFetch // the only request that may still acquire records
}

// sessionPart describes the last fetch result of a partition. An entry without records or an error may be only the
// result of acknowledgements. After such an entry, it is unknown whether the partition still counts as failed.
type sessionPart struct{ listed, failed, mayHaveFailed bool }

// shareFetch is a ShareFetch request, or a ShareAcknowledge request in the form of one.
type shareFetch struct {
	*shareTurn
	*kmsg.ShareFetchRequest
	session *shareSession
	acks    []*sharecheck.Acks
	ids     []stream.ID // the partitions of the request and of the session
	loads   bool        // the broker was waiting for the disk or the coordinator after the maximum wait
	offered bool        // records are available, but perhaps fewer than MinBytes
}

func (s *shareState) closeConnection(conn contract.ConnID) {
	s.open = slices.DeleteFunc(s.open, func(t *shareTurn) bool { return t.from.Conn == conn })
	for key, session := range s.sessions { // any order: sessions are independent
		if session.conn == conn {
			session.fetch = nil
			delete(s.sessions, key)
		}
	}
}

func (t *shareTurn) beginConsumer(q *kmsg.ShareFetchRequest) {
	s, epoch, fetches := &t.broker.shares, q.ShareSessionEpoch, t.request().Key() == int16(kmsg.ShareFetch)
	key := [2]string{orBlank(q.GroupID), orBlank(q.MemberID)}
	f := &shareFetch{shareTurn: t, ShareFetchRequest: q, session: s.sessions[key], acks: s.checker.Arrived.Partitions}
	hasAcks := slices.ContainsFunc(f.acks, func(a *sharecheck.Acks) bool { return len(a.Batches) > 0 })
	var c codeChoice
	c.add(s.image.Feature(image.ShareVersion) == 0, errcode.UnsupportedVersion)
	c.add(q.GroupID == nil || key[1] == "" || len(key[1]) > 36 || uint8(q.ShareAcquireMode) > 1 || q.MaxRecords < 0 ||
		epoch == 0 && fetches && hasAcks || q.IsRenewAck && q.MaxBytes|q.MinBytes|q.MaxRecords|q.MaxWaitMillis != 0,
		errcode.InvalidRequest)
	c.add(epoch != 0 && f.session == nil, errcode.ShareSessionNotFound)
	c.add(epoch == 0 && !fetches || epoch != 0 && epoch != -1 && f.session != nil && epoch != f.session.epoch,
		errcode.InvalidShareSessionEpoch)
	if len(c) > 0 {
		t.due, t.respond = t.arrivedMs, func(actual kmsg.Response) kmsg.Response {
			return withErrorCode(t.request().ResponseKind(), c.pick(errorCodeOf(actual)))
		}
		return
	}
	if t.group, t.due, t.respond = key[0], f.due, f.respond; epoch == 0 {
		f.session = cmp.Or(f.session, &shareSession{})
		*f.session, s.sessions[key] = shareSession{conn: t.from.Conn, parts: map[stream.ID]*sessionPart{}}, f.session
	}
	for _, a := range f.acks {
		if f.ids = append(f.ids, a.ID); fetches && f.session.parts[a.ID] == nil {
			f.session.parts[a.ID] = &sessionPart{}
		}
	}
	for _, topic := range q.ForgottenTopicsData {
		for i := 0; i < len(topic.Partitions) && epoch != 0; i++ {
			delete(f.session.parts, stream.ID{Topic: topic.TopicID, Partition: topic.Partitions[i]})
		}
	}
	switch f.session.epoch++; {
	case epoch == -1:
		f.session.fetch = nil
		delete(s.sessions, key)
	case q.IsRenewAck:
		f.session.fetch = nil
	case fetches:
		f.session.fetch, f.ids = f, slices.AppendSeq(f.ids, maps.Keys(f.session.parts))
	}
	slices.SortFunc(f.ids, stream.ID.Compare)
	f.ids = slices.Compact(f.ids)
	for _, id := range f.ids {
		t.window(nameOf(id))
	}
}

func nameOf(id stream.ID) partitionName { return partitionName{id: id.Topic, partition: id.Partition} }

// part returns nil unless the request may acquire records of the partition now.
func (f *shareFetch) part(id stream.ID) *sessionPart {
	if f.session.fetch != f {
		return nil
	}
	return f.session.parts[id]
}

// due returns the time by which the response must be sent, and updates loads and offered.
func (f *shareFetch) due() int64 {
	s, now, node := &f.broker.shares, f.broker.Groups.step.Now, record.NodeID(f.broker.ID)
	deadline := f.arrivedMs() + int64(f.MaxWaitMillis)
	if slices.ContainsFunc(f.acks, (*sharecheck.Acks).Unstored) {
		return max(f.arrivedMs()+shareAckTimeoutMs, deadline+shareLoadGraceMs)
	}
	busy := len(s.reads) > 0 || now <= s.unreachable+shareBackoffMs ||
		s.checker.Calling(node, shareBackoffMs*clock.Millisecond)
	waits := false
	f.offered = false
	for _, id := range f.ids {
		part := f.part(id)
		if part == nil {
			continue
		}
		replica := f.logs.sample(id)
		_, p := nameOf(id).in(f.broker.latest.image)
		epoch, found := s.checker.Deliverable(node, f.group, id, replica.Start, replica.visibleEnd)
		switch {
		case part.mayHaveFailed || f.broker.latest.image != s.image || replica.suspect || replica.Offline:
			busy = true
		case p == nil || p.Leader != node:
			return now
		case epoch != int32(p.LeaderEpoch):
			busy = true
		case found && !busy:
			f.offered = true
		}
		waits = true
	}
	if f.loads = f.loads || busy && now >= deadline; !waits || f.offered && f.MinBytes <= 1 {
		return now
	} else if f.loads {
		return deadline + shareLoadGraceMs
	}
	return deadline
}

// code returns the expected error code of a partition's acknowledgements or, if acks is nil, of its fetch.
func (f *shareFetch) code(id stream.ID, acks *sharecheck.Acks, got int16) int16 {
	s, since := &f.broker.shares, clock.Time(f.arrivedMs())*clock.Millisecond
	failed := s.checker.Failed(record.NodeID(f.broker.ID), f.group, id.Partition, since, errcode.Code(got))
	return resultFor(f.LogExchange, nameOf(id), txnResult{ErrorCode: got}, func(r *replicaView) txnResult {
		c := errorCauses{got: got}
		c.must(acks != nil && acks.Malformed, errcode.InvalidRequest)
		if c.must(r.topic == nil, errcode.UnknownTopicID) ||
			c.must(!f.may(kmsg.ACLOperationRead, onTopic, r.topic.Name), errcode.TopicAuthorizationFailed) ||
			!r.led(&c, -1) {
			return txnResult{ErrorCode: c.code()}
		}
		c.may(failed && (acks != nil || got != int16(errcode.CoordinatorNotAvailable)), errcode.Code(got))
		c.may(acks == nil && r.suspect, errcode.CorruptMessage, errcode.KafkaStorageError)
		if acks != nil && len(acks.Batches) > 0 {
			// The broker has not loaded the state in this leader epoch, or has replaced it.
			epoch, _ := s.checker.Deliverable(record.NodeID(f.broker.ID), f.group, id, 0, func(int8) int64 { return 0 })
			unknown := acks.Epoch != int32(r.part.LeaderEpoch)
			c.must(acks.Invalid, errcode.InvalidRecordState)
			c.may(unknown || acks.Doubtful, errcode.InvalidRecordState)
			c.may(unknown || acks.Unacquired, errcode.InvalidRequest)
			c.may(unknown, errcode.UnknownTopicOrPartition)
			c.may(unknown || epoch != acks.Epoch, errcode.NotLeaderOrFollower)
			c.may(s.unreachable >= f.arrivedMs(), errcode.CoordinatorNotAvailable)
			c.may(f.elapsedMs() >= shareAckTimeoutMs, errcode.RequestTimedOut)
		}
		return txnResult{ErrorCode: c.code()}
	}).ErrorCode
}

// result returns the expected result of a partition, and whether the response lists it. got is nil if the actual
// response does not.
func (f *shareFetch) result(id stream.ID, got *sharePartitionResult) (want sharePartitionResult, listed bool) {
	part, acks := f.part(id), firstWhere(f.acks, func(a *sharecheck.Acks) bool { return a.ID == id })
	actual := *cmp.Or(got, &want)
	want = sharePartitionResult{Partition: id.Partition, Records: []byte{}}
	if acks != nil && (len(acks.Batches) > 0 || actual.AcknowledgeErrorCode != 0) {
		if want.AcknowledgeErrorCode = f.code(id, acks, actual.AcknowledgeErrorCode); want.AcknowledgeErrorCode != 0 {
			want.AcknowledgeErrorMessage = actual.AcknowledgeErrorMessage
		}
	}
	// A partition without news is listed if the request names it, and once after it was added or has failed.
	listed = acks != nil && len(acks.Batches) > 0 || got != nil && (acks != nil || part != nil && !part.listed)
	if part == nil {
		return want, listed
	}
	if want.ErrorCode = f.code(id, nil, actual.ErrorCode); want.ErrorCode != 0 {
		*part = sessionPart{failed: true, mayHaveFailed: true}
		return want, true
	}
	if f.MaxRecords > 0 && f.MaxBytes > 0 {
		want.AcquiredRecords = actual.AcquiredRecords
	}
	if len(want.AcquiredRecords) > 0 || got != nil && acks == nil {
		*part = sessionPart{listed: true}
	}
	part.failed = part.failed && got == nil
	return want, listed || len(want.AcquiredRecords) > 0
}

func (f *shareFetch) respond(response kmsg.Response) kmsg.Response {
	actual, isFetch := response.(*kmsg.ShareFetchResponse)
	if !isFetch {
		actual = acknowledgedAsFetch(response.(*kmsg.ShareAcknowledgeResponse))
	}
	resp := &kmsg.ShareFetchResponse{}
	for _, img := range f.images {
		resp.AcquisitionLockTimeoutMillis = config.ShareGroupOf(f.broker.Groups.Config, img, f.group).LockMs
		if resp.AcquisitionLockTimeoutMillis == actual.AcquisitionLockTimeoutMillis {
			break
		}
	}
	var nodes, gotNodes []kmsg.FetchResponseBroker
	for _, n := range actual.NodeEndpoints {
		gotNodes = append(gotNodes, kmsg.FetchResponseBroker(n))
	}
	offered := f.offered
	f.due()
	offered = offered && f.offered // before and after the step
	waits, news := false, f.MinBytes <= 0 || f.MaxRecords <= 0 || f.MaxBytes <= 0
	for _, id := range f.ids {
		var got *sharePartitionResult
		topic := firstWhere(actual.Topics, func(t kmsg.ShareFetchResponseTopic) bool { return t.TopicID == id.Topic })
		if i := slices.IndexFunc(topic.Partitions, func(p sharePartitionResult) bool {
			return p.Partition == id.Partition
		}); i >= 0 {
			got = &topic.Partitions[i]
		}
		failed := f.part(id) != nil && f.part(id).failed
		want, listed := f.result(id, got)
		waits = waits || f.part(id) != nil && want.ErrorCode == 0
		if news = news || want.ErrorCode != 0 && !failed || len(want.AcquiredRecords) > 0; !listed {
			continue
		}
		if got != nil && errcode.NotLeaderOrFollower == errcode.Code(want.ErrorCode) ||
			got != nil && !isFetch && errcode.NotLeaderOrFollower == errcode.Code(want.AcknowledgeErrorCode) {
			want.CurrentLeader = f.currentLeader(id, got.CurrentLeader, &nodes, &gotNodes)
		}
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].TopicID != id.Topic {
			resp.Topics = append(resp.Topics, kmsg.ShareFetchResponseTopic{TopicID: id.Topic})
		}
		last := &resp.Topics[len(resp.Topics)-1]
		last.Partitions = append(last.Partitions, want)
	}
	for _, n := range nodes {
		resp.NodeEndpoints = append(resp.NodeEndpoints, kmsg.ShareFetchResponseNodeEndpoint(n))
	}
	if waits && !news && f.elapsedMs() < int64(f.MaxWaitMillis) {
		f.violation = fmt.Errorf("the response has no records and no new error, expected a wait of %d ms",
			f.MaxWaitMillis)
	} else if offered && !news {
		f.violation = fmt.Errorf("the field AcquiredRecords is empty, expected the records that are available")
	}
	if !isFetch {
		return fetchedAsAcknowledge(resp)
	}
	return resp
}

// currentLeader returns the leader that accompanies an error. Unlike in Fetch, a missing leader has an epoch.
func (f *shareFetch) currentLeader(id stream.ID, got kmsg.ShareFetchResponseTopicPartitionCurrentLeader,
	nodes, gotNodes *[]kmsg.FetchResponseBroker) kmsg.ShareFetchResponseTopicPartitionCurrentLeader {
	for _, img := range f.images {
		if _, p := nameOf(id).in(img); p != nil && p.Leader == record.NoNode && got.LeaderID == -1 &&
			got.LeaderEpoch == int32(p.LeaderEpoch) {
			return got
		}
	}
	hint := f.leaderHint(nameOf(id), [2]int32{got.LeaderID, got.LeaderEpoch}, nodes, gotNodes)
	return kmsg.ShareFetchResponseTopicPartitionCurrentLeader{LeaderID: hint[0], LeaderEpoch: hint[1]}
}

func acknowledgedAsFetch(from *kmsg.ShareAcknowledgeResponse) *kmsg.ShareFetchResponse {
	to := &kmsg.ShareFetchResponse{AcquisitionLockTimeoutMillis: from.AcquisitionLockTimeoutMillis}
	for _, t := range from.Topics {
		topic := kmsg.ShareFetchResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, sharePartitionResult{Partition: p.Partition,
				AcknowledgeErrorCode: p.ErrorCode,
				CurrentLeader:        kmsg.ShareFetchResponseTopicPartitionCurrentLeader(p.CurrentLeader)})
		}
		to.Topics = append(to.Topics, topic)
	}
	for _, n := range from.NodeEndpoints {
		to.NodeEndpoints = append(to.NodeEndpoints, kmsg.ShareFetchResponseNodeEndpoint(n))
	}
	return to
}

func fetchedAsAcknowledge(from *kmsg.ShareFetchResponse) *kmsg.ShareAcknowledgeResponse {
	to := &kmsg.ShareAcknowledgeResponse{AcquisitionLockTimeoutMillis: from.AcquisitionLockTimeoutMillis}
	for _, t := range from.Topics {
		topic := kmsg.ShareAcknowledgeResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.ShareAcknowledgeResponseTopicPartition{
				Partition: p.Partition, ErrorCode: p.AcknowledgeErrorCode,
				CurrentLeader: kmsg.ShareAcknowledgeResponseTopicPartitionCurrentLeader(p.CurrentLeader)})
		}
		to.Topics = append(to.Topics, topic)
	}
	for _, n := range from.NodeEndpoints {
		to.NodeEndpoints = append(to.NodeEndpoints, kmsg.ShareAcknowledgeResponseNodeEndpoint(n))
	}
	return to
}

// withRecords adds the record batches of the actual response, which the connection reads from the log. They must be
// exactly the batches of the acquired records. Only the first batch may exceed MaxBytes, and only the last MaxRecords.
func (v *view) withRecords(want *kmsg.ShareFetchResponse) kmsg.Response {
	req, actual := v.request.(*kmsg.ShareFetchRequest), v.actual.(*kmsg.ShareFetchResponse)
	batches, size := 0, 0
	for i, t := range want.Topics[:min(len(want.Topics), len(actual.Topics))] {
		for j := range min(len(t.Partitions), len(actual.Topics[i].Partitions)) {
			p, got := &t.Partitions[j], actual.Topics[i].Partitions[j].Records
			p.Records = got
			count := func(first, last int64) (n int64) {
				for _, a := range p.AcquiredRecords {
					n += max(0, min(last, a.LastOffset)-max(first, a.FirstOffset)+1)
				}
				return n
			}
			var covered int64
			for it := record.Batches(got); it.Next(); batches++ {
				n := count(int64(it.Batch.BaseOffset), int64(it.Batch.LastOffset()))
				if n == 0 || covered >= int64(req.MaxRecords) {
					v.violation = fmt.Errorf("the field Records has a batch at offset %d, expected only those of the "+
						"first %d records of %s", it.Batch.BaseOffset, req.MaxRecords, format(p.AcquiredRecords))
				}
				covered += n
			}
			if size += len(got); covered != count(0, 1<<62) || batches > 1 && size > int(req.MaxBytes) {
				v.violation = fmt.Errorf("the response has %d records in %d bytes, expected %s in at most %d bytes",
					covered, size, format(p.AcquiredRecords), req.MaxBytes)
			}
		}
	}
	if v.violation != nil {
		v.violation = misleadingError{v.violation}
		return nil
	}
	return want
}
