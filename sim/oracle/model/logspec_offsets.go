package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// This file models the requests that look up offsets or move the log start offset.

// These timestamps of ListOffsets name a position instead of a time.
const (
	latestTime int64 = -1 - iota
	earliestTime
	largestTime       // version 7
	earliestLocalTime // version 8
	latestTieredTime  // version 9
	pendingUploadTime // version 11
)

// leaderEpochs returns the epochs of the log. A leader's own epoch starts when it is elected, even without a record.
func (r *replicaView) leaderEpochs() []stream.EpochStart {
	if r.leads() {
		return withEpoch(r.epochs, r.part.LeaderEpoch, r.End)
	}
	return r.epochs
}

// isTiered reports whether only the object store has the epochs around an offset. Oracle O1 checks those.
func (r *replicaView) isTiered(offset int64) bool {
	return r.Start < r.LocalStart && r.Start <= offset && offset <= r.LocalStart
}

// epochAt returns the leader epoch of an offset, or -1.
func (r *replicaView) epochAt(offset int64) int32 {
	for _, e := range slices.Backward(r.leaderEpochs()) {
		if int64(e.Start) <= offset {
			return int32(e.Epoch)
		}
	}
	return -1
}

// epochEnd returns the largest epoch of the log that does not exceed asked, and where it ends (KIP-279). Both are -1
// for an epoch that the log has not reached. The broker may have forgotten the epochs of deleted records, so any of
// them is allowed as got.
func (r *replicaView) epochEnd(asked, got int32) (epoch int32, end int64) {
	epochs := r.leaderEpochs()
	if asked < 0 || len(epochs) == 0 || asked > int32(epochs[len(epochs)-1].Epoch) {
		return -1, -1
	}
	epoch, end = asked, r.End
	for _, e := range epochs {
		if int32(e.Epoch) > asked {
			end = int64(e.Start)
			break
		}
		epoch = int32(e.Epoch)
	}
	if end <= r.Start && got == asked {
		epoch = asked
	}
	return epoch, max(end, r.Start)
}

