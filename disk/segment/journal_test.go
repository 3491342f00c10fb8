package segment

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/internal/checks/need"
)

// journalled is what one log of TestJournalAtAnyPowerLoss must have.
type journalledLog struct {
	topic   string
	id      stream.ID
	gen     stream.Generation
	next    record.Offset
	bytes   []byte // of its last segment: all that was appended and not cut
	durable int    // so many were promised
	base    record.Offset

	earlier     []byte // of the segment before
	earlierBase record.Offset
}

// TestJournalAtAnyPowerLoss appends to several logs, cuts and rolls some, and loses the power at any operation, those of the replay included. What was promised is there, and nothing that was cut.
func TestJournalAtAnyPowerLoss(t *testing.T) {
	seeds := need.Count[uint64](200, 3000)
	var used, again, voided int
	for seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 19))
		disk := memory.New()
		part := []int64{350, 500, 1500}[seed%3]
		var logs []*journalledLog
		for i := range 3 {
			logs = append(logs, &journalledLog{topic: fmt.Sprint("t", i), id: sid(fmt.Sprint(i))})
		}
		for life := range 5 {
			lost := false
			disk.Before = nil
			at := disk.Ops() + 20 + rng.IntN(400)
			disk.Before = func(op memory.Op) error {
				if op.N >= at && !lost {
					lost = true
					disk.PowerLoss(rng.IntN)
				}
				return nil
			}
			d := OpenDirWith(disk.Mount(), 0, Options{IndexInterval: 400, IndexBytes: 8000, JournalPart: part, JournalLeast: 1 + int(seed%2)})
			all, err := recoverAll(d)
			if lost {
				continue
			}
			if err != nil {
				t.Fatalf("seed %d, life %d: %v", seed, life, err)
			}
			for _, l := range logs {
				i := slices.IndexFunc(all, func(o *contract.Opened) bool { return o.Topic == l.topic })
				switch {
				case i >= 0:
					l.recovered(t, seed, disk, all[i])
				case l.durable > 0:
					t.Fatalf("seed %d: %s is gone", seed, l.topic)
				default:
					*l = journalledLog{topic: l.topic, id: l.id}
				}
			}
			for !lost && d.Err() == nil {
				logsWork(d, logs, rng, &lost)
			}
			used, again = used+int(min(d.journal.seq, 2)-1), again+int(d.journal.part/journalParts-1)
			voided += int(d.journal.voids)
		}
	}
	t.Logf("the journal was used in %d lives, its first part again %d times, and logs were cut that it had entries of %d times", used, again, voided)
	if used < int(seeds) || again < int(seeds)/4 || voided < int(seeds)/10 {
		t.Error("this looks at too little")
	}
}

// logsWork makes a round: some appends, sometimes a cut or a roll.
func logsWork(d *Dir, logs []*journalledLog, rng *rand.Rand, lost *bool) {
	var ops []contract.DiskOp
	for _, l := range logs {
		if d.logs[l.id] == nil {
			ops = append(ops, contract.DiskOp{Kind: contract.DiskCreate, Stream: l.id, Topic: l.topic})
		}
	}
	for _, l := range logs {
		for range rng.IntN(3) {
			b := build(spec{base: l.next, n: 1, pid: -1, pad: rng.IntN(40)})
			l.next++
			b.Stamp()
			l.bytes = append(l.bytes, b.Data...)
			ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: l.id, Generation: l.gen, Batch: b, Sync: true})
		}
	}
	d.writeAll(ops)
	sizes := map[*journalledLog]int{}
	for _, l := range logs {
		sizes[l] = len(l.bytes)
	}
	d.syncAll()
	if *lost || d.Err() != nil {
		return
	}
	for l, size := range sizes { // any order: each by itself
		l.durable = size
	}
	l := logs[rng.IntN(len(logs))]
	switch {
	case rng.IntN(8) == 0 && l.next > l.base+1:
		// What is cut was promised: the core has said in its files that it is not any more. The batches that stay are.
		keep, to := 0, l.base+record.Offset(rng.IntN(int(l.next-l.base)))
		for it := record.Batches(l.bytes); it.Next() && it.Batch.BaseOffset < to; {
			keep += int(it.Batch.Size)
		}
		l.durable, l.gen = keep, l.gen+1
		before := l.bytes
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: l.id, Generation: l.gen, To: to}})
		if l.bytes = before[:keep:keep]; *lost { // it may be cut, or not yet
			l.bytes = before
		}
		l.next = to
	case rng.IntN(12) == 0 && l.next > l.base:
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: l.id, Generation: l.gen, Base: l.next}})
		if !*lost {
			l.earlier, l.earlierBase = l.bytes, l.base // a roll has made it durable
			l.base, l.bytes, l.durable = l.next, nil, 0
		}
	}
}

