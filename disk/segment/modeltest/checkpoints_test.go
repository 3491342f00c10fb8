package modeltest

import (
	"odradek/core/contract"
	"odradek/core/record"
)

// checkpoints has the entries of a log in the four checkpoint files.
type checkpoints struct{ start, point, watermark, cleaned record.Offset }

var checkpointFiles = []struct {
	name  string
	entry func(checkpoints) record.Offset
}{
	{contract.LogStartCheckpoint, func(c checkpoints) record.Offset { return c.start }},
	{contract.RecoveryPointCheckpoint, func(c checkpoints) record.Offset { return c.point }},
	{contract.HighWatermarkCheckpoint, func(c checkpoints) record.Offset { return c.watermark }},
	{contract.CleanerCheckpoint, func(c checkpoints) record.Offset { return c.cleaned }},
}

// intactEnd limits a recovery point, which must not pass a lost range.
func (l *log) intactEnd(point record.Offset) record.Offset {
	for _, r := range l.lost {
		if !r.Gap {
			return min(point, r.From)
		}
	}
	return point
}

// storeCheckpoints writes the checkpoint files that are outdated. It first commits the durable records of l, if any.
func (w *world) storeCheckpoints(l *log) {
	if l != nil && l.cut == nil {
		l.checkpoints.watermark = max(l.checkpoints.watermark, l.durable)
	}
	for _, d := range w.p.dirs {
		for _, file := range checkpointFiles {
			var entries []contract.CheckpointEntry
			for _, l := range w.logs {
				arrives := file.name == contract.LogStartCheckpoint && w.p.move.of(l) && w.p.move.Dir == d.ID()
				if at := file.entry(l.checkpoints); at > 0 && l.phase < deleting && (l.dir == d.ID() || arrives) {
					entries = append(entries, contract.CheckpointEntry{Topic: l.topic, Offset: at})
				}
			}
			w.store(d, file.name, contract.FormatCheckpoint(entries))
		}
	}
	for _, l := range w.logs {
		if !w.p.failed && !w.p.move.swaps(l) {
			l.floor = max(l.checkpoints.point, l.checkpoints.watermark)
		}
	}
}

func (w *world) store(d *logDir, name string, text []byte) {
	path := w.root(d.ID()) + name
	if w.stored[path] == string(text) {
		return
	}
	w.Logf("store %s %q", path, text)
	delete(w.stored, path)
	ev, ok := d.Store(contract.Store{Slot: contract.Slot{Dir: d.ID(), Name: name}, Bytes: text})
	if ok && ev.Kind == contract.EvStored {
		w.stored[path] = string(text)
	} else if w.p.failed = true; ok {
		w.deliver([]contract.Event{ev})
	}
}
