package jobs

import (
	"bytes"
	"context"
	"io"
	"maps"
	"os"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/sharejobs"
)

func newUploadedLog(t *testing.T, segments int) *testLog {
	l := newCluster(t, 13, nil).newLog('a', 0)
	l.fill(segments)
	l.upload()
	return l
}

func lostOffsets(done *contract.TierDone) (offsets []record.Offset) {
	for _, r := range done.Lost {
		offsets = append(offsets, r.From, r.To)
	}
	return offsets
}

func expectResult(t *testing.T, done *contract.TierDone, failure contract.TierFailure, lost ...record.Offset) {
	t.Helper()
	if done.Failure != failure || !slices.Equal(lostOffsets(done), lost) {
		t.Fatalf("got %+v, want the failure %d and the lost offsets %v", done, failure, lost)
	}
}

func TestOwnerAndConflict(t *testing.T) {
	c := newCluster(t, 0, object.Keyring{{1}})
	for _, step := range []struct {
		job      contract.TierJob
		token    byte
		conflict bool
	}{
		{contract.TierJob{Kind: contract.TierCheck}, 0, false},
		{contract.TierJob{Kind: contract.TierConflict}, 0, true},
		{contract.TierJob{Kind: contract.TierOwn, Token: record.UUID{1}}, 1, true},
		{contract.TierJob{Kind: contract.TierOwn, Token: record.UUID{2}, All: true}, 2, false},
	} {
		c.faulty = !step.job.All // a claim survives a failed deletion
		if c.do(step.job); step.job.All {
			c.do(contract.TierJob{Kind: contract.TierConflict})
			c.store.onRequest = func(verb string) {
				if verb == "DELETE" {
					c.store.failAt = 1
				}
			}
			c.do(step.job)
		}
		if got := c.do(contract.TierJob{Kind: contract.TierCheck}); got.Token[0] != step.token ||
			got.Conflict != step.conflict {
			t.Errorf("after %s: %+v", step.job.Kind, got)
		}
	}
}

// fillBufferPools fills the process-wide pools, and keeps them from being emptied during the test.
func fillBufferPools(t *testing.T) {
	procs, percent := runtime.GOMAXPROCS(1), debug.SetGCPercent(-1)
	t.Cleanup(func() {
		runtime.GOMAXPROCS(procs)
		debug.SetGCPercent(percent)
	})
	l := newCluster(t, 0, nil).newLog('a', 0)
	l.fill(3)
	l.upload()
	l.consume(1000)
}

func TestRequestsAndMemoryOfTiering(t *testing.T) {
	fillBufferPools(t)
	c := newCluster(t, 0, nil)
	l := c.newLog('a', 0)
	l.fill(3)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	requests := c.countRequests(l.upload)
	l.consume(1000)
	if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 200<<10 {
		t.Errorf("three small segments need %d bytes", after.TotalAlloc-before.TotalAlloc)
	}
	if !maps.Equal(requests, map[string]int{"PUT": 4}) {
		t.Errorf("the upload makes the requests %v", requests)
	}
	c.runner.Limits = 8 // chunks of 16 KiB
	for range 100 {
		l.produce(record.NoProducer, 1000)
	}
	l.roll()
	l.pointer = l.pointer.Next().StartingAt(30)
	l.upload()
	c.restart()
	requests = c.countRequests(func() { l.consume(5000) })
	if int64(c.store.downloaded) > l.pointer.Bytes*101/100 || requests["GET"] != 2+7 {
		t.Errorf("reading %d bytes downloads %d with %v", l.pointer.Bytes, c.store.downloaded, requests)
	}
}

