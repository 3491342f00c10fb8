package segment

import (
	"math/rand/v2"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// txnLog is a model of a log's transactions, against which the tests check the real log.
type txnLog struct {
	end       record.Offset
	producers producer.State
	txns      producer.Transactions
	epochs    []stream.EpochStart
	aborted   []stream.AbortedTxn
	opened    map[record.ProducerID]record.Offset // first offsets of open transactions
}

func (m *txnLog) append(b record.Batch) contract.DiskOp {
	b.BaseOffset, b.LeaderEpoch = m.end, 1
	m.end = b.NextOffset()
	m.epochs = []stream.EpochStart{{Epoch: 1, Start: 0}}
	op := contract.DiskOp{Kind: contract.DiskAppend, Stream: sid("a"), Batch: b}
	c := m.producers.Appended(&b, 0)
	m.txns.Change(c)
	switch c.Kind {
	case producer.TxnBegan:
		m.opened[c.Producer] = c.First
	case producer.TxnCommitted, producer.TxnAborted:
		delete(m.opened, c.Producer)
	}
	if c.Kind == producer.TxnAborted {
		a := stream.AbortedTxn{Producer: c.Producer, First: c.First, Last: c.Marker, Stable: m.txns.Open(c.Marker + 1)}
		m.aborted, op.Aborted = append(m.aborted, a), &a
	}
	return op
}

func (m *txnLog) state() *contract.LogState {
	return &contract.LogState{Producers: m.producers.Entries(), Epochs: m.epochs}
}

// A corrupt transaction index is rebuilt from the log, and not treated as empty.
func TestDamagedTxnIndex(t *testing.T) {
	disk := memory.New()
	d, id := openDir(disk.Mount()), sid("a")
	m := txnLog{opened: map[record.ProducerID]record.Offset{}}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}, m.append(build(spec{n: 1, pid: 7, attr: record.AttrTransactional})),
		m.append(record.NewMarker(7, 0, record.Marker{}, 0)), {Kind: contract.DiskRoll, Stream: id, Base: 2, State: m.state()}, m.append(build(spec{n: 1, pid: -1})), {Kind: contract.DiskCheckpoint, Stream: id, State: m.state()}})
	d.syncAll()
	d.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: 3}})})
	file, err := d.fs.Open("orders-0/" + formats.TxnIndexName(0))
	check(t, err)
	check(t, file.Truncate(20))
	check(t, file.SyncData())
	disk.Crash()
	d = openDir(disk.Mount())
	_, err = recoverAll(d)
	check(t, err)
	v, _ := d.View(id)
	if got, err := v.aborted(0, 3); err != nil || !slices.Equal(got, m.aborted) {
		t.Errorf("%+v, %v; want %+v", got, err, m.aborted)
	}
}

// TestZerosAreNotTransactions covers a power loss that leaves zeros in place of the last entries. In the first segment,
// zeros would parse as a transaction at offset 0. A durable entry after the zeros is corruption.
func TestZerosAreNotTransactions(t *testing.T) {
	entry := func(first, last record.Offset) []byte {
		return formats.AppendTxn(nil, &stream.AbortedTxn{Producer: 7, First: first, Last: last, Stable: last + 1})
	}
	lost := make([]byte, formats.TxnEntry)
	for name, c := range map[string]struct {
		entries [][]byte
		kept    int
		damaged bool
	}{
		"whole":               {[][]byte{entry(1, 3), entry(4, 6)}, 2, false},
		"zeros at the end":    {[][]byte{entry(1, 3), lost, lost}, 1, false},
		"only zeros":          {[][]byte{lost}, 0, false},
		"later entries":       {[][]byte{entry(1, 3), lost, entry(20, 22)}, 1, false},
		"zeros in the middle": {[][]byte{entry(1, 3), lost, entry(4, 6)}, 1, true},
		"out of order":        {[][]byte{entry(4, 6), entry(1, 3)}, 1, true},
	} {
		file, err := memory.New().Mount().Create("x.txnindex")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.WriteAt(c.entries, 0); err != nil {
			t.Fatal(err)
		}
		x := txnIndex{file: file, count: int32(len(c.entries))}
		if kept, err := x.countBelow(0, 10); kept != c.kept || (err != nil) != c.damaged {
			t.Errorf("%s: %d entries are kept, %v", name, kept, err)
		}
	}
}

// A batch appended between a checkpoint's request and its sync can be the first abort marker of its segment and the
// first batch of a leader epoch. The checkpoint has synced neither of those files for it.
func TestCheckpointExcludesLaterAppends(t *testing.T) {
	for seed := range uint64(200) {
		disk := memory.New()
		d, id := openDir(disk.Mount()), sid("a")
		m := txnLog{opened: map[record.ProducerID]record.Offset{}}
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"},
			m.append(build(spec{n: 1, pid: 1, attr: record.AttrTransactional})),
			{Kind: contract.DiskCheckpoint, Stream: id, State: m.state()}})
		marker := m.append(record.NewMarker(1, 0, record.Marker{}, 0))
		marker.Batch.LeaderEpoch, m.epochs = 2, append(m.epochs, stream.EpochStart{Epoch: 2, Start: 1})
		d.writeAll([]contract.DiskOp{marker})
		events := d.syncAll()
		point := contract.CheckpointEntry{Topic: "orders", Offset: events[len(events)-1].UpTo}
		d.Store(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
			Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{point})})
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: m.end, State: m.state()}})
		check(t, syncPath(d.fs, "orders-0/"+formats.SnapshotName(m.end))) // The kernel may write it back at any time.
		disk.PowerLoss(rand.New(rand.NewPCG(seed, 1)).IntN)

		d = openDir(disk.Mount())
		all, err := recoverAll(d)
		check(t, err)
		if !slices.Equal(all[0].Epochs, m.epochs) {
			t.Errorf("seed %d: the leader epochs are %v, want %v", seed, all[0].Epochs, m.epochs)
		}
		v, _ := d.View(id)
		if got, err := v.aborted(0, m.end); err != nil || !slices.Equal(got, m.aborted) {
			t.Errorf("seed %d: the aborted transactions are %+v (%v), want %+v", seed, got, err, m.aborted)
		}
	}
}
