package segment

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs/memory"
)

const (
	testPart     = 1024
	testBlock    = testPart / 8
	testFirstSeq = 1 << 40
)

// testRecord returns a record of whole blocks with one entry, whose data ends with suffix.
func testRecord(seq uint64, blocks int, suffix []byte) []byte {
	size := blocks*testBlock - journal.RecordHeader - journal.EntryHeader
	r := journal.AppendEntryHeader(make([]byte, journal.RecordHeader), sid("a"), 0, 0, uint32(size), "")
	r = slices.Concat(r, bytes.Repeat([]byte{byte(seq) | 1}, size-len(suffix)), suffix)
	journal.Finish(r, seq)
	return r
}

// journalImage is a journal file that a test writes record by record.
type journalImage struct {
	journalWriter
	data    []byte
	records []placedRecord // of the parts whose slots have not been reused, oldest first
}

type placedRecord struct {
	seq, part uint64
	at, end   int64
}

// add writes a record of the given number of blocks.
func (g *journalImage) add(blocks int) {
	r := testRecord(g.seq, blocks, nil)
	g.reserve(int64(len(r)))
	at := g.partStart() + g.writePos
	end := at + int64(len(r))
	g.data = append(g.data, make([]byte, max(end-int64(len(g.data)), 0))...)
	copy(g.data[at:], r)
	g.records = slices.DeleteFunc(append(g.records, placedRecord{g.seq, g.part, at, end}),
		func(r placedRecord) bool { return r.part < g.oldestPart() })
	g.seq, g.writePos = g.seq+1, g.writePos+int64(len(r))
}

func drawJournal(t *rapid.T) *journalImage {
	g := &journalImage{journalWriter: newJournal(testFirstSeq, journalParts, &Options{JournalPart: testPart})}
	g.partCount = rapid.SampledFrom([]int{journalParts, journalParts + 1, maxJournalParts}).Draw(t, "parts")
	for range rapid.IntRange(1, 80).Draw(t, "records") {
		g.add(drawBlocks(t))
	}
	return g
}

func drawBlocks(t *rapid.T) int { return rapid.SampledFrom([]int{1, 1, 2, 3, 8}).Draw(t, "blocks") }

func (j *journalWriter) parse(data []byte, aligned bool) (records []journal.Record, corrupt bool) {
	parts := slices.Collect(slices.Chunk(data, int(j.size)))
	read := func(slot int) ([]byte, error) { return parts[slot], nil }
	records, corrupt, _ = journal.FindRecords(len(parts), read, j.block(), aligned)
	return records, corrupt
}

func hasSeq(records []journal.Record, seq uint64) bool {
	return slices.ContainsFunc(records, func(r journal.Record) bool { return r.Seq == seq })
}

// A power loss keeps any subset of the blocks of the commits in flight. The reader must then return all acknowledged
// records of the parts that are in use, report no corruption, and leave no gap, in which a void entry could be missing.
func TestParseAfterInterruptedWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawJournal(t)
		before, acknowledged := slices.Clone(g.data), g.seq
		g.add(drawBlocks(t))
		if blocks := drawBlocks(t); g.writePos+int64(blocks*testBlock) <= g.size && len(g.data) == len(before) &&
			g.writePos > g.records[len(g.records)-1].end-g.records[len(g.records)-1].at {
			g.add(blocks)
		}
		before = append(before, make([]byte, len(g.data)-len(before))...)
		for at := 0; at < len(g.data); at += testBlock {
			if old := before[at : at+testBlock]; !bytes.Equal(old, g.data[at:at+testBlock]) &&
				rapid.Bool().Draw(t, "lost") {
				copy(g.data[at:], old)
			}
		}
		records, corrupt := g.parse(g.data, true)
		for _, r := range g.records {
			if corrupt || r.seq < acknowledged && !hasSeq(records, r.seq) {
				t.Fatalf("record %+v is missing, or the journal is reported as corrupt: %t", r, corrupt)
			}
		}
		for i, r := range records {
			if r.Seq != records[0].Seq+uint64(i) {
				t.Fatalf("record %d follows record %d", r.Seq, records[i-1].Seq)
			}
		}
	})
}

