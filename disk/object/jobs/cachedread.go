package jobs

import (
	"io"
	"sort"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/sharejobs"
	"odradek/disk/vfs"
)

// Answer executes a job for which contract.Job.ReadsCache is true, and returns its event. It sends no request to the
// object store.
func (r *Runner) Answer(job *contract.Job) contract.Event {
	if job.Kind != contract.JobLocate {
		return r.answerShare(job)
	}
	out := &contract.Located{Partitions: make([]contract.LocatedPartition, len(job.Locate))}
	budget, atLeastOneBatch := job.Budget, true
	for i, q := range job.Locate {
		out.Partitions[i] = r.locate(q, budget, atLeastOneBatch)
		for _, x := range out.Partitions[i].Extents {
			budget, atLeastOneBatch = budget-int64(x.Len), false
		}
	}
	return contract.Event{Kind: contract.EvLocated, Job: job.ID, Located: out}
}

func (r *Runner) locate(q contract.LocatePartition, budget int64, atLeastOneBatch bool) contract.LocatedPartition {
	if q.Cached == 0 {
		if v, done, ok := r.Logs(q.Stream); ok {
			defer done()
			return v.LocateIntact(q, budget, atLeastOneBatch, r.Codec)
		}
	} else if f := r.files.acquire(q.Cached, q.Stream); f != nil {
		defer r.files.release(f)
		return f.locateIntact(q, budget, atLeastOneBatch)
	}
	return emptyLocateResult(errcode.KafkaStorageError)
}

func (r *Runner) answerShare(job *contract.Job) contract.Event {
	f := r.files.acquire(job.Locate[0].Cached, job.Stream)
	if f == nil {
		return sharejobs.AnswerFrom(job, nil, r.Codec)
	}
	defer r.files.release(f)
	ev := sharejobs.AnswerFrom(job, f, r.Codec)
	if found := ev.Located.Partitions; len(found) > 0 && found[0].Err != errcode.None {
		found[0].Err = errcode.KafkaStorageError // the object is intact, so the core downloads it again
	}
	return ev
}

func emptyLocateResult(code errcode.Code) contract.LocatedPartition {
	return contract.LocatedPartition{Err: code, Offset: record.NoOffset, Timestamp: record.NoTimestamp,
		Epoch: record.NoEpoch}
}

// indexInterval is the distance in bytes between the entries of a cache file's index.
const indexInterval = 16 << 10

// cacheFile holds one chunk. If compaction has removed the chunk's last offsets, an empty batch covers them, so that a
// consumer advances to the next chunk. After the file is added to the cache, only the refCount field changes.
type cacheFile struct {
	stream         stream.ID
	number         uint32
	base, next     record.Offset
	aborted        []stream.AbortedTxn
	batchPositions []batchscan.Place // positions of some batches, beginning with the first
	file           vfs.File
	size           int64
	refCount       int // reference count: one for the cache and one for each pin
}

// index fills in batchPositions, and returns the offset that follows the last batch.
func (f *cacheFile) index(batches []byte) record.Offset {
	at := batchscan.Place{Last: f.base - 1}
	f.batchPositions = append(f.batchPositions, at)
	for it := record.StoredBatches(batches); it.Next(); {
		at = batchscan.Place{Pos: at.Pos + int64(it.Batch.Size), Last: it.Batch.LastOffset()}
		if at.Pos-f.batchPositions[len(f.batchPositions)-1].Pos >= indexInterval {
			f.batchPositions = append(f.batchPositions, at)
		}
	}
	return at.Last + 1
}

