package jobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/memstore"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
	"odradek/net/codec"
)

type reporter interface {
	Helper()
	Fatalf(format string, args ...any)
}

// testStore counts requests and injects faults.
type testStore struct {
	*memstore.Store
	requests         map[string]int
	downloaded       int
	failAt           int  // the request that fails, counted from 1
	failAfterEffect  bool // the failing request takes effect
	stale            bool // listings are empty
	corruptDownloads int  // number of downloads that remain to be corrupted
	onRequest        func(verb string)
}

var errInjected = errors.New("injected failure")

func (s *testStore) request(verb string, do func() error) error {
	if s.requests[verb]++; s.onRequest != nil {
		s.onRequest(verb)
	}
	if s.failAt--; s.failAt != 0 {
		return do()
	}
	if s.failAfterEffect {
		_ = do()
	}
	return errInjected
}

// Put reads the body twice, as a client that sends a checksum does.
func (s *testStore) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	if _, err := io.Copy(io.Discard, io.NewSectionReader(body, 0, size)); err != nil {
		return err
	}
	return s.request("PUT", func() error { return s.Store.Put(ctx, key, body, size) })
}

func (s *testStore) Get(ctx context.Context, key string, offset, length int64, dst []byte) (out []byte, err error) {
	err = s.request("GET", func() error {
		out, err = s.Store.Get(ctx, key, offset, length, dst)
		return err
	})
	if s.downloaded += len(out); len(out) > 0 && s.corruptDownloads > 0 {
		out[len(out)/2], s.corruptDownloads = ^out[len(out)/2], s.corruptDownloads-1
	}
	return out, err
}

func (s *testStore) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	if err := s.request("LIST", func() error { return nil }); err != nil || s.stale {
		return nil, false, err
	}
	return s.Store.List(ctx, prefix, after, dirs)
}

func (s *testStore) Delete(ctx context.Context, key string) error {
	return s.request("DELETE", func() error { return s.Store.Delete(ctx, key) })
}

func (s *testStore) Copy(ctx context.Context, from, to string) error {
	return s.request("COPY", func() error { return s.Store.Copy(ctx, from, to) })
}

// cluster simulates the core of one broker.
type cluster struct {
	t      reporter
	store  *testStore
	root   object.Root
	disk   *memory.Disk
	dir    *segment.Dir
	runner *Runner
	views  int // number of log views in use
	count  uint64
	faulty bool // if set, each job is first run with a failure injected into each of its requests
	backup tier.Backup
}

func newCluster(t reporter, scale limit.Scale, keys object.Keyring) *cluster {
	store := &testStore{Store: memstore.New(), requests: map[string]int{}}
	return clusterOn(t, store, object.Root{Prefix: "prod/", Store: record.UUID{1}}, scale, keys)
}

func clusterOn(t reporter, store *testStore, root object.Root, scale limit.Scale, keys object.Keyring) *cluster {
	c := &cluster{t: t, store: store, root: root, disk: memory.New()}
	fs := c.disk.Mount()
	c.dir = segment.OpenDirWith(fs, 0, segment.Options{IndexInterval: 400, IndexBytes: 8000})
	c.runner = New(Config{Store: store, Prefix: root.Prefix, Keys: keys, Random: rand.NewChaCha8([32]byte{}),
		Cache: fs, Codec: new(codec.Codec), Limits: scale, Logs: func(id stream.ID) (segment.View, func(), bool) {
			v, ok := c.dir.View(id)
			if ok {
				c.views++
			}
			return v, func() { c.views-- }, ok
		}})
	store.onRequest = func(verb string) {
		if c.views != 0 {
			t.Fatalf("a view is held during a %s", verb)
		}
	}
	return c
}

// restart empties the caches.
func (c *cluster) restart() {
	c.runner.Close()
	c.runner = New(c.runner.Config)
}

func (c *cluster) try(job contract.TierJob) *contract.TierDone {
	for at := 2; ; at++ {
		c.count++
		job.Store, job.Random, c.store.failAt = c.root.Store, c.count<<32, 0
		if c.faulty {
			c.store.failAt, c.store.failAfterEffect = at/2, at%2 == 1
		}
		done := c.runner.Do(context.Background(), &contract.Job{Kind: contract.JobTier, Tier: &job}).Tier
		progress := job.Kind == contract.TierRestore && len(done.Batches) > 0 // the next job repeats the request
		progress = progress || (job.Kind == contract.TierCheckExpiry || job.Discard != nil) &&
			done.Failure == contract.TierOK
		if failed := c.faulty && c.store.failAt <= 0; !failed || progress {
			c.store.failAt = 0
			return done
		}
		if done.Failure != contract.TierUnavailable || !strings.Contains(done.Reason, errInjected.Error()) {
			c.t.Fatalf("%s ignores the failure of request %d: %+v", job.Kind, at/2, done)
		}
	}
}

