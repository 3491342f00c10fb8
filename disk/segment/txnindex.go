package segment

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// txnIndex is the .txnindex of a segment: the transactions whose abort markers lie in it, in their order. There is a file only if there are some. It is copied into views, which read what was there.
type txnIndex struct {
	file  vfs.File // nil: there are none
	count int32
}

// txnChunk is how many entries are read at a time.
const txnChunk = 512

// entries reads n entries from i on.
func (x *txnIndex) entries(i, n int) ([]stream.AbortedTxn, error) {
	buf := make([]byte, n*formats.TxnEntry)
	if _, err := x.file.ReadAt(buf, int64(i*formats.TxnEntry)); err != nil {
		return nil, err
	}
	list := make([]stream.AbortedTxn, n)
	for j := range list {
		var err error
		if list[j], err = formats.ParseTxn(buf[j*formats.TxnEntry:]); err != nil {
			return nil, corrupt{err}
		}
	}
	return list, nil
}

// below counts the entries whose markers lie below an offset, up to which the file is durable. What a crash left behind them may be entries of later markers, or zeros. Anything else is damage.
func (x *txnIndex) below(base, to record.Offset) (int, error) {
	kept, last, behind := 0, base-1, false
	buf := make([]byte, min(int(x.count), txnChunk)*formats.TxnEntry)
	for at := 0; at < int(x.count); at += txnChunk {
		buf = buf[:min(int(x.count)-at, txnChunk)*formats.TxnEntry]
		if _, err := x.file.ReadAt(buf, int64(at*formats.TxnEntry)); err != nil {
			return kept, err
		}
		for p := range slices.Chunk(buf, formats.TxnEntry) {
			if zeros(p) {
				behind = true
				continue
			}
			a, err := formats.ParseTxn(p)
			if err != nil {
				return kept, corrupt{err}
			}
			later := a.Last >= to
			if a.Last <= last || behind && !later {
				return kept, corrupt{fmt.Errorf("the aborted transaction that ends at offset %d is out of order",
					a.Last)}
			}
			if last, behind = a.Last, behind || later; !behind {
				kept++
			}
		}
	}
	return kept, nil
}

// from returns the place of the first entry whose marker lies at or behind an offset.
func (x *txnIndex) from(offset record.Offset) (int, error) {
	var failed error
	i := sort.Search(int(x.count), func(i int) bool {
		e, err := x.entries(i, 1)
		if err != nil {
			failed = errors.Join(failed, err)
			return true
		}
		return e[0].Last >= offset
	})
	return i, failed
}

// add enters transactions behind those that are there.
func (d *Dir) addAborted(l *Log, s *segment, list []stream.AbortedTxn) error {
	if len(list) == 0 {
		return nil
	}
	var text []byte
	for i := range list {
		text = formats.AppendTxn(text, &list[i])
	}
	if s.txns.file == nil {
		file, err := d.createNew(l.folder + "/" + formats.TxnIndexName(s.base))
		if err != nil {
			return err
		}
		s.txns.file, l.names = file, true
	}
	end := int64(s.txns.count) * formats.TxnEntry
	if err := writeWhole(s.txns.file, text, end); err != nil {
		return errors.Join(err, s.txns.file.Truncate(end)) // half an entry would have the next start read the whole log
	}
	s.txns.count += int32(len(list))
	return nil
}

// cutAborted drops the transactions of a segment whose markers lie at or behind to.
func (d *Dir) cutAborted(s *segment, to record.Offset) error {
	if s.txns.count == 0 {
		return nil
	}
	n, err := s.txns.from(to)
	if err != nil || n == int(s.txns.count) {
		return err
	}
	s.txns.count = int32(n)
	return s.txns.file.Truncate(int64(n) * formats.TxnEntry)
}

// release returns the file for whoever closes files when no view names them any more.
func (x *txnIndex) release() []vfs.Mapping {
	if x.file == nil {
		return nil
	}
	return []vfs.Mapping{lentFile{x.file}}
}

// drop closes what no view names.
func (x *txnIndex) drop() error {
	if x.file == nil {
		return nil
	}
	return x.file.Close()
}

// lentFile is a file that readers of views use, given back like a mapping.
type lentFile struct{ vfs.File }

func (lentFile) Bytes() []byte  { return nil }
func (f lentFile) Unmap() error { return f.Close() }

// aborted returns the aborted transactions that have records from an offset on and begin below limit, by first offset.
func (v *View) aborted(from, limit record.Offset) ([]stream.AbortedTxn, error) {
	var found []stream.AbortedTxn
	at := sort.Search(v.count(), func(i int) bool { return v.segment(i).base > from }) - 1
search:
	for i := max(at, 0); i < v.count(); i++ {
		x := &v.segment(i).txns
		if x.count == 0 {
			continue
		}
		j, err := x.from(from)
		if err != nil {
			return nil, err
		}
		for n := int(x.count); j < n; j += txnChunk {
			list, err := x.entries(j, min(txnChunk, n-j))
			if err != nil {
				return nil, err
			}
			for _, a := range list {
				if a.First < limit {
					found = append(found, a)
				}
				if a.Stable >= limit {
					break search // whatever is aborted behind begins at or behind limit
				}
			}
		}
	}
	stream.SortAborted(found)
	return found, nil
}

// endOf returns the offset at which extents end: that of the batch behind, or limit if that cannot be told.
func (v *View) endOf(extents []stream.Extent, limit record.Offset) record.Offset {
	x := extents[len(extents)-1]
	for i := range v.count() {
		if s := v.segment(i); s.base == x.Base {
			b, err := batchscan.New(s.file, v.path(s), int64(s.size),
				record.HeaderSize).Header(int64(x.Pos) + int64(x.Len))
			if err == nil {
				return min(limit, b.BaseOffset)
			}
		}
	}
	return limit
}
