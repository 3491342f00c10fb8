//go:build !portable

package guard

import (
	"errors"
	"fmt"
	"io"
	"net"
	goruntime "runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

const (
	tailBudget = 64 << 20
	// maxWriteBehindMemory is the limit for tails, plus two commit buffers and one partly used block.
	maxWriteBehindMemory = tailBudget*3/2 + 3*(2<<20)
	requestMemory        = 100 << 20 // queued.max.request.bytes
	// idleTolerance covers the differences between two processes. It is less than one block of write-behind.
	idleTolerance = 1536 << 10
)

// An idle node needs no more memory with write-behind than without it, after its start and after a load.
func TestIdleMemory(t *testing.T) {
	binary := build(t)
	with, without := startNode(t, binary, 2), startNode(t, binary, 2, "log.write.behind.enable=false")
	awaitEqual := func(when string) {
		for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(100 * time.Millisecond) {
			got, want := measure.AnonymousMemory(with.node.Process()), measure.AnonymousMemory(without.node.Process())
			if got > 0 && got <= want+idleTolerance {
				t.Logf("%s: %d KiB with write-behind, %d KiB without", when, got>>10, want>>10)
				return
			} else if time.Now().After(deadline) {
				t.Fatalf("%s: %d KiB with write-behind, but %d KiB without", when, got>>10, want>>10)
			}
		}
	}
	awaitEqual("after the start")
	for _, c := range []*client{without, with} {
		produce := c.producer(100, 1)
		for range 300 {
			produce()
		}
	}
	awaitEqual("after a load")
}

// countedMemory records the peak of the memory that write-behind has mapped.
type countedMemory struct {
	osfs.Memory
	mu         sync.Mutex // held for changes
	used, peak atomic.Int64
}

func (m *countedMemory) add(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.peak.Store(max(m.peak.Load(), m.used.Add(int64(n))))
}

func (m *countedMemory) Map(size int) []byte {
	m.add(size)
	return m.Memory.Map(size)
}

func (m *countedMemory) Unmap(block []byte) {
	m.add(-len(block))
	m.Memory.Unmap(block)
}

// stallingFS blocks the writes to the test's partitions while segments is locked, and those to the journal while
// journal is locked.
type stallingFS struct {
	vfs.FS
	segments, journal sync.RWMutex
}

type stallingFile struct {
	vfs.File
	gate *sync.RWMutex
}

func (s *stallingFS) wrap(path string, open func(string) (vfs.File, error)) (vfs.File, error) {
	file, err := open(path)
	switch {
	case err == nil && strings.HasPrefix(path, topicName):
		return stallingFile{file, &s.segments}, nil
	case err == nil && strings.Contains(path, "/journal"):
		return stallingFile{file, &s.journal}, nil
	}
	return file, err
}

func (s *stallingFS) Create(path string) (vfs.File, error) { return s.wrap(path, s.FS.Create) }
func (s *stallingFS) Open(path string) (vfs.File, error)   { return s.wrap(path, s.FS.Open) }

func (f stallingFile) WriteAt(bufs [][]byte, at int64) (int64, error) {
	f.gate.RLock()
	defer f.gate.RUnlock()
	return f.File.WriteAt(bufs, at)
}

// With 10,000 busy partitions and a stalled disk, the node stops reading requests before it exceeds its memory limits,
// and continues when the disk does.
func TestMemoryWithAStalledDisk(t *testing.T) {
	need.Long(t)
	const topics, partitions = 20, 500 // each request fits into a buffer of 1 MiB
	disk, memory := new(stallingFS), new(countedMemory)
	config := testcluster.Config{Path: testcluster.ByCores,
		Settings: append(withoutCheckpoints(), fmt.Sprint("queued.max.request.bytes=", requestMemory))}
	address := testcluster.InProcess(t, config, func(_ int, o *runtime.Options) {
		disk.FS = o.FS[0]
		o.FS[0], o.Memory = disk, memory
	})[0].Address()
	conn, err := kafka.Dial(address, time.Minute)
	must(t, err)
	defer conn.Close()
	var frames [][]byte
	for i := range topics {
		name := fmt.Sprint(topicName, i)
		must(t, conn.CreateTopic(name, partitions, 1, nil))
		_, err := conn.Leaders(name, partitions)
		must(t, err)
		frames = append(frames, kafka.Spread(name, partitions, -1, batchOf(t, 1)))
	}
	// A partition uses the journal once two syncs have made its first segment and then its marker durable.
	for i := range 2 * topics {
		exchange(t, conn, frames[i%topics], partitions)
	}
	idle := liveHeap()
	disk.segments.Lock()
	resumeSegments := sync.OnceFunc(disk.segments.Unlock)
	defer resumeSegments()
	for i := 0; memory.used.Load() < tailBudget*5/4; i++ { // the journal still acknowledges
		exchange(t, conn, frames[i%topics], partitions)
	}
	disk.journal.Lock()
	sent, hangUp, err := flood(address, frames)
	heap, peak := liveHeap()-idle, memory.peak.Load()
	hangUp()
	disk.journal.Unlock()
	resumeSegments()
	must(t, err)
	t.Logf("sent %d MiB more; write-behind had %d MiB; the heap grew by %d MiB", sent>>20, peak>>20, heap>>20)
	if peak > maxWriteBehindMemory {
		t.Errorf("write-behind had %d MiB, want at most %d", peak>>20, maxWriteBehindMemory>>20)
	}
	if limit := int64(requestMemory + maxMiBAboveIdle<<20); heap+peak > limit {
		t.Errorf("the node has %d MiB more than before the stall, want at most %d", (heap+peak)>>20, limit>>20)
	}
	for deadline := time.Now().Add(3 * time.Minute); ; { // requests can time out behind the backlog
		reply, err := conn.Exchange(frames[0], time.Until(deadline))
		must(t, err)
		if kafka.Check(reply, partitions) == nil {
			return
		}
	}
}

func liveHeap() int64 {
	var stats goruntime.MemStats
	goruntime.GC()
	goruntime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// flood sends requests on many connections, without waiting for responses, until the node reads none of them.
func flood(address string, frames [][]byte) (sent int64, hangUp func(), err error) {
	const connections, maxSent, blockedAfter = 32, 1 << 30, 3 * time.Second
	var total atomic.Int64
	var conns []net.Conn
	var senders sync.WaitGroup
	hangUp = func() {
		for _, c := range conns {
			_ = c.(*net.TCPConn).SetLinger(0) // discard the unsent requests
			_ = c.Close()
		}
		senders.Wait()
	}
	for i := range connections {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return 0, hangUp, err
		}
		conns = append(conns, c)
		_ = c.(*net.TCPConn).SetWriteBuffer(64 << 10)
		senders.Go(func() { _, _ = io.Copy(io.Discard, c) })
		senders.Go(func() {
			for next, err := i, error(nil); err == nil && total.Load() < maxSent; next++ {
				var n int
				n, err = c.Write(frames[next%len(frames)])
				total.Add(int64(n))
			}
		})
	}
	for changed := time.Now(); time.Since(changed) < blockedAfter; time.Sleep(50 * time.Millisecond) {
		if now := total.Load(); now != sent {
			sent, changed = now, time.Now()
		}
	}
	if sent >= maxSent {
		err = errors.New("the node kept reading requests although its disk was stalled")
	}
	return sent, hangUp, err
}
