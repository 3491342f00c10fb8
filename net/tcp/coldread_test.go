package tcp

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// coldFile is a segment whose reads wait until warm is closed. It is also the pin of its first n bytes.
type coldFile struct {
	*segmentFile
	n     int64
	reads atomic.Int64
	warm  chan struct{}
}

func (f *coldFile) ReadAt(p []byte, off int64) (int, error) {
	f.reads.Add(1)
	<-f.warm
	return f.segmentFile.ReadAt(p, off)
}

func (f *coldFile) File() vfs.File { return f }
func (f *coldFile) Off() int64     { return 0 }
func (f *coldFile) Len() int64     { return f.n }
func (f *coldFile) Release()       {}

func TestColdReadsDelayOnlyTheirConsumers(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		for size, count := range map[int]int{500: 2*coldReaders + 10, inlineCopyMax: 1, inlineMax / 2: 1} {
			seg, content := newSegment(t, size, true)
			file := &coldFile{segmentFile: seg, n: int64(size), warm: make(chan struct{})}
			warm := sync.OnceFunc(func() { close(file.warm) })
			defer warm()
			b, _ := start(t, cfg, 0)
			other := b.answer
			var core sync.Mutex
			b.answer = func(req *contract.Request) {
				core.Lock()
				defer core.Unlock()
				if req.Fetch == nil {
					other(req)
					return
				}
				result := api.FetchResult{CurrentLeader: record.NoNode, Extents: []stream.Extent{{Len: int32(size)}}}
				b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key,
					Fetch: &api.FetchResponse{Partitions: []api.FetchResult{result}}}, []Pin{file})
			}
			var consumers []*client
			for i := range count {
				consumers = append(consumers, dial(t, b.server))
				consumers[i].send(1, fetch())
			}
			eventually(t, "waiting consumers", func() bool { return b.server.writers.Load() == int64(count) })
			dial(t, b.server).roundTrip(produce(10, 1))
			if reads := file.reads.Load(); reads > 2*coldReaders {
				t.Errorf("%d threads wait for the disk", reads)
			}
			warm()
			for _, c := range consumers {
				if !bytes.Equal(gotRecords(c.mustReceive(fetch())), content) {
					t.Fatal("wrong records")
				}
			}
		}
	})
}

// The records of a wide fetch stay in their files until the socket takes them.
func TestWideFetchTakesLittleMemory(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		seg, content := newSegment(t, 1<<20, false)
		var extents [][2]int
		for i := range 2600 {
			extents = append(extents, [2]int{i, 7000 + 200_000*(i%100/99)})
		}
		b, _ := start(t, cfg, 0)
		serveExtents(b, seg, extents)
		c := dial(t, b.server)
		c.send(1, fetch())
		eventually(t, "full socket", func() bool { return blockedConnections(b.server) == 1 })
		if used := b.server.Usage().Responses; used == 0 || used > 1<<20 {
			t.Errorf("the response takes %d bytes", used)
		}
		if !bytes.Equal(gotRecords(c.mustReceive(fetch())), wantExtents(content, extents)) {
			t.Error("wrong records")
		}
	})
}
