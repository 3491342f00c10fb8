package segment

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/disk/vfs/osfs"
)

// removeAll removes the files of the partition that end in one of the suffixes.
func (m *markerLog) removeAll(suffixes ...string) {
	names, err := m.dir.fs.List("orders-0")
	check(m.t, err)
	for _, name := range names {
		if slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) {
			check(m.t, m.dir.fs.Remove("orders-0/"+name))
		}
	}
}

// edit replaces the content of a file.
func (m *markerLog) edit(path string, change func([]byte) []byte) {
	text, err := readSmall(m.dir.fs, path, false)
	check(m.t, err)
	check(m.t, m.dir.onFile(path, func(file vfs.File) error {
		check(m.t, file.Truncate(0))
		return writeWhole(file, change(text), 0)
	}))
}

// startAndLosses restarts, and describes the log start offset, and the ranges that are lost in a compacted topic too.
func (m *markerLog) startAndLosses() string {
	m.restart()
	text := fmt.Sprint("start ", m.opened.LogStart)
	for _, lost := range m.opened.Lost {
		if !lost.Gap {
			text += fmt.Sprintf(", lost %d-%d", lost.From, lost.To-1)
		}
	}
	return text
}

func TestAbsenceIsDamage(t *testing.T) {
	remove := func(bases ...record.Offset) func(*markerLog) {
		return func(m *markerLog) {
			for _, base := range bases {
				m.removeAll(formats.LogName(base))
			}
		}
	}
	for name, c := range map[string]struct {
		damage func(*markerLog)
		want   string
	}{
		"first segment":   {remove(0), "start 0, lost 0-1"},
		"middle segment":  {remove(2), "start 0, lost 2-3"},
		"closed segments": {remove(0, 2), "start 0, lost 0-3"},
		"with its indexes": {func(m *markerLog) {
			m.removeAll(formats.LogName(0), formats.IndexName(0), formats.TimeIndexName(0))
		}, "start 0, lost 0-1"},
		"with their labels": {func(m *markerLog) {
			remove(0, 2)(m)
			segs := m.dir.logs[sid("a")].files.segs
			m.removeAll(segs[0].label, segs[1].label)
		}, "start 0, lost 0-3"},
		"middle segment with its label": {func(m *markerLog) {
			m.removeAll(formats.LogName(2), formats.IndexName(2), m.dir.logs[sid("a")].files.segs[1].label)
		}, "start 0, lost 2-3"},
		"with its label after retention": {func(m *markerLog) {
			m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), To: 2}})
			m.removeAll(formats.LogName(2), m.dir.logs[sid("a")].files.segs[0].label)
		}, "start 2, lost 2-3"},
		"cut between batches": {func(m *markerLog) {
			m.edit("orders-0/"+formats.LogName(2), func(p []byte) []byte { return p[:len(p)/2] })
		}, "start 0, lost 3-3"},
		"deleted by retention": {func(m *markerLog) {
			m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), To: 2}})
		}, "start 2"},
		"below the log start": {func(m *markerLog) {
			m.store(contract.LogStartCheckpoint, 3)
			remove(0)(m)
		}, "start 3"},
		"deleted by Kafka or an earlier release that has then crashed": {func(m *markerLog) {
			m.removeAll(formats.DeletedSuffix, formats.LogName(0))
		}, "start 2"},
		"after such a program has run": {func(m *markerLog) {
			m.removeAll(formats.DeletedSuffix)
			m.restart()
			remove(0)(m)
		}, "start 0, lost 0-1"},
	} {
		for _, checkpoint := range []string{"", " point"} {
			t.Run(name+checkpoint, func(t *testing.T) {
				m := newMarkerLog(t, "plain plain roll plain plain roll plain"+checkpoint)
				c.damage(m)
				for start := range 3 {
					if got := m.startAndLosses(); got != c.want {
						t.Fatalf("start %d: got %q, want %q", start, got, c.want)
					}
				}
			})
		}
	}
}

