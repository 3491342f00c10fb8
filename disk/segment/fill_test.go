package segment

import (
	"bytes"
	"encoding/binary"
	"path"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// filler is a log of kilobyte batches, each synced by itself, in a directory that fills its files by steps of 16 KiB.
type filler struct {
	t    *testing.T
	disk *memory.Disk
	dir  *Dir
	id   stream.ID
	next record.Offset
}

func newFiller(t *testing.T) *filler {
	f := &filler{t: t, disk: memory.New(), id: sid("a")}
	f.open()
	f.do(contract.DiskOp{Kind: contract.DiskCreate, Stream: f.id, Topic: "orders"})
	return f
}

func (f *filler) open() []*contract.Opened {
	f.dir = OpenDirWith(f.disk.Mount(), 0, Options{IndexInterval: 400, IndexBytes: 8000, FillStep: 16 << 10})
	all, err := recoverAll(f.dir)
	check(f.t, err)
	return all
}

func (f *filler) do(ops ...contract.DiskOp) {
	f.t.Helper()
	if done, _ := f.dir.Write(ops, nil); done < len(ops) || f.dir.Err() != nil {
		f.t.Fatalf("%d of %d done: %v", done, len(ops), f.dir.Err())
	}
	f.dir.syncAll()
}

// append adds n batches of so many bytes, each with a write of its own.
func (f *filler) append(n, bytes int, sync bool) {
	f.t.Helper()
	for range n {
		b := build(spec{base: f.next, n: 1, pid: -1, pad: bytes - 80})
		f.next = b.NextOffset()
		f.do(contract.DiskOp{Kind: contract.DiskAppend, Stream: f.id, Batch: b, Sync: sync})
	}
}

// lengths are those of the last segment: of its batches, and of its file.
func (f *filler) lengths() (batches, file int) {
	f.t.Helper()
	v, _ := f.dir.View(f.id)
	s := v.segment(v.count() - 1)
	data, err := f.disk.Data(v.path(s))
	check(f.t, err)
	if !zeros(data[s.size:]) {
		f.t.Fatalf("behind the last batch, at %d, there are other bytes than zeros", s.size)
	}
	return int(s.size), len(data)
}

// Small synced appends fill the file, in steps of a quarter of what it holds; appends behind find their bytes there. Nothing else fills it.
func TestFill(t *testing.T) {
	for _, c := range []struct {
		name     string
		n, bytes int
		sync     bool
		least    int // zeros at some time
		most     int
	}{
		{"busy", 100, 1000, true, 15 << 10, 16 << 10},
		{"of little use", 3, 1000, true, 0, 0},
		{"a little more", 6, 1000, true, 1 << 10, 6000 / 4},
		{"large appends", 20, 5000, true, 0, 0},
		{"relaxed", 100, 1000, false, 0, 0},
	} {
		f, least := newFiller(t), 0
		grew := 0
		for range c.n {
			_, before := f.lengthsOrNone()
			f.append(1, c.bytes, c.sync)
			batches, file := f.lengths()
			least = max(least, file-batches)
			if file-batches > c.most {
				t.Errorf("%s: %d zeros behind %d bytes", c.name, file-batches, batches)
			}
			if file > before {
				grew++
			}
		}
		if least < c.least {
			t.Errorf("%s: at most %d zeros", c.name, least)
		}
		if c.name == "busy" && grew > 25 {
			t.Errorf("the file grew %d times in %d appends", grew, c.n)
		}
	}
}

func (f *filler) lengthsOrNone() (batches, file int) {
	if v, ok := f.dir.View(f.id); !ok || v.count() == 0 {
		return 0, 0
	}
	return f.lengths()
}

// A roll, a cut and a checkpoint that closes leave files as long as their batches, durably: of zeros that recovery found, too.
func TestFillIsCutOff(t *testing.T) {
	for name, end := range map[string]func(f *filler){ // any order: each for itself
		"roll": func(f *filler) {
			f.do(contract.DiskOp{Kind: contract.DiskRoll, Stream: f.id, Base: f.next, State: &contract.LogState{}})
		},
		"close": func(f *filler) {
			f.do(contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: f.id, State: &contract.LogState{}, Close: true})
		},
		"cut": func(f *filler) { f.do(contract.DiskOp{Kind: contract.DiskTruncate, Stream: f.id, To: f.next}) },
		"roll after a crash": func(f *filler) {
			f.disk.Crash()
			f.open()
			f.do(contract.DiskOp{Kind: contract.DiskRoll, Stream: f.id, Base: f.next, State: &contract.LogState{}})
		},
		"close after two recoveries, all below the recovery point": func(f *filler) {
			check(t, f.dir.WriteSlot(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: 30}})}))
			for range 2 {
				f.disk.Crash()
				f.open()
			}
			f.do(contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: f.id, State: &contract.LogState{}, Close: true})
		},
	} {
		f := newFiller(t)
		f.append(30, 1000, true)
		batches, file := f.lengths()
		if file == batches {
			t.Fatal("no zeros")
		}
		end(f)
		f.disk.PowerLoss(func(int) int { return 0 }) // keeps nothing that was not synced
		data, err := f.disk.Data("orders-0/" + formats.LogName(0))
		check(t, err)
		if len(data) != batches {
			t.Errorf("%s: the file has %d bytes, its batches %d", name, len(data), batches)
		}
		all := f.open()
		if o := all[0]; o.LogEnd != 30 || len(o.Lost) > 0 || o.Cut != 0 {
			t.Errorf("%s: %s", name, printOpened(o))
		}
		f.append(30, 1000, true)
		if batches, file := f.lengths(); file == batches {
			t.Errorf("%s: no zeros afterwards", name)
		}
	}
}

