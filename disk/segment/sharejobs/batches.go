// Package sharejobs executes the disk jobs of share partitions: it lists the batches of a log, and builds dead letters.
// Start reading at Answer.
package sharejobs

import (
	"errors"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/batchscan"
	"odradek/disk/vfs"
)

// Answer executes a job of a share partition, and passes any other to segment.Answer.
func Answer(job *contract.Job, views segment.Views, codec segment.Decompressor) contract.Event {
	if job.Kind != contract.JobListBatches && job.Kind != contract.JobDeadLetters {
		return segment.Answer(job, views, codec)
	}
	v, done, ok := views(job.Stream)
	if !ok {
		return AnswerFrom(job, nil, codec)
	}
	defer done()
	ev := AnswerFrom(job, &v, codec)
	if found := ev.Located.Partitions; len(found) > 0 && found[0].Err == errcode.CorruptMessage {
		found[0].Lost = v.LostAt(job.Locate[0].From)
	}
	return ev
}

// Log is a segment.View, or a file of the tiered storage read cache.
type Log interface {
	Locate(q contract.LocatePartition, budget int64, whole bool, codec segment.Decompressor) contract.LocatedPartition
	Load(from record.Offset, maxBytes int64) contract.Loaded
	File(x stream.Extent) (vfs.File, bool)
	Next() record.Offset
}

// AnswerFrom executes a job of a share partition on a log, which is nil if it is unavailable.
func AnswerFrom(job *contract.Job, log Log, codec segment.Decompressor) contract.Event {
	out := new(contract.Located)
	switch {
	case job.Kind == contract.JobDeadLetters && log != nil:
		out.DeadLetters = buildDeadLetters(log, job.Stream.Partition, job.DeadLetters, codec)
	case job.Kind == contract.JobDeadLetters:
		out.DeadLetters = &contract.DeadLetterBatch{Err: errcode.KafkaStorageError}
	case log != nil:
		l := batchLister{view: log, remaining: job.Locate[0], batchesLeft: job.Budget}
		code := l.run()
		out.Batches, out.Partitions = l.batches, []contract.LocatedPartition{{Err: code}}
	default:
		out.Partitions = []contract.LocatedPartition{{Err: errcode.KafkaStorageError}}
	}
	return contract.Event{Kind: contract.EvLocated, Job: job.ID, Located: out}
}

// scanChunk is the size of one read.
const scanChunk = 64 << 10

// batchLister describes the batches at consecutive offsets of a log. It verifies every CRC. A client would reject the
// records of a corrupt batch, and the share partition would then archive them although another replica has an intact
// copy.
type batchLister struct {
	view        Log
	remaining   contract.LocatePartition // the offsets and bytes that remain
	batchesLeft int64                    // batches that remain
	batches     []stream.BatchInfo
	buffer      []byte
}

// run lists batches until a limit is reached. It returns an error only if it has listed nothing.
func (l *batchLister) run() errcode.Code {
	for l.remaining.From < l.remaining.Limit && l.batchesLeft > 0 && l.remaining.MaxBytes > 0 {
		from := l.remaining.From
		code := l.listRun()
		if code != errcode.None && len(l.batches) == 0 {
			return code
		}
		if code != errcode.None || l.remaining.From == from {
			break
		}
	}
	return errcode.None
}

// listRun lists batches up to the next gap or the end of a segment. Locate then distinguishes a gap that compaction has
// left from a corrupt base offset, which no CRC covers.
func (l *batchLister) listRun() errcode.Code {
	q := l.remaining
	q.Limit = math.MaxInt64 // a gap ends at the next batch, even if that one is beyond the limit
	found := l.view.Locate(q, int64(q.MaxBytes), true, nil)
	if found.Err != errcode.None {
		return found.Err
	}
	if len(found.Extents) == 0 {
		l.addGap(l.view.Next())
		return errcode.None
	}
	x := found.Extents[0]
	file, _ := l.view.File(x)
	if size := min(scanChunk, int(x.Len)); len(l.buffer) < size {
		l.buffer = make([]byte, size)
	}
	sc := batchscan.Scanner{File: file, End: int64(x.Pos) + int64(x.Len), Buf: l.buffer}
	for pos := x.Pos; int64(pos) < sc.End && l.batchesLeft > 0; l.batchesLeft-- {
		b, err := sc.Batch(int64(pos))
		if err != nil {
			return codeOf(err)
		}
		b.ExtendBack(l.remaining.From) // a legacy wrapper can contain offsets below its own
		if pos == x.Pos {
			l.addGap(b.BaseOffset)
		} else if b.BaseOffset != l.remaining.From {
			break
		}
		if b.NextOffset() > l.remaining.Limit {
			break
		}
		info := stream.BatchInfo{Base: b.BaseOffset, Next: b.NextOffset(), Aborted: aborted(&b, found.Aborted)}
		if !info.Aborted && b.Count > 0 { // compaction keeps a producer's last batch even if it is empty
			info.MaxTimestamp = b.MaxTimestamp
			info.Segment, info.File, info.Pos, info.Size = x.Base, x.File, pos, b.Size
		}
		l.add(info)
		pos += stream.Pos(b.Size)
		l.remaining.MaxBytes -= b.Size
	}
	return errcode.None
}

func (l *batchLister) addGap(next record.Offset) {
	if next = min(next, l.remaining.Limit); next > l.remaining.From {
		l.add(stream.BatchInfo{Base: l.remaining.From, Next: next})
	}
}

func (l *batchLister) add(b stream.BatchInfo) {
	l.remaining.From = b.Next
	if n := len(l.batches); n > 0 && b.Size == 0 && l.batches[n-1].Size == 0 && l.batches[n-1].Aborted == b.Aborted {
		l.batches[n-1].Next = b.Next
		return
	}
	l.batches = append(l.batches, b)
}

func aborted(b *record.Batch, txns []stream.AbortedTxn) bool {
	return b.Attributes&record.AttrTransactional != 0 && slices.ContainsFunc(txns, func(a stream.AbortedTxn) bool {
		return a.Producer == b.ProducerID && a.First <= b.LastOffset() && b.BaseOffset < a.Last
	})
}

func codeOf(err error) errcode.Code {
	var flaw batchscan.Flaw
	if errors.As(err, &flaw) {
		return errcode.CorruptMessage
	}
	return errcode.KafkaStorageError
}
