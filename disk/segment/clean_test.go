package segment

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/compaction"
	"odradek/disk/vfs/memory"
)

// xorCompressor adds compression to xorCodec.
type xorCompressor struct{ xorCodec }

func (c xorCompressor) Compress(dst, src []byte, id record.CodecID, _ int) ([]byte, error) {
	return c.Decompress(dst, src, id, len(src))
}

// modelRecord is a record as the test wrote it.
type modelRecord struct {
	key, value string // an empty value is a tombstone
	at         record.UnixMillis
	pid        record.ProducerID // transactional producer, or -1
	committed  bool
}

// cleanLog writes a log with few distinct keys and keeps a model of every record.
type cleanLog struct {
	txnLog
	disk            *memory.Disk
	dir             *Dir
	codec           record.Codec
	records         map[record.Offset]modelRecord
	ofTxn           map[record.ProducerID][]record.Offset
	seq             map[record.ProducerID]int32
	cleaned         record.Offset
	now             record.UnixMillis
	passes          int
	base            record.Offset                       // base offset of the active segment
	tombstoneKeptAt map[record.Offset]record.UnixMillis // tombstones, and when a pass first kept them
}

func newCleanLog() *cleanLog {
	w := &cleanLog{txnLog: txnLog{opened: map[record.ProducerID]record.Offset{}}, disk: memory.New(),
		records: map[record.Offset]modelRecord{}, ofTxn: map[record.ProducerID][]record.Offset{},
		codec: xorCompressor{}, seq: map[record.ProducerID]int32{}, now: 1000,
		tombstoneKeptAt: map[record.Offset]record.UnixMillis{}}
	w.dir = openDir(w.disk.Mount())
	w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"}})
	return w
}

func (w *cleanLog) writeRandomBatch(t *rapid.T) {
	pid := record.ProducerID(rapid.IntRange(-1, 2).Draw(t, "pid"))
	spec := record.PlainSpec(record.Attributes(rapid.SampledFrom([]int{0, 0, 1}).Draw(t, "codec")))
	if spec.ProducerID = pid; pid >= 0 {
		spec.ProducerEpoch, spec.BaseSequence = 0, w.seq[pid]
		if pid > 0 {
			spec.Attributes |= record.AttrTransactional
		}
	}
	var build record.Builder
	build.Reset(spec)
	n := rapid.IntRange(1, 4).Draw(t, "n")
	for i := range n {
		at := w.end + record.Offset(i)
		r := modelRecord{key: fmt.Sprint("key", rapid.IntRange(0, 4).Draw(t, "key")),
			at: w.now + record.UnixMillis(rapid.IntRange(-5, 5).Draw(t, "ts")), pid: -1, committed: pid < 1}
		var value []byte
		if rapid.IntRange(0, 3).Draw(t, "tombstone") > 0 {
			value = fmt.Appendf(nil, "value of %d", at)
			r.value = string(value)
		}
		if pid > 0 {
			r.pid = pid
			w.ofTxn[pid] = append(w.ofTxn[pid], at)
		}
		w.records[at] = r
		build.Append(r.at, []byte(r.key), value, nil)
	}
	b, err := build.Build(xorCompressor{})
	if err != nil {
		t.Fatal(err)
	}
	b.Data = bytes.Clone(b.Data)
	if pid >= 0 {
		w.seq[pid] += int32(n)
	}
	w.dir.writeAll([]contract.DiskOp{w.append(b)})
}

func (w *cleanLog) writeMarker(t *rapid.T) {
	pid := record.ProducerID(rapid.IntRange(1, 2).Draw(t, "marked"))
	commit := rapid.Bool().Draw(t, "commits")
	for _, at := range w.ofTxn[pid] {
		r := w.records[at]
		r.committed = commit
		w.records[at] = r
	}
	w.ofTxn[pid] = nil
	w.dir.writeAll([]contract.DiskOp{w.append(record.NewMarker(pid, 0, record.Marker{Commit: commit}, w.now))})
}

func (w *cleanLog) roll() {
	if w.base == w.end {
		return
	}
	w.base = w.end
	w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: sid("a"), Base: w.end, State: w.state()}})
}

