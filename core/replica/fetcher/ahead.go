package fetcher

import (
	"odradek/core/record"
	"odradek/core/stream"
)

// A replica that is catching up pipelines its fetches: it receives one response while it writes the previous one and
// syncs earlier ones. Such a fetch offset is not durable, so the leader must not treat it as an acknowledgement. That
// is guaranteed if the offset is below a high watermark that this leader has sent. The high watermark never decreases
// within a leader epoch, and a fetch below it can neither join the ISR nor commit records. The same is true of Kafka
// leaders.
//
// The replica therefore does not need a sync after each response. This matters because acknowledgements in the same log
// directory have to wait for any group commit that includes such a sync.

const (
	// maxUnwritten is the number of responses that may still be unwritten when the next fetch is sent.
	maxUnwritten = 1
	// syncStep is the number of fetched bytes after which a sync is requested.
	syncStep = 4 << 20
	// maxUnsynced is the number of syncs that may be in progress when the next fetch is sent.
	maxUnsynced = 4
)

// recentResponses tracks the recent fetch responses of a partition.
type recentResponses struct {
	generation stream.Generation // another generation may have another leader
	committed  record.Offset
	ends       [maxUnwritten + 1]record.Offset // the log end after each response, newest first
	syncs      [maxUnsynced + 1]record.Offset  // the log end at each requested sync
	bytes      int64                           // the bytes since the last requested sync
	perOffset  int64                           // the bytes per offset in the last response
}

func (a *recentResponses) recordResponse(at Position, committed record.Offset, bytes int64) {
	if a.generation != at.Generation {
		*a = recentResponses{generation: at.Generation}
	}
	offsets := max(int64(at.End-a.ends[0]), 1) // an overestimate for the first response, which is harmless
	a.perOffset = (bytes + offsets - 1) / offsets
	if a.committed = committed; at.End != a.ends[0] {
		copy(a.ends[1:], a.ends[:])
		a.ends[0] = at.End
	}
}

// SyncsNow reports whether to sync a partition now. The caller has just passed a response of this size to Progress.
func (s *Fetchers) SyncsNow(at Position, bytes int64) bool {
	p := s.partitions[at.ID]
	if p == nil {
		return true
	}
	a := &p.answers
	if a.bytes += bytes; a.bytes < s.Limits.Bytes(syncStep) && p.cannotAffectCommits(at) {
		return false
	}
	copy(a.syncs[1:], a.syncs[:])
	a.syncs[0], a.bytes = at.End, 0
	s.Count(at)
	return true
}

// fetchesAhead reports whether a partition may be fetched before all of its log is durable.
func (p *partition) fetchesAhead(at Position) bool {
	a := &p.answers
	return p.cannotAffectCommits(at) && at.Written >= a.ends[maxUnwritten] && at.Counted >= a.syncs[maxUnsynced]
}

// cannotAffectCommits reports whether a fetch from the log end can affect neither the ISR nor the high watermark.
func (p *partition) cannotAffectCommits(at Position) bool {
	a := &p.answers
	return p.fetcher.CatchingUp && !at.InSync && a.generation == at.Generation && at.End < a.committed
}
