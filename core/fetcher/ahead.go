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

const (
	// unwrittenMost is how many answers may wait in memory when the next is asked for.
	unwrittenMost = 1
	// unsyncedMost is how many may not count yet. Acknowledgements of the directory wait for the
	// round that syncs them.
	unsyncedMost = 4
)

// answers is what the last ones have told and brought a partition.
type answers struct {
	generation stream.Generation // another one may have another leader
	committed  record.Offset
	ends       [unsyncedMost + 1]record.Offset // of the log after each, the latest first
}

func (a *answers) enter(at Position, committed record.Offset) {
	if a.generation != at.Generation {
		*a = answers{generation: at.Generation}
	}
	if a.committed = committed; at.End != a.ends[0] {
		copy(a.ends[1:], a.ends[:])
		a.ends[0] = at.End
	}
}

// fetchesAhead reports whether a partition may be asked for though not all of its log counts.
func (p *partition) fetchesAhead(at Position) bool {
	a := &p.answers
	return p.by.CatchingUp && !at.InSync && a.generation == at.Generation && at.End < a.committed &&
		at.Written >= a.ends[unwrittenMost] && at.Counted >= a.ends[unsyncedMost]
}
