package leader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
)

// WriteTxnMarkers ends transactions in partitions that this broker leads. It comes from a transaction coordinator, or
// from an administrator who aborts a hanging transaction.

// markersWaitMs limits how long the response waits for slow partitions, which then time out. A longer wait would delay
// other transactions, because the coordinator sends its next markers to this broker only after the response.
const markersWaitMs = 1000

// pendingMarkers is a WriteTxnMarkers request with uncommitted markers.
type pendingMarkers struct {
	conn        contract.ConnID
	correlation int32
	response    *kmsg.WriteTxnMarkersResponse
	codes       []*int16 // points to the result of each partition of each marker
	waiting     []bool   // parallel to codes
	left        int
}

func (l *Leader) OnWriteTxnMarkers(r *contract.Request) {
	req := r.Body.(*kmsg.WriteTxnMarkersRequest)
	w := &pendingMarkers{conn: r.Conn, correlation: r.Correlation,
		response: req.ResponseKind().(*kmsg.WriteTxnMarkersResponse)}
	for i := range req.Markers {
		m, out := &req.Markers[i], kmsg.NewWriteTxnMarkersResponseMarker()
		out.ProducerID = m.ProducerID
		for _, t := range m.Topics {
			topic := kmsg.NewWriteTxnMarkersResponseMarkerTopic()
			topic.Topic = t.Topic
			topic.Partitions = make([]kmsg.WriteTxnMarkersResponseMarkerTopicPartition, len(t.Partitions))
			for j, partition := range t.Partitions {
				topic.Partitions[j].Partition = partition
				w.codes = append(w.codes, &topic.Partitions[j].ErrorCode)
			}
			out.Topics = append(out.Topics, topic)
		}
		w.response.Markers = append(w.response.Markers, out)
	}
	w.waiting = make([]bool, len(w.codes))
	id, at := l.NewID(), int32(0)
	for i := range req.Markers {
		for _, t := range req.Markers[i].Topics {
			for _, partition := range t.Partitions {
				code, waits := l.writeMarker(&req.Markers[i], t.Topic, partition, id, at)
				if *w.codes[at] = int16(code); waits {
					w.waiting[at] = true
					w.left++
				}
				at++
			}
		}
	}
	if w.left == 0 {
		l.replyMarkers(w)
		return
	}
	if l.delayedMarkers == nil {
		l.delayedMarkers = map[uint64]*pendingMarkers{}
	}
	l.delayedMarkers[id] = w
	l.After(env.Key(env.TimerMarkers, id), markersWaitMs)
}

// writeMarker appends a marker to one partition, unless it is a duplicate. It reports whether the response must wait
// for the commit.
func (l *Leader) writeMarker(m *kmsg.WriteTxnMarkersRequestMarker, topic string, partition int32, id uint64,
	index int32) (code errcode.Code, waits bool) {
	rep, code := l.replica.ReplicaFor(topic, record.UUID{}, partition)
	if code == errcode.None {
		code = rep.CanAppend(-1)
	}
	// Markers may use part of the disk space that is reserved against client records.
	if code == errcode.None && l.logdir.Dirs[rep.Dir].Free < logdir.TransactionFloor {
		code = errcode.KafkaStorageError
	}
	if code == errcode.None && topic == config.GroupsTopic && (rep.Listener == nil || !rep.Listener.TakesMarkers()) {
		code = errcode.NotLeaderOrFollower // the group coordinator is still loading; the sender retries
	}
	if code == errcode.None && rep.Extending {
		code = errcode.NotLeaderOrFollower
	}
	if code != errcode.None {
		return code, false
	}
	if !l.Guard(rep, func() { code, waits = l.appendMarker(rep, m, id, index) }) {
		return errcode.KafkaStorageError, false
	}
	return code, waits
}

func (l *Leader) appendMarker(rep *replica.Replica, m *kmsg.WriteTxnMarkersRequestMarker, id uint64,
	index int32) (code errcode.Code, waits bool) {
	l.Seal(rep)
	if l.ignoresMarker(rep, record.ProducerID(m.ProducerID)) {
		// If a mirror rejoin holds the topic, this may be a retry of a marker that is not committed yet.
		t := l.Committed.Mirrored(rep.ID.Topic)
		return errcode.None, t != nil && t.Held && rep.Park(-1, rep.Ends.Log, id, index)
	}
	l.forgetSourceProducer(rep, record.ProducerID(m.ProducerID))
	marker := record.Marker{Commit: m.Committed, CoordinatorEpoch: m.CoordinatorEpoch}
	// A duplicate must also wait, because the original may be uncommitted. If it were lost after a successful response,
	// it would never be sent again.
	upTo := rep.Ends.Log
	closes := rep.Producers.Continues(record.ProducerID(m.ProducerID), m.ProducerEpoch)
	switch v := rep.Producers.CheckMarker(record.ProducerID(m.ProducerID), m.ProducerEpoch, marker,
		m.TransactionVersion >= 2); v.Kind {
	case producer.Append:
		b := record.NewMarker(record.ProducerID(m.ProducerID), m.ProducerEpoch, marker, l.Now.Wall)
		l.replica.AppendTo(rep, &b)
		upTo = b.NextOffset()
		if rep.Listener != nil {
			rep.Listener.OnMarker(&b, m.Committed)
		}
		l.transactionEnded(rep, coordinator.Producer{ID: b.ProducerID, Epoch: b.ProducerEpoch},
			m.TransactionVersion >= 2)
	case producer.Duplicate:
	default:
		return v.Code, false
	}
	return errcode.None, l.parkMarker(rep, m, closes, upTo, id, index)
}

// markerAcked records the result of one marker.
func (l *Leader) markerAcked(id uint64, index int32, code errcode.Code) {
	w, ok := l.delayedMarkers[id]
	if !ok {
		return // the request has timed out
	}
	w.waiting[index] = false
	*w.codes[index] = int16(code)
	if w.left--; w.left == 0 {
		l.finishMarkers(id, w)
	}
}

// MarkersTimedOut returns REQUEST_TIMED_OUT for the uncommitted markers. They remain in the log.
func (l *Leader) MarkersTimedOut(id uint64) {
	w, ok := l.delayedMarkers[id]
	if !ok {
		return
	}
	for i, waiting := range w.waiting {
		if waiting {
			*w.codes[i] = int16(errcode.RequestTimedOut)
		}
	}
	l.finishMarkers(id, w)
}

func (l *Leader) finishMarkers(id uint64, w *pendingMarkers) {
	delete(l.delayedMarkers, id)
	l.slowMarkers.finish(id, w.waiting)
	l.Timers.Cancel(env.Key(env.TimerMarkers, id))
	l.replyMarkers(w)
}

func (l *Leader) replyMarkers(w *pendingMarkers) {
	l.Reply(contract.Reply{Conn: w.conn, Correlation: w.correlation, Key: api.WriteTxnMarkers, Body: w.response})
}