// advance returns the last batch boundary from at on that is not beyond limit.
func (f *cacheFile) advance(sc *batchscan.Scanner, at, limit batchscan.Place) (batchscan.Place, error) {
	i := sort.Search(len(f.batchPositions), func(i int) bool {
		return f.batchPositions[i].Pos > limit.Pos || f.batchPositions[i].Last > limit.Last
	})
	if i > 0 && f.batchPositions[i-1].Pos > at.Pos {
		at = f.batchPositions[i-1]
	}
	for {
		b, err := sc.Header(at.Pos)
		if err == io.EOF && at.Pos == f.size {
			return at, nil
		} else if err != nil {
			return at, err
		}
		next := batchscan.Place{Pos: at.Pos + int64(b.Size), Last: b.LastOffset()}
		if next.Last <= at.Last || next.Last >= f.next {
			return at, batchscan.Flaw("the offsets of a batch are out of order")
		}
		if next.Pos > limit.Pos || next.Last > limit.Last {
			return at, nil
		}
		at = next
	}
}

// Locate is like segment.View.Locate, but supports only lookups by offset.
func (f *cacheFile) Locate(q contract.LocatePartition, budget int64, atLeastOneBatch bool,
	_ segment.Decompressor) contract.LocatedPartition {
	if q.From < f.base || q.From > f.next || q.ByTime {
		return emptyLocateResult(errcode.KafkaStorageError)
	}
	sc := batchscan.New(f.file, cachePath(f.number), f.size, batchscan.ReaderChunk)
	start, err := f.advance(sc, f.batchPositions[0], batchscan.Place{Pos: f.size, Last: q.From - 1})
	maxBytes := min(int64(q.MaxBytes), budget)
	if err == nil && atLeastOneBatch && start.Pos < f.size {
		var first record.Batch
		first, err = sc.Header(start.Pos)
		maxBytes = max(maxBytes, int64(first.Size), sc.LeastFetch(start.Pos))
	}
	end := start
	if err == nil {
		end, err = f.advance(sc, start, batchscan.Place{Pos: start.Pos + maxBytes, Last: q.Limit - 1})
	}
	if err != nil {
		return emptyLocateResult(errcode.KafkaStorageError)
	}
	out := emptyLocateResult(errcode.None)
	if end.Pos == start.Pos {
		return out
	}
	out.Extents = []stream.Extent{{Stream: f.stream, Base: f.base, File: f.number, Pos: stream.Pos(start.Pos),
		Len: int32(end.Pos - start.Pos)}}
	for _, a := range f.aborted {
		if q.Committed && a.Last >= q.From && a.First <= end.Last {
			out.Aborted = append(out.Aborted, a)
		}
	}
	return out
}

// locateIntact is like Locate, but fails if a batch is corrupt, so that the core downloads the file again.
func (f *cacheFile) locateIntact(q contract.LocatePartition, budget int64,
	atLeastOneBatch bool) contract.LocatedPartition {
	found := f.Locate(q, budget, atLeastOneBatch, nil)
	sc := batchscan.New(f.file, cachePath(f.number), f.size, record.HeaderSize)
	for _, x := range found.Extents {
		if _, err := sc.IntactEnd(int64(x.Pos), int64(x.Pos)+int64(x.Len), f.next); err != nil {
			return emptyLocateResult(errcode.KafkaStorageError)
		}
	}
	return found
}

// Load is like segment.View.Load.
func (f *cacheFile) Load(from record.Offset, maxBytes int64) contract.Loaded {
	found := f.Locate(contract.LocatePartition{From: from, Limit: f.next, MaxBytes: int32(maxBytes)}, maxBytes, true,
		nil)
	if len(found.Extents) == 0 {
		return contract.Loaded{Err: found.Err}
	}
	x := found.Extents[0]
	data := make([]byte, x.Len)
	if n, _ := f.file.ReadAt(data, int64(x.Pos)); n < len(data) || batchscan.CheckAll(data) != nil {
		return contract.Loaded{Err: errcode.KafkaStorageError}
	}
	return contract.Loaded{Bytes: data}
}

// File returns the file of an Extent that Locate has returned.
func (f *cacheFile) File(stream.Extent) (vfs.File, bool) { return f.file, true }

// Next returns the offset that follows the file.
func (f *cacheFile) Next() record.Offset { return f.next }
