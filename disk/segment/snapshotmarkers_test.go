package segment

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
)

// writeKey appends a record with the only key of these tests. A producer ID above 0 makes it transactional.
func (w *cleanLog) writeKey(t *testing.T, pid record.ProducerID) {
	spec := record.PlainSpec(0)
	if pid > 0 {
		spec.Attributes |= record.AttrTransactional
		spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = pid, 0, w.seq[pid]
		w.seq[pid]++
	}
	var builder record.Builder
	builder.Reset(spec)
	builder.Append(w.now, []byte("key"), []byte("value"), nil)
	b, err := builder.Build(xorCompressor{})
	check(t, err)
	b.Data = bytes.Clone(b.Data)
	w.dir.writeAll([]contract.DiskOp{w.append(b)})
}

func (w *cleanLog) markers(t *testing.T) (count int) {
	v, _ := w.dir.View(sid("a"))
	for i := range v.count() {
		text, err := w.disk.Peek(v.folder + "/" + fmt.Sprintf("%020d.log", v.segment(i).base))
		check(t, err)
		for text = text[:v.segment(i).size]; len(text) > 0; {
			b, err := record.ParseHeader(text)
			check(t, err)
			if b.Control() && b.Count > 0 {
				count++
			}
			text = text[b.Size:]
		}
	}
	return count
}

// A transaction is open at the recovery point, and compaction later removes its records. Recovery must still find the
// marker that ends that transaction. Compaction removes a marker as usual if its transaction is not open in any
// snapshot.
func TestCompactionKeepsMarkersThatRecoveryNeeds(t *testing.T) {
	for _, commit := range []bool{true, false} {
		for _, rolls := range []bool{true, false} {
			t.Run(fmt.Sprintf("commit=%t,snapshot at a segment base=%t", commit, rolls), func(t *testing.T) {
				w := newCleanLog()
				end := func(pid record.ProducerID) {
					marker := record.NewMarker(pid, 0, record.Marker{Commit: commit}, w.now)
					w.dir.writeAll([]contract.DiskOp{w.append(marker)})
				}
				w.writeKey(t, 0)
				w.writeKey(t, 1)
				if rolls {
					w.roll()
				}
				w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a"), State: w.state()}})
				w.dir.syncAll()
				w.dir.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
					Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: w.end}})})
				end(1)
				w.writeKey(t, 1)
				end(1)
				for range 4 { // successive passes remove the records, set the delete horizon and remove the markers
					w.writeKey(t, 0)
					w.roll()
					w.now += 10
					plan, _ := w.plan(0, 1<<20)
					plan.Producers = nil // as if the producer had expired: nothing else keeps its batches
					check(t, w.clean(plan))
				}
				if got := w.markers(t); got != 1 {
					t.Errorf("the compacted log has %d markers, want 1", got)
				}
				w.dir.WantAll()
				w.dir.syncAll()
				w.disk.Crash()
				all, err := recoverAll(openDir(w.disk.Mount()))
				check(t, err)
				if slices.ContainsFunc(all[0].Producers, func(e producer.Entry) bool { return e.Open }) {
					t.Errorf("recovery has reopened a transaction: %s", printOpened(all[0]))
				}
			})
		}
	}
}
