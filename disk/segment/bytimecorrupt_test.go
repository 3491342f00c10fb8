package segment

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

func TestLookupByTimeSkipsNoCorruptBatch(t *testing.T) {
	const batchCount, corruptOffset, step = 5, 2, 100
	var batches [][]byte
	for i := range batchCount {
		batches = append(batches,
			stamped(spec{base: record.Offset(i), n: 1, ts: record.UnixMillis(step * (i + 1)), pid: -1, pad: 5}))
	}
	size := len(batches[0])
	for name, zeroed := range map[string]struct{ at, bytes int }{
		"whole batch": {corruptOffset * size, size},
		"payload":     {corruptOffset*size + record.HeaderSize, size - record.HeaderSize},
	} {
		_, dir := lay(t, []record.Offset{0}, [][]byte{slices.Concat(batches...)})
		_, err := recoverAll(dir)
		check(t, err)
		v, _ := dir.View(sid("a"))
		_, err = v.segment(0).file.WriteAt([][]byte{make([]byte, zeroed.bytes)}, int64(zeroed.at))
		check(t, err)
		lookUp := func(logStart, offset record.Offset) contract.LocatedPartition {
			return v.LocateIntact(contract.LocatePartition{From: logStart, Limit: v.next, ByTime: true,
				Timestamp: record.UnixMillis(step * (offset + 1))}, 0, false, nil)
		}
		if found := lookUp(0, corruptOffset); found.Err != errcode.CorruptMessage ||
			!isRange(found.Lost, corruptOffset, corruptOffset+1) {
			t.Errorf("%s: the time of the corrupt batch gives %+v", name, found)
		}
		if found := lookUp(0, corruptOffset-1); found.Err != errcode.None || found.Offset != corruptOffset-1 {
			t.Errorf("%s: an earlier time gives %+v", name, found)
		}
		if found := lookUp(corruptOffset+1, 0); found.Err != errcode.None || found.Offset != corruptOffset+1 {
			t.Errorf("%s: after the deletion of the corrupt batch, the lookup gives %+v", name, found)
		}
	}
}
