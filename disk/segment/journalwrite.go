package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/vfs"
)

// The journal uses direct I/O, so it is written in whole blocks. Each write repeats the earlier records in the last
// block unchanged, and pads the new record with zeros.
//
// Invariant: a write stays within its part, because the next part may hold live entries.

// writebackStep is how much of a journaled file is written back at a time. The sync that frees journal space then has
// little left to write, which keeps the group commit that waits for it short.
const writebackStep = 256 << 10

// journalWrite is the journal record of one group commit.
type journalWrite struct {
	journal      *journal
	fs           vfs.FS
	parts        []journalSlice
	size         int64
	voids        bool
	partialBlock []byte // becomes journal.partialBlock once this record is durable
}

// write writes the record to the journal file. The caller must sync the file afterwards.
func (w *journalWrite) write() error {
	j := w.journal
	if j.file == nil {
		if err := j.createFile(w.fs); err != nil {
			return err
		}
	}
	head := int64(len(j.partialBlock))
	length := head + w.end() - j.writePos // The length stays the same if an entry is skipped.
	b := append(j.buffer(length), j.partialBlock...)[:head+recordHeader]
	for i := range w.parts {
		b = w.appendEntry(b, &w.parts[i])
	}
	r := b[head:]
	w.size = int64(len(r))
	finishRecord(r, j.seq)
	w.partialBlock = b[int64(len(b))/j.block()*j.block():]
	b = b[:length]
	clear(b[head+w.size:])
	at := j.partStart() + j.writePos - head
	n, err := j.file.WriteAt([][]byte{b}, at)
	if err == nil && n != int64(len(b)) {
		err = fmt.Errorf("%s: short write, %d of %d bytes written: %w", journalFile, n, len(b), vfs.ErrIO)
	}
	if err == nil {
		j.length = max(j.length, at+n)
	}
	return err
}

// end returns the position in the part at which the write ends. A small record that extends the file also preallocates
// zeros, like an append to a log (fill.go).
func (w *journalWrite) end() int64 {
	j := w.journal
	end := j.writePos + w.size
	if j.partStart()+end > j.length && w.size <= j.growStep/fillLarge {
		end += j.growStep
	}
	return min((end+j.block()-1)/j.block()*j.block(), j.size)
}

// block returns the unit of journal writes. It is scaled down so that the small parts in tests also have several
// blocks.
func (j *journal) block() int64 { return max(min(vfs.Block, j.size/8), 1) }

// buffer returns an empty buffer with at least the given capacity.
func (j *journal) buffer(size int64) []byte {
	if size <= int64(cap(j.buf)) {
		return j.buf[:0]
	}
	var b []byte
	if size = max(size, min(2*size, journalMaxBuffer)); j.aligned != nil {
		b = j.aligned(int(size))
	} else {
		b = make([]byte, size)
	}
	if size <= journalMaxBuffer {
		j.buf = b
	}
	return b[:0]
}

// appendEntry appends a log's entry to the record. Data that was not copied is read back from the log's file, where it
// was just written and is still in the page cache. If that data is not intact, the entry is skipped.
func (w *journalWrite) appendEntry(b []byte, p *journalSlice) []byte {
	if w.voids {
		return appendEntryHeader(b, p.id, p.base, p.from, voidLength, p.folder)
	}
	before := len(b)
	b = appendEntryHeader(b, p.id, p.base, p.from, uint32(p.to-p.from), p.folder)
	if p.copied != nil {
		b = append(b, p.copied.Bytes()...)
		p.copied.Reset()
		copyPool.Put(p.copied)
		return b
	}
	at := len(b)
	b = b[:at+int(p.to-p.from)]
	if n, _ := p.file.ReadAt(b[at:], p.from); n < len(b)-at || !areBatches(b[at:]) {
		p.unreadable = true
		return b[:before]
	}
	return b
}

// appendEntryHeader appends the part of an entry that precedes its data.
func appendEntryHeader(b []byte, id stream.ID, base record.Offset, pos int64, length uint32, folder string) []byte {
	b = append(b, id.Topic[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(id.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(base))
	b = binary.BigEndian.AppendUint64(b, uint64(pos))
	b = binary.BigEndian.AppendUint32(b, length)
	b = binary.BigEndian.AppendUint16(b, uint16(len(folder)))
	return append(b, folder...)
}

// finishRecord fills in the header of a record that has all its entries.
func finishRecord(r []byte, seq uint64) {
	binary.BigEndian.PutUint32(r, journalMagic)
	binary.BigEndian.PutUint32(r[8:], uint32(len(r)-recordHeader))
	binary.BigEndian.PutUint64(r[12:], seq)
	binary.BigEndian.PutUint32(r[4:], crc32.Checksum(r[8:], batchscan.Castagnoli))
}

func areBatches(b []byte) bool {
	left := len(b)
	for it := record.StoredBatches(b); it.Next(); left -= int(it.Batch.Size) {
		if it.Batch.CheckCRC() != nil {
			return false
		}
	}
	return left == 0
}

// createFile durably creates the journal file.
func (j *journal) createFile(fs vfs.FS) error {
	if err := fs.Mkdir(journalFolder); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	file, err := fs.Create(journalFile)
	if errors.Is(err, vfs.ErrExist) { // An earlier attempt ran out of disk space.
		file, err = fs.Open(journalFile)
	}
	if err != nil {
		return err
	}
	if err := j.link(fs); err != nil {
		return errors.Join(err, file.Close())
	}
	if err := errors.Join(fs.SyncDir(journalFolder), fs.SyncDir("")); err != nil {
		return errors.Join(err, file.Close())
	}
	if u, ok := file.(vfs.Uncacher); ok && j.size%vfs.Block == 0 && j.block() == vfs.Block {
		j.aligned = u.Uncache()
	}
	j.file = file
	return nil
}

// Unwritten is a range of a log's file that is durable in the journal but may not have been written back.
type Unwritten struct {
	File     vfs.File
	Off, Len int64
}

// Unwritten appends the writebackStep-aligned ranges of journaled files that this group commit has filled. The caller
// should start their writeback, but correctness does not depend on that.
func (r *Round) Unwritten(dst []Unwritten) []Unwritten {
	if r.journal == nil {
		return dst
	}
	for i := range r.journal.parts {
		p := &r.journal.parts[i]
		if from, to := p.from/writebackStep*writebackStep, p.to/writebackStep*writebackStep; from < to {
			dst = append(dst, Unwritten{p.file, from, to - from})
		}
	}
	return dst
}