func (x *LogExchange) offsetForLeaderEpoch() kmsg.Response {
	type result = kmsg.OffsetForLeaderEpochResponseTopicPartition
	type topic = kmsg.OffsetForLeaderEpochResponseTopic
	resp := &kmsg.OffsetForLeaderEpochResponse{}
	for _, t := range x.request().(*kmsg.OffsetForLeaderEpochRequest).Topics {
		out := topic{Topic: t.Topic}
		actual := firstWhere(x.actual.(*kmsg.OffsetForLeaderEpochResponse).Topics, func(a topic) bool {
			return a.Topic == t.Topic
		})
		denied := !x.may(describe, onTopic, t.Topic) && !x.may(kmsg.ACLOperationClusterAction, onCluster, clusterName)
		for _, p := range t.Partitions {
			got := firstWhere(actual.Partitions, func(a result) bool { return a.Partition == p.Partition })
			name := partitionName{topic: t.Topic, partition: p.Partition}
			out.Partitions = append(out.Partitions, resultFor(x, name, got, func(r *replicaView) result {
				c, want := errorCauses{got: got.ErrorCode},
					result{Partition: p.Partition, LeaderEpoch: -1, EndOffset: -1}
				_ = c.must(denied, errcode.TopicAuthorizationFailed) || r.led(&c, p.CurrentLeaderEpoch)
				if want.ErrorCode = c.code(); want.ErrorCode == 0 {
					want.LeaderEpoch, want.EndOffset = r.epochEnd(p.LeaderEpoch, got.LeaderEpoch)
				}
				if r.isTiered(want.EndOffset) && r.isTiered(got.EndOffset) {
					return got
				}
				return want
			}))
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

type listedOffset = kmsg.ListOffsetsResponseTopicPartition

func (x *LogExchange) listOffsets() kmsg.Response {
	req, resp := x.request().(*kmsg.ListOffsetsRequest), &kmsg.ListOffsetsResponse{}
	mentions := map[partitionName]int{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			mentions[partitionName{topic: t.Topic, partition: p.Partition}]++
		}
	}
	for _, t := range req.Topics {
		out := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			var got listedOffset
			for _, a := range x.actual.(*kmsg.ListOffsetsResponse).Topics {
				if i := slices.IndexFunc(a.Partitions,
					func(a listedOffset) bool { return a.Partition == p.Partition }); i >= 0 &&
					a.Topic == t.Topic {
					got = a.Partitions[i]
				}
			}
			name := partitionName{topic: t.Topic, partition: p.Partition}
			out.Partitions = append(out.Partitions, resultFor(x, name, got, func(r *replicaView) listedOffset {
				c := errorCauses{got: got.ErrorCode}
				none := listedOffset{Partition: p.Partition, Timestamp: -1, Offset: -1, LeaderEpoch: -1}
				want, since := none, [...]int16{0, 0, 0, 7, 8, 9, 11, 99}[min(max(-p.Timestamp, 0), 7)]
				switch {
				case c.must(!x.may(describe, onTopic, t.Topic), errcode.TopicAuthorizationFailed):
				case c.must(mentions[name] > 1, errcode.InvalidRequest):
				case c.must(req.Version < since, errcode.UnsupportedVersion):
				case req.ReplicaID == -2 && r.part != nil && !r.leads() && r.hosted(&c): // a tool may ask any replica
					c.must(p.CurrentLeaderEpoch != -1 && p.CurrentLeaderEpoch < int32(r.part.LeaderEpoch),
						errcode.FencedLeaderEpoch)
					c.must(p.CurrentLeaderEpoch > int32(r.part.LeaderEpoch), errcode.UnknownLeaderEpoch)
					c.may(r.part.Leader == record.NoNode || r.rewritten(), errcode.NotLeaderOrFollower)
					c.may(r.Truncating, errcode.UnknownLeaderEpoch)
					r.lookUp(&c, p.Timestamp, &got, &want)
				case r.led(&c, p.CurrentLeaderEpoch):
					r.lookUp(&c, p.Timestamp, &got, &want)
				}
				if none.ErrorCode = c.code(); none.ErrorCode != 0 {
					return none
				}
				if req.Version < 4 {
					want.LeaderEpoch = -1
				}
				return want
			}))
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

// lookUp finds the offset for a timestamp.
func (r *replicaView) lookUp(c *errorCauses, at int64, got, want *listedOffset) {
	req, epochs := r.request().(*kmsg.ListOffsetsRequest), r.leaderEpochs()
	end, unavailable := r.visibleEnd(req.IsolationLevel), errcode.OffsetNotAvailable
	if req.Version < 5 {
		unavailable = errcode.LeaderNotAvailable
	}
	// Until the high watermark reaches the leader's epoch, it may be lower than one that clients have seen (KIP-207).
	lagging := req.ReplicaID != -2 && r.HighWatermark < int64(epochs[len(epochs)-1].Start)
	switch {
	case at == latestTime:
		c.must(lagging, unavailable)
		c.may(len(r.part.Replicas) > 1 && r.has(CutOff), unavailable) // another leader may have a later end
		if want.Offset, want.LeaderEpoch = end, int32(r.part.LeaderEpoch); req.ReplicaID == -2 {
			want.Offset = r.End
		} else if req.IsolationLevel == 0 {
			want.Offset = r.HighWatermark
		}
	case at == earliestTime:
		want.Offset, want.LeaderEpoch = r.Start, r.epochAt(r.Start)
	case at == earliestLocalTime:
		want.Offset, want.LeaderEpoch = r.LocalStart, r.epochAt(r.LocalStart)
	case at == latestTieredTime || at == pendingUploadTime:
		r.lookUpTierEnd(at, got, want)
	default:
		if req.ReplicaID == -2 {
			end = r.Written
		}
		c.may(r.rewritten(), errcode.NotLeaderOrFollower)
		c.may(r.suspect || r.wasMisread() || r.Start < r.LocalStart, errcode.CorruptMessage,
			errcode.KafkaStorageError, errcode.RequestTimedOut)
		// Oracle O1 checks which record of the object store is the first one.
		stored := r.Start < r.LocalStart && (at == largestTime || got.Offset >= 0 && got.Offset < r.LocalStart)
		valid := got.Offset == -1 || got.Offset >= r.within(0, (*replicaSample).start) && got.Timestamp >= at
		unknown := !r.findTime(at, end, want) || r.Changing || stored
		// If timestamps are out of order, the first match may be in a lost range that an older record follows.
		passesLoss := r.suspect && want.Offset >= 0 && (got.Offset > want.Offset+1 || got.Offset == -1)
		if valid && (unknown || passesLoss) {
			want.Offset, want.Timestamp, want.LeaderEpoch = got.Offset, got.Timestamp, got.LeaderEpoch
		}
		c.must(lagging && want.Offset < 0, unavailable)
	}
	// A follower may have led an epoch without records.
	if got.Offset == want.Offset && (r.isTiered(want.Offset+1) ||
		!r.leads() && want.Offset == r.End && at != latestTime) {
		want.LeaderEpoch = got.LeaderEpoch
	}
}

// lookUpTierEnd finds the last uploaded offset (KIP-1005), or the first one that awaits its upload (KIP-1023).
func (r *replicaView) lookUpTierEnd(at int64, got, want *listedOffset) {
	const followMs = 50 // replicas follow the metadata in slices
	switch p := r.image.TierPointer(r.topic.ID, r.id.Partition); {
	case r.image.Feature(tier.Feature) > 0 && r.from.Ms <= r.logs.imageMs+followMs:
		want.Offset = got.Offset
	case at == pendingUploadTime && p.Tiered:
		want.Offset = max(int64(p.End), r.Start)
	case at == pendingUploadTime && r.rules().Tiered:
		want.Offset = r.Start
	case p.Tiered && (!p.Empty() || p.Manifest != tier.Name{}):
		want.Offset = int64(p.End) - 1
	}
	if want.Offset >= 0 { // only the object store may have the epoch
		want.LeaderEpoch = got.LeaderEpoch
	}
}

// findTime finds the first local record below end whose timestamp is not below at. It returns false if the result is
// undefined, because the record with the largest timestamp has been deleted.
func (r *replicaView) findTime(at, end int64, want *listedOffset) bool {
	if at == largestTime {
		deleted := int64(-1)
		for _, b := range r.batches {
			if at = max(at, int64(b.MaxTimestamp)); int64(b.BaseOffset) < r.Start {
				deleted = at
			}
		}
		if at < 0 || at == deleted {
			return at < 0
		}
	}
	for _, b := range r.batches[r.seek(r.LocalStart):] {
		if int64(b.MaxTimestamp) < at {
			continue
		}
		for it := b.Records(r.logs.codec, nil); it.Next(); {
			offset, timestamp := int64(b.BaseOffset)+int64(it.Record.OffsetDelta), int64(b.Timestamp(&it.Record))
			if offset >= r.LocalStart && offset < end && timestamp >= at {
				want.Offset, want.Timestamp, want.LeaderEpoch = offset, timestamp, int32(b.LeaderEpoch)
				return true
			}
		}
	}
	return true
}

func (x *LogExchange) deleteRecords() kmsg.Response {
	type result = kmsg.DeleteRecordsResponseTopicPartition
	type topic = kmsg.DeleteRecordsResponseTopic
	req, resp := x.request().(*kmsg.DeleteRecordsRequest), &kmsg.DeleteRecordsResponse{}
	for _, t := range req.Topics {
		out := topic{Topic: t.Topic}
		actual := firstWhere(x.actual.(*kmsg.DeleteRecordsResponse).Topics,
			func(a topic) bool { return a.Topic == t.Topic })
		for _, p := range t.Partitions {
			got := firstWhere(actual.Partitions, func(a result) bool { return a.Partition == p.Partition })
			name := partitionName{topic: t.Topic, partition: p.Partition}
			out.Partitions = append(out.Partitions, resultFor(x, name, got, func(r *replicaView) result {
				c, low := errorCauses{got: got.ErrorCode}, int64(-1)
				switch {
				case c.must(!x.may(kmsg.ACLOperationDelete, onTopic, t.Topic), errcode.TopicAuthorizationFailed):
				case c.must(r.part != nil && isInternal(t.Topic), errcode.InvalidTopicException):
				case r.led(&c, -1):
					low = r.deleteBelow(&c, p.Offset, got.LowWatermark, req.TimeoutMillis)
				}
				if c.code() != 0 {
					low = -1
				}
				return result{Partition: p.Partition, ErrorCode: c.code(), LowWatermark: low}
			}))
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

// deleteBelow returns the low watermark after a deletion (KIP-107). The offset -1 stands for the high watermark.
func (r *replicaView) deleteBelow(c *errorCauses, offset, got int64, timeoutMs int32) int64 {
	if offset == -1 {
		offset = r.HighWatermark
	}
	rules := r.rules()
	c.must(!rules.Deletes && rules.Compacted || r.image.Mirrored(r.topic.ID).ReadOnly(), errcode.PolicyViolation)
	c.may(rules.Protected, errcode.PolicyViolation)
	c.must(offset < 0 || offset > r.HighWatermark, errcode.OffsetOutOfRange)
	c.may(r.elapsedMs() >= int64(timeoutMs) && (len(r.part.Replicas) > 1 || rules.Tiered), errcode.RequestTimedOut)
	low := r.within(got, (*replicaSample).start)
	if low < offset && !r.reelected() && c.required == errcode.None {
		c.required = errcode.RequestTimedOut // the log start offset has not moved
	}
	return max(low, offset)
}
