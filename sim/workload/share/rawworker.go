package share

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/sim/clock"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/scenario"
)

// heldRange is a range of offsets that a member has acquired.
type heldRange struct {
	partition   int32
	first, last int64
}

// rawWorker sends requests that the production client never sends: acknowledgements that are late, repeated or for
// other members' records, renewals in fetches, and acknowledgements that close the session. It sends no heartbeats,
// like a member that the group has removed. It stops at the end of the fault phase.
type rawWorker struct {
	script
	scenario.ShareWorker
	broker int32
	epoch  int32
	held   []heldRange
}

func (q *shareWorkload) startRawWorker(index int) {
	r := &rawWorker{ShareWorker: q.opt.Workers[index], broker: 1}
	r.launch(q, fmt.Sprint("worker", index), proto.Config{}, r)
	r.after(clock.Second, r.step)
}

func (r *rawWorker) step() {
	if !r.inFaultPhase() {
		r.Kill()
		return
	}
	partition := int32(r.Random().IntN(int(r.partitionCount)))
	if leader, _, ok := r.w.Leads(sharecheck.SourceTopic, partition); ok && r.epoch == 0 {
		r.broker = int32(leader.Self())
	}
	fetch := kmsg.NewPtrShareFetchRequest()
	entry := kmsg.ShareFetchRequestTopicPartition{Partition: partition}
	if r.epoch > 0 {
		fetch.IsRenewAck = r.addAcks(&entry)
		if r.oneIn(2 * r.TroubleOneIn) {
			r.epoch = -1
		}
	}
	fetch.GroupID, fetch.MemberID, fetch.ShareSessionEpoch = &r.opt.Groups[r.Group].ID, &r.name, r.epoch
	fetch.Topics = []kmsg.ShareFetchRequestTopic{
		{TopicID: r.topicID, Partitions: []kmsg.ShareFetchRequestTopicPartition{entry}}}
	if fetch.MaxBytes = 0; !fetch.IsRenewAck {
		fetch.MaxWaitMillis, fetch.MinBytes, fetch.MaxBytes = 300, scenario.Pick[int32](r.Random(), 1, 1, 300),
			r.MaxBytes
		fetch.MaxRecords, fetch.BatchSize = int32(r.MaxRecords), scenario.Pick[int32](r.Random(), 1, 500)
		fetch.ShareAcquireMode = int8(r.Random().IntN(2))
	}
	if r.oneIn(3) {
		r.vary(fetch)
	}
	if r.name == guest && r.oneIn(4) {
		fetch.GroupID = new("forbidden")
	}
	var req kmsg.Request = fetch
	if r.oneIn(4) {
		req = asAcknowledge(fetch)
	}
	r.call(proto.Operation{Request: req, Target: proto.Broker(r.broker), OneTry: true}, r.onResponse)
}

// addAcks acknowledges one range with a type for each offset, and reports whether it renews a lock.
func (r *rawWorker) addAcks(entry *kmsg.ShareFetchRequestTopicPartition) (renews bool) {
	var h heldRange
	switch n := len(r.recent); {
	case n > 0 && r.oneIn(4):
		h = r.recent[n-1-r.Random().IntN(min(n, 4))]
	case len(r.held) > 0 && !r.oneIn(4):
		i := r.Random().IntN(len(r.held))
		h = r.held[i]
		r.held = slices.Delete(r.held, i, i+1)
	default:
		return false
	}
	batch := kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{FirstOffset: h.first, LastOffset: h.last}
	for o := h.first; o <= h.last; o++ {
		batch.AcknowledgeTypes = append(batch.AcknowledgeTypes, int8(r.chooseAckType(o)))
	}
	if renews = r.oneIn(5); renews {
		batch.AcknowledgeTypes[0], r.held = int8(proto.AckRenew),
			append(r.held, heldRange{h.partition, h.first, h.first})
	}
	entry.Partition, entry.AcknowledgementBatches = h.partition, append(entry.AcknowledgementBatches, batch)
	return renews
}

func (r *rawWorker) onResponse(d *proto.Completion) {
	pause := r.Think + 100*clock.Millisecond
	if r.oneIn(r.TroubleOneIn) {
		pause = 2 * clock.Second
	}
	r.after(pause, r.step)
	resp, _ := d.Response.(*kmsg.ShareFetchResponse)
	if ack, ok := d.Response.(*kmsg.ShareAcknowledgeResponse); ok {
		resp = &kmsg.ShareFetchResponse{ErrorCode: ack.ErrorCode}
	}
	if resp != nil && resp.ErrorCode != 0 && r.oneIn(2) { // a rejected request leaves the session as it was
		return
	}
	if r.epoch++; resp == nil || resp.ErrorCode != 0 {
		r.epoch = 0
		return
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if errcode.Code(p.ErrorCode) == errcode.NotLeaderOrFollower && r.oneIn(3) {
				r.epoch = 0
			}
			for _, a := range p.AcquiredRecords {
				h := heldRange{p.Partition, a.FirstOffset, a.LastOffset}
				r.held, r.recent = append(r.held, h), append(r.recent, h)
			}
		}
	}
}