func (c *cluster) do(job contract.TierJob) *contract.TierDone {
	c.t.Helper()
	done := c.try(job)
	if done.Failure != contract.TierOK {
		c.t.Fatalf("%s fails: %s", job.Kind, done.Reason)
	}
	return done
}

func (c *cluster) write(op contract.DiskOp) {
	if c.dir.Write([]contract.DiskOp{op}, nil); c.dir.Err() != nil {
		c.t.Fatalf("%v", c.dir.Err())
	}
}

func (c *cluster) keys(suffix string) []string {
	return slices.DeleteFunc(c.store.Keys(), func(key string) bool {
		return !strings.HasPrefix(key, c.root.Key()) || !strings.HasSuffix(key, suffix)
	})
}

// countRequests returns the number of requests of each type that run makes.
func (c *cluster) countRequests(run func()) map[string]int {
	c.store.requests, c.store.downloaded = map[string]int{}, 0
	run()
	requests := c.store.requests
	c.store.requests = map[string]int{}
	return requests
}

// testLog is a partition, and the model of what it contains.
type testLog struct {
	*cluster
	id        stream.ID
	batches   []record.Batch
	next      record.Offset
	rolls     []record.Offset
	epoch     record.Epoch
	epochs    stream.Epochs
	producers formats.ProducerWindows
	aborted   []stream.AbortedTxn
	pointer   tier.Pointer
	purged    int64
	packed    contract.Cut // the last cut
	pack      tier.Pack    // the last pack that contained batches
}

func (c *cluster) newLog(topic byte, partition int32) *testLog {
	l := &testLog{cluster: c, id: stream.ID{Topic: record.UUID{topic}, Partition: partition}, epoch: 1,
		producers: formats.ProducerWindows{}, pointer: tier.Pointer{Sequence: 1, Tiered: true}}
	c.write(contract.DiskOp{Kind: contract.DiskCreate, Stream: l.id, Topic: string(topic)})
	c.write(contract.DiskOp{Kind: contract.DiskRoll, Stream: l.id})
	return l
}

func (l *testLog) append(b record.Batch) {
	op := contract.DiskOp{Kind: contract.DiskAppend, Stream: l.id}
	if !b.Legacy {
		b.BaseOffset, b.LeaderEpoch = l.next, l.epoch
		b.Stamp()
		l.epochs.Assign(l.epoch, l.next)
	}
	l.batches, l.next = append(l.batches, b), b.NextOffset()
	if b.Idempotent() {
		if change := l.producers.Enter(&b); change.Kind == producer.TxnAborted {
			op.Aborted = &stream.AbortedTxn{Producer: b.ProducerID, First: change.First, Last: change.Marker,
				Stable: l.lastStableOffset()}
			l.aborted = append(l.aborted, *op.Aborted)
		}
	}
	op.Batch = b
	l.write(op)
}

// produce appends two records whose timestamps are their offsets plus 1000. Producers below 10 are transactional.
func (l *testLog) produce(id record.ProducerID, size int) {
	spec := record.PlainSpec(0)
	if id != record.NoProducer {
		spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = id, 0, int32(l.next)
	}
	if id >= 0 && id < 10 {
		spec.Attributes = record.AttrTransactional
	}
	var builder record.Builder
	builder.Reset(spec)
	for i := range record.Offset(2) {
		builder.Append(record.UnixMillis(1000+l.next+i), nil, bytes.Repeat([]byte{'s', byte(l.next)}, size/4), nil)
	}
	b, _ := builder.Build(nil)
	l.append(b)
}

func (l *testLog) endTransaction(id record.ProducerID, commit bool) {
	l.append(record.NewMarker(id, 0, record.Marker{Commit: commit}, record.UnixMillis(1000+l.next)))
}

func (l *testLog) lastStableOffset() record.Offset {
	stable := l.next
	for _, e := range l.producers.Entries() {
		if e.Open {
			stable = min(stable, e.TxnFirst)
		}
	}
	return stable
}

func (l *testLog) roll() {
	if len(l.rolls) > 0 && l.rolls[len(l.rolls)-1] == l.next || l.next == 0 {
		return
	}
	l.write(contract.DiskOp{Kind: contract.DiskRoll, Stream: l.id, Base: l.next,
		State: &contract.LogState{Producers: l.producers.Entries(), Epochs: l.epochs.Entries()}})
	l.rolls = append(l.rolls, l.next)
}

// fill appends segments of ten offsets.
func (l *testLog) fill(segments int) {
	for range segments {
		for range 5 {
			l.produce(record.NoProducer, 100)
		}
		l.roll()
	}
}