func TestUploadFindsAnyLocalDamage(t *testing.T) {
	path := "a-0/" + formats.LogName(10)
	l := newCluster(t, 13, nil).newLog('a', 0)
	l.fill(2)
	job := l.job(contract.TierUpload)
	job.Ranges = l.uploadableRanges(0)
	size := int64(l.batches[0].Size)
	for pos := range 5 * size {
		if within := pos % size; within >= 12 && within < 16 { // no checksum covers the leader epoch
			continue
		}
		_ = l.disk.Flip(path, pos, 1)
		done, offset := l.try(job), record.Offset(10+2*(pos/size))
		if done.Failure != contract.TierLocalDamage || done.Stream != l.id || done.Lost[0].From > offset ||
			done.Lost[0].To <= offset {
			t.Fatalf("byte %d: got %+v", pos, done)
		}
		_ = l.disk.Flip(path, pos, 1)
	}
	keys := strings.Join(l.store.Keys(), " ")
	if strings.Contains(keys, "00010-") || strings.Contains(keys, "manifest") {
		t.Errorf("the store has %s", keys)
	}
}

func TestUploadNoticesAChangedLog(t *testing.T) {
	for _, ops := range [][]contract.DiskOp{
		{{Kind: contract.DiskDelete, To: 10}}, {{Kind: contract.DiskDelete, All: true}},
		{{Kind: contract.DiskTruncate, To: 8}}, {{Kind: contract.DiskTruncate, All: true}},
	} {
		l := newCluster(t, 13, nil).newLog('a', 0)
		l.fill(1)
		job := l.job(contract.TierUpload)
		job.Ranges = l.uploadableRanges(0)
		l.store.onRequest = func(string) {
			ops[0].Stream = l.id
			l.write(ops[0])
		}
		expectResult(t, l.try(job), contract.TierLocalError)
		expectResult(t, l.try(job), contract.TierLocalError)
	}
}

func TestUploadRebuildsTheProducerSnapshot(t *testing.T) {
	for _, lost := range [][]record.Offset{{8}, {4, 8}} {
		m := &model{testLog: newCluster(t, 0, nil).newLog('a', 0)}
		for id := range record.ProducerID(3) {
			m.produce(20+id, 10)
			m.produce(id, 10)
			m.roll()
		}
		for id := range record.ProducerID(3) {
			m.endTransaction(id, false)
		}
		_ = m.disk.Flip("a-0/"+formats.SnapshotName(lost[0]), 20, 1)
		for _, at := range lost[1:] {
			_ = m.disk.Unlink("a-0/" + formats.SnapshotName(at))
		}
		job := m.job(contract.TierUpload)
		job.Ranges = []contract.OffsetRange{{To: 8}, {From: 8, To: 10}} // as after compaction has joined segments
		m.commit(job)
		m.checkState(7)
		m.checkState(9)
		m.consume(1)
	}
}

func TestUploadAfterAGap(t *testing.T) {
	l := newUploadedLog(t, 1)
	l.fill(2)
	job := l.job(contract.TierUpload)
	job.Ranges = l.uploadableRanges(20)
	if l.commit(job); l.pointer.Damaged != 10 || l.pointer.End != 30 {
		t.Fatalf("got %+v", l.pointer)
	}
	_, done := l.read(15)
	expectResult(t, done, contract.TierMissing, 10, 20)
	job = l.job(contract.TierFindTime)
	job.Before, job.Offset = 1025, 30
	expectResult(t, l.try(job), contract.TierMissing, 10, 20)
	l.pointer = l.pointer.Next().StartingAt(20)
	if l.commit(l.job(contract.TierExpire)); l.pointer.Damaged != 0 {
		t.Errorf("got %+v", l.pointer)
	}
	if done := l.do(l.job(contract.TierExpire)); done.Pointer != (tier.Pointer{}) {
		t.Errorf("nothing has expired, but got %+v", done.Pointer)
	}
}

func TestExpireStopsAtAHeldOffset(t *testing.T) {
	l := newUploadedLog(t, 7)
	job := l.job(contract.TierExpire)
	job.Excess, job.Offset = l.pointer.Bytes, 29
	if l.commit(job); l.pointer.LogStart != 20 {
		t.Fatalf("got %+v, want the log start 20", l.pointer)
	}
}

