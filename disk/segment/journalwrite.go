package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/vfs"
)

// The journal is written past the page cache, so in whole blocks: what its last block holds of
// earlier records is written again as it was, and zeros follow the record.
//
// Invariant: a write stays within its part. The next one may hold entries that are of use.

// hastenStep is how much of a journalled file is sent to the disk at a time. The sync that frees the
// journal's room has little left to write then, and the round that waits for it is a short one.
const hastenStep = 256 << 10

// journalWrite is the record of one round.
type journalWrite struct {
	journal *journal
	fs      vfs.FS
	parts   []journalled
	size    int64
	voids   bool
	head    []byte // the journal's, once this record is durable
}

// write puts the record into the journal's file. Its sync is to follow.
func (w *journalWrite) write() error {
	j := w.journal
	if j.file == nil {
		if err := j.begin(w.fs); err != nil {
			return err
		}
	}
	head := int64(len(j.head))
	length := head + w.end() - j.at // it stays so where an entry is left out
	b := append(j.buffer(length), j.head...)[:head+recordHeader]
	for i := range w.parts {
		b = w.appendEntry(b, &w.parts[i])
	}
	r := b[head:]
	w.size = int64(len(r))
	binary.BigEndian.PutUint32(r, journalMagic)
	binary.BigEndian.PutUint32(r[8:], uint32(len(r)-recordHeader))
	binary.BigEndian.PutUint64(r[12:], j.seq)
	binary.BigEndian.PutUint32(r[4:], crc32.Checksum(r[8:], batchscan.Castagnoli))
	w.head = b[int64(len(b))/j.block()*j.block():]
	b = b[:length]
	clear(b[head+w.size:])
	at := j.begins() + j.at - head
	n, err := j.file.WriteAt([][]byte{b}, at)
	if err == nil && n != int64(len(b)) {
		err = fmt.Errorf("%s: short write, %d of %d bytes written: %w", journalFile, n, len(b), vfs.ErrIO)
	}
	if err == nil {
		j.length = max(j.length, at+n)
	}
	return err
}

// end is where in the part the record's write ends. A small record that makes the file longer takes
// a step of zeros along, as an append to a log does (fill.go).
func (w *journalWrite) end() int64 {
	j := w.journal
	end := j.at + w.size
	if j.begins()+end > j.length && w.size <= j.step/fillLarge {
		end += j.step
	}
	return min((end+j.block()-1)/j.block()*j.block(), j.size)
}

// begins is the place in the file of the part that is written to.
func (j *journal) begins() int64 { return int64(j.part%journalParts) * j.size }

// block is what writes are multiples of. The small parts of tests have several, too.
func (j *journal) block() int64 { return max(min(vfs.Block, j.size/8), 1) }

// buffer returns empty room for a write.
func (j *journal) buffer(size int64) []byte {
	if size <= int64(cap(j.buf)) {
		return j.buf[:0]
	}
	var b []byte
	if size = max(size, min(2*size, journalKept)); j.aligned != nil {
		b = j.aligned(int(size))
	} else {
		b = make([]byte, size)
	}
	if size <= journalKept {
		j.buf = b
	}
	return b[:0]
}

// appendEntry adds a log's part. What was not copied is read back from its file: it was written just now, and is still in memory. One that does not read as it was written is left out.
func (w *journalWrite) appendEntry(b []byte, p *journalled) []byte {
	before := len(b)
	b = append(b, p.id.Topic[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(p.id.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(p.base))
	b = binary.BigEndian.AppendUint64(b, uint64(p.from))
	if w.voids {
		b = binary.BigEndian.AppendUint32(b, voidLength)
	} else {
		b = binary.BigEndian.AppendUint32(b, uint32(p.to-p.from))
	}
	b = binary.BigEndian.AppendUint16(b, uint16(len(p.folder)))
	b = append(b, p.folder...)
	if w.voids {
		return b
	}
	if p.copied != nil {
		b = append(b, p.copied.Bytes()...)
		p.copied.Reset()
		copies.Put(p.copied)
		return b
	}
	at := len(b)
	b = b[:at+int(p.to-p.from)]
	if n, _ := p.file.ReadAt(b[at:], p.from); n < len(b)-at || !areBatches(b[at:]) {
		p.unread = true
		return b[:before]
	}
	return b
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

// begin makes the journal's file, durably.
func (j *journal) begin(fs vfs.FS) error {
	if err := fs.Mkdir(journalFolder); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	file, err := fs.Create(journalFile)
	if errors.Is(err, vfs.ErrExist) { // an earlier try had no room for all of this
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

// Unwritten is a part of a log's file that the journal has taken.
type Unwritten struct {
	File     vfs.File
	Off, Len int64
}

// Unwritten appends the steps of journalled files that the round has completed. Whoever runs it
// should have them sent to the disk; nothing depends on that.
func (r *Round) Unwritten(dst []Unwritten) []Unwritten {
	if r.journal == nil {
		return dst
	}
	for i := range r.journal.parts {
		p := &r.journal.parts[i]
		if from, to := p.from/hastenStep*hastenStep, p.to/hastenStep*hastenStep; from < to {
			dst = append(dst, Unwritten{p.file, from, to - from})
		}
	}
	return dst
}
