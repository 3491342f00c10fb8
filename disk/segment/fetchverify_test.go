package segment

import (
	"bytes"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// fetchFrom returns the bytes that a fetch sends, and the result of its job.
func fetchFrom(t *testing.T, v View, from record.Offset, maxBytes int32) ([]byte, contract.LocatedPartition) {
	job := contract.Job{Kind: contract.JobLocate, Budget: int64(maxBytes),
		Locate: []contract.LocatePartition{{Stream: sid("a"), From: from, Limit: v.next, MaxBytes: maxBytes}}}
	found := Answer(&job, func(stream.ID) (View, func(), bool) { return v, func() {}, true }, nil).Located.Partitions[0]
	var sent []byte
	for _, x := range found.Extents {
		file, _ := v.File(x)
		part := make([]byte, x.Len)
		_, err := file.ReadAt(part, int64(x.Pos))
		check(t, err)
		sent = append(sent, part...)
	}
	return sent, found
}

func isRange(lost *contract.OffsetRange, from, to record.Offset) bool {
	return lost != nil && lost.From == from && lost.To == to
}

func TestFetchSendsNoCorruptByte(t *testing.T) {
	const batchCount, perSegment, recordsPerBatch = 6, 3, 2
	var batches [][]byte
	for i := range record.Offset(batchCount) {
		batches = append(batches, stamped(spec{base: i * recordsPerBatch, n: recordsPerBatch, pid: -1, pad: 5}))
	}
	log, size := slices.Concat(batches...), len(batches[0])
	_, dir := lay(t, []record.Offset{0, perSegment * recordsPerBatch},
		[][]byte{log[:perSegment*size], log[perSegment*size:]})
	_, err := recoverAll(dir)
	check(t, err)
	v, _ := dir.View(sid("a"))
	write := func(at int, b byte) {
		_, err := v.segment(at/size/perSegment).file.WriteAt([][]byte{{b}}, int64(at%(perSegment*size)))
		check(t, err)
	}
	for at, original := range log {
		if inBatch := at % size; inBatch >= record.LogOverhead && inBatch < record.LogOverhead+4 {
			continue // No checksum covers the leader epoch.
		}
		for _, flip := range []byte{1, 2, 0x80} {
			write(at, original^flip)
			corrupt := at / size
			for limit := 1; limit <= batchCount; limit++ {
				want := log[:min(corrupt, limit)*size]
				if sent, found := fetchFrom(t, v, 0, int32(limit*size)); !bytes.Equal(sent, want) {
					t.Fatalf("byte %d ^ %#x, %d batches: %d bytes and %v, want the %d bytes before the corrupt batch",
						at, flip, limit, len(sent), found.Err, len(want))
				}
			}
			base := record.Offset(corrupt * recordsPerBatch)
			for from := base; from < base+recordsPerBatch; from++ {
				_, found := fetchFrom(t, v, from, 1<<20)
				if found.Err != errcode.CorruptMessage || !isRange(found.Lost, base, base+recordsPerBatch) {
					t.Fatalf("byte %d ^ %#x, offset %d: %v, lost %+v", at, flip, from, found.Err, found.Lost)
				}
			}
		}
		write(at, original)
	}
}

func TestFetchVerifiesAcrossGapsAndLargeBatches(t *testing.T) {
	log := slices.Concat(stamped(spec{base: 0, n: 1, pid: -1}), stamped(spec{base: 5, n: 3, pid: -1, pad: 200_000}),
		stamped(spec{base: 20, n: 1, pid: -1}))
	_, dir := lay(t, []record.Offset{0, 30}, [][]byte{log, nil})
	_, err := recoverAll(dir)
	check(t, err)
	v, _ := dir.View(sid("a"))
	if sent, found := fetchFrom(t, v, 0, 1<<20); !bytes.Equal(sent, log) {
		t.Fatalf("the compacted log gives %d of %d bytes and %v", len(sent), len(log), found.Err)
	}
	_, err = v.segment(0).file.WriteAt([][]byte{{'X'}}, 590_000)
	check(t, err)
	if _, found := fetchFrom(t, v, 0, 1<<20); found.Err != errcode.None || !isRange(found.Lost, 1, 20) {
		t.Errorf("the fetch before the corrupt batch gives %v, lost %+v", found.Err, found.Lost)
	}
}
