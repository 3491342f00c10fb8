package tcp

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// tailedFile is a vfs.Buffered segment whose end is only in memory.
type tailedFile struct {
	vfs.File
	content    []byte
	written    atomic.Int64
	beforeLend func(at int64) // called each time that the server turns to the tail
	pins       sync.WaitGroup
}

func (f *tailedFile) Hold() (uintptr, bool) { return 0, false }

func (f *tailedFile) ReadAt(p []byte, at int64) (int, error) { return copy(p, f.content[at:]), nil }

func (f *tailedFile) Stored(at, length int64) (vfs.File, int64) {
	return f.File, min(max(f.written.Load()-at, 0), length)
}

func (f *tailedFile) Drain() (vfs.File, error) { return f.File, f.writeUpTo(int64(len(f.content))) }

func (f *tailedFile) writeUpTo(end int64) error {
	at := f.written.Load()
	_, err := f.WriteAt([][]byte{f.content[at:end]}, at)
	f.written.Store(end)
	return err
}

// Lend uses small pages, so that a large range needs more than IOV_MAX buffers.
func (f *tailedFile) Lend(at, length int64, use func([][]byte)) bool {
	if f.beforeLend(at); at < f.written.Load() {
		return false
	}
	use(slices.Collect(slices.Chunk(f.content[at:at+length], 128)))
	return true
}

type tailedPin struct {
	f      *tailedFile
	off, n int64
}

func (p tailedPin) File() vfs.File { return p.f }
func (p tailedPin) Off() int64     { return p.off }
func (p tailedPin) Len() int64     { return p.n }
func (p tailedPin) Release()       { p.f.pins.Done() }

// newTailedFile returns a file with the given content, of which only the first stored bytes are written.
func newTailedFile(t *testing.T, content []byte, stored int64) *tailedFile {
	under, err := osfs.New(t.TempDir()).Create("segment")
	if err != nil {
		t.Fatal(err)
	}
	f := &tailedFile{File: under, content: content, beforeLend: func(int64) {}}
	if err := f.writeUpTo(stored); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		f.pins.Wait()
		_ = f.Close()
	})
	return f
}

// fetchTailed returns the records of a response that has one range of a file.
func fetchTailed(t *testing.T, cfg Config, f *tailedFile, off, n int64, beforeReading func()) ([]byte, Extents) {
	b, log := start(t, cfg, 0)
	b.answer = func(req *contract.Request) {
		f.pins.Add(1)
		resp := &api.FetchResponse{Partitions: []api.FetchResult{{Topic: "t", CurrentLeader: record.NoNode,
			Extents: []stream.Extent{{Pos: stream.Pos(off), Len: int32(n)}}}}}
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Fetch: resp},
			[]Pin{tailedPin{f, off, n}})
	}
	c := dial(t, b.server)
	c.send(1, fetch())
	beforeReading()
	_, resp, err := c.receive(fetch())
	if err != nil {
		t.Fatal(err, log.all())
	}
	f.pins.Wait()
	return gotRecords(resp), b.server.Extents()
}

func TestFetchSpansFileAndTail(t *testing.T) {
	const size, stored = 12 << 20, 100_001 // the tail is larger than the socket's buffers
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for _, c := range []struct {
		name   string
		off, n int64
	}{
		{"small", stored - 50, 100}, {"only the tail", stored + 7, 200_000}, {"large", 3, size - 3},
		{"TLS", 3, size - 3}, {"written before the call", 3, size - 3},
		{"written while the socket is full", 3, size - 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, cfg, beforeReading := newTailedFile(t, content, stored), Config{}, func() {}
			wantTail := func(n int64) bool { return n == c.off+c.n-max(c.off, stored) }
			if c.name == "TLS" {
				cfg = overTLS(t)
			}
			switch {
			case c.name == "small" || c.name == "TLS" || !sendsFiles:
				wantTail = func(n int64) bool { return n == 0 }
			case c.name == "written before the call":
				f.beforeLend = func(int64) { _, _ = f.Drain() }
				wantTail = func(n int64) bool { return n == 0 }
			case c.name == "written while the socket is full":
				sending := make(chan struct{})
				report := sync.OnceFunc(func() { close(sending) })
				f.beforeLend = func(at int64) {
					if at > stored {
						report()
					}
				}
				beforeReading = func() { awaitThenDrain(t, sending, f) }
				wantTail = func(n int64) bool { return n > 0 && n < size-stored }
			}
			got, sent := fetchTailed(t, cfg, f, c.off, c.n, beforeReading)
			if !bytes.Equal(got, content[c.off:c.off+c.n]) || !wantTail(sent.Tail) {
				t.Errorf("the response has %d bytes, want %d equal ones; counters: %+v", len(got), c.n, sent)
			}
		})
	}
}

func awaitThenDrain(t *testing.T, sending <-chan struct{}, f *tailedFile) {
	select {
	case <-sending:
	case <-time.After(time.Minute):
		t.Fatal("the server has sent nothing from the tail")
	}
	if _, err := f.Drain(); err != nil {
		t.Fatal(err)
	}
}
