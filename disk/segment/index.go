package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sort"

	"odradek/core/base/limit"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/mapped"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs"
)

// Options say how a Dir keeps indexes.
type Options struct {
	IndexInterval int64 // index.interval.bytes: an entry for more than so many bytes of batches
	IndexBytes    int64 // segment.index.bytes: what an index may hold, and has set aside while its segment grows
	SealAbove     int64 // a roll with more unsynced bytes than so many has a round seal what is before it. (1 MiB: more would hold up appends)
	SyncAllAbove  int   // at startup and shutdown, one SyncAll replaces more than this number of syncs
	JournalPart   int64 // bytes of each part of the journal (journal.go); below zero: none is kept, and each file is synced by itself
	JournalLeast  int   // a round of fewer logs syncs their files. (2: one file is synced as fast as the journal)
	FillStep      int64 // a busy durable log's file grows by so many zeros at a time, or fewer (fill.go)

	// Tails enables write-behind (commit.go), and provides its memory. If it is nil, every append is written to its
	// segment before it is reported.
	Tails *tail.Pool
	// JournalPerLog is the journal space in bytes for each log that depends on the journal; see adjustPartCount.
	JournalPerLog int64
	// JournalStart is the sequence number of the first journal record. It should be random, so that a producer cannot
	// make its data look like a record.
	JournalStart uint64
	// OverlapCommits allows two commits in flight even without direct I/O. The caller must then run one at a time.
	OverlapCommits bool
	// MaxUnsyncedFiles limits the segments that commits or a replay leave unsynced, each of which keeps a file
	// descriptor. 0 means no limit.
	MaxUnsyncedFiles int
	// KeepsUnappliedJournal makes Replay fail instead of saving the entries of a partition that it cannot find.
	KeepsUnappliedJournal bool

	Limits limit.Scale // shrinks the buffers of loads and compaction, for tests
}

// DefaultOptions are Kafka's.
func DefaultOptions() Options {
	return Options{IndexInterval: 4096, IndexBytes: 10 << 20, SealAbove: 1 << 20, SyncAllAbove: 16,
		FillStep: stream.ZerosMost, JournalPart: 16 << 20, JournalLeast: 2, JournalPerLog: 256 << 10}
}

// Sizes of an entry of .index (relative offset i32, position i32) and of .timeindex (timestamp i64, relative offset i32), big-endian.
const (
	offsetEntry = 8
	timeEntry   = 12
)

// indexPage is how much of an index file one write gives a place on the disk.
const indexPage = 4096

func (o *Options) limit(entry int64) int64 { return o.IndexBytes / entry * entry }

// room is what a file needs whose entries may be more than the limit by now.
func (o *Options) room(entries []byte, entry int64) int64 {
	return max(o.limit(entry), int64(len(entries))+entry)
}

// index finds a place in a segment near an offset, a time or a position. The first page of entries lies on the heap, since a process may have only so many mappings, and most partitions of a node that has
// many are small; from then on the segment's .index and .timeindex are mapped. Entries are only ever added behind a copy's length, so a copy of the value is a snapshot; a cut makes new files. The first
// batch needs no entry: without one, searches say position 0.
//
// An entry of .index names the last offset of the batch that starts at the position. An entry of .timeindex names the largest timestamp of all batches up
// to some place and the last offset of the first batch that has it, so that before that batch every timestamp is smaller. Timestamps rise strictly. When
// .index is full it gets no further entries, and .timeindex then only its final one, whatever the limit: a closed segment without it would be read whole at each start. The core counts along and rolls then; see stream.Index.
//
// Nothing of an index needs to be durable: recovery scans every segment and makes every index that is not what the scan says anew.
//
// Invariant: only package mapped and system calls touch the bytes of offsets and times, because a page may be
// unreadable. Its entries are then wrong, which vouch.go detects, and new entries are dropped.
type index struct {
	base    record.Offset
	offsets []byte
	times   []byte
	files   *indexFiles // nil while recovery scans. For the writer only.
}

// indexFiles are what holds a segment's entries. No file stays open: a mapping needs none.
type indexFiles struct {
	offsets, times indexFile
	grows          bool // the segment does
}

// indexFile is one of the two files. While its entries are on the heap, checkpoints and the end of the segment write them; mapped, it has room set aside while the segment grows.
type indexFile struct {
	mapping vfs.Mapping // nil: the entries are on the heap
	claimed int64       // mapped: bytes, from the start, that a write has given a place on the disk
	written int         // on the heap: bytes of entries that the file has
	most    int         // likewise: up to so many bytes they stay there; 0: heapIndex

	private vfs.PrivateMapping // the mapping, if stores to it do not reach the file; written then applies too

	removed bool // another process has removed the mapped file, so only the mapping has all entries
}

