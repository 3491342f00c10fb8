package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

// The marker was in the first truncated offset, so the leader will send it again.
func TestTruncationReopensTheTransactionOfALostMarker(t *testing.T) {
	m := newMarkerLog(t, "d1 c1 plain")
	m.corrupt(1, flipByte(75))
	m.restart()
	m.truncate(1)
	plain := build(spec{base: 1, n: 1, pid: -1, epoch: 1})
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid("a"), Batch: plain}})
	if ev := m.truncate(2); ev.Opened == nil || len(ev.Opened.Producers) != 1 || !ev.Opened.Producers[0].Open {
		t.Errorf("%s, want an open transaction", printEvent(&ev))
	}
}

// The headers of both corrupt batches are intact, and together they fill the lost range.
func TestMarkerBehindACorruptBatchKeepsItsOutcome(t *testing.T) {
	m := newMarkerLog(t, "d1 plain c1 plain")
	m.corrupt(1, flipByte(record.HeaderSize+10))
	m.corrupt(2, flipByte(75))
	m.expectAfterRestarts(".xx.")
}
