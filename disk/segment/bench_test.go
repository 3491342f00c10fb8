package segment

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
	"odradek/disk/vfs/osfs"
)

// BenchmarkRecovery reads a log of 256 MiB whole, from the page cache.
func BenchmarkRecovery(b *testing.B) {
	for _, c := range []struct {
		name string
		pad  int
	}{{"64KiB", 64 << 10}, {"1KiB", 1 << 10}, {"100B", 100}} {
		b.Run(c.name, func(b *testing.B) {
			fs := osfs.New(b.TempDir())
			d := OpenDir(fs, 0)
			id := sid("a")
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}})
			size, next := int64(0), record.Offset(0)
			for size < 256<<20 {
				var ops []contract.DiskOp
				for range 64 {
					batch := build(spec{base: next, n: 1, pid: -1, pad: c.pad, ts: 1})
					ops = append(ops, contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: batch})
					next, size = batch.NextOffset(), size+int64(batch.Size)
				}
				d.writeAll(ops)
			}
			b.SetBytes(size)
			for b.Loop() {
				d := OpenDir(fs, 0)
				all, err := recoverAll(d)
				if err != nil || all[0].LogEnd != next {
					b.Fatal(err)
				}
				_ = d.CloseFiles()
			}
		})
	}
}

// BenchmarkClean compacts a log of 300 000 records of 200 bytes over 60 000 keys. An operation is a record.
func BenchmarkClean(b *testing.B) {
	const records, keys = 300_000, 60_000
	disk := memory.New()
	d, id := OpenDir(disk.Mount(), 0), sid("a")
	random := rand.New(rand.NewPCG(1, 2))
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}})
	value := make([]byte, 184)
	var build record.Builder
	for at := record.Offset(0); at < records; at += 300 {
		build.Reset(record.PlainSpec(0))
		for range 300 {
			build.Append(1000, fmt.Appendf(nil, "key-%012d", random.IntN(keys)), value, nil)
		}
		batch, err := build.Build(nil)
		check(b, err)
		batch.BaseOffset, batch.LeaderEpoch = at, 1
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: id, Batch: batch}})
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: records}})
	v, _ := d.View(id)
	b.ResetTimer()
	for done := 0; done < b.N; done += records {
		c, err := d.Clean(&v, &contract.Compaction{To: records, MapBytes: 1 << 27, Segment: 1 << 30}, nil)
		check(b, err)
		for tell := false; !tell; _, tell = c.Step() {
		}
		if c.result.Err != 0 {
			b.Fatal(c.result.Why)
		}
		c.abandon()
	}
}
