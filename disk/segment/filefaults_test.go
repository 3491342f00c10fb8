package segment

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs/memory"
)

func TestTransactionIndexIsVerifiedByEachRead(t *testing.T) {
	const aborts, path = txnBlock + 3, "orders-0/00000000000000000000.txnindex"
	for _, entry := range []int64{0, txnBlock - 1, txnBlock, aborts - 1} {
		for name, damage := range map[string]func(*memory.Disk) error{
			"wrong producer": func(d *memory.Disk) error { return d.Flip(path, entry*formats.TxnEntry+9, 1) },
			"unreadable":     func(d *memory.Disk) error { return d.MakeUnreadable(path, entry*formats.TxnEntry, 1) },
		} {
			m := newMarkerLog(t, strings.Repeat("d1 a1 ", aborts))
			v, _ := m.dir.View(sid("a"))
			q := contract.LocatePartition{Limit: m.end, MaxBytes: 1 << 20, Committed: true}
			if got := v.LocateIntact(q, 1<<20, true, nil); len(got.Aborted) != aborts {
				t.Fatalf("the intact index has %d entries: %v", len(got.Aborted), got.Err)
			}
			check(t, damage(m.disk))
			if got := v.LocateIntact(q, 1<<20, true, nil); got.Err != errcode.CorruptMessage || got.Lost == nil {
				t.Errorf("%s in entry %d: got error %v and the lost range %v", name, entry, got.Err, got.Lost)
			}
		}
	}
}

func TestPartitionMetadataIsRestoredFromTheList(t *testing.T) {
	const path = "a-0/" + formats.MetadataFile
	intact := formats.PartitionMetadata(sid("a").Topic)
	for name, damage := range map[string]func(*memory.Disk) error{
		"missing":    func(d *memory.Disk) error { return d.Mount().Remove(path) },
		"zeroed":     func(d *memory.Disk) error { return d.Corrupt(path, 0, make([]byte, len(intact))) },
		"unreadable": func(d *memory.Disk) error { return d.MakeUnreadable(path, 0, 1) },
		"wrong bit":  func(d *memory.Disk) error { return d.Flip(path, int64(len("version: 0\ntopic_id: ")), 1) },
	} {
		disk := journaledLog(t, 3)
		check(t, damage(disk))
		logs, err := recoverAll(OpenDir(disk.Mount(), 0))
		check(t, err)
		text, _ := disk.DurableData(path)
		if len(logs) != 2 || logs[0].Damage != "" || logs[0].LogEnd != 3 || !slices.Equal(text, intact) {
			t.Errorf("%s: got the logs %+v and the file %q", name, logs[0], text)
		}
	}
}

// journaledLog returns a disk after a power loss, on which only the journal has the last batches of the partition a-0.
func journaledLog(t *testing.T, end record.Offset) *memory.Disk {
	disk := memory.New()
	d := OpenDir(disk.Mount(), 0)
	_, err := recoverAll(d)
	check(t, err)
	for offset := range end {
		appendRound(d, offset, 1, "a", "b")
	}
	disk.PowerLoss(memory.NothingReaches)
	return disk
}

// A replay that finds the active segment missing writes only the journal's entries, and leaves a floor file.
func TestGapOfAReplayBelowTheRecoveryPointIsFound(t *testing.T) {
	m := newMarkerLog(t, "")
	for i := range 200 { // with rising timestamps, the indexes let recovery skip the batches
		op := m.append(build(spec{n: 1, pid: -1, pad: 50, ts: record.UnixMillis(1000 + i)}))
		m.starts = append(m.starts, m.starts[i]+int64(op.Batch.Size))
		m.dir.writeAll([]contract.DiskOp{op})
	}
	m.restart()
	m.corrupt(60, erase)
	check(t, touch(m.dir.fs, "orders-0/"+journal.Floor(m.end)))
	if got, want := m.startAndLosses(), "start 0, lost 60-60"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// In a compacted log, a gap between two segments is no loss. A lost end must therefore not turn into one.
func TestLostEndIsReportedByEachStart(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(*markerLog)
		want   string
	}{
		"missing": {func(m *markerLog) { m.removeAll(formats.LogName(2)) }, "start 0, lost 2-3"},
		"short": {func(m *markerLog) {
			m.edit("orders-0/"+formats.LogName(2), func(p []byte) []byte { return p[:len(p)/2] })
		}, "start 0, lost 3-3"},
	} {
		m := newMarkerLog(t, "plain plain roll plain plain point")
		c.damage(m)
		for start := range 3 {
			if got := m.startAndLosses(); got != c.want {
				t.Errorf("%s, start %d: got %q, want %q", name, start, got, c.want)
			}
		}
	}
}

func TestStartFileIdentifiesAnUnlistedPartition(t *testing.T) {
	m := newMarkerLog(t, "plain plain")
	check(t, errors.Join(m.disk.Unlink(formats.StreamsFile), m.disk.Unlink("orders-0/"+formats.MetadataFile)))
	logs, err := recoverAll(openDir(m.disk.Mount()))
	if check(t, err); len(logs) != 1 || logs[0].LogEnd != 2 {
		t.Errorf("recovery has found %d logs, want one with both records", len(logs))
	}
}
