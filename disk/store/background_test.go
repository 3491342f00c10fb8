package store

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// watchedFS reports the writes and writeback requests on segment files.
type watchedFS struct {
	vfs.FS
	writes  func(path string, off int64)
	hastens func(path string, off, length int64)
}

type watchedFile struct {
	vfs.File
	fs   *watchedFS
	path string
}

func (f *watchedFS) Create(path string) (vfs.File, error) {
	file, err := f.FS.Create(path)
	if err != nil || !strings.HasSuffix(path, ".log") {
		return file, err
	}
	return &watchedFile{file, f, path}, nil
}

func (f *watchedFile) WriteAt(bufs [][]byte, off int64) (int64, error) {
	f.fs.writes(f.path, off)
	return f.File.WriteAt(bufs, off)
}

func (f *watchedFile) Hasten(off, length int64) { f.fs.hastens(f.path, off, length) }

// TestAppendsBypassCatchUp checks that records are written and synced while the write of a catching-up replica is
// blocked.
func TestAppendsBypassCatchUp(t *testing.T) {
	blocked, release := make(chan struct{}, 1), make(chan struct{})
	k := newSink(t)
	s, _ := open(t, &watchedFS{FS: osfs.New(t.TempDir()), hastens: func(string, int64, int64) {},
		writes: func(path string, off int64) {
			if strings.HasPrefix(path, "copy") && off > 0 {
				blocked <- struct{}{}
				<-release
			}
		}}, k)
	s.Do([]contract.DiskOp{createOp(sid(0), "orders"), appendOp(t, sid(0), 0, 1, true),
		createOp(sid(1), "copy"), appendOp(t, sid(1), 0, 1, true)}, nil, nil)
	k.durable(sid(0), 0, 1)
	k.durable(sid(1), 0, 1)
	copied := appendOp(t, sid(1), 1, 1, true)
	copied.CatchesUp = true
	s.Do([]contract.DiskOp{copied}, nil, nil)
	<-blocked
	s.Do([]contract.DiskOp{appendOp(t, sid(0), 1, 1, true)}, nil, nil)
	k.durable(sid(0), 0, 2)
	close(release)
	k.durable(sid(1), 0, 2)
	closeStore(t, s)
}

// A leftover journal would make the next startup replay it into the logs and sync each of them.
func TestCleanStopLeavesNoJournal(t *testing.T) {
	root, k := t.TempDir(), newSink(t)
	s, _ := open(t, osfs.New(root), k)
	journals := func() int {
		found, _ := filepath.Glob(filepath.Join(root, "odradek-journal-*"))
		return len(found)
	}
	s.Do([]contract.DiskOp{createOp(sid(0), "a"), createOp(sid(1), "b")}, nil, nil)
	for end := record.Offset(0); journals() == 0; end++ {
		s.Do([]contract.DiskOp{appendOp(t, sid(0), end, 1, true), appendOp(t, sid(1), end, 1, true)}, nil, nil)
		k.durable(sid(0), 0, end+1)
		k.durable(sid(1), 0, end+1)
	}
	if closeStore(t, s); journals() != 0 {
		t.Error("the journal remains after a graceful shutdown")
	}
}

// TestJournaledFilesAreWrittenBack checks that data that is durable only in the journal is written back, and that no
// acknowledgement waits for that.
func TestJournaledFilesAreWrittenBack(t *testing.T) {
	var mu sync.Mutex
	var sent [][2]int64
	release, k := make(chan struct{}), newSink(t)
	s, _ := open(t, &watchedFS{FS: osfs.New(t.TempDir()), writes: func(string, int64) {},
		hastens: func(path string, off, length int64) {
			<-release
			mu.Lock()
			defer mu.Unlock()
			if strings.HasPrefix(path, "a-") {
				sent = append(sent, [2]int64{off, length})
			}
		}}, k)
	s.Do([]contract.DiskOp{createOp(sid(0), "a"), createOp(sid(1), "b")}, nil, nil)
	const step, records = 256 << 10, 1000
	for end, size := record.Offset(0), 0; size < 2*step; end += records {
		ops := []contract.DiskOp{appendOp(t, sid(0), end, records, true), appendOp(t, sid(1), end, records, true)}
		size += int(ops[0].Batch.Size)
		s.Do(ops, nil, nil)
		k.durable(sid(0), 0, end+records)
		k.durable(sid(1), 0, end+records)
	}
	close(release)
	closeStore(t, s)
	if want := [][2]int64{{0, step}, {step, step}}; !slices.Equal(sent, want) {
		t.Errorf("sent %v, want %v", sent, want)
	}
}