// add tells the index of the next batch, which starts at pos and ends at last. Of all batches up to it maxTS is the largest timestamp, and maxAt the
// last offset of the first batch that has it.
func (x *index) add(last record.Offset, pos stream.Pos, maxTS record.UnixMillis, maxAt record.Offset, o *Options) {
	if int64(pos-x.indexed()) <= o.IndexInterval || last-x.base > math.MaxInt32 || pos > math.MaxInt32 {
		return
	}
	if int64(len(x.offsets)+offsetEntry) > o.limit(offsetEntry) {
		return
	}
	var e [offsetEntry]byte
	binary.BigEndian.PutUint32(e[:], uint32(last-x.base))
	binary.BigEndian.PutUint32(e[4:], uint32(pos))
	x.offsets = mapped.Append(x.offsets, e[:]...)              // where they are mapped there is room: it stores there
	if int64(len(x.times)+2*timeEntry) <= o.limit(timeEntry) { // the last place is that of the final entry
		x.addTime(maxTS, maxAt)
	}
}

func (x *index) addTime(maxTS record.UnixMillis, maxAt record.Offset) {
	if maxTS <= x.lastTime() {
		return
	}
	var e [timeEntry]byte
	binary.BigEndian.PutUint64(e[:], uint64(maxTS))
	binary.BigEndian.PutUint32(e[8:], uint32(maxAt-x.base))
	x.times = mapped.Append(x.times, e[:]...)
}

func (x *index) count() int { return len(x.offsets) / offsetEntry }

func (x *index) entry(i int) (last record.Offset, pos stream.Pos) {
	e := make([]byte, offsetEntry)
	mapped.Read(e, x.offsets[i*offsetEntry:][:offsetEntry])
	return x.base + record.Offset(binary.BigEndian.Uint32(e)), stream.Pos(binary.BigEndian.Uint32(e[4:]))
}

func (x *index) timeEntry(i int) (record.UnixMillis, record.Offset) {
	e := make([]byte, timeEntry)
	mapped.Read(e, x.times[i*timeEntry:][:timeEntry])
	return record.UnixMillis(binary.BigEndian.Uint64(e)), x.base + record.Offset(binary.BigEndian.Uint32(e[8:]))
}

// timesRise reports whether the timestamps of the time index are strictly increasing.
func (x *index) timesRise() bool {
	for i := 1; i < len(x.times)/timeEntry; i++ {
		before, _ := x.timeEntry(i - 1)
		if ts, _ := x.timeEntry(i); ts <= before {
			return false
		}
	}
	return true
}

// indexed returns the position of the last entry; 0 if there is none.
func (x *index) indexed() stream.Pos {
	if x.count() == 0 {
		return 0
	}
	_, pos := x.entry(x.count() - 1)
	return pos
}

func (x *index) lastTime() record.UnixMillis {
	n := len(x.times) / timeEntry
	if n == 0 {
		return record.NoTimestamp
	}
	ts, _ := x.timeEntry(n - 1)
	return ts
}

// upTo returns how many entries say a batch boundary at or before the batch that holds offset: those before it.
func (x *index) upTo(offset record.Offset) int {
	return sort.Search(x.count(), func(i int) bool { last, _ := x.entry(i); return last > offset })
}

// within returns the last entry of a batch at or before pos whose base offset is at most limit; -1 if none is known.
func (x *index) within(pos stream.Pos, limit record.Offset) int {
	return sort.Search(x.count(), func(i int) bool {
		last, at := x.entry(i)
		return at > pos || last > limit
	}) - 1
}

// at returns the last offset of the batch at pos, if it has an entry.
func (x *index) at(pos stream.Pos) (record.Offset, bool) {
	n := sort.Search(x.count(), func(i int) bool { _, at := x.entry(i); return at >= pos })
	if n == x.count() {
		return 0, false
	}
	last, at := x.entry(n)
	return last, at == pos
}

// indexEnd is the next known batch behind a place: no offset before its end lies above last.
type indexEnd struct {
	pos  stream.Pos
	last record.Offset
}

// end returns the end of what lies between pos and the next known batch; next is the segment's end.
func (x *index) end(pos stream.Pos, next record.Offset) indexEnd {
	n := sort.Search(x.count(), func(i int) bool { _, at := x.entry(i); return at > pos })
	if n == x.count() {
		return noEnd(next)
	}
	last, at := x.entry(n)
	return indexEnd{at, last}
}

// noEnd is the end where nothing is known behind: the segment's.
func noEnd(next record.Offset) indexEnd { return indexEnd{math.MaxInt64, next - 1} }

// grows reports whether entries can be added to the files.
func (x *index) grows() bool { return x.files != nil && x.files.grows }

// claimIndex makes sure that a full disk fails here and not at a store to memory, which nobody survives: n further batches, ending at end, may add entries.
func (d *dirFiles) claimIndex(folder string, s *segment, n int, end stream.Pos) error {
	x := &s.index
	if n = s.entriesToClaim(n, end); n == 0 {
		return nil
	}
	if _, err := vfs.Drain(s.file); err != nil { // the index files must not point behind the end of the log file
		return err
	}
	if err := d.claim(&x.files.offsets, folder+"/"+formats.IndexName(x.base), &x.offsets, n*offsetEntry,
		s.limit.room(x.offsets, offsetEntry)); err != nil {
		return err
	}
	return d.claimTime(folder, s, n)
}

