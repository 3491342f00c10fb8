package modeltest

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
)

// damage is the one event of corruption that a case may have.
type damage struct {
	applied   bool
	mayRefuse bool // the node or a log may stay offline

	mixes *log // gets files of an earlier copy before the next start

	journal      bool // the journal is damaged, and no recovery has completed since
	journalDir   stream.DirID
	undetectable bool // the damage to the journal is within the documented limits
	reported     bool // recovery has warned of it
	only         *log // if set, the damage to the journal is within one batch of this log
}

type effect string

const (
	flipBit    effect = "flip a bit"
	changeByte effect = "change a byte"
	zeroSector effect = "zero a sector"
	garble     effect = "overwrite a sector"
	unreadable effect = "make a block unreadable"
	shorten    effect = "cut the file"
	remove     effect = "remove the file"
	removeAll  effect = "remove a segment with its indexes and its label"
)

// wound is an effect on the bytes of a file from start to end.
type wound struct {
	effect     effect
	dir        stream.DirID
	path       string
	start, end int64
}

func (w *world) damageAtRest() {
	if w.damage.applied {
		return
	}
	defer w.withoutFaults()()
	if !w.oneIn(3) && w.damageCopies(true) || w.oneIn(5) && w.damageCopies(false) {
		return
	}
	e := pick(w.rng, flipBit, flipBit, changeByte, zeroSector, garble, unreadable, shorten, remove, removeAll)
	w.damageFile(e, "")
	w.must(w.disk.Mount().SyncAll())
}

func (w *world) corruptWhileRunning(*log) {
	if w.damage.applied {
		return
	}
	if w.settle(); !w.p.faulted {
		suffix := pick(w.rng, formats.LogSuffix, formats.LogSuffix, "index")
		w.damageFile(pick(w.rng, flipBit, changeByte), suffix)
	}
}

// files returns the files of the log directories and their subdirectories.
func (w *world) files() (files []wound) {
	var walk func(stream.DirID, string)
	walk = func(dir stream.DirID, parent string) {
		names, _ := w.disk.Names(parent)
		for _, name := range names {
			if _, isDir := w.disk.DurableNames(parent + "/" + name); isDir {
				walk(dir, parent+"/"+name)
			} else {
				files = append(files, wound{dir: dir, path: parent + "/" + name})
			}
		}
	}
	for dir := range stream.DirID(w.dirs) {
		walk(dir, strings.TrimSuffix(w.root(dir), "/"))
	}
	return files
}

func (w *world) damageFile(e effect, suffix string) {
	if e == removeAll {
		suffix = formats.LogSuffix
	} else if suffix == "" {
		suffix = pick(w.rng, "", "", "", formats.LogSuffix, formats.LogSuffix, segment.JournalPath)
	}
	files := slices.DeleteFunc(w.files(), func(f wound) bool {
		data, _ := w.disk.Peek(f.path)
		return !strings.HasSuffix(f.path, suffix) || len(data) == 0 && e != remove
	})
	if len(files) == 0 {
		return
	}
	x := pick(w.rng, files...)
	data, _ := w.disk.Peek(x.path)
	size := int64(len(data))
	x.effect, x.start = e, w.rng.Int64N(int64(len(bytes.TrimRight(data, "\x00")))+1)
	switch x.start = min(x.start, max(size-1, 0)); e {
	case flipBit, changeByte:
		x.end = x.start + 1
	case shorten:
		x.end = size
	case remove, removeAll:
		x.start, x.end = 0, size
	case unreadable:
		x.start -= x.start % 4096
		x.end = min(x.start+4096, size)
	default:
		x.start -= x.start % 512
		x.end = min(x.start+512, size)
	}
	w.inflict(x)
}

