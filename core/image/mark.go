package image

import (
	"slices"

	"odradek/core/record"
)

// Mark identifies a committed position in one history of the metadata log. A service stores a mark outside the cluster,
// to notice later that the cluster was restored, or is a clone.
type Mark struct {
	End   record.Offset     `json:"end"`
	Epoch record.Epoch      `json:"epoch"`
	Began record.UnixMillis `json:"began,omitempty"` // the timestamp of the epoch's first batch, or 0 if it is unknown
}

// Mark returns the mark of a position in the log.
func (l *Lineage) Mark(at At) Mark {
	return Mark{End: at.Offset + 1, Epoch: at.Epoch, Began: l.began(at.Epoch)}
}

// Lacks reports whether a log that is committed up to end cannot be the continuation of the log that made a mark.
func (l *Lineage) Lacks(m Mark, end record.Offset) bool {
	if m.End > end {
		return true
	}
	for _, s := range slices.Backward(l.Epochs) {
		if s.From < m.End {
			began := l.began(m.Epoch)
			return s.Epoch != m.Epoch || min(began, m.Began) > 0 && began != m.Began
		}
	}
	return false // the mark is older than the lineage
}

// began returns the timestamp of an epoch's first batch, or 0. The first span may begin in the middle of its epoch.
func (l *Lineage) began(epoch record.Epoch) record.UnixMillis {
	i := slices.IndexFunc(l.Epochs, func(s EpochSpan) bool { return s.Epoch == epoch })
	if i < 0 || i == 0 && l.Epochs[0].From > 0 {
		return 0
	}
	return l.Epochs[i].First
}
