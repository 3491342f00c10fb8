package fetcher

import (
	"cmp"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/stream"
)

// A replica that is out of sync and far behind uses a separate catch-up fetcher. The regular fetcher sends its next
// fetch only when the previous response is durable, so large responses would delay acknowledgements. A replica returns
// to the regular fetcher before the fetch that adds it to the ISR, so no producer ever waits for the catch-up fetcher.
// Catch-up fetches list only a few partitions and use no session.

const (
	// maxCatchUpPartitions limits the partitions that are copied from one leader at a time. Some then finish early and
	// their old replicas can be deleted, instead of all finishing late.
	maxCatchUpPartitions = 10
	// catchUpWaitMs limits the wait of a catch-up fetch, because other partitions may be added in the meantime.
	catchUpWaitMs = 100
	// unknownLag is the lag of a partition that has received no response yet.
	unknownLag record.Offset = -1
)

// Throttle is the current fetch allowance of the throttled replicas.
type Throttle struct {
	Holds func(stream.ID) bool // reports whether a replica is throttled; may be nil
	Bytes int64                // the total allowance; 0 means that they must wait
}

// Progress records the leader's high watermark and the size of a response. A partition that remains behind is
// transferred to the catch-up fetcher. Its grace period grows each time it returns, so that it eventually joins the ISR
// even after long waits.
func (s *Fetchers) Progress(at Position, committed record.Offset, bytes int64) {
	p := s.partitions[at.ID]
	if p == nil {
		return
	}
	p.lag, p.lagErrors = max(committed-at.End, 0), 0
	if p.setbacks++; bytes == 0 || at.End != p.endAfterResponse {
		p.setbacks = 0
	}
	p.endAfterResponse = at.End
	if p.fetcher.CatchingUp {
		p.answers.recordResponse(at, committed, bytes)
		s.Count(at)
		return
	}
	if at.InSync || p.lag == 0 || bytes == 0 {
		return
	}
	if p.laggingResponses++; p.laggingResponses > p.maxLaggingResponses {
		s.transfer(at, true)
	}
}

// CatchesUp reports whether a partition uses a catch-up fetcher.
func (s *Fetchers) CatchesUp(id stream.ID) bool {
	p := s.partitions[id]
	return p != nil && p.fetcher.CatchingUp
}

// transfer switches a partition between the regular and the catch-up fetcher of its leader and directory.
func (s *Fetchers) transfer(at Position, catchingUp bool) {
	old := s.partitions[at.ID]
	p := s.join(old.fetcher.withRole(catchingUp, old.index), at.ID)
	p.index = old.index
	p.lag, p.maxLaggingResponses = old.lag, old.maxLaggingResponses
	if !catchingUp {
		p.maxLaggingResponses = min(2*p.maxLaggingResponses+4, 1<<20)
	}
	s.Advance(at)
}

// CatchUp starts a catch-up fetch and returns its request, or nil if there is nothing to fetch now. The result held
// reports that some partitions are waiting for the throttle. If there is no request, the caller must then call Hold.
func (s *Fetchers) CatchUp(f *Fetcher, by *Broker, position func(stream.ID) Position,
	throttle Throttle) (req *kmsg.FetchRequest, held bool) {
	var chosen []stream.ID
	f.dropWithdrawn()
	for _, id := range slices.Clone(f.changed) {
		switch at := position(id); {
		case at.InSync || s.partitions[id].lag == 0:
			s.transfer(at, false)
		case throttle.Bytes == 0 && throttle.holds(id):
			held = true
		default:
			chosen = append(chosen, id)
		}
	}
	most := by.Limits.Of(maxCatchUpPartitions)
	if chosen = s.nextToCatchUp(chosen, throttle, most); len(chosen) > 0 || !held {
		s.leaveQueue(f)
	}
	if len(chosen) == 0 {
		return nil, held
	}
	// Only the first partition with records gets a batch that exceeds its size limit.
	slices.SortStableFunc(chosen, s.bySetbacks)
	f.fetching, f.Granted = true, 0
	req = by.request()
	req.SessionEpoch, req.MaxWaitMillis = api.FinalSessionEpoch, min(req.MaxWaitMillis, catchUpWaitMs)
	partitionCount := int64(min(len(chosen), most))
	for _, id := range chosen {
		maxBytes := max(int64(by.Config.MaxBytes), int64(req.MaxBytes)/partitionCount)
		if throttle.holds(id) {
			maxBytes = min(maxBytes, max(throttle.Bytes/int64(len(chosen)), 1))
			f.Granted += maxBytes
		}
		s.addPartition(req, position(id), int32(maxBytes))
	}
	f.dropWithdrawn()
	f.changed = slices.DeleteFunc(f.changed, func(id stream.ID) bool { return !s.partitions[id].changed })
	return req, held
}

func (t *Throttle) holds(id stream.ID) bool { return t.Holds != nil && t.Holds(id) }

// nextToCatchUp selects the partitions whose lag is unknown, followed by those with the smallest lag. It selects only
// as many throttled partitions as the allowance needs. Each additional partition is another file to write and sync,
// which affects producers more than the bytes do.
func (s *Fetchers) nextToCatchUp(ids []stream.ID, throttle Throttle, most int) []stream.ID {
	byLag := func(a, b stream.ID) int {
		return cmp.Or(cmp.Compare(s.partitions[a].lag, s.partitions[b].lag), a.Compare(b))
	}
	slices.SortFunc(ids, byLag)
	// A partition that makes no progress is sorted last. Otherwise it would use up the throttle's whole allowance.
	// Several such partitions take turns.
	slices.SortStableFunc(ids, s.bySetbacks)
	allowance := throttle.Bytes
	ids = slices.DeleteFunc(ids, func(id stream.ID) bool {
		if !throttle.holds(id) {
			return false
		}
		if allowance <= 0 {
			return true
		}
		allowance -= s.partitions[id].remainingBytes()
		return false
	})
	slices.SortFunc(ids, byLag)
	unknown := 0
	for unknown < len(ids) && s.partitions[ids[unknown]].lag == unknownLag {
		unknown++
	}
	return ids[:min(len(ids), unknown+most, partitionsPerFetch)]
}

func (s *Fetchers) bySetbacks(a, b stream.ID) int {
	return cmp.Compare(s.partitions[a].setbacks, s.partitions[b].setbacks)
}

// remainingBytes estimates the bytes that remain to be copied. It returns 0 if the last response was empty.
func (p *partition) remainingBytes() int64 {
	return min(max(int64(p.lag), 0), math.MaxInt32) * p.answers.perOffset
}
