//go:build unix

package dump

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/osfs"
)

// growingSegment is a segment of equal batches, with an index entry for each.
type growingSegment struct {
	t          *testing.T
	root       string
	log, index []byte
	batch      int // size in bytes
}

func newGrowingSegment(t *testing.T, running bool) *growingSegment {
	s := &growingSegment{t: t, root: t.TempDir()}
	check(t, os.Mkdir(filepath.Join(s.root, "a-0"), 0o700))
	for offset := range 40 {
		b := record.NewMarker(7, 0, record.Marker{}, 0)
		b.BaseOffset = record.Offset(offset)
		if b.Stamp(); offset > 0 {
			s.index = append(s.index, 0, 0, 0, byte(offset), 0, 0, byte(len(s.log)>>8), byte(len(s.log)))
		}
		s.log, s.batch = append(s.log, b.Data...), len(b.Data)
	}
	lock, err := osfs.New(s.root).Lock(formats.LockFile)
	check(t, err)
	if running {
		t.Cleanup(func() { check(t, lock.Close()) })
	} else {
		check(t, lock.Close())
	}
	return s
}

func (s *growingSegment) store(log, index []byte) {
	check(s.t, os.WriteFile(filepath.Join(s.root, "a-0", formats.LogName(0)), log, 0o600))
	check(s.t, os.WriteFile(filepath.Join(s.root, "a-0", formats.IndexName(0)), index, 0o600))
}

// verify runs the command, and calls step before the first attempt and between two attempts.
func (s *growingSegment) verify(step func(n int)) (out, stderr string, waits int, err error) {
	var o, e bytes.Buffer
	step(0)
	synctest.Test(s.t, func(*testing.T) {
		sleep := func(pause time.Duration) {
			time.Sleep(pause)
			waits++
			step(waits)
		}
		err = run(&flags{verify: true, sleep: sleep}, []string{s.root}, &o, &e)
	})
	return o.String(), e.String(), waits, err
}

// Every attempt sees an incomplete write, but never the same one.
func TestWriteInProgressIsNoProblem(t *testing.T) {
	s := newGrowingSegment(t, true)
	torn := func(n int) []byte { return slices.Clone(s.log[:(n+3)*s.batch-5]) }
	for name, step := range map[string]func(n int){ // any order: independent
		"half of a batch":    func(n int) { s.store(torn(n), s.index[:indexEntrySize]) },
		"batch within zeros": func(n int) { s.store(append(torn(n)[:(n+2)*s.batch+30], make([]byte, 999)...), nil) },
		"half of an entry":   func(n int) { s.store(s.log, s.index[:(n+1)*indexEntrySize+3]) },
		"entries are ahead":  func(n int) { s.store(s.log[:(n+2)*s.batch], s.index[:(n+4)*indexEntrySize]) },
		"both files":         func(n int) { s.store(torn(n), s.index[:(n+4)*indexEntrySize]) },
	} {
		if out, stderr, waits, err := s.verify(step); err != nil || waits == 0 || strings.Count(out, "\tok\t") != 2 {
			t.Errorf("%s: %v after %d waits\n%s%s", name, err, waits, stderr, out)
		}
	}
}

func TestProblemThatPersistsIsReported(t *testing.T) {
	for _, running := range []bool{false, true} {
		s := newGrowingSegment(t, running)
		corrupt := slices.Clone(s.log)
		corrupt[2*s.batch-2]++
		corrupt[4*s.batch-2]++
		for want, step := range map[string]func(n int){ // any order: independent
			"bytes are in the file": func(int) { s.store(s.log[:len(s.log)-5], nil) },
			"an incomplete entry":   func(int) { s.store(s.log, s.index[:len(s.index)-3]) },
			"no batch of the log":   func(int) { s.store(s.log[:len(s.log)-s.batch], s.index) },
			".log: position 234: ":  func(n int) { s.store(corrupt[:(n+5)*s.batch], nil) }, // the second corrupt batch
		} {
			_, stderr, waits, err := s.verify(step)
			if err == nil || !strings.Contains(stderr, want) || (waits > 0) != running {
				t.Errorf("running %t: want %q, got %v after %d waits\n%s", running, want, err, waits, stderr)
			}
		}
	}
}

// A script that produces a record and then dumps its segment must see it, although the node writes it later.
func TestWaitsForTheRecordsInMemory(t *testing.T) {
	for name, c := range map[string]struct {
		running bool
		idle    time.Duration // since the last write to the journal
		batches int
	}{
		"busy": {true, 0, 40}, "idle": {true, time.Hour, 1}, "killed": {false, 0, 1},
	} {
		s := newGrowingSegment(t, c.running)
		s.store(s.log[:s.batch], nil)
		journal := filepath.Join(s.root, segment.JournalPath)
		check(t, os.Mkdir(filepath.Join(s.root, segment.JournalGuard), 0o700))
		check(t, os.Mkdir(filepath.Dir(journal), 0o700))
		check(t, os.WriteFile(journal, nil, 0o600))
		// The time is in the future, so that a slow test does not make a busy node idle.
		check(t, os.Chtimes(journal, time.Time{}, time.Now().Add(30*time.Minute-c.idle)))
		var out, stderr bytes.Buffer
		f := &flags{sleep: func(time.Duration) { s.store(s.log, nil) }}
		check(t, run(f, []string{filepath.Join(s.root, "a-0", formats.LogName(0))}, &out, &stderr))
		if got := strings.Count(out.String(), "\tbatch\t"); got != c.batches {
			t.Errorf("%s: dump printed %d batches, want %d", name, got, c.batches)
		}
	}
}
