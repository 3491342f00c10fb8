package leader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// A coordinator repeats a marker that was not committed within markersWaitMs. If replication always
// takes longer, as on a slow link, no repetition is committed in time either. The leader therefore
// remembers where the first attempt ended, and acknowledges a repetition once that is committed.

// slowMarkersMax bounds the markers that are remembered and never repeated.
const slowMarkersMax = 10_000

// slowMarkers holds the end offsets of markers that have not been acknowledged.
type slowMarkers struct {
	ends    map[markerKey]record.Offset // of the first attempt
	pending map[uint64][]parkedMarker   // by request
}

// markerKey is the same for a marker and its repetitions within one leadership.
type markerKey struct {
	partition        stream.ID
	leaderEpoch      record.Epoch
	producer         int64
	epoch            int16
	coordinatorEpoch int32
	commit           bool
}

type parkedMarker struct {
	key   markerKey
	index int32 // in the request
}

// parkMarker reports whether the acknowledgement of a marker must wait until the log is committed
// up to end. closes is set if the marker has ended an open transaction, and so is no repetition.
func (l *Leader) parkMarker(rep *replica.Replica, m *kmsg.WriteTxnMarkersRequestMarker, closes bool,
	end record.Offset, request uint64, index int32) bool {
	s := &l.slowMarkers
	key := markerKey{rep.ID, rep.Assigned().LeaderEpoch, m.ProducerID, m.ProducerEpoch, m.CoordinatorEpoch, m.Committed}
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
	} else if len(s.ends) >= slowMarkersMax {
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