// Recovery leaves a step of zeros to the appends that come: it changes no file and syncs none. Zeros that are no step are cut off without a sync, for they say nothing if they come back.
// What an interrupted write left is cut durably.
func TestZerosAtRecovery(t *testing.T) {
	for _, c := range []struct {
		name       string
		more       int // zeros
		torn, kept bool
	}{{name: "a step", kept: true}, {name: "more than a step", more: 9000}, {name: "an interrupted write", torn: true}} {
		f, syncs := newFiller(t), 0
		f.append(30, 1000, true)
		batches, long := f.lengths()
		f.disk.Crash()
		if c.more > 0 {
			file, err := f.disk.Mount().Open("orders-0/" + formats.LogName(0))
			check(t, err)
			_, err = file.WriteAt([][]byte{make([]byte, c.more)}, int64(long))
			check(t, err)
		}
		if c.torn {
			check(t, f.disk.Corrupt("orders-0/"+formats.LogName(0), int64(batches+100), []byte{1}))
		}
		f.disk.Before = func(op memory.Op) error {
			if op.Kind == memory.OpSyncData && path.Ext(op.Path) == formats.LogSuffix || op.Kind == memory.OpSyncAll {
				syncs++
			}
			return nil
		}
		for again := range 3 {
			before, torn := syncs, c.torn && again == 0
			if o := f.open()[0]; o.LogEnd != 30 || len(o.Lost) > 0 || (o.Cut > 0) != torn || (syncs > before) != torn {
				t.Errorf("%s: %d syncs, %s", c.name, syncs-before, printOpened(o))
			}
			if batches, file := f.lengths(); c.kept && file != long || !c.kept && file != batches {
				t.Errorf("%s: the file has %d bytes, its batches %d; before it had %d", c.name, file, batches, long)
			}
			f.disk.Crash()
		}
		f.open()
		f.append(1, 1000, true)
		if batches, file := f.lengths(); c.kept && file != long || batches < 30_000 {
			t.Errorf("%s: with one append more the file has %d bytes, its batches %d", c.name, file, batches)
		}
	}
}

