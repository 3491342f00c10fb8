package store

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// onBothPaths runs a test without and with write-behind.
func onBothPaths(t *testing.T, name string, test func(*testing.T, segment.Options)) {
	t.Run(name, func(t *testing.T) { test(t, segment.Options{}) })
	t.Run(name+" with write-behind", func(t *testing.T) {
		test(t, segment.Options{Tails: tail.NewPool(tail.Config{Budget: 1 << 20, BlockSize: 64 << 10})})
	})
}

// poisonedMemory counts its blocks, and overwrites each one that is unmapped, so that a later use corrupts a log.
type poisonedMemory struct{ mapped atomic.Int64 }

func (m *poisonedMemory) Map(size int) []byte {
	m.mapped.Add(1)
	return make([]byte, size)
}

func (m *poisonedMemory) Unmap(block []byte) {
	m.mapped.Add(-1)
	copy(block, strings.Repeat("\xdd", len(block)))
}

// stallingFS blocks the writes and syncs of the files with a suffix while you hold stall.
type stallingFS struct {
	vfs.FS
	suffix string
	stall  sync.RWMutex
}

type stallingFile struct {
	vfs.File
	stall *sync.RWMutex
}

func (s *stallingFS) Create(path string) (vfs.File, error) {
	f, err := s.FS.Create(path)
	if err != nil || !strings.HasSuffix(path, s.suffix) {
		return f, err
	}
	return &stallingFile{f, &s.stall}, nil
}

func (f *stallingFile) WriteAt(bufs [][]byte, at int64) (int64, error) {
	f.stall.RLock()
	defer f.stall.RUnlock()
	return f.File.WriteAt(bufs, at)
}

func (f *stallingFile) SyncData() error {
	f.stall.RLock()
	defer f.stall.RUnlock()
	return f.File.SyncData()
}

// While the disk stalls, Do accepts many times the memory budget without blocking, and the tails stay within their
// limit. The appends become durable when the disk resumes.
func TestDoDoesNotBlockOnAStalledDisk(t *testing.T) {
	for name, suffix := range map[string]string{"all files": "", "segments": ".log", "journal": ".deleted"} {
		for _, writers := range []int{0, 2} {
			t.Run(fmt.Sprint(name, ", writers: ", writers), func(t *testing.T) {
				appendDuringStall(t, suffix, writers)
			})
		}
	}
}

func appendDuringStall(t *testing.T, suffix string, writers int) {
	const logs, batches, records = 3, 200, 100
	fs, k := &stallingFS{FS: osfs.New(t.TempDir()), suffix: suffix}, newSink(t)
	pool := tail.NewPool(tail.Config{Budget: 64 << 10, Memory: osfs.Memory{}})
	s, _, err := Open(Options{Dirs: []*segment.Dir{segment.OpenDirWith(fs, 0, segment.Options{Tails: pool})},
		Complete: k.complete, Writers: writers})
	if err != nil {
		t.Fatal(err)
	}
	for i := range logs {
		s.Do([]contract.DiskOp{createOp(sid(i), fmt.Sprint("t", i)), appendOp(t, sid(i), 0, 1, true)}, nil, nil)
		k.durable(sid(i), 0, 1)
		s.Do([]contract.DiskOp{appendOp(t, sid(i), 1, 1, true)}, nil, nil)
		k.durable(sid(i), 0, 2)
	}
	awaitDirStage(s.dirs[0])
	fs.stall.Lock()
	watchdog := time.AfterFunc(time.Minute, fs.stall.Unlock)
	peak := int64(0)
	for i := range logs * batches {
		s.Do([]contract.DiskOp{appendOp(t, sid(i%logs), record.Offset(2+i/logs*records), records, true)}, nil, nil)
		peak = max(peak, pool.Used())
	}
	if !watchdog.Stop() {
		t.Fatal("Do has waited for the disk")
	}
	fs.stall.Unlock()
	for i := range logs {
		k.durable(sid(i), 0, 2+batches*records)
	}
	if closeStore(t, s); peak > pool.Limit() || pool.Used() != 0 {
		t.Errorf("the tails used %d bytes with a limit of %d, and %d after Close", peak, pool.Limit(), pool.Used())
	}
}
