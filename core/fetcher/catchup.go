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

// A replica that is not in sync and far behind catches up by a fetcher of its own: the next fetch
// of those in sync leaves when all of the last one is durable, and acknowledgements wait for it.
// It goes over to the other fetcher before it makes the claim that brings it into the ISR, so
// nobody ever waits for this one. These fetches have no session: each names a few partitions.

const (
	// catchUpMost is how many partitions are copied from a leader at a time: some end soon, and
	// their former replicas can go, where else all would end late.
	catchUpMost = 10
	// catchUpWaitMs bounds the wait of such a fetch: other partitions may have come meanwhile.
	catchUpWaitMs = 100
	// unknownRest is the rest of a partition that has had no answer.
	unknownRest record.Offset = -1
)

// Throttle says what throttled replicas may fetch now.
type Throttle struct {
	Holds func(stream.ID) bool // nil: for none
	Bytes int64                // all of them together; 0: they wait
}

// Progress enters an answer: the leader has committed so far, and it brought so many bytes. A
// partition that answers leave behind goes over to the fetcher of those that catch up. Each time it
// comes back it is given longer, so that it comes to be in sync even where it has waited for long.
func (s *Fetchers) Progress(at Position, committed record.Offset, bytes int64) {
	p := s.partitions[at.ID]
	if p == nil {
		return
	}
	p.rest, p.refusals = max(committed-at.End, 0), 0
	p.stuck, p.answeredAt = bytes > 0 && at.End == p.answeredAt, at.End
	if p.by.CatchingUp {
		p.answers.enter(at, committed, bytes)
		s.Count(at)
		return
	}
	if at.InSync || p.rest == 0 || bytes == 0 {
		return
	}
	if p.behind++; p.behind > p.grace {
		s.transfer(at, true)
	}
}

// CatchesUp reports whether a partition is with a fetcher of those that do.
func (s *Fetchers) CatchesUp(id stream.ID) bool {
	p := s.partitions[id]
	return p != nil && p.by.CatchingUp
}

// transfer gives a partition to the other fetcher of its leader and directory.
func (s *Fetchers) transfer(at Position, catchingUp bool) {
	old := s.partitions[at.ID]
	p := s.join(Key{old.by.Leader, old.by.Dir, catchingUp}, at.ID)
	p.rest, p.grace = old.rest, old.grace
	if !catchingUp {
		p.grace = min(2*p.grace+4, 1<<20)
	}
	s.Advance(at)
}

// CatchUp begins a fetch of partitions that catch up, and returns its request; nil if none is to be
// asked for now. held: some wait for the throttle, and Hold must follow if nothing is fetched.
func (s *Fetchers) CatchUp(f *Fetcher, by *Broker, position func(stream.ID) Position,
	throttle Throttle) (req *kmsg.FetchRequest, held bool) {
	var chosen []stream.ID
	f.dropWithdrawn()
	for _, id := range slices.Clone(f.changed) {
		switch at := position(id); {
		case at.InSync || s.partitions[id].rest == 0:
			s.transfer(at, false)
		case throttle.Bytes == 0 && throttle.holds(id):
			held = true
		default:
			chosen = append(chosen, id)
		}
	}
	if chosen = s.nextToCopy(chosen, throttle); len(chosen) > 0 || !held {
		s.leaveLine(f)
	}
	if len(chosen) == 0 {
		return nil, held
	}
	f.fetching, f.Granted = true, 0
	req = by.request()
	req.SessionEpoch, req.MaxWaitMillis = api.FinalSessionEpoch, min(req.MaxWaitMillis, catchUpWaitMs)
	share := int64(min(len(chosen), catchUpMost))
	for _, id := range chosen {
		most := max(int64(by.Config.MaxBytes), int64(req.MaxBytes)/share)
		if throttle.holds(id) {
			most = min(most, max(throttle.Bytes/int64(len(chosen)), 1))
			f.Granted += most
		}
		s.name(req, position(id), int32(most))
	}
	f.dropWithdrawn()
	f.changed = slices.DeleteFunc(f.changed, func(id stream.ID) bool { return !s.partitions[id].changed })
	return req, held
}

func (t *Throttle) holds(id stream.ID) bool { return t.Holds != nil && t.Holds(id) }

// nextToCopy picks those with the smallest rest, and before them those whose rest is not known yet.
// Of the throttled ones it takes no more than fill the portion: each further one is a file to be
// found, written and synced, and producers feel that more than the bytes.
func (s *Fetchers) nextToCopy(ids []stream.ID, throttle Throttle) []stream.ID {
	byRest := func(a, b stream.ID) int {
		return cmp.Or(cmp.Compare(s.partitions[a].rest, s.partitions[b].rest), a.Compare(b))
	}
	slices.SortFunc(ids, byRest)
	// A partition that makes no progress goes last, or it would get every portion of the throttle.
	stuck := func(id stream.ID) bool { return s.partitions[id].stuck && throttle.holds(id) }
	last := slices.DeleteFunc(slices.Clone(ids), func(id stream.ID) bool { return !stuck(id) })
	ids = append(slices.DeleteFunc(ids, stuck), last...)
	left := throttle.Bytes
	ids = slices.DeleteFunc(ids, func(id stream.ID) bool {
		if !throttle.holds(id) {
			return false
		}
		if left <= 0 {
			return true
		}
		left -= s.partitions[id].restBytes()
		return false
	})
	slices.SortFunc(ids, byRest)
	unknown := 0
	for unknown < len(ids) && s.partitions[ids[unknown]].rest == unknownRest {
		unknown++
	}
	return ids[:min(len(ids), unknown+catchUpMost, partitionsPerFetch)]
}

// restBytes estimates how much is still to be copied; 0 if the last answer has brought nothing.
func (p *partition) restBytes() int64 {
	return min(max(int64(p.rest), 0), math.MaxInt32) * p.answers.perOffset
}