// recovered compares a log with what it must have.
func (l *journalledLog) recovered(t *testing.T, seed uint64, disk *memory.Disk, o *contract.Opened) {
	t.Helper()
	if len(o.Lost) > 0 {
		t.Fatalf("seed %d: %s has lost %+v", seed, l.topic, o.Lost)
	}
	if n := len(o.Segments); n > 0 && o.Segments[n-1].Base != l.base {
		if base := o.Segments[n-1].Base; base < l.base { // the new file has lost its name
			if base != l.earlierBase || l.durable > 0 {
				t.Fatalf("seed %d: %s ends with segment %d, and %d bytes of %d were promised", seed, l.topic, base, l.durable, l.base)
			}
			l.base, l.bytes, l.durable = base, l.earlier, len(l.earlier)
		} else { // a roll was under way
			l.earlier, l.earlierBase = l.bytes, l.base
			l.base, l.bytes, l.durable = base, nil, 0
		}
	}
	data, _ := disk.Data(l.topic + "-0/" + formats.LogName(l.base))
	size := 0
	if n := len(o.Segments); n > 0 {
		size = int(o.Segments[n-1].Size)
	}
	if data = data[:size]; size < l.durable || !bytes.HasPrefix(l.bytes, data) {
		t.Fatalf("seed %d: %s has %d bytes, promised were %d; they are of what was appended: %t", seed, l.topic, size, l.durable, bytes.HasPrefix(l.bytes, data))
	}
	l.next, l.bytes, l.durable = o.LogEnd, bytes.Clone(data), size
}

// appendRound appends a batch to each of some topics, which are made with offset 0, and syncs.
func appendRound(d *Dir, offset record.Offset, records int, topics ...string) {
	var ops []contract.DiskOp
	for _, topic := range topics {
		if offset == 0 {
			ops = append(ops, contract.DiskOp{Kind: contract.DiskCreate, Stream: sid(topic), Topic: topic})
		}
		ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: sid(topic), Batch: build(spec{base: offset, n: records, pid: -1}), Sync: true})
	}
	d.writeAll(ops)
	d.syncAll()
}

// TestJournalOfAFolderWithoutIdentity: what is in the journal alone is not given up because the file is damaged that says whose a folder is. Somebody may restore it.
func TestJournalOfAFolderWithoutIdentity(t *testing.T) {
	disk := memory.New()
	d := OpenDir(disk.Mount(), 0)
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	for offset := range record.Offset(2) { // the first round syncs the files, the second goes into the journal
		appendRound(d, offset, 1, "a", "b")
	}
	written, _ := disk.Data("a-0/" + formats.LogName(0))
	written = bytes.Clone(written)
	disk.PowerLoss(func(int) int { return 0 })
	identity, _ := disk.Data("a-0/" + formats.MetadataFile)
	if err := disk.Corrupt("a-0/"+formats.MetadataFile, int64(len(identity)-3),
		[]byte{identity[len(identity)-3] ^ 2}); err != nil {
		t.Fatal(err)
	}
	if left, _ := disk.Data("a-0/" + formats.LogName(0)); len(left) >= len(written) {
		t.Fatal("the power loss has taken nothing")
	}
	if _, err := OpenDir(disk.Mount(), 0).Replay(nil); err != nil {
		t.Fatal(err)
	}
	if now, _ := disk.Data("a-0/" + formats.LogName(0)); !bytes.Equal(now, written) {
		t.Errorf("%d bytes were acknowledged, and %d are there", len(written), len(now))
	}
}

// TestJournalAfterDeletes: logs that are deleted leave their entries' room to others.
func TestJournalAfterDeletes(t *testing.T) {
	d := OpenDirWith(memory.New().Mount(), 0, Options{JournalPart: 10_000})
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	for _, topics := range [][]string{{"a", "b"}, {"c", "d"}} {
		before := d.journal.seq
		for offset := range record.Offset(300) {
			appendRound(d, offset, 1, topics...)
		}
		if rounds := d.journal.seq - before; rounds < 250 { // some sync the files: the first, since they are new, and those that make room
			t.Errorf("%s: %d rounds of 300 went into the journal; part %d is full up to %d", topics, rounds, d.journal.part, d.journal.at)
		}
		for _, topic := range topics {
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid(topic), All: true}})
		}
	}
}

