package quorum

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A voter that was restored from a disk snapshot looks as if it had crashed, but may have forgotten a later epoch. Its
// fetches could then give a deposed leader, which has been paused, a majority. Before its first fetch, a voter
// therefore asks the other voters for their epochs (design record 36).

// epochCheck is the state of that check, which runs once in each process.
type epochCheck struct {
	until   int64          // when the voter stops waiting for responses; 0 before the check has begun
	pending []kmsg.Request // the requests that have no response yet
}

// awaitsEpochs begins the check if necessary, and reports whether a follower must not fetch yet. The wait ends with the
// last response or failure, or after half a fetch timeout, because the quorum must work without any one voter.
func (q *Quorum) awaitsEpochs(now int64, f *Facts) bool {
	c := &q.epochCheck
	if c.until == 0 && q.voter && q.stored < q.version {
		q.pull.retry = never // no request can leave before Stored, so the wait must not begin yet
		return true
	}
	if c.until == 0 {
		c.until = now + q.cfg.FetchMs*1_000_000/2
		voters, _ := q.discoveryTargets()
		for _, v := range voters {
			if q.voter && v.To != q.leader {
				c.pending = append(c.pending, q.discoverLeader([]Call{v}, f))
			}
		}
	}
	if len(c.pending) == 0 || now >= c.until {
		return false
	}
	q.pull.retry = c.until
	return true
}

// endEpochRequest reports whether a completed request belongs to the check.
func (q *Quorum) endEpochRequest(req kmsg.Request) bool {
	c := &q.epochCheck
	i := slices.Index(c.pending, req)
	if i < 0 {
		return false
	}
	c.pending = slices.Delete(c.pending, i, i+1)
	if q.pull.retry == c.until {
		q.pull.retry = 0
	}
	return true
}
