package store

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/testkit/seeded"
)

// The workload of TestSeeded. The caller of each method holds storeHarness.mu.

// issue adds one random operation that the core could issue in the log's current state.
func (w *storeHarness) issue() {
	l := seeded.Pick(w.rng, w.logs...)
	idle := !l.busy && l.id != stream.Metadata
	switch n := w.rng.IntN(100); {
	case w.failed:
	case !l.exists:
		w.create(l)
	case n < 50:
		w.append(l)
	case n < 60:
		l.rolls = append(l.rolls, l.end())
		w.op(l, "roll", contract.DiskOp{Kind: contract.DiskRoll, Base: l.end()})
	case n < 64:
		w.sync(l)
	case n < 76:
		w.read(l)
	case n < 80:
		s := seeded.Pick(w.rng, w.slots...)
		s.issued++
		w.work.stores = append(w.work.stores,
			contract.Store{Slot: s.Slot, Version: s.issued, Bytes: fmt.Append(nil, s.issued)})
	case n < 85 && (!l.busy || w.jobs[l.compaction] != nil):
		w.truncate(l)
	case n < 88 && !l.busy && l.durable > l.start+1 && l.id.Topic[15]%2 == 1: // the other logs are compacted
		l.start += record.Offset(w.rng.Int64N(int64(l.durable - l.start)))
		l.deletedTo = max(l.deletedTo, l.start)
		l.changes++
		w.op(l, "delete below", contract.DiskOp{Kind: contract.DiskDelete, To: l.start})
	case n < 90 && idle:
		w.remove(l)
	case n < 96 && idle && l.stable():
		w.compact(l)
	case idle && l.stable() && !w.moveInProgress:
		w.move(l)
	}
}

func (w *storeHarness) op(l *logModel, what string, op contract.DiskOp) {
	op.Stream, op.Generation = l.id, l.generation
	w.Logf("%s: %s (generation %d, end %d, base %d, to %d, sync %v)", l.topic, what, l.generation, l.end(), op.Base,
		op.To, op.Sync)
	w.work.ops = append(w.work.ops, op)
}

func (w *storeHarness) job(job contract.Job, then func(*contract.Event) (done bool)) {
	w.serial++
	job.ID = contract.JobID(w.serial)
	w.jobs[job.ID] = then
	w.work.jobs = append(w.work.jobs, job)
}

func (w *storeHarness) create(l *logModel) {
	if l.exists, l.dir = true, 0; l.id != stream.Metadata {
		l.dir = stream.DirID(w.rng.IntN(3) / 2)
	}
	w.serial++
	w.op(l, fmt.Sprint("create in ", l.dir),
		contract.DiskOp{Kind: contract.DiskCreate, Topic: l.topic, Dir: l.dir, Made: int32(w.serial)})
}

func (w *storeHarness) remove(l *logModel) {
	w.op(l, "delete", contract.DiskOp{Kind: contract.DiskDelete, All: true, Returns: true})
	l.forget()
}

func (w *storeHarness) sync(l *logModel) {
	l.syncRequested = l.end()
	w.op(l, "sync", contract.DiskOp{Kind: contract.DiskSync})
}

// append adds a batch of one record with a unique value.
func (w *storeHarness) append(l *logModel) {
	w.serial++
	padding := strings.Repeat("x", w.rng.IntN(seeded.Pick(w.rng, 50, 50, 50, 2000, 2000, 30_000)))
	value := fmt.Sprint(w.serial, " ", padding)
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(1000, nil, []byte(value), nil)
	built, err := b.Build(nil)
	if err != nil {
		panic(err)
	}
	built.BaseOffset, built.LeaderEpoch, built.Frame = l.end(), 1, record.FrameID(w.serial)
	w.frames[built.Frame] = built.Data
	op := contract.DiskOp{Kind: contract.DiskAppend, Batch: built, Sync: w.rng.IntN(2) == 0,
		CatchesUp: w.rng.IntN(12) == 0 && l.id != stream.Metadata}
	op.Deferrable = op.Sync && w.serial%8 > 0
	w.op(l, "append", op)
	if l.add(value); op.Sync {
		l.syncRequested = l.end()
	}
}

func (w *storeHarness) truncate(l *logModel) {
	minOffset := max(l.start, l.compactedTo) + 1
	if l.end() <= minOffset {
		return
	}
	to := max(minOffset, l.end()-1-record.Offset(w.rng.IntN(4)))
	l.truncate(to)
	w.op(l, "truncate", contract.DiskOp{Kind: contract.DiskTruncate, To: to})
}