func TestExpireBySize(t *testing.T) {
	l := newUploadedLog(t, 7)
	job, size := l.job(contract.TierExpire), l.pointer.Bytes/7
	job.Excess = 4*size - 1
	want := tier.Oldest{End: 40, Bytes: size, Time: 1039}
	if l.commit(job); l.pointer.LogStart != 30 || l.pointer.Bytes != 4*size || l.pointer.Oldest != want {
		t.Fatalf("got %+v", l.pointer)
	}
	if l.purge(0); len(l.keys(".segment")) != 4 || len(l.keys(".manifest")) != 1 || len(l.keys(".page")) != 2 {
		t.Errorf("the store has %v", l.keys(""))
	}
	other := l.newLog('b', 0)
	other.fill(1)
	other.upload()
	l.store.PageSize = 2
	if done := l.do(l.job(contract.TierDropTopic)); done.Count != 7 || len(l.keys("")) != 2 {
		t.Errorf("deleted %d objects, and left %v", done.Count, l.keys(""))
	}
}

// The core commits a manifest under a later number if the log start has moved during the job.
func TestPurgeOfARenumberedManifest(t *testing.T) {
	l := newUploadedLog(t, 1)
	l.fill(1)
	job := l.job(contract.TierUpload)
	job.Ranges = l.uploadableRanges(10)
	next := l.do(job).Pointer
	l.pointer = l.pointer.Next()
	l.purge(0)
	l.pointer = next.Next()
	if l.purge(0); len(l.keys(".manifest")) != 1 {
		t.Fatalf("the store has %v", l.keys(".manifest"))
	}
	l.fill(1)
	l.upload()
	if requests := l.countRequests(func() { l.purge(0) }); !maps.Equal(requests,
		map[string]int{"GET": 1, "DELETE": 1}) {
		t.Errorf("the next purge makes the requests %v", requests)
	}
}

func TestBackupRestartsAfterDivergence(t *testing.T) {
	for _, start := range []record.Offset{10, 20} {
		l := newCluster(t, 0, nil).newLog('a', 0)
		l.fill(3)
		job := l.job(contract.TierUpload)
		job.Ranges, job.Epochs = l.uploadableRanges(0)[:2], []stream.EpochStart{{Epoch: 0}}
		l.commit(job)
		job = l.job(contract.TierExpire)
		job.All = true
		l.commit(job)
		l.pointer.LogStart, l.pointer.End = start, start
		l.upload()
		(&model{testLog: l}).checkState(start)
	}
}

func TestAuditUploadsAGapBySegment(t *testing.T) {
	l := newUploadedLog(t, 3)
	for _, key := range l.keys("") {
		l.store.Remove(key)
	}
	l.restart()
	job := l.job(contract.TierAudit)
	job.Ranges = []contract.OffsetRange{{To: 30}}
	if l.commit(job); len(l.keys(".segment")) != 3 {
		t.Errorf("the store has %v", l.keys(""))
	}
	l.consume(1000)
}

func TestReadRetriesCorruptDownloads(t *testing.T) {
	l := newUploadedLog(t, 1)
	l.store.corruptDownloads = 2
	l.consume(100)
	l.store.corruptDownloads = 3
	_, done := l.read(0)
	expectResult(t, done, contract.TierMissing, 0, 10)
}

func TestAuditMarksAndClearsDamage(t *testing.T) {
	l := newUploadedLog(t, 5)
	keys := l.keys(".segment")
	gone, _ := l.store.Bytes(keys[0])
	intact, _ := l.store.Bytes(keys[2])
	corrupt := bytes.Clone(intact)
	corrupt[100]++
	l.store.Remove(keys[0])
	l.store.Set(keys[2], corrupt)
	expectResult(t, l.audit(false, record.NoOffset), contract.TierOK, 0, 10)
	expectResult(t, l.audit(false, 25), contract.TierOK, 0, 10, 20, 30)
	done := l.audit(false, record.NoOffset)
	if expectResult(t, done, contract.TierOK, 0, 10, 20, 30); done.Pointer.Sequence != 0 || l.pointer.Damaged != 20 {
		t.Fatalf("got %+v after %+v", done.Pointer, l.pointer)
	}
	_, done = l.read(29)
	expectResult(t, done, contract.TierMissing, 20, 30)
	l.store.Set(keys[0], gone)
	l.store.Set(keys[2], intact)
	expectResult(t, l.audit(false, record.NoOffset), contract.TierOK)
	l.consume(1000)
}

