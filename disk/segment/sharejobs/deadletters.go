package sharejobs

import (
	"bytes"
	"math"
	"strconv"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
	"odradek/disk/segment"
)

const (
	// maxBatchBytes is the batch size at which no more dead letters are added, regardless of the topic's limit.
	maxBatchBytes = 1 << 20
	// maxSourceBytes limits the bytes that one job reads and decompresses. The last source batch may exceed it.
	maxSourceBytes = 16 << 20
)

// buildDeadLetters builds one batch for as many of the requested offsets as fit.
func buildDeadLetters(v Log, partition int32, q *contract.DeadLetters,
	codec segment.Decompressor) *contract.DeadLetterBatch {
	w := deadLetterWriter{DeadLetters: q, partition: partition, out: new(contract.DeadLetterBatch),
		sourceReader: sourceReader{view: v, codec: codec, job: q}}
	w.batch.Reset(record.PlainSpec(0))
	for i := range q.Ranges {
		if !w.addRange(&q.Ranges[i]) {
			break
		}
	}
	if w.out.Records = w.batch.Count(); w.out.Records > 0 {
		b, err := w.batch.Build(nil)
		if err != nil {
			return &contract.DeadLetterBatch{Err: errcode.MessageTooLarge}
		}
		w.out.Err, w.out.Data = errcode.None, b.Data
	}
	return w.out
}

type deadLetterWriter struct {
	*contract.DeadLetters
	partition    int32
	sourceReader sourceReader
	batch        record.Builder
	out          *contract.DeadLetterBatch
}

// addRange adds dead letters for a range of offsets. It returns false if it stops before the end of the range.
func (w *deadLetterWriter) addRange(r *contract.DeadLetterRange) bool {
	for offset := r.First; offset < r.Next; offset++ {
		if w.batch.Size() >= maxBatchBytes || offset >= w.sourceReader.next && w.sourceReader.bytes >= maxSourceBytes {
			return false
		}
		if w.out.Err = w.sourceReader.seek(offset); w.out.Err != errcode.None {
			return false
		}
		if !w.sourceReader.isControl(offset) && !w.add(r, offset, w.sourceReader.record(offset)) {
			w.out.Err = errcode.MessageTooLarge
			return false
		}
		w.out.Next = offset + 1
	}
	return true
}

// add appends one dead letter if it fits. The dead letter omits the original key and value if original is nil, or if
// the record is too large even for a batch of its own.
func (w *deadLetterWriter) add(r *contract.DeadLetterRange, offset record.Offset, original *record.Record) bool {
	var letter record.Record
	if original != nil {
		letter.Key, letter.Value = original.Key, original.Value
		for _, h := range original.Headers {
			if !bytes.HasPrefix(h.Key, []byte(share.HeaderPrefix)) {
				letter.Headers = append(letter.Headers, h)
			}
		}
	}
	for _, h := range [][2]string{
		{share.HeaderTopic, w.Topic}, {share.HeaderPartition, strconv.Itoa(int(w.partition))},
		{share.HeaderOffset, strconv.FormatInt(int64(offset), 10)}, {share.HeaderGroup, w.Group},
		{share.HeaderDeliveryCount, strconv.Itoa(int(r.Count))}, {share.HeaderMessage, r.Message},
	} {
		letter.Headers = append(letter.Headers, record.Header{Key: []byte(h[0]), Value: []byte(h[1])})
	}
	before := w.batch
	if w.batch.Append(w.Timestamp, letter.Key, letter.Value, letter.Headers); w.batch.Size() > int(w.MaxBytes) {
		w.batch = before
		return original != nil && w.batch.Count() == 0 && w.add(r, offset, nil)
	}
	if w.out.Keyless = w.out.Keyless || letter.Key == nil; w.Copy && original == nil {
		w.out.Uncopied++
	}
	return true
}

// sourceReader reads records at ascending offsets.
type sourceReader struct {
	view  Log
	codec segment.Decompressor
	job   *contract.DeadLetters

	batch   record.Batch
	next    record.Offset // offsets below next need no new load: they are in batch or are unreadable
	records record.RecordIter
	valid   bool // records has a current record
	bytes   int
}

// seek loads the batch that holds an offset. It fails only if another attempt may succeed.
func (s *sourceReader) seek(offset record.Offset) errcode.Code {
	if offset < s.next {
		return errcode.None
	}
	s.batch, s.valid = record.Batch{}, false
	loaded := s.view.Load(offset, 1)
	it := record.StoredBatches(loaded.Bytes)
	switch {
	case loaded.Err == errcode.KafkaStorageError:
		return loaded.Err
	case loaded.Err == errcode.CorruptMessage:
		s.next, s.bytes = offset+1, s.bytes+scanChunk
	case loaded.Err != errcode.None:
		s.next = offset + 1
	case !it.Next():
		s.next = math.MaxInt64
	default:
		s.batch, s.next, s.bytes = it.Batch, it.Batch.NextOffset(), s.bytes+len(loaded.Bytes)
		if s.job.Copy {
			s.open()
		}
	}
	return errcode.None
}

// open starts reading the batch's records, unless their decompressed size exceeds the limit of the dead letter topic.
func (s *sourceReader) open() {
	plain, err := record.Plain(&s.batch, func(dst, src []byte, id record.CodecID, limit int) ([]byte, error) {
		return s.codec.Decompress(dst, src, id, min(limit, int(s.job.MaxBytes)))
	})
	if err != nil {
		s.bytes += int(s.job.MaxBytes)
		return
	}
	if it := record.Batches(plain); it.Next() {
		// Needed for a legacy wrapper.
		s.batch.BaseOffset, s.batch.BaseTimestamp = it.Batch.BaseOffset, it.Batch.BaseTimestamp
		s.records, s.bytes = it.Batch.Records(nil, nil), s.bytes+len(plain)
		s.valid = s.records.Next()
	}
}

func (s *sourceReader) isControl(offset record.Offset) bool {
	return s.batch.Control() && offset >= s.batch.BaseOffset
}

// record returns the record at the offset of the last seek, or nil.
func (s *sourceReader) record(offset record.Offset) *record.Record {
	r := &s.records.Record
	for s.valid && s.batch.BaseOffset+record.Offset(r.OffsetDelta) < offset {
		s.valid = s.records.Next()
	}
	if !s.valid || s.batch.BaseOffset+record.Offset(r.OffsetDelta) != offset || offset < s.job.LogStart {
		return nil
	}
	return r
}