// Apache Kafka and earlier releases leave no labels, but they remove the index of each segment that they delete.
func TestIndexRevealsMissingFirstSegment(t *testing.T) {
	for want, removed := range map[string][]string{
		"start 0, lost 0-1": {formats.LogName(0)},
		"start 0, lost 0-3": {formats.LogName(0), formats.LogName(2)},
		"start 2, lost 2-3": {formats.LogName(0), formats.IndexName(0), formats.LogName(2)},
		"start 2":           {formats.LogName(0), formats.IndexName(0)},
	} {
		m := newMarkerLog(t, "plain plain roll plain plain roll plain point")
		m.removeAll(append(removed, formats.DeletedSuffix)...)
		m.markGracefulShutdown()
		check(t, m.start())
		if got := m.startAndLosses(); got != want {
			t.Errorf("without %v: got %q, want %q", removed, got, want)
		}
	}
}

func (m *markerLog) markGracefulShutdown() {
	check(m.t, m.dir.fs.SyncDir("orders-0"))
	check(m.t, m.dir.WriteSlot(contract.Store{Slot: contract.Slot{Name: contract.CleanMark}, Bytes: []byte("{}")}))
}

// start runs the steps of a node's start that concern its log directory.
func (m *markerLog) start() error {
	m.dir = openDir(m.disk.Mount())
	if _, _, err := m.dir.DropCleanMark(); err != nil {
		return err
	}
	_, err := recoverAll(m.dir)
	return err
}

func TestInterruptedStartStillFindsMissingFirstSegment(t *testing.T) {
	for name, interrupt := range map[string]func(*memory.Disk){
		"crash":                         (*memory.Disk).Crash,
		"power loss with first choices": func(d *memory.Disk) { d.PowerLoss(func(int) int { return 0 }) },
		"power loss with last choices":  func(d *memory.Disk) { d.PowerLoss(func(n int) int { return n - 1 }) },
	} {
		for step, interrupted := 1, true; interrupted; step++ {
			m := newMarkerLog(t, "plain plain roll plain plain roll plain point")
			m.removeAll(formats.LogName(0), formats.DeletedSuffix)
			m.markGracefulShutdown()
			at := m.disk.Ops() + step
			m.disk.Before = func(op memory.Op) error {
				if op.N == at {
					interrupt(m.disk)
				}
				return nil
			}
			_ = m.start() // It fails if it is interrupted.
			interrupted, m.disk.Before = m.disk.Ops() >= at, nil
			check(t, m.start())
			if got, want := m.startAndLosses(), "start 0, lost 0-1"; got != want {
				t.Fatalf("%s before operation %d of the start: got %q, want %q", name, step, got, want)
			}
		}
	}
}

// After the start, retention can remove a segment and crash before it has removed the index.
func TestInterruptedDeletionIsNoLoss(t *testing.T) {
	m := newMarkerLog(t, "plain plain roll plain point")
	m.markGracefulShutdown()
	check(t, m.start())
	m.removeAll(formats.LogName(0), formats.DeletedSuffix)
	check(t, m.dir.fs.SyncDir("orders-0"))
	m.disk.PowerLoss(func(int) int { return 0 })
	if got, want := m.startAndLosses(), "start 2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTransactionIndexesAreVerifiedOrRebuilt(t *testing.T) {
	const script, want = "d1 a1 d1 a1 roll d1 c1 d1 a1 d2 a2 point", "a.a...a.a."
	for _, base := range []record.Offset{0, 4} {
		path := "orders-0/" + formats.TxnIndexName(base)
		for name, damage := range map[string]func(*markerLog){
			"missing":    func(m *markerLog) { m.removeAll(formats.TxnIndexName(base)) },
			"short":      func(m *markerLog) { m.edit(path, func(p []byte) []byte { return p[:formats.TxnEntry] }) },
			"unreadable": func(m *markerLog) { check(t, m.disk.MakeUnreadable(path, 0, formats.TxnEntry)) },
			"another first offset": func(m *markerLog) {
				m.edit(path, func(p []byte) []byte { p[formats.TxnEntry+17]--; return p })
			},
			"all indexes of a directory without labels": func(m *markerLog) {
				m.removeAll("index", formats.DeletedSuffix)
			},
			"all derived files": func(m *markerLog) { m.removeAll("index", "snapshot", "checkpoint") },
		} {
			t.Run(fmt.Sprint(name, " at ", base), func(t *testing.T) {
				m := newMarkerLog(t, script)
				damage(m)
				m.expectAfterRestarts(want)
			})
		}
	}
}

