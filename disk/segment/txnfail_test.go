package segment

import (
	"fmt"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// TestTornTxnIndexEntry fills the disk in the middle of a .txnindex entry. The next startup must not treat the partial
// entry as corruption and rescan the whole log.
func TestTornTxnIndexEntry(t *testing.T) {
	for kept := range int64(formats.TxnEntry) {
		t.Run(fmt.Sprint(kept), func(t *testing.T) {
			disk := memory.New()
			d, id := openDir(disk.Mount()), sid("a")
			m := txnLog{opened: map[record.ProducerID]record.Offset{}}
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}})
			data := func() contract.DiskOp {
				return m.append(build(spec{n: 2, pid: 7, attr: record.AttrTransactional, pad: 200}))
			}
			abort := func() contract.DiskOp {
				return m.append(record.NewMarker(7, 0, record.Marker{Commit: false}, 0))
			}
			d.writeAll([]contract.DiskOp{data(), data()})
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: m.end, State: m.state()}})
			d.writeAll([]contract.DiskOp{data(), abort(), data()})
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: id, State: m.state()}})
			d.syncAll()
			point := m.end
			d.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: point}})})
			disk.FailWrite("orders-0/00000000000000000004.txnindex", kept)
			d.writeAll([]contract.DiskOp{abort()})
			if d.Err() == nil {
				t.Fatal("the write did not fail")
			}
			disk.Crash()
			d = openDir(disk.Mount())
			all, err := recoverAll(d)
			check(t, err)
			o := all[0]
			if last := int64(o.Segments[1].Size); o.Scanned > last || o.LogEnd < point {
				t.Errorf("%d bytes were read, up to offset %d; the last segment has %d, and was durable below %d", o.Scanned, o.LogEnd, last, point)
			}
			want := slices.DeleteFunc(m.aborted, func(a stream.AbortedTxn) bool { return a.Last >= o.LogEnd })
			v, _ := d.View(id)
			if got, err := v.aborted(0, o.LogEnd); err != nil || !slices.Equal(got, want) {
				t.Errorf("aborted transactions: %+v, want %+v: %v", got, want, err)
			}
		})
	}
}