// compact merges the closed segments. Records without keys all survive.
func (w *storeHarness) compact(l *logModel) {
	at := slices.IndexFunc(l.rolls, func(base record.Offset) bool { return base >= l.durable })
	if at < 0 {
		at = len(l.rolls)
	}
	// Skip logs with retention, whose deletions report no completion.
	if at == 0 || l.rolls[at-1] <= l.start || l.deletedTo > 0 {
		return
	}
	l.busy, l.compactedTo = true, max(l.compactedTo, l.rolls[at-1])
	l.changes++
	plan := &contract.Compaction{To: l.rolls[at-1], MapBytes: 1 << 10, Segment: 1 << 20,
		Rate: seeded.Pick[int64](w.rng, 1<<40, 1<<20)}
	l.rolls = l.rolls[at-1:]
	w.Logf("%s: compact to %d", l.topic, plan.To)
	w.job(contract.Job{Kind: contract.JobCompact, Stream: l.id, Compact: plan}, func(ev *contract.Event) bool {
		c := ev.Compacted
		w.expectSuccess(l, "compaction", c.Err, c.Why)
		if c.Err == errcode.None && c.File != record.NoOffset && !w.stopping {
			l.unreported = append(l.unreported, replacement{kind: contract.EvSwapped, offset: c.File})
			w.op(l, "swap", contract.DiskOp{Kind: contract.DiskSwap, Base: c.File})
		}
		l.busy = !c.Done
		return c.Done || c.Err != errcode.None
	})
	l.compaction = contract.JobID(w.serial)
}

// move takes the log to the other directory: copy, then DiskMove, then removal of the old files.
func (w *storeHarness) move(l *logModel) {
	w.serial++
	l.busy, w.moveInProgress = true, true
	l.changes++
	m := contract.Move{From: l.dir, Bytes: 20_000, Future: contract.Future{Stream: l.id, Topic: l.topic,
		Dir: 1 - l.dir, Name: record.UUID{1, byte(w.serial), byte(w.serial >> 8)}}}
	w.moveStep(l, m, contract.MoveCopy, func() {
		m.Step = contract.MoveSwap
		l.moving = &m
		w.op(l, "move", contract.DiskOp{Kind: contract.DiskMove, Move: &m})
	})
}

func (w *storeHarness) moveStep(l *logModel, m contract.Move, step contract.MoveStep, then func()) {
	m.Step = step
	w.Logf("%s: move step %s", l.topic, step)
	w.job(contract.Job{Kind: contract.JobMove, Stream: l.id, Move: &m}, func(ev *contract.Event) bool {
		if ev.Moved.Err == errcode.OffsetNotAvailable && step == contract.MoveCopy && !w.faultInjected() &&
			!w.stopping {
			w.moveStep(l, m, step, then)
		} else if w.expectSuccess(l, "move step "+step.String(), ev.Moved.Err, ev.Moved.Why) && !w.stopping {
			then()
		}
		return true
	})
}

// read locates written records and pins their files for a while, as a Fetch does.
func (w *storeHarness) read(l *logModel) {
	if l.written <= l.start {
		return
	}
	from := l.start + record.Offset(w.rng.Int64N(int64(l.written-l.start)))
	want, generation, changes := slices.Clone(l.values[from:l.written]), l.generation, l.changes
	stable := l.stable() && !l.busy
	locate := contract.LocatePartition{Stream: l.id, From: from, Limit: l.written, MaxBytes: 1 << 20}
	job := contract.Job{Kind: contract.JobLocate, Budget: 1 << 20, Locate: []contract.LocatePartition{locate}}
	w.job(job, func(ev *contract.Event) bool {
		found := ev.Located.Partitions[0]
		var pin Pin
		err := fmt.Errorf("%v, no extent", found.Err)
		if len(found.Extents) > 0 && !w.stopping {
			pin, err = w.store.Pin(found.Extents[0])
		}
		unchanged := stable && l.changes == changes
		if err != nil {
			if unchanged && !w.faultInjected() && !w.stopping {
				w.Errorf("%s: cannot read the written offset %d: %v", l.topic, from, err)
			}
			return true
		}
		hold := time.Duration(w.rng.Int64N(int64(200 * time.Millisecond)))
		w.readers.Go(func() {
			defer pin.Release()
			w.Sleep(hold)
			data := make([]byte, pin.Len)
			_, err := pin.File.ReadAt(data, pin.Off)
			got := valuesOf(data, from)
			w.locked(func() {
				if !unchanged || l.generation != generation || w.faultInjected() {
					return
				}
				w.Count("pinned reads")
				if err != nil || len(got) == 0 || len(got) > len(want) || !slices.Equal(got, want[:len(got)]) {
					w.Errorf("%s: a pin at offset %d reads %.8q, want %.8q: %v", l.topic, from, got, want, err)
				}
			})
		})
		return true
	})
}

// valuesOf returns the values of the valid, consecutive batches that begin at an offset.
func valuesOf(data []byte, from record.Offset) (values []string) {
	for it := record.Batches(data); it.Next(); from++ {
		records := it.Batch.Records(nil, nil)
		if it.Batch.BaseOffset != from || it.Batch.CheckCRC() != nil || !records.Next() {
			break
		}
		values = append(values, string(records.Record.Value))
	}
	return values
}