// A label must not make a start read the records below the recovery point.
func TestIntactTransactionIndexesAreTrusted(t *testing.T) {
	m := newMarkerLog(t, "d1 a1 roll d1 a1 d1 a1 roll d1 a1 point")
	m.store(contract.RecoveryPointCheckpoint, 0)
	m.store(contract.HighWatermarkCheckpoint, 0)
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: 4},
		{Kind: contract.DiskRoll, Stream: sid("a"), Base: 4},
		{Kind: contract.DiskCheckpoint, Stream: sid("a"), State: m.state()}})
	m.dir.syncAll()
	m.store(contract.RecoveryPointCheckpoint, 4)
	var warnings []Warning
	d := openDir(m.disk.Mount())
	d.OnWarning(func(w Warning) { warnings = append(warnings, w) })
	all, err := recoverAll(d)
	check(t, err)
	if all[0].Scanned > 0 || len(all[0].Lost) > 0 || len(warnings) > 0 {
		t.Errorf("recovery scanned %d bytes, lost %v and warned of %v", all[0].Scanned, all[0].Lost, warnings)
	}
}

func TestLogStartSurvivesItsCheckpoint(t *testing.T) {
	const path = contract.LogStartCheckpoint
	for name, damage := range map[string]func(*markerLog){
		"higher": func(m *markerLog) {
			m.edit(path, func(p []byte) []byte { return bytes.Replace(p, []byte("s 0 1\n"), []byte("s 0 3\n"), 1) })
		},
		"zeroed":     func(m *markerLog) { m.edit(path, func(p []byte) []byte { clear(p); return p }) },
		"empty":      func(m *markerLog) { m.edit(path, func([]byte) []byte { return nil }) },
		"missing":    func(m *markerLog) { check(t, m.dir.fs.Remove(path)) },
		"unreadable": func(m *markerLog) { check(t, m.disk.MakeUnreadable(path, 0, 1)) },
	} {
		t.Run(name, func(t *testing.T) {
			m := newMarkerLog(t, "plain plain roll plain plain")
			m.restart()
			m.store(path, 1)
			damage(m)
			for start := range 2 {
				if got := m.startAndLosses(); got != "start 1" {
					t.Fatalf("start %d: got %q, want the log start offset 1", start, got)
				}
			}
		})
	}
}

// Retention by time stops at a segment without a time, so the file that replaces a missing segment needs one.
func TestMissingSegmentCanExpire(t *testing.T) {
	path := t.TempDir()
	m := newMarkerLog(t, "plain plain roll plain")
	m.removeAll(formats.LogName(0))
	check(t, os.Mkdir(path+"/orders-0", 0o755))
	names, err := m.dir.fs.List("orders-0")
	check(t, err)
	for _, name := range names { // Only real files have a time.
		text, err := readSmall(m.dir.fs, "orders-0/"+name, false)
		check(t, err)
		check(t, os.WriteFile(path+"/orders-0/"+name, text, 0o644))
	}
	all, err := recoverAll(openDir(osfs.New(path)))
	check(t, err)
	if first := all[0].Segments[0]; first.Base != 0 || first.Touched == 0 {
		t.Errorf("the first segment is %+v", first)
	}
}