// A flipped bit loses only its own record, and is reported. There are two exceptions, which look exactly like an
// interrupted write: the last two commits, and the oldest part if the next commit could have reused its slot.
func TestParseAfterAnyFlippedByte(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawJournal(t)
		for i, flipped := range g.records {
			if i >= len(g.records)-maxCommits || len(g.slots) >= journalParts && flipped.part == g.oldestPart() {
				continue
			}
			at := flipped.at + rapid.Int64Range(0, flipped.end-flipped.at-1).Draw(t, "byte")
			g.data[at] ^= 1 << (at % 8)
			records, corrupt := g.parse(g.data, true)
			g.data[at] ^= 1 << (at % 8)
			if len(g.slots) == 1 && at >= 12 && at < 16 && corrupt {
				continue // without any intact sequence number to compare with, the reader trusts no record
			}
			for _, r := range g.records {
				if !corrupt || hasSeq(records, r.seq) == (r == flipped) {
					t.Fatalf("after a flip in %+v: corrupt is %t; record %+v is returned: %t", flipped, corrupt, r,
						hasSeq(records, r.seq))
				}
			}
		}
	})
}

// The reader searches the blocks of a torn record for later records. It must not accept a producer's imitation.
func TestParseIgnoresRecordsInProducerData(t *testing.T) {
	j := newJournal(1, journalParts, &Options{JournalPart: testPart})
	for _, forgedSeq := range []uint64{0, 1, 2, 1 << 20, 1<<64 - 3} {
		for intact := range uint64(3) {
			var data []byte
			for i := range intact {
				data = append(data, testRecord(testFirstSeq+i, 1, nil)...)
			}
			forged := slices.Concat(testRecord(forgedSeq, 1, nil), testRecord(forgedSeq+1, 1, nil))
			torn := testRecord(testFirstSeq+intact, 3, forged)
			clear(torn[:testBlock])
			if records, _ := j.parse(append(data, torn...), true); len(records) != int(intact) {
				t.Errorf("forged number %d: %d records are returned, want %d", forgedSeq, len(records), intact)
			}
		}
	}
}

// The replay of a corrupt journal restores the other logs' records, and warns.
func TestReplaySkipsACorruptRecord(t *testing.T) {
	for corrupt := range 2 {
		w := newBehindWorld(t, 4)
		var starts []int64
		for _, m := range w.models {
			starts = append(starts, w.dir.journal.partStart()+w.dir.journal.writePos)
			w.write(w.smallAppend(m))
			w.quiesce()
		}
		w.disk.PowerLoss(memory.NothingReaches)
		check(t, w.disk.Corrupt(journal.File, starts[corrupt]+journal.RecordHeader, []byte("no topic ID")))
		d := realDir{t: t, Dir: w.open()}
		d.OnWarning(func(x Warning) { d.warnings = append(d.warnings, x) })
		_, err := recoverAll(d.Dir)
		check(t, err)
		d.wantWarning("the journal is corrupt")
		for i, m := range w.models {
			l := d.logs[m.id]
			isMarked := slices.ContainsFunc(l.files.segs, func(s segment) bool { return len(s.lost) > 0 })
			if isWhole := l.files.next == m.next() && !isMarked; isWhole == (i == corrupt) {
				t.Errorf("record %d is corrupt, and log %d ends at %d", corrupt, i, l.files.next)
			}
		}
	}
}

// FuzzParseJournal checks that no file makes the reader panic or return a record that the file does not have.
func FuzzParseJournal(f *testing.F) {
	g := &journalImage{journalWriter: newJournal(testFirstSeq, journalParts, &Options{JournalPart: testPart})}
	for i := range 20 {
		g.add(1 + i%3)
		f.Add(slices.Clone(g.data[i%2*testBlock:]), i%4 > 0)
	}
	f.Fuzz(func(t *testing.T, data []byte, aligned bool) {
		data = slices.Clone(data) // the reader corrects flipped bits
		records, _ := g.parse(data, aligned)
		for _, r := range records {
			rest := data[r.Slot*testPart+int(r.At) : min(len(data), (r.Slot+1)*testPart)]
			if found, _ := g.parse(rest, false); !hasSeq(found, r.Seq) {
				t.Fatalf("record %d has data that is not in the file", r.Seq)
			}
		}
	})
}

// The journal can be larger than the memory of a small container.
func TestReplayReadsOnePartAtATime(t *testing.T) {
	w := newBehindWorld(t, 2)
	for len(w.dir.journal.slots) < journalParts {
		w.write(w.smallAppend(w.models[0]), w.smallAppend(w.models[1]))
		w.quiesce()
	}
	w.disk.Crash()
	c, err := journal.Read(w.disk.Mount(), journal.File, testPart, true)
	check(t, err)
	buffers := map[*byte]bool{} // by their last bytes
	check(t, c.EachPart(func(entries []journal.Entry) error {
		rest := entries[0].Bytes[:cap(entries[0].Bytes)]
		if buffers[&rest[len(rest)-1]] = true; len(rest) > testPart || len(buffers) > 1 {
			t.Fatalf("the reader uses %d buffers, one of at least %d bytes", len(buffers), len(rest))
		}
		return nil
	}))
}
