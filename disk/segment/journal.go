package segment

import (
	"bytes"
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// The journal makes small appends to many logs durable by one write and one sync (decision 19). A round puts into it what was appended to each log, and the logs' own files are synced later: with a
// checkpoint, a roll, or when the journal wants its room back. Only a power loss makes anybody read it: a start then writes what it holds into the logs, before recovery looks at any of them.
//
//	append → <base>.log (page cache) ─ BeginSync ─ Write: the appended bytes → journal ─ its sync → Durable … the file's own sync: its entries are of no use any more
//
// Its place is a folder whose name says that it is being deleted. Whoever else starts on the directory, Apache Kafka or an earlier version, removes it before anything else, and so an old journal never
// meets logs that others have changed.
//
// Invariants:
//   - Of a log's last segment all bytes are in its file's last sync or in the journal, up to Log.safe. So a file is journalled only from there on, and in one piece.
//   - A part is written over only when each log with an entry in it was synced since.
//   - Before a log is cut its files are synced, and an entry says that all earlier ones of the log are void. Entries count for the last segment alone.
const (
	journalFolder = "odradek-journal-0.ffffffffffffffffffffffffffffffff" + formats.DeleteSuffix
	journalFile   = journalFolder + "/journal" + formats.DeletedSuffix
)

// Limits of a round that goes into the journal.
const (
	journalEach = 128 << 10 // of one log: with more of them its file's own sync costs no more
	journalKept = 4 << 20   // the largest buffer that is used again
)

// journalStays is for how many rounds after one of several logs those of fewer go into the journal,
// too. Their files have no zeros ahead, and hold what earlier rounds left unsynced.
const journalStays = 16

// journalParts is how many parts take turns. A log's file is synced once while all but one of them are filled.
const journalParts = 4

// A record is what one round writes: a header, and an entry with its bytes for each log.
//
//	magic 4 | CRC-32C of the rest 4 | length of the entries 4 | sequence number 8 | entries
//	entry: topic id 16 | partition 4 | base of the segment 8 | position 8 | length 4 | length of the folder's name 2 | name | bytes
const (
	journalMagic = 0x6f646a31 // odj1
	recordHeader = 20
	entryHeader  = 42
	voidLength   = 1<<32 - 1 // instead of bytes: all earlier entries of the log are void
)

// journal is that of one Dir. While a round is in flight it is the round's.
type journal struct {
	file    vfs.File             // nil until the first round needs it
	seq     uint64               // of the next record
	size    int64                // of a part
	part    uint64               // the one that is written to: they are counted on, and each lies at its number modulo journalParts. None has the number 0
	at      int64                // where the next record goes, within the part
	last    int64                // bytes of the last one
	head    []byte               // what its last block holds before at
	length  int64                // of the file
	step    int64                // zeros by which it grows
	stays   int                  // rounds for which it takes few logs, too
	marked  bool                 // journalLink exists
	linked  bool                 // and is a hard link
	voids   int                  // entries that make others void
	buf     []byte               // of the last write, unless it was large
	aligned func(int) []byte     // makes buffers where the file is written past the page cache
	live    [journalParts][]*Log // by the place of their Log.since
}

// journalled is a log's part of a round that goes into the journal.
type journalled struct {
	log      *Log
	id       stream.ID
	folder   string
	file     vfs.File
	base     record.Offset
	from, to int64
	copied   *bytes.Buffer // the bytes; nil: they are in the file alone
	unread   bool
}

func (p *journalled) size() int64 { return entryHeader + int64(len(p.folder)) + p.to - p.from }

// journalled returns what the next round would write of a log. Not every log can: names want a sync of their own, and so does a file that is not the last.
func (l *Log) journalled() (part journalled, can bool) {
	s := l.last()
	if s == nil || l.id == stream.Metadata || l.names || l.checkpoint || l.unsealed || l.missing || l.presses || len(l.dirty) != 1 || l.dirty[0] != s.file || l.safeIn != s.file || int64(s.size)-l.safe > journalEach {
		return part, false
	}
	return journalled{log: l, id: l.id, folder: l.folder, file: s.file, base: s.base, from: l.safe, to: int64(s.size)}, true
}

// press asks for syncs of logs whose entries stand in the way: so the next part is free when this one is full.
func (d *Dir) press() {
	j := &d.journal
	left := j.left(j.part + 1)
	if len(left) == 0 || j.at < j.size/4 {
		return
	}
	rounds := max((j.size-j.at)/max(2*j.last, 1), 1)
	for _, l := range left[:min(1+len(left)/int(rounds), len(left))] {
		l.presses = true
		d.wantRound(l)
	}
}

// left returns the logs whose first entry of use lies where a part goes. Those before the oldest part have none, so nothing else there is of use.
func (j *journal) left(part uint64) []*Log {
	place := part % journalParts
	j.live[place] = slices.DeleteFunc(j.live[place], func(l *Log) bool { return l.since == 0 || l.since%journalParts != place })
	return j.live[place]
}

// room makes sure that a record fits: in the part that is written to, or in the next one if nothing there is of use.
func (j *journal) room(size int64) bool {
	if j.at+size <= j.size {
		return true
	}
	if next := j.part + 1; len(j.left(next)) == 0 {
		j.part, j.at, j.head = next, 0, j.head[:0]
		return true
	}
	return false
}

// inUse reports whether small appends go into the journal these days.
func (j *journal) inUse() bool { return j.stays > 0 }

// journalRound says which logs of the next round go into the journal; none if that does not pay.
func (d *Dir) journalRound() *journalWrite {
	if d.options.JournalPart < 0 || d.closes || d.scarce {
		return nil
	}
	logs, size := 0, int64(recordHeader)
	for _, l := range d.want {
		if part, can := l.journalled(); can {
			logs++
			size += part.size()
		}
	}
	if d.journal.stays = max(d.journal.stays-1, 0); logs >= d.options.JournalLeast {
		d.journal.stays = journalStays
	}
	if logs == 0 || !d.journal.inUse() || size > d.journal.size || !d.journal.room(size) {
		return nil
	}
	w := &journalWrite{journal: &d.journal, fs: d.fs, size: size, parts: make([]journalled, 0, logs)}
	for _, l := range d.want {
		if part, can := l.journalled(); can {
			part.copied = l.takeCopy(part.to - part.from)
			w.parts = append(w.parts, part)
		}
	}
	return w
}

// ended notes that a record is durable.
func (w *journalWrite) ended() {
	j := w.journal
	for i := range w.parts { // those that were left out, too: it only costs an entry more
		w.parts[i].log.entered = j.part
	}
	j.at += w.size
	j.head = append(j.head[:0], w.head...)
	j.last = w.size
	j.seq++
}

// enters notes that a log's bytes are in the journal up to a place.
func (j *journal) enters(l *Log, upTo int64) {
	l.safe = upTo
	if l.since != 0 {
		return
	}
	l.since = j.part
	if place := j.part % journalParts; !slices.Contains(j.live[place], l) {
		j.live[place] = append(j.live[place], l)
	}
}

// holds reports whether an entry of a part can still be read.
func (j *journal) holds(part uint64) bool {
	first := j.part - journalParts + 1
	if j.at == 0 {
		first-- // nothing was written over it yet
	}
	return part != 0 && part >= first
}

// void makes the journal forget a log, whose files are about to be cut: what was there must not come back. Not while a round is in flight.
func (d *Dir) void(l *Log) error {
	l.safeIn = nil
	j := &d.journal
	if !j.holds(l.entered) {
		return nil
	}
	if err := d.seal(l); err != nil { // from here on the files stand for themselves
		return err
	}
	w := &journalWrite{journal: j, fs: d.fs, size: recordHeader + entryHeader + int64(len(l.folder)), voids: true, parts: []journalled{{log: l, id: l.id, folder: l.folder}}}
	for !j.room(w.size) {
		if err := d.seal(j.left(j.part + 1)[0]); err != nil {
			return err
		}
	}
	if err := errors.Join(w.write(), j.file.SyncData()); err != nil {
		return err
	}
	w.ended()
	j.voids++
	return nil
}

// holdsAlone reports whether bytes of a log are in the journal and in no sync of its files.
func (j *journal) holdsAlone() bool {
	for part := range uint64(journalParts) {
		if len(j.left(part)) > 0 {
			return true
		}
	}
	return false
}

// EndJournal closes and removes the journal, unless a log's bytes are in it alone. It comes before
// CloseIndexes, after which the Dir removes nothing.
func (d *Dir) EndJournal() error {
	j := &d.journal
	if j.file == nil {
		return nil
	}
	err := j.file.Close()
	if j.file = nil; err != nil || d.fenced != nil || j.holdsAlone() {
		return err
	}
	return d.removeJournal(j.marked)
}
