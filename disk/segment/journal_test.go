package segment

import (
	"bytes"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// appendRound appends one batch to each topic and syncs. At offset 0, it creates the topics first.
func appendRound(d *Dir, offset record.Offset, records int, topics ...string) {
	var ops []contract.DiskOp
	for _, topic := range topics {
		if offset == 0 {
			ops = append(ops, contract.DiskOp{Kind: contract.DiskCreate, Stream: sid(topic), Topic: topic})
		}
		ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: sid(topic), Batch: build(spec{base: offset, n: records, pid: -1}), Sync: true})
		ops[len(ops)-1].Deferrable = true
	}
	d.writeAll(ops)
	d.syncAll()
}

// TestJournalWithCorruptMetadataFile checks that data that exists only in the journal is replayed once an
// operator has restored a partition.metadata that named another topic.
func TestJournalWithCorruptMetadataFile(t *testing.T) {
	disk := memory.New()
	d := OpenDir(disk.Mount(), 0)
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	for offset := range record.Offset(2) { // The first commit syncs the files, and the second uses the journal.
		appendRound(d, offset, 1, "a", "b")
	}
	written, _ := disk.Data("a-0/" + formats.LogName(0))
	written = bytes.Clone(written)
	disk.PowerLoss(func(int) int { return 0 })
	identity, _ := disk.Data("a-0/" + formats.MetadataFile)
	if err := disk.Corrupt("a-0/"+formats.MetadataFile, int64(len(identity)-3),
		[]byte{identity[len(identity)-3] ^ 6}); err != nil {
		t.Fatal(err)
	}
	if left, _ := disk.Data("a-0/" + formats.LogName(0)); len(left) >= len(written) {
		t.Fatal("test setup: the power loss dropped no data")
	}
	if _, err := OpenDir(disk.Mount(), 0).Replay(nil); err != nil {
		t.Fatal(err)
	}
	check(t, disk.Corrupt("a-0/"+formats.MetadataFile, 0, formats.PartitionMetadata(sid("a").Topic)))
	if _, err := OpenDir(disk.Mount(), 0).Replay(nil); err != nil {
		t.Fatal(err)
	}
	if now, _ := disk.Data("a-0/" + formats.LogName(0)); !bytes.Equal(now, written) {
		t.Errorf("%d bytes were acknowledged, but the file has %d", len(written), len(now))
	}
}

// TestJournalAfterDeletes checks that the journal reuses the space of deleted logs' entries.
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
		// Some commits sync the files: the first one, and those that free journal space.
		if rounds := d.journal.seq - before; rounds < 250 {
			t.Errorf("%s: only %d of 300 commits used the journal; part %d is full up to %d", topics, rounds,
				d.journal.part, d.journal.writePos)
		}
		for _, topic := range topics {
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid(topic), All: true}})
		}
	}
}

// TestJournalTakesSmallAppends checks that large appends bypass the journal and sync the logs' own files.
func TestJournalTakesSmallAppends(t *testing.T) {
	for records, want := range map[int]bool{1: true, 4000: true, 20_000: false} { // any order: independent cases
		d := OpenDir(memory.New().Mount(), 0)
		if _, err := recoverAll(d); err != nil {
			t.Fatal(err)
		}
		appendRound(d, 0, 1, "a", "b") // New files are always synced.
		before := d.journal.seq
		appendRound(d, 1, records, "a", "b")
		if got := d.journal.seq > before; got != want {
			t.Errorf("%d records for each of two logs go into the journal: %t, want %t", records, got, want)
		}
	}
}

// Journal writes consist of whole blocks within one part, and every record can be read back.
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
		if op.Kind != memory.OpWrite || op.Path != journal.File {
			return nil
		}
		if writes++; op.Off%vfs.Block != 0 || op.Len%vfs.Block != 0 || op.Off/part != (op.Off+op.Len-1)/part {
			t.Errorf("write of %d bytes at %d is unaligned or crosses parts", op.Len, op.Off)
		}
		return nil
	}
	next, records := record.Offset(1), 0
	for n := 1; d.journal.part < journalParts+2; n = n%97 + 13 {
		before := d.journal.seq
		appendRound(d, next, n, "a", "b")
		next, records = next+record.Offset(n), records+int(d.journal.seq-before)
	}
	entries, err := journalEntries(d)
	if err != nil || len(entries) < records || entries[len(entries)-1].Seq != uint64(records) || writes != records {
		t.Fatalf("%d entries of %d records in %d writes: %v", len(entries), records, writes, err)
	}
	for i := 1; i < len(entries); i++ {
		if entries[i].Seq > entries[i-1].Seq+1 {
			t.Errorf("record %d is missing", entries[i-1].Seq+1)
		}
	}
}

// TestJournalLingers checks that, while the journal is in use, a commit of a single log also uses it and preallocates
// no zeros. After enough such commits, the log syncs its own file again.
func TestJournalLingers(t *testing.T) {
	d := OpenDirWith(memory.New().Mount(), 0, Options{FillStep: 2000})
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	appendRound(d, 0, 1, "a", "b")
	appendRound(d, 1, 1, "a", "b")
	s := d.logs[sid("a")].files.last()
	for i := range record.Offset(2 * journalLinger) {
		before := d.journal.seq
		appendRound(d, 2+i, 1, "a")
		if got, want := d.journal.seq > before, i < journalLinger-1; got != want || want && s.filled > int64(s.size) {
			t.Fatalf("round %d: in the journal: %t; %d bytes in a file of %d", i, got, s.size, s.filled)
		}
	}
	if s.filled == 0 {
		t.Error("a log that syncs its own file got no preallocated zeros")
	}
}

// TestJournalSkipsUnreadableData checks that a log whose data cannot be read back is left out of the record, which may
// then be small.
func TestJournalSkipsUnreadableData(t *testing.T) {
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, Options{FillStep: 16 << 10, JournalLeast: 2})
	if _, err := recoverAll(d); err != nil {
		t.Fatal(err)
	}
	appendRound(d, 0, 1, "a", "b")
	s := d.logs[sid("a")].files.last()
	at := int64(s.size)
	d.writeAll([]contract.DiskOp{
		{Kind: contract.DiskAppend, Stream: sid("a"), Sync: true, Batch: build(spec{base: 1, n: 1, pid: -1, pad: 5000})},
		{Kind: contract.DiskAppend, Stream: sid("b"), Sync: true, Batch: build(spec{base: 1, n: 1, pid: -1})}})
	check(t, writeWhole(s.file, []byte("rot"), at+100))
	d.syncAll()
	entries, err := journalEntries(d)
	if err != nil || len(entries) != 1 || entries[0].ID != sid("b") {
		t.Errorf("the journal has %d entries: %v", len(entries), err)
	}
}

// journalEntries returns the entries of a journal. Their data is no longer valid.
func journalEntries(d *Dir) (all []journal.Entry, err error) {
	c, err := journal.Read(d.fs, journal.File, d.journal.size, false)
	if err == nil {
		err = c.EachPart(func(entries []journal.Entry) error { all = append(all, entries...); return nil })
	}
	return all, err
}
