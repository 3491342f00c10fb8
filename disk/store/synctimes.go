package store

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// FirstSyncBound is the upper bound of the first bucket of SyncTimes. Each further bucket doubles it.
const FirstSyncBound = 125 * time.Microsecond

const syncBuckets = 19

// SyncTimes is a histogram of the durations of a log directory's group commits and journal commits. Its last bucket
// has no upper bound.
type SyncTimes struct {
	Counts [syncBuckets]int64
	Sum    time.Duration
}

type syncTimes struct {
	counts [syncBuckets]atomic.Int64
	sum    atomic.Int64
}

func (t *syncTimes) observe(took time.Duration) {
	t.counts[min(bits.Len64(uint64((took-1)/FirstSyncBound)), syncBuckets-1)].Add(1)
	t.sum.Add(int64(took))
}

func (t *syncTimes) addTo(out *SyncTimes) {
	for i := range t.counts {
		out.Counts[i] += t.counts[i].Load()
	}
	out.Sum += time.Duration(t.sum.Load())
}

// SyncTimes returns a histogram for each log directory. The first includes the metadata log.
func (s *Store) SyncTimes() []SyncTimes {
	out := make([]SyncTimes, len(s.dirs))
	for i, l := range s.dirs {
		l.syncTimes.addTo(&out[i])
	}
	if s.metadata != s.dirs[0] {
		s.metadata.syncTimes.addTo(&out[0])
	}
	return out
}
