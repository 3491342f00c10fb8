package segment

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

// No CRC covers a batch's offset. The name of the next segment bounds it, even where that segment's own first batch cannot be read.
func TestOffsetBeyondTheNextSegment(t *testing.T) {
	wrong, torn := stamped(spec{base: 6144, n: 2, pid: 7}), stamped(spec{base: 60, n: 1, pid: -1})
	_, dir := lay(t, []record.Offset{0, 60}, [][]byte{wrong, torn[:40]})
	all, err := recoverAll(dir)
	check(t, err)
	if o := all[0]; o.LogEnd != 60 || len(o.Lost) != 1 ||
		!strings.Contains(o.Lost[0].Why, "next segment, which begins at offset 60") {
		t.Error(printOpened(o))
	}
}

// A torn tail vouches for no leap of the batch before it: a recovery that took the batch for its sake would cut the tail, and the next one would see none.
func TestLeapBeforeATornTail(t *testing.T) {
	leapt := stamped(spec{base: 2, n: 1, pid: -1})
	_, dir := lay(t, []record.Offset{0}, [][]byte{append(slices.Clone(leapt), 1)})
	all, err := recoverAll(dir)
	check(t, err)
	again, err := recoverAll(openDir(dir.FS()))
	check(t, err)
	if o := all[0]; o.LogEnd != again[0].LogEnd || !slices.Equal(ranges(o), ranges(again[0])) || len(o.Lost) != 1 {
		t.Errorf("first %s, then %s", printOpened(o), printOpened(again[0]))
	}
}

// Nor does anything vouch for a whole batch whose offset was there before, as a misdirected write leaves it: what it held is lost, and no offset is given twice.
func TestOffsetThatWasThereBefore(t *testing.T) {
	first, second, third := stamped(spec{base: 0, n: 3, pid: -1}), stamped(spec{base: 1, n: 2, pid: 7}), stamped(spec{base: 5, n: 1, pid: -1})
	_, dir := lay(t, []record.Offset{0}, [][]byte{slices.Concat(first, second, third)})
	all, err := recoverAll(dir)
	check(t, err)
	if o := all[0]; o.LogEnd != 6 || len(o.Lost) != 1 || o.Lost[0].From != 3 || o.Lost[0].To != 5 ||
		!strings.Contains(o.Lost[0].Why, "base offset 1 does not follow the previous offset 2") ||
		len(o.Producers) != 0 {
		t.Error(printOpened(o))
	}
}

// A batch of a new epoch is whole, and the one behind it has an older epoch, with a gap between them. Compaction leaves the gap where what follows goes on from there: then the new epoch is wrong. Else a write
// of another log went astray, and hit what was behind it.
func TestEpochBeforeAGap(t *testing.T) {
	first, newer := stamped(spec{base: 0, n: 3, pid: -1}), stamped(spec{base: 3, n: 2, pid: -1, epoch: 2})
	behind, after := stamped(spec{base: 9, n: 2, pid: -1}), stamped(spec{base: 11, n: 1, pid: -1})
	for _, c := range []struct {
		name  string
		bases []record.Offset
		files [][]byte
		want  string
	}{
		{"astray, in the next segment", []record.Offset{0, 5}, [][]byte{slices.Concat(first, newer), slices.Concat(behind, after[:40])}, "5-"},
		{"astray, over whole batches", []record.Offset{0}, [][]byte{slices.Concat(first, newer, behind, stamped(spec{base: 7, n: 1, pid: -1, epoch: 2}))}, "5-7"},
		{"compacted", []record.Offset{0}, [][]byte{slices.Concat(first, newer, behind, after)}, "3-9"},
		{"compacted, the rest in the next segment", []record.Offset{0, 9}, [][]byte{slices.Concat(first, newer), slices.Concat(behind, after)}, "3-9"},
	} {
		_, dir := lay(t, c.bases, c.files)
		all, err := recoverAll(dir)
		check(t, err)
		if o := all[0]; len(o.Lost) != 1 || !strings.HasPrefix(fmt.Sprintf("%d-%d", o.Lost[0].From, o.Lost[0].To), c.want) {
			t.Errorf("%s: lost must be %s: %s", c.name, c.want, printOpened(o))
		}
	}
}

// A compacted log is cut behind a batch that follows a gap. A start finds it whole.
func TestCutBehindAGap(t *testing.T) {
	at := func(base record.Offset, pid record.ProducerID) []byte {
		return stamped(spec{base: base, n: 1, pid: pid})
	}
	for _, c := range []struct{ to, end record.Offset }{{6, 6}, {8, 6}, {10, 10}, {11, 11}, {4, 1}} {
		disk, dir := lay(t, []record.Offset{0, 12},
			[][]byte{slices.Concat(at(0, 7), at(5, -1), at(9, -1), at(10, -1), at(11, -1)), at(12, -1)})
		_, err := recoverAll(dir)
		check(t, err)
		_, events := dir.Write([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: c.to}}, nil)
		disk.Crash()
		all, err := recoverAll(openDir(disk.Mount()))
		check(t, err)
		for _, o := range []*contract.Opened{events[0].Opened, all[0]} {
			if o.LogEnd != c.end || len(o.Lost) > 0 || len(o.Producers) != 1 {
				t.Errorf("cut to %d it must end at %d: %s", c.to, c.end, printOpened(o))
			}
		}
	}
}
