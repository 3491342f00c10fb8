package fetcher

import (
	"odradek/core/record"
	"odradek/core/stream"
)

// A replica that catches up fetches ahead of its disk: one answer comes while the last is written
// and those before are synced. Such a fetch offset is not durable, so it must claim nothing. It does
// not if it lies below a high watermark that this leader has told: watermarks do not fall in a
// leader epoch, and from below one nobody joins the ISR or commits anything. That holds for leaders
// of Kafka's, too.
//
// So it needs no sync for each answer either. Acknowledgements of the directory wait for a round that
// syncs a copy, and few rounds should.

const (
	// unwrittenMost is how many answers may wait in memory when the next is asked for.
	unwrittenMost = 1
	// syncStep is how many bytes answers bring before their sync is asked for.
	syncStep = 4 << 20
	// unsyncedMost is how many such syncs may be under way when the next answer is asked for.
	unsyncedMost = 4
)

// answers is what the last ones have told and brought a partition.
type answers struct {
	generation stream.Generation // another one may have another leader
	committed  record.Offset
	ends       [unwrittenMost + 1]record.Offset // of the log after each, the latest first
	syncs      [unsyncedMost + 1]record.Offset  // and after each whose sync was asked for
	bytes      int64                            // since the last of those
	perOffset  int64                            // bytes, in the last answer
}

func (a *answers) enter(at Position, committed record.Offset, bytes int64) {
	if a.generation != at.Generation {
		*a = answers{generation: at.Generation}
	}
	offsets := max(int64(at.End-a.ends[0]), 1) // too many in the first one: then others are asked for, too
	a.perOffset = (bytes + offsets - 1) / offsets
	if a.committed = committed; at.End != a.ends[0] {
		copy(a.ends[1:], a.ends[:])
		a.ends[0] = at.End
	}
}

// SyncsNow reports whether what a partition was given is to be synced now. An answer of so many bytes
// was just entered by Progress.
func (s *Fetchers) SyncsNow(at Position, bytes int64) bool {
	p := s.partitions[at.ID]
	if p == nil {
		return true
	}
	a := &p.answers
	if a.bytes += bytes; a.bytes < syncStep && p.claimsNothing(at) {
		return false
	}
	copy(a.syncs[1:], a.syncs[:])
	a.syncs[0], a.bytes = at.End, 0
	s.Count(at)
	return true
}

// fetchesAhead reports whether a partition may be asked for though not all of its log counts.
func (p *partition) fetchesAhead(at Position) bool {
	a := &p.answers
	return p.claimsNothing(at) && at.Written >= a.ends[unwrittenMost] && at.Counted >= a.syncs[unsyncedMost]
}

// claimsNothing reports whether no leader acts on a fetch from the end of the log.
func (p *partition) claimsNothing(at Position) bool {
	a := &p.answers
	return p.by.CatchingUp && !at.InSync && a.generation == at.Generation && at.End < a.committed
}