// TestJournalTakesSmallAppends: where few logs get much the round syncs their files.
func TestJournalTakesSmallAppends(t *testing.T) {
	for records, want := range map[int]bool{1: true, 4000: true, 20_000: false} { // any order: each by itself
		d := OpenDir(memory.New().Mount(), 0)
		if _, err := recoverAll(d); err != nil {
			t.Fatal(err)
		}
		appendRound(d, 0, 1, "a", "b") // new files are synced
		before := d.journal.seq
		appendRound(d, 1, records, "a", "b")
		if got := d.journal.seq > before; got != want {
			t.Errorf("%d records for each of two logs go into the journal: %t, want %t", records, got, want)
		}
	}
}

// A journal's writes are whole blocks within their part, and a record is read back whatever shares
// its blocks.
func TestJournalWritesWholeBlocks(t *testing.T) {
	const part = 16 * vfs.Block
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, Options{JournalPart: part, FillStep: 3 * vfs.Block})
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	appendRound(d, 0, 1, "a", "b")
	writes := 0
	disk.Before = func(op memory.Op) error {
		if op.Kind != memory.OpWrite || op.Path != journalFile {
			return nil
		}
		if writes++; op.Off%vfs.Block != 0 || op.Len%vfs.Block != 0 || op.Off/part != (op.Off+op.Len-1)/part {
			t.Errorf("%d bytes are written at %d", op.Len, op.Off)
		}
		return nil
	}
	next, records := record.Offset(1), 0
	for n := 1; d.journal.part < journalParts+2; n = n%97 + 13 {
		before := d.journal.seq
		appendRound(d, next, n, "a", "b")
		next, records = next+record.Offset(n), records+int(d.journal.seq-before)
	}
	entries, err := d.readJournalAt(journalFile)
	if err != nil || len(entries) < records || entries[len(entries)-1].seq != uint64(records) || writes != records {
		t.Fatalf("%d entries of %d records in %d writes: %v", len(entries), records, writes, err)
	}
	for i := 1; i < len(entries); i++ {
		if entries[i].seq > entries[i-1].seq+1 {
			t.Errorf("record %d is missing", entries[i-1].seq+1)
		}
	}
}

// While rounds go into the journal, those of one log do so too and its file gets no zeros. Once it has
// been alone for a while it is synced by itself.
func TestJournalStaysForAWhile(t *testing.T) {
	d := OpenDirWith(memory.New().Mount(), 0, Options{FillStep: 2000})
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	appendRound(d, 0, 1, "a", "b")
	appendRound(d, 1, 1, "a", "b")
	s := d.logs[sid("a")].last()
	for i := range record.Offset(2 * journalStays) {
		before := d.journal.seq
		appendRound(d, 2+i, 1, "a")
		if got, want := d.journal.seq > before, i < journalStays-1; got != want || want && s.filled > int64(s.size) {
			t.Fatalf("round %d: in the journal: %t; %d bytes in a file of %d", i, got, s.size, s.filled)
		}
	}
	if s.filled == 0 {
		t.Error("the file of a log that is alone gets no zeros")
	}
}

// A log whose bytes do not read back is left out of the record, which may be a small one then.
func TestJournalLeavesOutWhatDoesNotReadBack(t *testing.T) {
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, Options{FillStep: 16 << 10, JournalLeast: 2})
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	appendRound(d, 0, 1, "a", "b")
	s := d.logs[sid("a")].last()
	at := int64(s.size)
	d.writeAll([]contract.DiskOp{
		{Kind: contract.DiskAppend, Stream: sid("a"), Sync: true, Batch: build(spec{base: 1, n: 1, pid: -1, pad: 5000})},
		{Kind: contract.DiskAppend, Stream: sid("b"), Sync: true, Batch: build(spec{base: 1, n: 1, pid: -1})}})
	check(t, writeWhole(s.file, []byte("rot"), at+100))
	d.syncAll()
	if entries, err := d.readJournalAt(journalFile); err != nil || len(entries) != 1 || entries[0].id != sid("b") {
		t.Errorf("the journal has %d entries: %v", len(entries), err)
	}
}
