package segment

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// truncatedLog is a log of orders-0 whose segments have two batches of one record each.
type truncatedLog struct {
	*testing.T
	disk *memory.Disk
	d    *Dir
}

func newTruncatedLog(t *testing.T) truncatedLog {
	l := truncatedLog{T: t, disk: memory.New()}
	l.d = openDir(l.disk.Mount())
	l.d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"}})
	return l
}

// fill appends a range of offsets, and returns their batches.
func (l truncatedLog) fill(from, to record.Offset, epoch record.Epoch) (batches [][]byte) {
	for base := from; base < to; base++ {
		if base%2 == 0 {
			l.d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: sid("a"), Base: base}})
		}
		b := build(spec{base: base, n: 1, pid: -1, epoch: epoch})
		l.d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid("a"), Batch: b}})
		data, err := l.disk.Data("orders-0/" + formats.LogName(base/2*2))
		check(l, err)
		batches = append(batches, data[base%2*record.Offset(b.Size):][:b.Size])
	}
	return batches
}

func (l truncatedLog) truncate(op contract.DiskOp) {
	op.Kind, op.Stream = contract.DiskTruncate, sid("a")
	if _, events := l.d.Write([]contract.DiskOp{op}, nil); len(events) != 1 || events[0].Kind != contract.EvTruncated {
		l.Fatalf("%+v", events)
	}
}

func (l truncatedLog) wantCopies(want ...string) {
	l.Helper()
	names, err := l.d.fs.List("orders-0")
	check(l, err)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(name, formats.TruncatedSuffix) })
	if !slices.Equal(names, want) {
		l.Fatalf("the copies are %v, want %v", names, want)
	}
}

func TestTruncationKeepsACopy(t *testing.T) {
	for _, c := range []struct {
		name    string
		op      contract.DiskOp
		batches int64 // that fit in the limit
		end     record.Offset
	}{
		{"several segments", contract.DiskOp{To: 1}, 9, 1},
		{"limited", contract.DiskOp{To: 1}, 2, 1},
		{"the whole log", contract.DiskOp{All: true, Base: 7}, 9, 7},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newTruncatedLog(t)
			batches := l.fill(0, 5, 3)
			c.op.CopyFrom, c.op.CopyBytes = 1, c.batches*int64(len(batches[0]))+1
			want := bytes.Join(batches[1:min(1+c.batches, 5)], nil)
			l.truncate(c.op)
			l.disk.PowerLoss(func(int) int { return 0 })
			l.d = openDir(l.disk.Mount())
			if all, err := recoverAll(l.d); err != nil || all[0].LogEnd != c.end || len(all[0].Lost) > 0 {
				t.Fatalf("recovery finds %+v, %v", all, err)
			}
			const name = "00000000000000000001-0000000003.truncated"
			l.wantCopies(name)
			if got, err := l.disk.Data("orders-0/" + name); err != nil || !bytes.Equal(got, want) {
				t.Errorf("the copy has %d bytes, want %d: %v", len(got), len(want), err)
			}
		})
	}
}

func TestTruncatedCopiesAreBounded(t *testing.T) {
	l := newTruncatedLog(t)
	l.fill(0, 1, 0)
	var names []string
	for epoch := range record.Epoch(maxTruncatedFiles + 1) {
		l.fill(1, 2, epoch)
		l.truncate(contract.DiskOp{To: 1, CopyFrom: 1, CopyBytes: 1 << 20})
		names = append(names, formats.TruncatedName(1, epoch))
	}
	l.wantCopies(names[1:]...)
	l.fill(1, 3, 9)
	l.d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), To: 2}})
	l.wantCopies()
}
