package leader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// A coordinator retries a marker that was not committed within markersWaitMs. If replication always takes longer, as on
// a slow link, no retry is committed in time either. The leader therefore records the end offset of the first attempt,
// and acknowledges a retry once that offset is committed.

// slowMarkersMax limits the recorded end offsets, because some markers are never retried.
const slowMarkersMax = 10_000

// slowMarkers holds the end offsets of markers that have not been acknowledged.
type slowMarkers struct {
	ends    map[markerKey]record.Offset // the end offset of each marker's first attempt
	pending map[uint64][]parkedMarker   // by request
}

// markerKey identifies a marker and its retries within one leader epoch.
type markerKey struct {
	partition        stream.ID
	leaderEpoch      record.Epoch
	producer         int64
	epoch            int16
	coordinatorEpoch int32
	commit           bool
	version          int8 // of the transaction protocol, which decides whether the marker is a duplicate
}

type parkedMarker struct {
	key   markerKey
	index int32 // in the request
}

// parkMarker reports whether the acknowledgement of a marker must wait until the log is committed up to end. closes is
// set if the marker has ended an open transaction, which means that it is not a retry.
func (l *Leader) parkMarker(rep *replica.Replica, m *kmsg.WriteTxnMarkersRequestMarker, closes bool,
	end record.Offset, request uint64, index int32) bool {
	s := &l.slowMarkers
	key := markerKey{rep.ID, rep.Assigned().LeaderEpoch, m.ProducerID, m.ProducerEpoch, m.CoordinatorEpoch, m.Committed,
		m.TransactionVersion}
	first, repeated := s.ends[key]
	if !repeated || closes {
		first = end
	}
	if first < end && rep.HighWatermark() >= first || !rep.Park(-1, end, request, index) {
		delete(s.ends, key)
		return false
	}
	if s.ends == nil {
		s.ends, s.pending = map[markerKey]record.Offset{}, map[uint64][]parkedMarker{}
	} else if len(s.ends) >= l.Config.Limits.Of(slowMarkersMax) {
		clear(s.ends)
	}
	s.ends[key], s.pending[request] = first, append(s.pending[request], parkedMarker{key, index})
	return true
}

// finish forgets the markers of a completed request, except for those that have timed out.
func (s *slowMarkers) finish(request uint64, waiting []bool) {
	for _, m := range s.pending[request] {
		if !waiting[m.index] {
			delete(s.ends, m.key)
		}
	}
	delete(s.pending, request)
}
