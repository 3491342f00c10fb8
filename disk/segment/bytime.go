package segment

import (
	"errors"
	"fmt"
	"io"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
)

// Decompressor opens the records of a compressed batch: it appends at most max bytes to dst, or fails. It has the shape of core/record's Codec.
type Decompressor interface {
	Decompress(dst, src []byte, id record.CodecID, max int) ([]byte, error)
}

// locateTime finds the first record below q.Limit whose timestamp is not below the asked one, and leaves out as it is if there is none.
func (v *View) locateTime(q contract.LocatePartition, codec Decompressor, out *contract.LocatedPartition) error {
	for i := range v.count() {
		s := v.segment(i)
		if s.maxTS < q.Timestamp || s.size == 0 {
			continue
		}
		sc := batchscan.New(s.file, v.path(s), int64(s.size), batchscan.ReaderChunk)
		start, err := s.index.byTime(sc, q.Timestamp)
		if err != nil {
			return err
		}
		for pos := int64(start); ; {
			at, b, leapt, err := find(sc, s, pos, record.NoOffset, func(b *record.Batch) bool {
				return b.MaxTimestamp >= q.Timestamp && b.LastOffset() >= q.From
			})
			if leapt || err != io.EOF && mayBeDamage(codeOf(err)) {
				reached := s.next
				if err == nil {
					reached = b.BaseOffset
				}
				if out.Lost = v.lostBefore(s, pos, reached, &q); out.Lost != nil {
					return corrupt{errors.New(out.Lost.Why)}
				}
			}
			if err == io.EOF {
				break
			}
			if err != nil {
				return err
			}
			if b.BaseOffset >= q.Limit {
				return nil
			}
			offset, ts, err := v.firstAt(s, at, &b, q, codec)
			if err != nil {
				out.Lost = v.lostBefore(s, at, b.NextOffset(), &q)
				return err
			}
			if offset >= q.Limit {
				return nil
			}
			if offset != record.NoOffset {
				out.Err, out.Offset, out.Timestamp, out.Epoch = errcode.None, offset, ts, b.LeaderEpoch
				return nil
			}
			pos = at + int64(b.Size) // its header promised more than its records hold
		}
	}
	return nil
}

// firstAt reads the batch at pos and returns its first record from q.From on whose timestamp is not below the asked one.
func (v *View) firstAt(
	s *segment, pos int64, b *record.Batch, q contract.LocatePartition, codec Decompressor,
) (record.Offset, record.UnixMillis, error) {
	bytes := make([]byte, b.Size)
	if _, err := s.file.ReadAt(bytes, pos); err != nil {
		return record.NoOffset, 0, err
	}
	offset, ts, err := batchscan.FirstAt(bytes, q.From, q.Timestamp,
		func(dst, src []byte, id record.CodecID, max int) ([]byte, error) {
			if codec == nil {
				return nil, fmt.Errorf("no codec is available to decompress %s", id)
			}
			return codec.Decompress(dst, src, id, max)
		})
	return offset, ts, locate(v.path(s), pos, err)
}
