//go:build linux && !portable

package segment

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// ahead is how much more a file of the system has on the disk than its length.
func ahead(t *testing.T, f vfs.File) int64 {
	t.Helper()
	f, _ = vfs.Stored(f, 0, 0)
	fd, _ := f.Hold()
	defer f.Drop()
	var st unix.Stat_t
	check(t, unix.Fstat(int(fd), &st))
	return st.Blocks*512 - st.Size
}

// A log that grows has room on the disk ahead of its bytes, no more than it needs; a segment that is closed, by a roll or a stop, has none left.
func TestRoomAhead(t *testing.T) {
	d := OpenDirWith(osfs.New(t.TempDir()), 0, Options{})
	_, err := recoverAll(d)
	check(t, err)
	id, next := sid("a"), record.Offset(0)
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}})
	grow := func(mib int) vfs.File {
		for range mib {
			b := build(spec{base: next, n: 1, pid: -1, pad: 1 << 20})
			next = b.NextOffset()
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: id, Batch: b}})
		}
		d.logs[id].wantAll(d) // so that the bytes have their place, too
		check(t, d.Err())
		return d.logs[id].files.last().file
	}
	if got := ahead(t, grow(8)); got > 64<<10 {
		t.Errorf("a log of 8 MiB has %d bytes ahead", got)
	}
	first := grow(12)
	if d.logs[id].files.last().room < 0 {
		t.Skip("this file system sets nothing aside")
	}
	if got := ahead(t, first); got < 100<<10 || got > 2<<20 {
		t.Errorf("a log of 20 MiB has %d bytes ahead", got)
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: next}})
	if got := ahead(t, first); got > 64<<10 {
		t.Errorf("a closed segment has %d bytes ahead", got)
	}
	second := grow(20)
	check(t, d.logs[id].files.trim())
	if got := ahead(t, second); got > 64<<10 {
		t.Errorf("after a stop %d bytes are ahead", got)
	}
}

// What log dirs tells of a log is no less than its file takes, after small appends and large ones.
func TestReserveIsNoMoreThanTheCoreTells(t *testing.T) {
	d := OpenDirWith(osfs.New(t.TempDir()), 0, Options{})
	_, err := recoverAll(d)
	check(t, err)
	id, next, most := sid("a"), record.Offset(0), int64(0)
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}})
	for _, pad := range slices.Concat(slices.Repeat([]int{20 << 10}, 100), slices.Repeat([]int{1 << 20, 20 << 10}, 30)) {
		b := build(spec{base: next, n: 1, pid: -1, pad: pad})
		next = b.NextOffset()
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: id, Batch: b, Sync: true}})
		d.syncAll()
		s := d.logs[id].files.last()
		length, err := s.file.Size()
		check(t, err)
		const rounding = 3 * vfs.Block // the last block, and those that list the others
		beyond := length + ahead(t, s.file) - int64(s.size)
		if most = max(most, beyond); beyond > stream.Reserve(int64(s.size))+rounding {
			t.Fatalf("a log of %d bytes takes %d more, and tells %d", s.size, beyond, stream.Reserve(int64(s.size)))
		}
	}
	if most < stream.ZerosMost {
		t.Errorf("it never took more than %d bytes beyond its batches", most)
	}
}

func (l *Log) wantAll(d *Dir) {
	d.wantSync(l)
	d.syncAll()
}