// plan returns the compaction that the core would request, or false if there is nothing to compact.
func (w *cleanLog) plan(retention int64, memory int64) (*contract.Compaction, bool) {
	stable, to := w.txns.Open(w.end), record.Offset(0)
	v, _ := w.dir.View(sid("a"))
	for i := range v.count() {
		if base := v.segment(i).base; base <= stable {
			to = base
		}
	}
	if to <= w.cleaned {
		return nil, false
	}
	p := &contract.Compaction{From: w.cleaned, To: to, Now: w.now, RetentionMs: retention, Seeds: [2]uint64{1, 2}, MapBytes: memory, Segment: 2000}
	for _, e := range w.producers.Entries() {
		p.Producers = append(p.Producers, e.Last())
	}
	return p, true
}

// clean runs a compaction and its swaps. It returns an error if the disk fails.
func (w *cleanLog) clean(p *contract.Compaction) error {
	v, _ := w.dir.View(sid("a"))
	c, err := w.dir.Clean(&v, p, w.codec)
	if err != nil {
		return err
	}
	for {
		_, notify := c.Step()
		if !notify {
			continue
		}
		events := w.dir.Keep(1, c, nil)
		ev := events[len(events)-1].Compacted
		switch {
		case ev.Err != 0:
			return errors.New(ev.Why)
		case ev.Done:
			w.cleaned = ev.End
			w.passes++
			return nil
		}
		w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskSwap, Stream: sid("a"), Base: ev.File}})
		s := w.dir.BeginSwap()
		for s.Step() {
		}
		events = w.dir.EndSwap(s, nil)
		if len(events) != 1 || events[0].Kind != contract.EvSwapped {
			return w.dir.Err()
		}
		w.dir.BeginSwap()
		w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskForget, Stream: sid("a")}})
	}
}

// read returns the records that a read_uncommitted consumer would see.
func (w *cleanLog) read(t *rapid.T) map[record.Offset]modelRecord {
	v, _ := w.dir.View(sid("a"))
	found := map[record.Offset]modelRecord{}
	for at := record.Offset(0); at < w.end; {
		loaded := v.Load(at, 500)
		if loaded.Err != 0 {
			t.Fatalf("reading from %d below %d: %s", at, w.end, loaded.Err)
		}
		if len(loaded.Bytes) == 0 {
			break
		}
		it := record.Batches(loaded.Bytes)
		for it.Next() {
			b := it.Batch
			if b.NextOffset() <= at {
				t.Fatalf("the batch %s ends at or before offset %d", b.Append(nil), at)
			}
			at = b.NextOffset()
			if b.Control() {
				continue
			}
			records := b.Records(xorCompressor{}, nil)
			for records.Next() {
				r := &records.Record
				found[b.BaseOffset+record.Offset(r.OffsetDelta)] = modelRecord{key: string(r.Key),
					value: string(r.Value), at: b.Timestamp(r)}
			}
			if records.Err() != nil {
				t.Fatal(records.Err())
			}
		}
	}
	return found
}

// check compares the log with the model: no record has changed, the last committed record of each key exists, and a
// tombstone is missing only after its retention time.
func (w *cleanLog) check(t *rapid.T, retention int64) {
	found := w.read(t)
	last := map[string]record.Offset{}
	for at := record.Offset(0); at < w.end; at++ {
		if r, ok := w.records[at]; ok && r.committed {
			last[r.key] = at
		}
	}
	for at, got := range found { // any order: the checks are independent
		if want := w.records[at]; got.key != want.key || got.value != want.value || got.at != want.at {
			t.Fatalf("offset %d has %+v, and was %+v", at, got, want)
		}
	}
	stable := w.txns.Open(w.end)
	for key, at := range last { // any order: the checks are independent
		_, exists := found[at]
		if exists || w.records[at].value == "" && w.passes > 1 && retention == 0 {
			continue
		}
		t.Fatalf("the last record of %s, at %d, is gone after %d passes; the log ends at %d, stable %d", key, at, w.passes, w.end, stable)
	}
	// A read_committed consumer must not see an aborted record, so each is either removed or in the transaction index.
	v, _ := w.dir.View(sid("a"))
	aborted, err := v.aborted(0, w.end)
	if err != nil {
		t.Fatal(err)
	}
	for at := range found { // any order: the checks are independent
		r := w.records[at]
		if r.committed || at >= stable {
			continue
		}
		indexed := false
		for _, a := range aborted {
			indexed = indexed || a.Producer == r.pid && a.First <= at && at < a.Last
		}
		if !indexed {
			t.Fatalf("the aborted record at %d remains, but is in no transaction index: %+v", at, aborted)
		}
	}
}

