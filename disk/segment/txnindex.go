package segment

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sort"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/badblock"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// txnIndex is the .txnindex of a segment. It lists the transactions whose abort markers are in the segment, in marker
// order. The file exists only if there are any. Views copy this struct, so they see the entries that existed at that
// time.
type txnIndex struct {
	file  vfs.File // nil if there are no entries
	count int32
	sum   uint32 // the CRC-32C of the entries
	// blockSums has the value that sum had after each full block of entries. The file has no checksums, so every read
	// is compared with these. Views share the array, so it is only appended to.
	blockSums []uint32
	limits    limit.Scale // it must not change while the index has entries
}

const (
	txnChunk = 512 // the number of entries that a scan reads at a time
	txnBlock = 32  // the number of entries that one checksum covers
)

func (x *txnIndex) chunk() int { return x.limits.Of(txnChunk) }

func (x *txnIndex) block() int { return x.limits.Of(txnBlock) }

// extend accounts for entries that were appended to the file.
func (x *txnIndex) extend(text []byte) {
	for entry := range slices.Chunk(text, formats.TxnEntry) {
		x.sum = crc32.Update(x.sum, castagnoli, entry)
		x.count++
		if int(x.count)%x.block() == 0 {
			x.blockSums = append(x.blockSums, x.sum)
		}
	}
}

// sumBefore returns the checksum of the entries before a block.
func (x *txnIndex) sumBefore(block int) uint32 {
	switch {
	case block == 0:
		return 0
	case block > len(x.blockSums):
		return x.sum
	}
	return x.blockSums[block-1]
}

// errTxnIndex means that a transaction index is unreadable, or differs from what was written.
var errTxnIndex = errors.New("the transaction index is corrupt or unreadable")

// read returns the verified bytes of n entries, starting at entry i.
func (x *txnIndex) read(i, n int) ([]byte, error) {
	first, end := i/x.block(), (i+n+x.block()-1)/x.block()
	buf := make([]byte, (min(end*x.block(), int(x.count))-first*x.block())*formats.TxnEntry)
	for range maxReadAttempts {
		_, err := x.file.ReadAt(buf, int64(first*x.block()*formats.TxnEntry))
		if errors.Is(err, vfs.ErrTooMany) {
			return nil, err
		}
		if err == nil && crc32.Update(x.sumBefore(first), castagnoli, buf) == x.sumBefore(end) {
			return buf[(i-first*x.block())*formats.TxnEntry:][:n*formats.TxnEntry], nil
		}
	}
	return nil, corrupt{errTxnIndex}
}

