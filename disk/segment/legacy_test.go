package segment

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/net/codec"
)

// eachLegacySegment runs a test with each test segment in a legacy format. Kafka's classes wrote them, with offsets 0
// to 11.
func eachLegacySegment(t *testing.T, test func(t *testing.T, data []byte, batches []record.Batch)) {
	paths, _ := filepath.Glob("../../core/record/testdata/legacy/*.segment")
	if len(paths) != 8 {
		t.Fatalf("found the segments %v", paths)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		check(t, err)
		var batches []record.Batch
		for it := record.StoredBatches(data); it.Next(); {
			batches = append(batches, it.Batch)
		}
		t.Run(filepath.Base(path), func(t *testing.T) { test(t, data, batches) })
	}
}

// currentBatch returns one record of format 2, in leader epoch 3.
func currentBatch(t *testing.T, offset record.Offset) []byte {
	spec := record.PlainSpec(0)
	spec.BaseOffset, spec.LeaderEpoch = offset, 3
	var build record.Builder
	build.Reset(spec)
	build.Append(2000, []byte("key0"), []byte("new"), nil)
	b, err := build.Build(nil)
	check(t, err)
	return b.Data
}

func recoverOne(t *testing.T, dir *Dir) (*contract.Opened, View) {
	t.Helper()
	all, err := recoverAll(dir)
	check(t, err)
	v, _ := dir.View(sid("a"))
	return all[0], v
}

// offsetsFrom returns the offsets of the records that a fetch returns, with a T after tombstones.
func offsetsFrom(t *testing.T, v *View, from record.Offset) string {
	var out []string
	for it := record.StoredBatches(v.Load(from, 1<<20).Bytes); it.Next(); {
		records := it.Batch.Records(new(codec.Codec), nil)
		for records.Next() {
			out = append(out, fmt.Sprint(it.Batch.BaseOffset+record.Offset(records.Record.OffsetDelta)))
			if records.Record.Value == nil {
				out[len(out)-1] += "T"
			}
		}
		check(t, records.Err())
	}
	return strings.Join(out, " ")
}

func TestLegacySegmentsAreServedUnchanged(t *testing.T) {
	eachLegacySegment(t, func(t *testing.T, data []byte, batches []record.Batch) {
		mixed := slices.Concat(data, currentBatch(t, 12))
		_, dir := lay(t, []record.Offset{0}, [][]byte{mixed})
		o, v := recoverOne(t, dir)
		if o.LogEnd != 13 || len(o.Lost) > 0 || o.Cut > 0 || fmt.Sprint(o.Epochs) != "[{3 12}]" {
			t.Fatal(printOpened(o))
		}
		for from := range record.Offset(12) {
			first := batches[int(from)*len(batches)/12]
			if got := v.Load(from, 1).Bytes; !bytes.Equal(got, first.Data) {
				t.Errorf("offset %d returns %x, want %x", from, got, first.Data)
			}
		}
		want := "5 1005 -1"
		if data[batchscan.MagicAt] == 0 { // no timestamps
			want = "12 2000 3"
		}
		p := v.Locate(contract.LocatePartition{ByTime: true, Timestamp: 1005, Limit: 13}, 0, true, new(codec.Codec))
		if got := fmt.Sprint(p.Offset, p.Timestamp, p.Epoch); got != want {
			t.Errorf("timestamp 1005 finds %s, want %s", got, want)
		}
	})
}

func TestTornLegacyMessageIsCut(t *testing.T) {
	eachLegacySegment(t, func(t *testing.T, data []byte, batches []record.Batch) {
		last := batches[len(batches)-1]
		for missing := 1; missing < len(last.Data)-record.LogOverhead; missing += 5 {
			_, dir := lay(t, []record.Offset{0}, [][]byte{data[:len(data)-missing]})
			if o, _ := recoverOne(t, dir); o.LogEnd != batches[len(batches)-2].NextOffset() || len(o.Lost) > 0 {
				t.Fatalf("without %d bytes: %s", missing, printOpened(o))
			}
		}
	})
}

func TestCorruptLegacyMessageLosesOnlyItsRange(t *testing.T) {
	eachLegacySegment(t, func(t *testing.T, data []byte, batches []record.Batch) {
		for _, at := range []int{8, batchscan.MagicAt, int(batches[1].Size) - 1} { // length, magic, value
			bad := bytes.Clone(data)
			bad[int(batches[0].Size)+at] ^= 0x40
			disk, dir := lay(t, []record.Offset{0, 12}, [][]byte{bad, currentBatch(t, 12)})
			o, v := recoverOne(t, dir)
			want := contract.OffsetRange{From: batches[0].NextOffset(), To: batches[2].BaseOffset}
			if len(o.Lost) != 1 || o.Lost[0].From != want.From || o.Lost[0].To != want.To || o.LogEnd != 13 {
				t.Fatalf("byte %d: %s", at, printOpened(o))
			}
			if got := firstHole(v.segment(0), "", 0, errRange); got.From != want.From || got.To != want.To {
				t.Errorf("byte %d: a scrub finds %+v, want %+v", at, got, want)
			}
			if kept, _ := disk.Peek(testFolder + "/" + formats.LogName(0)); !bytes.Equal(kept, bad) {
				t.Errorf("byte %d: recovery changed the corrupt segment", at)
			}
		}
	})
}

func TestLegacySegmentIsTruncatedBetweenMessages(t *testing.T) {
	eachLegacySegment(t, func(t *testing.T, data []byte, batches []record.Batch) {
		disk, dir := lay(t, []record.Offset{0}, [][]byte{data})
		recoverOne(t, dir)
		dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: 6}})
		want := "0 1 2 3 4 5"
		if len(batches) < 12 { // offset 6 is inside the second wrapper
			want = "0 1 2 3"
		}
		o, v := recoverOne(t, openDir(disk.Mount()))
		if got := offsetsFrom(t, &v, 0); got != want || len(o.Lost) > 0 {
			t.Errorf("got offsets %s, want %s: %s", got, want, printOpened(o))
		}
	})
}

func TestLegacySegmentIsCompacted(t *testing.T) {
	eachLegacySegment(t, func(t *testing.T, data []byte, _ []record.Batch) {
		disk, dir := lay(t, []record.Offset{0, 12, 13}, [][]byte{data, currentBatch(t, 12), nil})
		recoverOne(t, dir)
		w := &cleanLog{dir: dir, codec: new(codec.Codec)}
		for now, want := range []string{"7 8 9 11T 12", "7 8 9 12"} { // the second pass removes the tombstone
			check(t, w.clean(&contract.Compaction{To: 13, Now: record.UnixMillis(5000 + now*100), RetentionMs: 100,
				Seeds: [2]uint64{1, 2}, MapBytes: 1 << 16, Segment: 1 << 20}))
			w.dir = openDir(disk.Mount())
			o, v := recoverOne(t, w.dir)
			if got := offsetsFrom(t, &v, 0); got != want || len(o.Lost) > 0 || fmt.Sprint(o.Epochs) != "[{3 12}]" {
				t.Fatalf("got offsets %s, want %s: %s", got, want, printOpened(o))
			}
		}
	})
}
