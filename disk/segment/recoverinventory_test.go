package segment

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// keyedLog is a compacted log, of whose directory a test keeps an earlier copy.
type keyedLog struct {
	*cleanLog
	t       *testing.T
	earlier map[string][]byte
}

// newKeyedLog runs a script. "a=1" writes a value, and "a=" a tombstone. "copy" saves the files. "merge" compacts all
// closed segments into one, "clean" compacts each on its own, and both remove the tombstones that they see again.
func newKeyedLog(t *testing.T, script string) *keyedLog {
	w := &keyedLog{cleanLog: newCleanLog(), t: t, earlier: map[string][]byte{}}
	for _, word := range strings.Fields(script) {
		switch word {
		case "roll":
			w.roll()
		case "copy":
			names, _ := w.disk.Names("orders-0")
			for _, name := range names {
				data, _ := w.disk.Peek("orders-0/" + name)
				w.earlier[name] = bytes.Clone(data)
			}
		case "merge", "clean":
			plan, _ := w.plan(0, 4000)
			if word == "clean" {
				plan.Segment = 1
			}
			check(t, w.clean(plan))
		default:
			key, value, _ := strings.Cut(word, "=")
			w.write(key, value)
		}
	}
	w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a"), State: w.state()}})
	w.dir.syncAll()
	entries := contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: w.end}})
	for _, name := range []string{contract.RecoveryPointCheckpoint, contract.CleanerCheckpoint} {
		w.dir.Store(contract.Store{Slot: contract.Slot{Name: name}, Bytes: entries})
	}
	return w
}

func (w *keyedLog) write(key, text string) {
	var builder record.Builder
	builder.Reset(record.PlainSpec(0))
	var value []byte
	if text != "" {
		value = []byte(text)
	}
	builder.Append(w.now, []byte(key), value, nil)
	b, err := builder.Build(w.codec)
	check(w.t, err)
	b.Data = bytes.Clone(b.Data)
	w.dir.writeAll([]contract.DiskOp{w.append(b)})
}

// putBack restores the earlier files that are selected.
func (w *keyedLog) putBack(selects func(name string, exists bool) bool) {
	names, _ := w.disk.Names("orders-0")
	for name, data := range w.earlier { // any order: independent
		if selects(name, slices.Contains(names, name)) {
			check(w.t, w.dir.replaceFile("orders-0/"+name, data, true))
		}
	}
}

// restart returns the values that a consumer would keep, the lost offsets, and whether compaction begins again.
func (w *keyedLog) restart() string {
	w.dir = openDir(w.disk.Mount())
	all, err := recoverAll(w.dir)
	check(w.t, err)
	values := map[string]string{}
	for _, s := range all[0].Segments {
		data, _ := w.disk.Peek(segmentPath(s.Base))
		for it := record.StoredBatches(data[:s.Size]); it.Next(); {
			for records := it.Batch.Records(w.codec, nil); records.Next(); {
				key := string(records.Record.Key)
				if values[key] = string(records.Record.Value); records.Record.Value == nil {
					delete(values, key)
				}
			}
		}
	}
	text := strings.TrimPrefix(fmt.Sprint(values), "map")
	for _, lost := range all[0].Lost {
		if !lost.Gap {
			text += fmt.Sprintf(" lost %d-%d", lost.From, lost.To-1)
		}
	}
	if all[0].Cleaned == 0 {
		text += " dirty"
	}
	return text
}

func TestFilesOfAnEarlierCopy(t *testing.T) {
	surplus := func(_ string, exists bool) bool { return !exists }
	everything := func(string, bool) bool { return true }
	first := func(name string, _ bool) bool { return name == formats.LogName(0) }
	const (
		partial  = "a=1 b=1 a=2 roll b=2 copy a=3 c=1 roll merge"
		complete = "a=1 b=1 a=2 roll b=2 a=3 c=1 roll copy merge"
		deletes  = "a=1 b=1 b=2 roll copy a= c=1 roll clean"
	)
	for name, c := range map[string]struct {
		script   string
		restores func(name string, exists bool) bool
		want     string
	}{
		"copy in two passes":       {partial, surplus, "[a:3 b:2 c:1]"},
		"complete backup on top":   {complete, everything, "[a:3 b:2 c:1] dirty"},
		"incomplete backup on top": {partial, everything, "[a:2 b:2] lost 4-5 dirty"},
		"one file":                 {"a=1 b=1 a=2 b=2 roll copy a=3 b=3 roll merge", first, "[a:2 b:2] lost 4-5 dirty"},
		"tombstone still there":    {deletes, first, "[b:2 c:1] dirty"},
		"tombstone gone":           {deletes + " d=1 roll clean", first, "[c:1 d:1] lost 0-2"},
		"gone before a later pass": {deletes + " d=1 roll clean c=2 roll clean", first, "[c:2 d:1] lost 0-2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newKeyedLog(t, c.script)
			w.putBack(c.restores)
			for start := range 3 {
				if got := w.restart(); got != c.want {
					t.Fatalf("start %d: got %q, want %q", start, got, c.want)
				}
			}
		})
	}
}

// Apache Kafka writes no labels, so only the batches show that compaction has merged the segments.
func TestTwoPassCopyWithoutLabels(t *testing.T) {
	w := newKeyedLog(t, "a=1 b=1 a=2 roll b=2 copy a=3 c=1 roll merge")
	w.putBack(func(_ string, exists bool) bool { return !exists })
	(&markerLog{t: t, dir: w.dir}).removeAll(formats.DeletedSuffix)
	if got, want := w.restart(), "[a:3 b:2 c:1]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The indexes of a small segment are empty, and so is the new segment until the cleaner writes its buffer.
func TestCompactionOutputRemovedWhileEmpty(t *testing.T) {
	for name, wantError := range map[string]bool{formats.IndexName(0): false, formats.LogName(0): true} {
		w := newKeyedLog(t, "a=1 a=2 roll")
		path := "orders-0/" + name + formats.CleanedSuffix
		w.disk.Before = func(op memory.Op) error {
			if data, err := w.disk.Peek(path); err == nil && len(data) == 0 && op.Kind != memory.OpRemove {
				w.disk.Before = nil
				check(t, w.disk.Unlink(path))
			}
			return nil
		}
		plan, _ := w.plan(0, 4000)
		if err := w.clean(plan); w.disk.Before != nil || (err != nil) != wantError || w.dir.Err() != nil {
			t.Errorf("without %s, compaction returns %v, and the log directory %v", path, err, w.dir.Err())
		}
	}
}
