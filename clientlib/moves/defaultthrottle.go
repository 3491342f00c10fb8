package moves

import (
	"context"
	"time"
)

// LeastUsualThrottle is the default throttle if no producer writes to the moving partitions.
const LeastUsualThrottle = 10 << 20

// writeSample is the interval over which write rates are measured.
const writeSample = time.Second

// UsualThrottle returns the default throttle for a change. Unthrottled copies would compete with produce requests for
// disk and CPU, and delay their acknowledgements.
func (m *Mover) UsualThrottle(ctx context.Context, s *Survey, c *Change) (int64, error) {
	if rate := s.chosenThrottle(); rate > 0 {
		return rate, nil
	}
	if s.rates == nil && (c.Copied() > 0 || len(c.Joined) > 0) {
		busy, err := m.LookBusy(ctx, writeSample)
		if err != nil {
			return 0, err
		}
		s.rates = busy.rates
	}
	// A copy must be faster than the producers, or it never completes. The factor 2 allows for the short sample.
	return LeastUsualThrottle + (2*c.peakWriteRate(s))>>20<<20, nil
}

// chosenThrottle returns a rate that was set earlier, for moves in progress or for the whole cluster. It returns 0 if
// there is none.
func (s *Survey) chosenThrottle() int64 {
	if rate := s.Throttled(); rate > 0 && !s.UnderWay().Empty() {
		return rate
	}
	for i := range s.Brokers {
		for _, key := range []string{followerRate, leaderRate} {
			if own, _ := s.Brokers[i].hasRate(key); !own && s.Brokers[i].rate(key) > 0 {
				return s.Brokers[i].rate(key)
			}
		}
	}
	return 0
}

// peakWriteRate returns the bytes per second that the busiest broker must send or receive for the copies just to keep
// up with producers.
func (c *Change) peakWriteRate(s *Survey) (peak int64) {
	sends, receives := map[int32]int64{}, map[int32]int64{}
	count := func(of map[int32]int64, broker int32, tp partition) {
		of[broker] += s.rates[tp]
		peak = max(peak, of[broker])
	}
	for _, r := range c.copies(s).copies {
		for _, id := range r.Adding {
			count(receives, id, r.TopicPartition)
			if p := s.parts[r.TopicPartition]; p != nil {
				count(sends, p.Leader, r.TopicPartition)
			}
		}
	}
	for i := range c.Dirs {
		count(receives, c.Dirs[i].Broker, replicaOf(&c.Dirs[i]).partition)
	}
	return peak
}