// entries reads n entries, starting at entry i.
func (x *txnIndex) entries(i, n int) ([]stream.AbortedTxn, error) {
	buf, err := x.read(i, n)
	if err != nil {
		return nil, err
	}
	list := make([]stream.AbortedTxn, n)
	for j := range list {
		if list[j], err = formats.ParseTxn(buf[j*formats.TxnEntry:]); err != nil {
			return nil, corrupt{err}
		}
	}
	return list, nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// loadTxnIndex returns an index with the first n entries of a file, or io.EOF if it has fewer.
func loadTxnIndex(file vfs.File, n int, limits limit.Scale) (txnIndex, error) {
	x := txnIndex{file: file, limits: limits}
	buf := make([]byte, min(n, x.chunk())*formats.TxnEntry)
	for at := 0; at < n; at += x.chunk() {
		buf = buf[:min(n-at, x.chunk())*formats.TxnEntry]
		if _, err := file.ReadAt(buf, int64(at*formats.TxnEntry)); err != nil {
			return x, err
		}
		x.extend(buf)
	}
	return x, nil
}

// keepFirst forgets all entries but the first n. It does not change the file.
func (x *txnIndex) keepFirst(n int) error {
	blocks := n / x.block()
	rest, err := x.read(blocks*x.block(), n%x.block())
	if err != nil {
		return err
	}
	x.count, x.sum = int32(blocks*x.block()), x.sumBefore(blocks)
	x.blockSums = slices.Clip(x.blockSums[:blocks])
	x.extend(rest)
	return nil
}

// lostByTxnIndex returns the range that stands for a corrupt transaction index of the segment, or nil if the index is
// intact. Only a copy of the log or a restart rebuilds the index, so one offset at or after from counts as lost.
func (s *segment) lostByTxnIndex(path string, from record.Offset) *contract.OffsetRange {
	for at := 0; at < int(s.txns.count); at += s.txns.chunk() {
		var damage corrupt
		if _, err := s.txns.read(at, min(s.txns.chunk(), int(s.txns.count)-at)); errors.As(err, &damage) {
			from = min(max(from, s.base), s.next-1)
			return &contract.OffsetRange{From: from, To: from + 1, Why: fmt.Sprintf("segment %s: %v", path, err)}
		}
	}
	return nil
}

// lostByTxnIndexes applies lostByTxnIndex to the segments from an offset on.
func (v *View) lostByTxnIndexes(from record.Offset) *contract.OffsetRange {
	for i := max(v.indexOf(from), 0); i < v.count(); i++ {
		if lost := v.segment(i).lostByTxnIndex(v.path(v.segment(i)), from); lost != nil {
			return lost
		}
	}
	return nil
}

// countBelow counts the entries whose markers are below the offset to, up to which the file is durable. After those
// entries, a crash may have left entries of later markers, or zeros. Anything else is corruption.
func (x *txnIndex) countBelow(base, to record.Offset) (int, error) {
	kept, last, pastDurable := 0, base-1, false
	buf := make([]byte, min(int(x.count), x.chunk())*formats.TxnEntry)
	for at := 0; at < int(x.count); at += x.chunk() {
		buf = buf[:min(int(x.count)-at, x.chunk())*formats.TxnEntry]
		if _, err := badblock.Filled(x.file).ReadAt(buf, int64(at*formats.TxnEntry)); err != nil {
			return kept, err
		}
		for p := range slices.Chunk(buf, formats.TxnEntry) {
			if zeros(p) {
				pastDurable = true
				continue
			}
			a, err := formats.ParseTxn(p)
			if err != nil {
				return kept, corrupt{err}
			}
			later := a.Last >= to
			if a.Last <= last || pastDurable && !later {
				return kept, corrupt{fmt.Errorf("the aborted transaction that ends at offset %d is out of order",
					a.Last)}
			}
			if last, pastDurable = a.Last, pastDurable || later; !pastDurable {
				kept++
			}
		}
	}
	return kept, nil
}

// searchFrom returns the index of the first entry whose marker is at or after offset.
func (x *txnIndex) searchFrom(offset record.Offset) (int, error) {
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

// addAborted appends transactions to a segment's transaction index.
func (w *fileWriter) addAborted(l *logFiles, s *segment, list []stream.AbortedTxn) error {
	if len(list) == 0 {
		return nil
	}
	var text []byte
	for i := range list {
		text = formats.AppendTxn(text, &list[i])
	}
	if s.txns.file == nil {
		file, err := w.createNew(l.folder + "/" + formats.TxnIndexName(s.base))
		if err != nil {
			return err
		}
		s.txns, l.names = txnIndex{file: file, limits: w.options.Limits}, true
	}
	end := int64(s.txns.count) * formats.TxnEntry
	if err := writeWhole(s.txns.file, text, end); err != nil {
		// A partial entry would make the next startup rescan the whole log.
		return errors.Join(err, s.txns.file.Truncate(end))
	}
	s.txns.extend(text)
	return nil
}

// truncateAborted removes the entries whose markers are at or after to.
func (d *dirFiles) truncateAborted(s *segment, to record.Offset) error {
	if s.txns.count == 0 {
		return nil
	}
	n, err := s.txns.searchFrom(to)
	if err != nil || n == int(s.txns.count) {
		return err
	}
	if err := s.txns.keepFirst(n); err != nil {
		return err
	}
	return s.txns.trimFile()
}

// trimFile durably removes the entries that the index has forgotten. If a power loss brought them back, recovery could
// take one of them for the outcome of a transaction whose marker is corrupt.
func (x *txnIndex) trimFile() error {
	if err := x.file.Truncate(int64(x.count) * formats.TxnEntry); err != nil {
		return err
	}
	return x.file.SyncData()
}

// release returns the file for deferred closing, once no view refers to it.
func (x *txnIndex) release() []vfs.Mapping {
	if x.file == nil {
		return nil
	}
	return []vfs.Mapping{sharedFile{x.file}}
}

// drop closes the file. No view may refer to it.
func (x *txnIndex) drop() error {
	if x.file == nil {
		return nil
	}
	return x.file.Close()
}

// sharedFile wraps a file that views read as a vfs.Mapping, so that it is released in the same way.
type sharedFile struct{ vfs.File }

func (sharedFile) Bytes() []byte  { return nil }
func (f sharedFile) Unmap() error { return f.Close() }

// aborted returns the aborted transactions that end at or after from and start below limit, sorted by first offset.
func (v *View) aborted(from, limit record.Offset) ([]stream.AbortedTxn, error) {
	var found []stream.AbortedTxn
	at := sort.Search(v.count(), func(i int) bool { return v.segment(i).base > from }) - 1
search:
	for i := max(at, 0); i < v.count(); i++ {
		x := &v.segment(i).txns
		if x.count == 0 {
			continue
		}
		j, err := x.searchFrom(from)
		if err != nil {
			return nil, err
		}
		for n := int(x.count); j < n; j += x.chunk() {
			list, err := x.entries(j, min(x.chunk(), n-j))
			if err != nil {
				return nil, err
			}
			for _, a := range list {
				if a.First < limit {
					found = append(found, a)
				}
				if a.Stable >= limit {
					break search // All later aborted transactions start at or after limit.
				}
			}
		}
	}
	stream.SortAborted(found)
	return found, nil
}