// entriesToClaim returns how many entries n further batches may add, or 0 if the index has space for them.
func (s *segment) entriesToClaim(n int, end stream.Pos) int {
	n = min(n, int(int64(end-s.index.indexed())/max(s.limit.IndexInterval, 1)))
	if s.index.hasSpace(n) {
		return 0
	}
	return n
}

func (d *dirFiles) claimTime(folder string, s *segment, n int) error {
	x := &s.index
	return d.claim(&x.files.times, folder+"/"+formats.TimeIndexName(x.base), &x.times, n*timeEntry,
		s.limit.room(x.times, timeEntry))
}

// claim makes sure that more bytes of entries have their place. It opens the file for that, which happens once for some hundred entries: an open file for each would be two for each partition.
func (d *dirFiles) claim(f *indexFile, path string, entries *[]byte, more int, room int64) error {
	end := int64(len(*entries) + more)
	if f.mapping == nil {
		if end <= int64(max(heapIndex, f.most)) {
			return nil
		}
		if ok, err := d.mapFrom(f, path, entries, room); !ok {
			f.most = 2 * int(end)
			return err
		}
	}
	end = min((end+indexPage-1)/indexPage*indexPage, int64(cap(*entries)))
	if end <= f.claimed {
		return nil
	}
	err := d.onIndex(f, path, func(file vfs.File) error {
		if err := writeWhole(file, make([]byte, end-f.claimed), f.claimed); err != nil || f.isShared() {
			return err
		}
		return f.write(file, *entries)
	})
	if f.claimed = end; err == nil {
		f.touchClaimed(*entries)
	}
	return err
}

func (d *dirFiles) onFile(path string, do func(vfs.File) error) error {
	file, err := d.fs.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(do(file), file.Close())
}

func writeWhole(file vfs.File, p []byte, off int64) error {
	n, err := file.WriteAt([][]byte{p}, off)
	if err == nil && n != int64(len(p)) {
		err = fmt.Errorf("index file at byte %d: short write, %d of %d bytes written: %w", off, n, len(p), vfs.ErrIO)
	}
	return err
}

// closeIndex adds the final time entry and cuts the files to what they hold: the segment does not grow any more. Readers go on with the mapping, which nobody
// touches behind the cut.
func (w *fileWriter) closeIndex(l *logFiles, s *segment) error {
	x := &s.index
	final := s.maxTS > x.lastTime()
	if !x.grows() && !final {
		return nil
	}
	if final && x.files.times.mapping != nil && cap(x.times) < len(x.times)+timeEntry || !x.grows() { // it has not grown since a start, or its limit was lowered meanwhile
		if err := w.growIndex(l, s); err != nil {
			return err
		}
	}
	if final {
		if err := w.claimTime(l.folder, s, 1); err != nil {
			return err
		}
		x.addTime(s.maxTS, s.maxAt)
	}
	x.files.grows = false
	if err := w.writeIndex(l.folder, s); err != nil {
		return err
	}
	x.files.offsets.releaseAll()
	x.files.times.releaseAll()
	if x.files.offsets.mapping != nil {
		if err := w.onIndex(&x.files.offsets, l.folder+"/"+formats.IndexName(x.base),
			func(file vfs.File) error { return file.Truncate(int64(len(x.offsets))) }); err != nil {
			return err
		}
	}
	if x.files.times.mapping == nil {
		return nil
	}
	return w.onIndex(&x.files.times, l.folder+"/"+formats.TimeIndexName(x.base),
		func(file vfs.File) error { return file.Truncate(int64(len(x.times))) })
}

// release returns the mappings, which are the caller's to give back when no view names them any more. The entries stay named: views share the segments.
func (x *index) release() []vfs.Mapping {
	var maps []vfs.Mapping
	if x.files != nil {
		for _, f := range []*indexFile{&x.files.offsets, &x.files.times} {
			if f.mapping != nil {
				maps = append(maps, f.mapping)
				f.mapping, f.private = nil, nil
			}
		}
	}
	return maps
}

// drop releases what no view names.
func (x *index) drop() error {
	var errs []error
	for _, m := range x.release() {
		errs = append(errs, m.Unmap())
	}
	return errors.Join(errs...)
}

// state is what the core counts on from.
func (x *index) state() stream.Index {
	return stream.Index{Entries: int32(x.count()), Times: int32(len(x.times) / timeEntry), Last: x.indexed(), LastTime: x.lastTime()}
}

// firstTimestamp is the largest timestamp of the last segment's first batch, NoTimestamp if there is none.
func (l *logFiles) firstTimestamp() (record.UnixMillis, error) {
	s := l.last()
	if s == nil || s.size == 0 {
		return record.NoTimestamp, nil
	}
	b, err := batchscan.New(s.file, l.path(s.base), int64(s.size), record.HeaderSize).Header(0)
	var f batchscan.Flaw
	if errors.As(err, &f) { // a segment that begins with damage
		return record.NoTimestamp, nil
	}
	return b.MaxTimestamp, err
}
