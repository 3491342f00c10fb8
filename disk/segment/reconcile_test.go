package segment

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// syncWorkload writes every kind of file that a node syncs, and remembers what was acknowledged.
type syncWorkload struct {
	t     *testing.T
	dir   *Dir
	next  map[stream.ID]record.Offset
	acked map[stream.ID]record.Offset

	options Options // selects the write path
}

var workloadLogs = []formats.ListedStream{{ID: stream.Metadata, Topic: stream.MetadataName},
	{ID: sid("a"), Topic: "a"}, {ID: sid("b"), Topic: "b"}}

// start recovers the directory and reports whether that succeeded.
func (w *syncWorkload) start(fs vfs.FS) bool {
	o := w.options
	o.IndexInterval, o.IndexBytes, o.SealAbove, o.SyncAllAbove = 100, 8000, 1000, 12
	w.dir = OpenDirWith(fs, 0, o)
	opened, err := recoverAll(w.dir)
	w.next = map[stream.ID]record.Offset{}
	for _, o := range opened {
		if o.Damage != "" || len(o.Lost) > 0 {
			w.t.Fatalf("%s is damaged: %s %v", o.Topic, o.Damage, o.Lost)
		}
	}
	for id, l := range w.dir.logs {
		w.next[id] = l.files.next
	}
	return err == nil
}

// do runs one operation on each of the logs, and then group commits until none is due.
func (w *syncWorkload) do(logs []formats.ListedStream, fill func(op *contract.DiskOp)) {
	var ops []contract.DiskOp
	for _, l := range logs {
		at := w.next[l.ID]
		op := contract.DiskOp{Stream: l.ID, Topic: l.Topic, Base: at,
			State: &contract.LogState{Epochs: []stream.EpochStart{{Epoch: 0, Start: 0}}}}
		fill(&op)
		ops = append(ops, op)
	}
	w.dir.writeAll(ops)
	for len(w.dir.want)+len(w.dir.due) > 0 && w.dir.Err() == nil {
		for _, ev := range w.dir.syncAll() {
			if ev.Kind == contract.EvDurable {
				w.acked[ev.Stream] = ev.UpTo
			}
		}
	}
}

func (w *syncWorkload) runOp(logs []formats.ListedStream, kind contract.DiskKind) {
	w.do(logs, func(op *contract.DiskOp) { op.Kind = kind })
}

func (w *syncWorkload) append(logs []formats.ListedStream, pad int, sync bool) {
	w.do(logs, func(op *contract.DiskOp) {
		op.Kind, op.Sync, op.Deferrable = contract.DiskAppend, sync, sync
		op.Batch = build(spec{base: w.next[op.Stream], n: 1, pid: -1, pad: pad})
		w.next[op.Stream]++
	})
}

// checkpoint moves the recovery points to the log ends, and stores the quorum state.
func (w *syncWorkload) checkpoint(logs []formats.ListedStream) {
	w.runOp(logs, contract.DiskCheckpoint)
	var points []contract.CheckpointEntry
	for _, l := range logs {
		points = append(points, contract.CheckpointEntry{Topic: l.Topic, Offset: w.next[l.ID]})
	}
	w.dir.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
		Bytes: contract.FormatCheckpoint(points)})
	w.dir.Store(contract.Store{Slot: contract.QuorumStateSlot, Bytes: fmt.Append(nil, w.next[stream.Metadata])})
}

func (w *syncWorkload) run() {
	all := workloadLogs
	w.runOp(all, contract.DiskCreate)
	for range 3 { // the first group commit syncs the segments, the others go into the journal
		w.append(all, 100, true)
	}
	w.append(all[1:2], journalMaxPerLog, true) // synced in its segment, between two entries
	w.append(all, 100, true)
	w.checkpoint(all[:2])
	w.runOp(all, contract.DiskRoll) // synced before the roll
	w.append(all, 5000, false)
	w.runOp(all, contract.DiskRoll) // synced after the roll
	w.append(all, 100, true)
	w.append(all, 100, true)
	w.checkpoint(all)
	w.append(all, 100, true)
	w.checkpoint(all[1:2])
	w.append(all, 100, false)
	w.dir.WantAll()
	w.checkpoint(all) // by SyncAll
}

// failingDirSyncFS fails one directory sync and leaves the directory entries unsynced.
type failingDirSyncFS struct {
	vfs.FS
	failAt func() bool
}

func (f failingDirSyncFS) SyncDir(path string) error {
	if f.failAt() {
		return vfs.ErrIO
	}
	return f.FS.SyncDir(path)
}

