package segment

import (
	"errors"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
)

// xorCompressor adds compression to xorCodec.
type xorCompressor struct{ xorCodec }

func (c xorCompressor) Compress(dst, src []byte, id record.CodecID, _ int) ([]byte, error) {
	return c.Decompress(dst, src, id, len(src))
}

// cleanLog is a log that a test writes and compacts.
type cleanLog struct {
	txnLog
	disk    *memory.Disk
	dir     *Dir
	codec   record.Codec
	seq     map[record.ProducerID]int32
	cleaned record.Offset
	now     record.UnixMillis
	base    record.Offset // base offset of the active segment
}

func newCleanLog() *cleanLog {
	w := &cleanLog{txnLog: txnLog{opened: map[record.ProducerID]record.Offset{}}, disk: memory.New(),
		codec: xorCompressor{}, seq: map[record.ProducerID]int32{}, now: 1000}
	w.dir = openDir(w.disk.Mount())
	w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"}})
	return w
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