func TestAuditRebuildsALostManifest(t *testing.T) {
	l := newCluster(t, 13, nil).newLog('a', 0)
	l.fill(1)
	stale := l.job(contract.TierUpload) // of a leader whose log has diverged
	stale.Ranges, stale.Epochs, stale.Pointer.Sequence = l.uploadableRanges(0), []stream.EpochStart{{Epoch: 0}}, 9
	l.do(stale)
	orphan := l.keys(".segment")[0]
	l.fill(4)
	l.upload()
	want := l.pointer
	l.store.Remove(l.root.Partition(l.id).Key(object.ManifestName(want.Manifest)))
	l.restart()
	_, done := l.read(0)
	expectResult(t, done, contract.TierMissing)
	l.store.stale = true
	expectResult(t, l.audit(false, record.NoOffset), contract.TierOK, 0, 50)
	l.store.stale = false
	expectResult(t, l.audit(false, record.NoOffset), contract.TierOK)
	want.Sequence, want.Manifest = l.pointer.Sequence, l.pointer.Manifest
	if l.consume(1000); l.pointer != want || slices.Contains(l.store.Keys(), orphan) {
		t.Errorf("got %+v and %v, want %+v", l.pointer, l.store.Keys(), want)
	}
}

func TestAuditSparesLaterEpochs(t *testing.T) {
	l := newUploadedLog(t, 1)
	l.fill(1)
	job := l.job(contract.TierUpload)
	job.Ranges, job.Epoch = l.uploadableRanges(10), 2
	l.do(job)
	if done := l.audit(false, record.NoOffset); done.Count != 0 {
		t.Fatalf("deleted %d objects", done.Count)
	}
	l.pointer = tier.Pointer{Sequence: 5, Leftovers: true}
	if done := l.audit(false, record.NoOffset); done.Count != 2 || len(l.keys("")) != 2 {
		t.Errorf("deleted %d objects, and left %v", done.Count, l.keys(""))
	}
}

// The new version of the lost object may lack the tombstone for a value that the old version of an earlier object still
// contains.
func TestRepairOfACompactedLogReplacesEarlierObjects(t *testing.T) {
	old := newCluster(t, 13, nil).newLog('a', 0)
	old.pointer.Tiered = false
	old.fill(3)
	old.upload()
	old.store.Remove(old.keys(".segment")[1])
	l := clusterOn(t, old.store, old.root, 13, nil).newLog('a', 0)
	for _, b := range slices.Concat(old.batches[1:6], old.batches[7:]) {
		if l.next = b.BaseOffset; l.next%10 == 0 {
			l.roll()
		}
		l.append(b)
	}
	l.roll()
	l.pointer, l.count = old.pointer, old.count
	expectResult(t, l.audit(true, record.NoOffset), contract.TierOK)
	l.consume(1000)
}

func TestCacheFiles(t *testing.T) {
	l := newUploadedLog(t, 1)
	fs := l.disk.Mount()
	_ = fs.Mkdir(CacheDir)
	_, _ = fs.Create(CacheDir + "/stale")
	l.disk.SetQuota(l.disk.Used() + 10)
	_, done := l.read(0)
	expectResult(t, done, contract.TierLocalError)
	if names, _ := fs.List(CacheDir); len(names) > 0 {
		t.Fatalf("the cache has %v", names)
	}
	l.disk.SetQuota(-1)
	number, _ := l.read(0)
	q := contract.LocatePartition{Stream: l.id, Limit: 10, MaxBytes: 1, Cached: number}
	file, release, err := l.runner.Pin(l.locate(q).Extents[0])
	if err != nil {
		t.Fatal(err)
	}
	l.do(contract.TierJob{Kind: contract.TierEvict, File: number})
	data := make([]byte, l.batches[0].Size)
	if _, err := file.ReadAt(data, 0); err != nil || !bytes.Equal(data, l.batches[0].Data) {
		t.Errorf("a pinned file is unreadable after its eviction: %v", err)
	}
	release()
	if names, _ := fs.List(CacheDir); len(names) > 0 || l.locate(q).Err != errcode.KafkaStorageError {
		t.Errorf("the cache has %v", names)
	}
}