// failSync runs the workload until its nth sync has failed. It returns that sync, or false if there
// are fewer.
func (w *syncWorkload) failSync(disk *memory.Disk, n int) (failed memory.Op, ok bool) {
	disk.Before = func(op memory.Op) error {
		if op.Kind == memory.OpSyncData || op.Kind == memory.OpSyncDir || op.Kind == memory.OpSyncAll {
			if n--; n == 0 {
				failed, ok = op, true
				return vfs.ErrIO
			}
		}
		return nil
	}
	if w.start(disk.Mount()) {
		w.run()
	}
	disk.Before = nil
	return failed, ok
}

// restartAndVerify restarts, appends more records, simulates a power loss, and checks that the acknowledged records
// survive.
func (w *syncWorkload) restartAndVerify(disk *memory.Disk) {
	disk.Crash()
	if !w.start(disk.Mount()) {
		w.t.Fatal("the restart fails")
	}
	w.runOp(workloadLogs, contract.DiskCreate)
	w.checkpoint(workloadLogs) // before any append, so that the old snapshots are kept
	cached := filesOf(disk, "")
	for name, data := range cached {
		if stored, _ := disk.DurableData(name); !bytes.Equal(stored, data) {
			w.t.Errorf("after a checkpoint, %s differs between the page cache and the disk", name)
		}
	}
	w.append(workloadLogs, 100, true)
	disk.PowerLoss(memory.NothingReaches)
	if !w.start(disk.Mount()) {
		w.t.Fatal("the start after the power loss fails")
	}
	for _, l := range workloadLogs {
		if w.next[l.ID] < w.acked[l.ID] || w.acked[l.ID] == 0 {
			w.t.Errorf("%s ends at %d, and was acknowledged up to %d", l.Topic, w.next[l.ID], w.acked[l.ID])
		}
	}
}

// filesOf returns the files below a directory as a process reads them, except temporary files.
func filesOf(disk *memory.Disk, dir string) map[string][]byte {
	files := map[string][]byte{}
	names, _ := disk.Names(dir)
	for _, name := range names {
		name = path.Join(dir, name)
		if data, _ := disk.Data(name); len(data) > 0 && !strings.HasSuffix(name, formats.TmpSuffix) {
			files[name] = data
		}
		for below, data := range filesOf(disk, name) {
			files[below] = data
		}
	}
	return files
}

func newSyncWorkload(t *testing.T) *syncWorkload {
	return &syncWorkload{t: t, acked: map[stream.ID]record.Offset{}}
}

// Each sync of the workload fails in turn, and the node restarts without a reboot.
func TestRestartAfterEachFailedSync(t *testing.T) {
	onBothPaths(t, "journal", restartAfterEachFailedSync)
}

func restartAfterEachFailedSync(t *testing.T, o Options) {
	var hit []string
	for n, more := 1, true; more; n++ {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			disk, w := memory.New(), newSyncWorkload(t)
			w.options = o
			var failed memory.Op
			if failed, more = w.failSync(disk, n); !more {
				return
			}
			t.Logf("%s %s has failed", failed.Kind, failed.Path)
			hit = append(hit, fmt.Sprint(failed.Kind, " ", failed.Path))
			// A file system that has lost directory entries stays unusable until it is remounted.
			if failed.Kind != memory.OpSyncData {
				disk.PowerLoss(memory.NothingReaches)
			}
			w.restartAndVerify(disk)
		})
	}
	for _, want := range []string{"a-0/" + formats.LogName(0), stream.MetadataName + "-0/" + formats.LogName(0),
		journal.File,
		formats.IndexSuffix, formats.TimeIndexSuffix, formats.SnapshotSuffix, formats.EpochsFile, formats.MetadataFile,
		formats.StreamsFile, "quorum-state.tmp",
		contract.RecoveryPointCheckpoint + formats.TmpSuffix, "syncdir a-0", "syncdir ", "syncall "} {
		if !slices.ContainsFunc(hit, func(s string) bool { return strings.HasSuffix(s, want) }) {
			t.Errorf("no failed sync matches %q", want)
		}
	}
}

// Each directory sync fails in turn on a file system that keeps working.
func TestRestartAfterEachFailedDirectorySync(t *testing.T) {
	for n, more := 1, true; more; n++ {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			disk, w, left := memory.New(), newSyncWorkload(t), n
			if w.start(failingDirSyncFS{disk.Mount(), func() bool { left--; return left == 0 }}) {
				w.run()
			}
			more = left <= 0
			w.restartAndVerify(disk)
		})
	}
}