// checkClean verifies that no removable record remains below the end of the last compaction.
func (w *cleanLog) checkClean(t *rapid.T) {
	last := map[string]record.Offset{}
	for at := record.Offset(0); at < w.cleaned; at++ {
		if r, ok := w.records[at]; ok && r.committed {
			last[r.key] = at
		}
	}
	for at, r := range w.read(t) { // any order: the checks are independent
		if at < w.cleaned && (last[r.key] != at || !w.records[at].committed) {
			t.Fatalf("compacted up to %d, but the record of %s at %d remains; the key's last offset is %d", w.cleaned,
				r.key, at, last[r.key])
		}
	}
}

func (w *cleanLog) restart(t *rapid.T) {
	w.dir = openDir(w.disk.Mount())
	all, err := recoverAll(w.dir)
	if err != nil {
		t.Fatal(err)
	}
	o := all[0]
	if o.LogEnd != w.end || len(o.Lost) > 0 || o.Damage != "" {
		t.Fatalf("want the end %d: %s", w.end, printOpened(o))
	}
	for _, e := range w.producers.Entries() {
		for _, got := range o.Producers {
			if got.ID != e.ID {
				continue
			}
			if got.Epoch != e.Epoch || got.Open != e.Open || e.Count > 0 && (got.Count == 0 || got.Batches[got.Count-1].LastSequence != e.Batches[e.Count-1].LastSequence || got.Last() != e.Last()) {
				t.Fatalf("recovered state of producer %d is %+v, want %+v", e.ID, got, e)
			}
			e.ID = -1
		}
		if e.ID >= 0 {
			t.Fatalf("recovery lost producer %+v", e)
		}
	}
}

// TestCleanerKeepsLastRecordOfEachKey checks, for random writes and compactions, that the last record of each key
// survives and that no other data appears.
func TestCleanerKeepsLastRecordOfEachKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newCleanLog()
		retention := int64(rapid.SampledFrom([]int{0, 1 << 40}).Draw(t, "retention"))
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			switch rapid.SampledFrom([]string{"put", "put", "put", "put", "mark", "roll", "roll", "clean", "restart"}).Draw(t, "step") {
			case "put":
				w.writeRandomBatch(t)
			case "mark":
				w.writeMarker(t)
			case "roll":
				w.roll()
			case "clean":
				w.now += 10
				if p, ok := w.plan(retention,
					rapid.SampledFrom([]int64{10 * compaction.KeySlotSize, 1 << 20}).Draw(t, "memory")); ok {
					if err := w.clean(p); err != nil {
						t.Fatal(err)
					}
					w.checkClean(t)
				}
			case "restart":
				w.dir.WantAll()
				w.dir.syncAll()
				w.disk.Crash()
				w.restart(t)
			}
			w.check(t, retention)
		}
	})
}

// TestPowerLossInASwap cuts the power at a random operation of a compaction or swap, and keeps a random part of the
// unsynced data. Recovery must find a complete log, in either its old or its compacted form.
func TestPowerLossInASwap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newCleanLog()
		for range rapid.IntRange(10, 40).Draw(t, "steps") {
			switch rapid.SampledFrom([]string{"put", "put", "put", "mark", "roll"}).Draw(t, "step") {
			case "put":
				w.writeRandomBatch(t)
			case "mark":
				w.writeMarker(t)
			case "roll":
				w.roll()
			}
		}
		w.dir.WantAll()
		w.dir.syncAll()
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		for range 3 {
			w.now += 10
			p, ok := w.plan(0, 1<<20)
			if !ok {
				return
			}
			left := rapid.IntRange(0, 60).Draw(t, "operations")
			off := false
			w.disk.Before = func(memory.Op) error {
				if left--; left < 0 && !off {
					off = true
					w.disk.PowerLoss(random.IntN)
				}
				return nil
			}
			err := w.clean(p)
			w.disk.Before = nil
			if err == nil && off {
				t.Fatal("the power failed, but the compaction reported no error")
			}
			if !off {
				w.disk.PowerLoss(random.IntN)
			}
			w.passes++ // Segments that were swapped in are compacted, even if that was never reported.
			w.restart(t)
			w.passes++
			w.check(t, 0)
			w.cleaned = 0
		}
	})
}
