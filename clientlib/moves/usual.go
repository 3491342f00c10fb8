package moves

import (
	"context"
	"time"
)

// LeastUsualThrottle is the throttle of a change for which nobody has named one, where producers
// write nothing to what moves.
const LeastUsualThrottle = 10 << 20

// writeSample is between the two looks that tell how much they write.
const writeSample = time.Second

// UsualThrottle is the throttle of a change for which nobody has named one. Copies at full speed
// would make acknowledgements wait for disks and processors.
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
	// A copy that is no faster than its producers never ends. A sample is short, so there is a margin.
	return LeastUsualThrottle + (2*c.written(s))>>20<<20, nil
}

// chosenThrottle is a rate that somebody has chosen before, for moves that go on or for the whole
// cluster; 0: there is none.
func (s *Survey) chosenThrottle() int64 {
	if rate := s.Throttled(); rate > 0 && !s.UnderWay().Empty() {
		return rate
	}
	for i := range s.Brokers {
		for _, key := range []string{followerRate, leaderRate} {
			if own, _ := s.Brokers[i].set(key); !own && s.Brokers[i].rate(key) > 0 {
				return s.Brokers[i].rate(key)
			}
		}
	}
	return 0
}

// written is how many bytes a second the busiest broker has to send or take, just for the copies of
// a change to keep up with producers.
func (c *Change) written(s *Survey) (most int64) {
	sends, takes := map[int32]int64{}, map[int32]int64{}
	count := func(of map[int32]int64, broker int32, tp partition) {
		of[broker] += s.rates[tp]
		most = max(most, of[broker])
	}
	for _, r := range c.copies(s).copies {
		for _, id := range r.Adding {
			count(takes, id, r.TopicPartition)
			if p := s.parts[r.TopicPartition]; p != nil {
				count(sends, p.Leader, r.TopicPartition)
			}
		}
	}
	for i := range c.Dirs {
		count(takes, c.Dirs[i].Broker, replicaOf(&c.Dirs[i]).partition)
	}
	return most
}