// No segment that another follows ends with zeros: neither one that recovery closes, since it is damaged, nor one whose cut before the next was begun did not reach the disk.
func TestZerosAreCutBeforeANextSegment(t *testing.T) {
	for name, leave := range map[string]func(f *filler){ // any order: each for itself
		"damaged": func(f *filler) { check(t, f.disk.Flip("orders-0/"+formats.LogName(0), 12_345, 3)) },
		"followed": func(f *filler) {
			file, err := f.disk.Mount().Create("orders-0/" + formats.NextName(30))
			check(t, err)
			_, err = file.WriteAt([][]byte{stamped(spec{base: 30, n: 1, pid: -1})}, 0)
			check(t, err)
		},
	} {
		f := newFiller(t)
		f.append(30, 1000, true)
		batches, _ := f.lengths()
		f.disk.Crash()
		leave(f)
		f.open()
		if v, _ := f.dir.View(f.id); v.count() != 2 {
			t.Fatalf("%s: %d segments", name, v.count())
		}
		f.disk.PowerLoss(func(int) int { return 0 })
		if data, err := f.disk.Data("orders-0/" + formats.LogName(0)); err != nil || len(data) != batches {
			t.Errorf("%s: the file has %d bytes, its batches %d: %v", name, len(data), batches, err)
		}
	}
}

// A disk that is full fails no append that fits, and the directory stands.
func TestFillMeetsAFullDisk(t *testing.T) {
	f, full := newFiller(t), 0
	f.append(8, 1000, true)
	f.disk.Full = func() { full++ }
	for i := range int64(400) {
		batches, file := f.lengths()
		f.disk.SetQuota(f.disk.Used() + max(0, 1000-int64(file-batches)) + i*37%4000) // an append, and a part of a step or all
		f.append(1, 1000, true)
		f.disk.SetQuota(-1)
	}
	if full < 10 {
		t.Errorf("the disk was full %d times", full)
	}
}

// Rot in the last batch is damage with zeros behind it as it is without, whichever bit of it turns: a length that ends within the zeros is no interrupted write.
func TestRotBeforeZeros(t *testing.T) {
	f := newFiller(t)
	f.append(30, 1000, true)
	batches, file := f.lengths()
	if file-batches < 4000 {
		t.Fatalf("%d zeros", file-batches)
	}
	f.disk.Crash()
	path := "orders-0/" + formats.LogName(0)
	data, err := f.disk.Data(path)
	check(t, err)
	size := 1 + batches/30
	first := bytes.LastIndex(data, binary.BigEndian.AppendUint64(nil, 29)[:8])
	if first < batches-size {
		t.Fatalf("the last batch is not at %d", first)
	}
	for at := first; at < batches; at++ {
		if at >= first+12 && at < first+16 { // the epoch: no CRC covers it
			continue
		}
		for bit := range 8 {
			if at > first+100 && bit != at%8 {
				continue
			}
			check(t, f.disk.Flip(path, int64(at), bit))
			all := f.open()
			if o := all[0]; len(o.Lost) != 1 || o.Lost[0].From != 29 || o.Cut != 0 {
				t.Errorf("bit %d of byte %d of the last batch: %s", bit, at-first, printOpened(o))
			}
			f.disk.Crash()
			v, _ := f.dir.View(f.id)
			for i := 1; i < v.count(); i++ {
				check(t, f.disk.Mount().Remove(v.path(v.segment(i))))
			}
			check(t, f.disk.Flip(path, int64(at), bit))
		}
	}
}