// damageCopies changes the same byte in some or all copies of one acknowledged batch. With inJournal, it takes a batch
// that a journal with several batches has, often the first. It reports whether it has found one.
func (w *world) damageCopies(inJournal bool) bool {
	type candidate struct {
		log   *log
		batch *batch
		at    int // in the journal
	}
	var found []candidate
	for _, l := range w.logs {
		journal, _ := w.disk.Peek(w.root(l.dir) + segment.JournalPath)
		for _, b := range l.within(l.start, l.durable) {
			if at := bytes.Index(journal, b.Data); l.phase == open && (at >= 0 || !inJournal) {
				found = append(found, candidate{l, b, at})
			}
		}
	}
	if len(found) < 3 {
		return false
	}
	c := pick(w.rng, found...)
	if inJournal && w.oneIn(2) {
		c = slices.MinFunc(found, func(a, b candidate) int { return a.at - b.at })
	}
	l, b := c.log, c.batch
	at, all, e := w.rng.Int64N(int64(b.Size)), !w.oneIn(4), pick(w.rng, flipBit, changeByte, changeByte)
	for _, x := range w.files() {
		data, _ := w.disk.Peek(x.path)
		if i := int64(bytes.Index(data, b.Data)); i >= 0 && (all || w.oneIn(2)) {
			x.effect, x.start, x.end = e, i+at, i+at+1
			if w.inflict(x); w.damage.journal {
				w.damage.only = l
				l.harm.add(l, b.BaseOffset, b.NextOffset())
			}
		}
	}
	return true
}

func (w *world) inflict(x wound) {
	data, _ := w.disk.Peek(x.path)
	if !w.expectDamage(x, data) {
		return
	}
	w.Logf("damage: %+v", x)
	w.damage.applied = true
	delete(w.stored, x.path)
	switch x.effect {
	case flipBit:
		w.must(w.disk.Flip(x.path, x.start, w.rng.IntN(8)))
	case changeByte:
		for _, bit := range w.rng.Perm(8)[:2+w.rng.IntN(4)] {
			w.must(w.disk.Flip(x.path, x.start, bit))
		}
	case zeroSector, garble:
		sector := make([]byte, x.end-x.start)
		for i := 0; i < len(sector) && x.effect == garble; i++ {
			sector[i] = byte(w.rng.Uint32())
		}
		w.must(w.disk.Corrupt(x.path, x.start, sector))
	case unreadable:
		w.must(w.disk.MakeUnreadable(x.path, x.start, x.end-x.start))
	case shorten:
		file, err := w.disk.Mount().Open(x.path)
		w.must(err)
		w.must(file.Truncate(x.start))
	case remove:
		w.must(w.disk.Mount().Remove(x.path))
	case removeAll:
		w.removeSegmentFiles(x.path)
	}
}

// owners returns the logs to which a file may belong. During a move, it can be in a directory with a suffix.
func (w *world) owners(x wound) []*log {
	folder := path.Base(path.Dir(x.path))
	return slices.DeleteFunc(slices.Clone(w.logs), func(l *log) bool {
		return l.phase == deleted || !strings.HasPrefix(folder, l.topic+"-0")
	})
}

// offsetsAt returns the offsets of the batches that a wound hits in a segment, and whether it is confined to a field
// that no CRC covers.
func offsetsAt(x wound, data []byte, base record.Offset) (hit contract.OffsetRange, field string) {
	hit.From, hit.To = base, endless
	pos := int64(0)
	for it := record.StoredBatches(data); it.Next() && it.Batch.CheckCRC() == nil; pos += int64(it.Batch.Size) {
		end := pos + int64(it.Batch.Size)
		if end <= x.start {
			hit.From = it.Batch.NextOffset()
		}
		if pos < x.end && x.end <= end && !slices.Contains([]effect{shorten, remove, removeAll, unreadable}, x.effect) {
			hit.To = it.Batch.NextOffset()
		}
		switch {
		case x.start >= pos+12 && x.end <= pos+16:
			field = "epoch"
		case x.start >= pos && x.end <= pos+8, x.start < pos && pos < x.end && x.end <= pos+8:
			field = "offset"
		}
	}
	return hit, field
}

// isInEpoch reports whether a position of a journal is in the leader epoch of a batch.
func isInEpoch(journal []byte, at int64) bool {
	for pos := max(at-15, 0); pos <= at-12; pos++ {
		if it := record.StoredBatches(journal[pos:]); it.Next() && it.Batch.CheckCRC() == nil {
			return true
		}
	}
	return false
}