// TestCacheAnswersLikeTheLog compares the results for a cache file with those for its segment.
func TestCacheAnswersLikeTheLog(t *testing.T) {
	l := newCluster(t, 0, nil).newLog('a', 0)
	for i := range 30 {
		l.produce(record.ProducerID(i%3-1), 300*i)
		if i%10 == 9 {
			l.endTransaction(0, false)
			l.endTransaction(1, true)
		}
	}
	l.roll()
	l.upload()
	number, _ := l.read(0)
	for from := range l.next {
		q := contract.LocatePartition{Stream: l.id, From: from, Limit: min(l.next, from*2), MaxBytes: 40_000,
			Committed: true}
		for _, job := range []contract.Job{
			{Kind: contract.JobLocate, Budget: 50_000, Locate: []contract.LocatePartition{q, q, q}},
			{Kind: contract.JobListBatches, Budget: 5, Locate: []contract.LocatePartition{q}},
			{Kind: contract.JobDeadLetters, Locate: []contract.LocatePartition{q}, DeadLetters: &contract.DeadLetters{
				Copy: true, MaxBytes: 1 << 20, Ranges: []contract.DeadLetterRange{{First: from, Next: from + 1}}}},
		} {
			job.Stream = l.id
			want := sharejobs.Answer(&job, l.runner.Logs, l.runner.Codec).Located
			job.Locate[0].Cached = number
			job.Locate[len(job.Locate)-1].Cached = number
			got := l.runner.Answer(&job).Located
			for i := range got.Batches {
				got.Batches[i].File &^= number
			}
			for _, p := range got.Partitions {
				for i := range p.Extents {
					p.Extents[i].File &^= number
				}
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("job %d at offset %d: got %+v, want %+v", job.Kind, from, got, want)
			}
		}
	}
}

func TestLegacyMessages(t *testing.T) {
	for _, name := range []string{"v0-none", "v1-gzip"} {
		data, err := os.ReadFile("../../../core/record/testdata/legacy/" + name + ".segment")
		if err != nil {
			t.Fatal(err)
		}
		l := newCluster(t, 20, nil).newLog('a', 0)
		for it := record.StoredBatches(data); it.Next(); {
			l.append(it.Batch)
		}
		l.takePoint(l)
		l.roll()
		l.upload()
		l.consume(1)
		l.takePoint(l)
		for i := range l.batches {
			plain, _ := record.Plain(&l.batches[i], l.runner.decompress)
			l.batches[i], _ = record.ParseHeader(plain)
		}
		l.checkPoint(1, 0, 12)
		l.checkPoint(2, 0, 12)
	}
}

// discard is a store that only reads the bodies.
type discard struct{ object.Store }

func (discard) Put(_ context.Context, _ string, body io.ReaderAt, size int64) error {
	_, err := io.Copy(io.Discard, io.NewSectionReader(body, 0, size))
	return err
}

func BenchmarkUpload(b *testing.B) {
	l := newCluster(b, 0, nil).newLog('a', 0)
	for range 256 {
		l.produce(record.NoProducer, 128<<10)
	}
	l.roll()
	l.runner.Store = discard{}
	l.restart()
	job := l.job(contract.TierUpload)
	job.Ranges = l.uploadableRanges(0)
	b.ReportAllocs()
	for b.Loop() {
		b.SetBytes(l.do(job).Bytes)
	}
}

// Timestamps are not monotonic, so the lost object can have the latest timestamp.
func TestRetentionWaitsForTheAgeOfLostObjects(t *testing.T) {
	l := newUploadedLog(t, 3)
	l.pointer.MaxTimestamp = 5000
	l.store.Remove(l.keys(".segment")[0])
	for _, key := range l.keys(".manifest") {
		l.store.Remove(key)
	}
	l.restart()
	l.audit(false, record.NoOffset)
	for _, c := range []struct {
		before record.UnixMillis
		want   record.Offset
	}{{4000, 0}, {6000, 30}} {
		job := l.job(contract.TierExpire)
		job.Before = c.before
		if got := l.do(job).Pointer.LogStart; got != c.want {
			t.Errorf("with the cutoff %d, the log starts at %d, want %d", c.before, got, c.want)
		}
	}
}