// What an interrupted write leaves before zeros is cut: some of the sectors of the last batch, or none.
func TestTornWriteBeforeZeros(t *testing.T) {
	for lost := range 4 {
		f := newFiller(t)
		f.append(30, 1000, true)
		batches, _ := f.lengths()
		f.disk.Crash()
		from, to := (batches-1000)/batchscan.Sector*batchscan.Sector+lost*batchscan.Sector,
			(batches-1000)/batchscan.Sector*batchscan.Sector+(lost+1)*batchscan.Sector
		from, to = max(from, batches-1000+20), min(to, batches)
		if from >= to {
			continue
		}
		check(t, f.disk.Corrupt("orders-0/"+formats.LogName(0), int64(from), make([]byte, to-from)))
		if o := f.open()[0]; o.LogEnd != 29 || len(o.Lost) > 0 || o.Cut < 900 || o.Cut > 1000+batchscan.Sector {
			t.Errorf("sector %d: %s", lost, printOpened(o))
		}
	}
}

// Of a last batch whose header says no more than its length no offset is given out again, and the zeros behind it count for none.
func TestOffsetsOfALostHeaderBeforeZeros(t *testing.T) {
	f := newFiller(t)
	f.append(30, 1000, true)
	b := build(spec{base: 30, n: 5, pid: -1})
	f.do(contract.DiskOp{Kind: contract.DiskAppend, Stream: f.id, Batch: b, Sync: true})
	batches, _ := f.lengths()
	f.disk.Crash()
	header := bytes.Repeat([]byte{0xff}, record.HeaderSize)
	clear(header[23:27]) // both of its counts say one
	clear(header[57:61])
	copy(header[8:12], b.Data[8:12])
	check(t, f.disk.Corrupt("orders-0/"+formats.LogName(0), int64(batches-len(b.Data)), header))
	if o := f.open()[0]; len(o.Lost) != 1 || o.Lost[0].From != 30 || o.LogEnd < 35 || o.LogEnd > 30+1000 {
		t.Error(printOpened(o))
	}
}

// A damaged batch whose value is a batch does not end there: the log goes on with the one behind it, the last before the zeros.
func TestBatchInAValueBeforeZeros(t *testing.T) {
	f := newFiller(t)
	f.append(30, 1000, true)
	batches, _ := f.lengths()
	f.disk.Crash()
	at := int64(batches / 30 * 28)
	inner := stamped(spec{base: 29, n: 4, pid: -1})
	check(t, f.disk.Corrupt("orders-0/"+formats.LogName(0), at+200, inner))
	check(t, f.disk.Corrupt("orders-0/"+formats.LogName(0), at+8, []byte{0x7f})) // and its length says nothing
	if o := f.open()[0]; len(o.Lost) != 1 || o.Lost[0].From != 28 || o.Lost[0].To != 29 || o.LogEnd != 30 {
		t.Error(printOpened(o))
	}
}

// A sector of zeros below the recovery point is damage; what is good behind it is there at the next start, too, which knows of no recovery point behind what is lost.
func TestZerosThatWereFoundAsDamage(t *testing.T) {
	var data []byte
	for i := range 10 {
		data = append(data, stamped(spec{base: record.Offset(i), n: 1, pid: -1, pad: 1000})...)
	}
	clear(data[7*batchscan.Sector : 8*batchscan.Sector])
	disk, dir := lay(t, []record.Offset{0}, [][]byte{data})
	check(t, disk.Mount().SyncAll())
	for _, point := range []record.Offset{10, 3} {
		check(t, dir.WriteSlot(contract.Store{Slot: contract.Slot{Name: formats.StreamsFile},
			Bytes: []byte("odradek 1\n")}))
		check(t, dir.WriteSlot(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: point}})}))
		all, err := recoverAll(dir)
		check(t, err)
		if o := all[0]; o.LogEnd != 10 || len(o.Lost) != 1 || o.Lost[0].From != 3 || o.Lost[0].To != 4 || o.Cut != 0 {
			t.Errorf("recovery point %d: %s", point, printOpened(o))
		}
		disk.PowerLoss(func(int) int { return 0 })
		dir = openDir(disk.Mount())
	}
}
