package journal

import (
	"bytes"
	"testing"

	"odradek/core/stream"
)

// Without write-behind, only the records themselves show that they are aligned.
func TestCorruptFirstRecordHidesNoOthers(t *testing.T) {
	const block, firstSeq = 256, 1 << 40
	var part []byte
	for i := range uint64(3) {
		r := AppendEntryHeader(make([]byte, RecordHeader, block), stream.ID{Partition: 1}, 0, 0, 100, "")
		r = Pad(append(r, bytes.Repeat([]byte{1}, 100)...), block, 0, true)
		Finish(r, firstSeq+i)
		part = append(part, r...)
	}
	part[RecordHeader+EntryHeader] ^= 0x55 // more bits than the reader can correct
	records, corrupt, err := FindRecords(1, func(int) ([]byte, error) { return part, nil }, block, false)
	if err != nil || !corrupt || len(records) != 2 || records[0].Seq != firstSeq+1 {
		t.Errorf("found %+v (corrupt: %t, %v), want the last two records and corruption", records, corrupt, err)
	}
}
