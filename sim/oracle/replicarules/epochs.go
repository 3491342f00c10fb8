package replicarules

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// epochs lists where each leader epoch starts in a log (KIP-101). It may lack epochs without records, and those below
// the log start offset.
type epochs []stream.EpochStart

func (e *epochs) append(b *record.Batch) {
	e.cut(b.BaseOffset)
	if e.last(b.BaseOffset) != b.LeaderEpoch {
		*e = append(*e, stream.EpochStart{Epoch: b.LeaderEpoch, Start: b.BaseOffset})
	}
}

func (e *epochs) cut(end record.Offset) {
	*e = slices.DeleteFunc(*e, func(s stream.EpochStart) bool { return s.Start >= end })
}

// truncated applies the result of a truncation. One that has found corruption has changed nothing.
func (e *epochs) truncated(log *contract.Opened) {
	switch {
	case len(log.Lost) > 0:
	case log.LogStart >= log.LogEnd:
		*e = nil
	default:
		e.cut(log.LogEnd)
	}
}

// last returns the epoch of the last record below an offset, or NoEpoch.
func (e *epochs) last(end record.Offset) record.Epoch {
	for _, s := range slices.Backward(*e) {
		if s.Start < end {
			return s.Epoch
		}
	}
	return record.NoEpoch
}

// end returns where the records of an epoch and of all earlier ones end.
func (e *epochs) end(epoch record.Epoch, logEnd record.Offset) record.Offset {
	for _, s := range *e {
		if s.Epoch > epoch {
			return min(s.Start, logEnd)
		}
	}
	return logEnd
}
