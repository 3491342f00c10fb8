package lag

import (
	"time"

	"odradek/clientlib"
)

// maxSamples is the number of end offsets kept for each partition, which covers 15 minutes.
const maxSamples = 60

// endSample is the end offset of a log at one time.
type endSample struct {
	at  time.Time
	end int64
}

// history holds the recent end offsets of each partition, oldest first.
type history map[clientlib.TopicPartition][]endSample

// add records end offsets, and drops partitions that are no longer sampled.
func (h history) add(now time.Time, ends []clientlib.ListedOffset) {
	for _, e := range ends {
		list := append(h[e.TopicPartition], endSample{now, e.Offset})
		if n := len(list); n > 1 && list[n-2].end > e.Offset { // the log was truncated or recreated
			list = list[n-1:]
		}
		h[e.TopicPartition] = list[max(len(list)-maxSamples, 0):]
	}
	for tp, list := range h { // any order: independent
		if now.Sub(list[len(list)-1].at) > maxSamples*Every {
			delete(h, tp)
		}
	}
}

// lag computes the lag of a committed offset. It estimates when the record at that offset was written by interpolating
// linearly between two samples. If the record predates the first sample, Seconds is a lower bound and Longer is set.
func (h history) lag(now time.Time, o *clientlib.CommitOffset) Partition {
	p := Partition{TopicPartition: o.TopicPartition, Offset: o.Offset, End: -1, Lag: -1, Seconds: -1}
	list := h[o.TopicPartition]
	if len(list) == 0 || !list[len(list)-1].at.Equal(now) {
		return p
	}
	p.End = list[len(list)-1].end
	p.Lag = max(p.End-o.Offset, 0)
	p.Seconds = 0
	if p.Lag == 0 {
		return p
	}
	for i, s := range list {
		if s.end <= o.Offset {
			continue
		}
		written := s.at
		if p.Longer = i == 0; !p.Longer {
			before := list[i-1]
			share := float64(o.Offset-before.end) / float64(s.end-before.end)
			written = before.at.Add(time.Duration(share * float64(s.at.Sub(before.at))))
		}
		p.Seconds = now.Sub(written).Seconds()
		break
	}
	return p
}
