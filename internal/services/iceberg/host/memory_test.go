package host

import (
	"context"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"odradek/disk/object/filestore"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
	"odradek/internal/services/iceberg/writer"
	"odradek/internal/testkit/need"
)

const backlogRecordBytes = 64 << 10

// backlog is a partition of incompressible records.
type backlog struct {
	end    int64
	random rand.ChaCha8
}

func (b *backlog) Describe(context.Context) (writer.Topic, error) {
	return writer.Topic{ID: [16]byte{1}, Partitions: []writer.Partition{{Stable: b.end, End: b.end}}}, nil
}

func (b *backlog) Read(_ context.Context, from []writer.Position, each func(*rows.Record) error) ([]writer.Position,
	error) {
	at, value := from[0], make([]byte, backlogRecordBytes)
	b.random.Seed([32]byte{byte(at.Offset), byte(at.Offset >> 8)})
	_, _ = b.random.Read(value) // never fails
	err := each(&rows.Record{Offset: at.Offset, Value: value})
	at.Offset++
	return []writer.Position{at}, err
}

// peakHeap returns by how much the live heap grows during f. Frequent collections measure it.
func peakHeap(f func()) (peak int64) {
	defer debug.SetGCPercent(debug.SetGCPercent(5))
	live := func() int64 {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return int64(sample[0].Value.Uint64())
	}
	runtime.GC()
	before, done := live(), make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	for {
		select {
		case <-done:
			return peak
		case <-time.After(time.Millisecond):
			peak = max(peak, live()-before)
		}
	}
}

func TestTurnsFitTheShareWithTheirGarbage(t *testing.T) {
	need.Slow(t)
	const share, growth = 512 << 20, 3 // a busy node runs with GOGC=200
	prefix, log, limits := strings.TrimPrefix(t.TempDir(), "/")+"/", new(backlog), limitsFor(share)
	limits.MergeCount, limits.TurnMs = 3, time.Hour.Milliseconds()
	files := table.Files{Store: filestore.New(prefix, time.Minute), Prefix: prefix}
	w := writer.New(writer.Config{Catalog: table.NewFileCatalog(files), Files: files, Namespace: "n", Table: "t",
		Topic: "t", Log: log, Maintenance: true, RetentionMs: -1, SnapshotRetentionMs: limits.TurnMs, Limits: limits,
		Now: func() int64 { return time.Now().UnixMilli() }, Random: rand.Uint64})
	turn := func(bytes int64) int64 {
		log.end += bytes / backlogRecordBytes
		return peakHeap(func() {
			if s := w.Cycle(t.Context()); s.State != writer.Running {
				t.Errorf("the table is %s: %s", s.State, s.Reason)
			}
		})
	}
	var merging int64
	for range limits.MergeCount {
		merging = turn(limits.FileBytes * 33 / 100)
	}
	merged := false
	_ = files.List(t.Context(), prefix, func(key string) { merged = merged || strings.Contains(key, "-merged") })
	copying := turn(2 * limits.BufferBytes)
	t.Logf("a merge holds %d MiB, and a copy %d MiB", merging>>20, copying>>20)
	if total := growth * (merging + (concurrentTurns-1)*copying); total > share || !merged {
		t.Errorf("the turns take %d MiB of %d; merged: %t", total>>20, share>>20, merged)
	}
}