// uploadableRanges returns the offset ranges of the closed segments, starting at from, that may be uploaded.
func (l *testLog) uploadableRanges(from record.Offset) (ranges []contract.OffsetRange) {
	for _, to := range l.rolls {
		if to > from && to <= l.lastStableOffset() {
			ranges, from = append(ranges, contract.OffsetRange{From: from, To: to}), to
		}
	}
	return ranges
}

func (l *testLog) job(kind contract.TierKind) contract.TierJob {
	return contract.TierJob{Kind: kind, Stream: l.id, Pointer: l.pointer, Epoch: l.epoch, Epochs: l.epochs.Entries(),
		Offset: record.NoOffset, Purged: l.purged, Now: 5}
}

// commit runs a job and stores the tier pointer that it returns.
func (l *testLog) commit(job contract.TierJob) *contract.TierDone {
	l.t.Helper()
	done := l.do(job)
	if done.Pointer != (tier.Pointer{}) {
		if done.Pointer.Sequence != l.pointer.Sequence+1 {
			l.t.Fatalf("%s returns the sequence %d after %d", job.Kind, done.Pointer.Sequence, l.pointer.Sequence)
		}
		l.pointer = done.Pointer
	}
	return done
}

func (l *testLog) upload() {
	job := l.job(contract.TierUpload)
	if job.Ranges = l.uploadableRanges(l.pointer.End); len(job.Ranges) > 0 {
		l.commit(job)
	}
}

func (l *testLog) purge(point int64) {
	job := l.job(contract.TierPurge)
	job.Point = point
	l.purged = l.do(job).Purged
}

func (l *testLog) audit(local bool, offset record.Offset) *contract.TierDone {
	l.t.Helper()
	job := l.job(contract.TierAudit)
	if job.Offset = offset; local {
		job.Ranges = l.uploadableRanges(0)
	}
	done := l.commit(job)
	if done.Audit.Leftovers {
		job = l.job(contract.TierSweep)
		job.Point, job.All = l.backup.Oldest, l.pointer.Leftovers
		done.Count = l.do(job).Count
	}
	return done
}

func (l *testLog) read(offset record.Offset) (uint32, *contract.TierDone) {
	job := l.job(contract.TierRead)
	job.Offset, job.File = offset, stream.CachedFile|uint32(l.count)
	return job.File, l.try(job)
}

func (l *testLog) locate(q contract.LocatePartition) contract.LocatedPartition {
	job := &contract.Job{Kind: contract.JobLocate, Locate: []contract.LocatePartition{q}, Budget: 1 << 30}
	return l.runner.Answer(job).Located.Partitions[0]
}

func (l *testLog) extent(x stream.Extent) []byte {
	file, release, err := l.runner.Pin(x)
	if err != nil {
		l.t.Fatalf("%v", err)
	}
	defer release()
	data := make([]byte, x.Len)
	if _, err := file.ReadAt(data, int64(x.Pos)); err != nil {
		l.t.Fatalf("%v", err)
	}
	return data
}

// consume fetches all stored offsets in small steps, and compares batches and aborted transactions with the model.
func (l *testLog) consume(maxBytes int32) {
	l.t.Helper()
	var got, want []byte
	for at := l.pointer.LogStart; at < l.pointer.End; {
		file, done := l.read(at)
		if done.Failure != contract.TierOK || done.Chunk.Base > at || done.Chunk.Next <= at {
			l.t.Fatalf("reading offset %d returns %+v", at, done)
		}
		for at < done.Chunk.Next {
			from := at
			found := l.locate(contract.LocatePartition{Stream: l.id, From: at, Limit: l.next, MaxBytes: maxBytes,
				Committed: true, Cached: file})
			if len(found.Extents) != 1 || found.Extents[0].Base != done.Chunk.Base {
				l.t.Fatalf("locating offset %d returns %+v", at, found)
			}
			for it := record.StoredBatches(l.extent(found.Extents[0])); it.Next(); {
				if at = it.Batch.NextOffset(); it.Batch.Count > 0 {
					got = append(got, it.Batch.Data...)
				}
			}
			aborted := slices.DeleteFunc(slices.Clone(l.aborted), func(a stream.AbortedTxn) bool {
				return a.Last < from || a.First >= at
			})
			if stream.SortAborted(aborted); !slices.Equal(aborted, found.Aborted) {
				l.t.Fatalf("from %d to %d, %v are aborted, want %v", from, at, found.Aborted, aborted)
			}
		}
		l.do(contract.TierJob{Kind: contract.TierEvict, File: file})
	}
	for _, b := range l.batches {
		if b.Count > 0 && b.LastOffset() >= l.pointer.LogStart && b.LastOffset() < l.pointer.End {
			want = append(want, b.Data...)
		}
	}
	if !bytes.Equal(got, want) {
		l.t.Fatalf("read %d bytes that differ from the %d in the log", len(got), len(want))
	}
}
