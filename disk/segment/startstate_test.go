package segment

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs/memory"
)

var tierState = contract.LogState{
	Epochs: []stream.EpochStart{{Epoch: 1}, {Epoch: 4, Start: 60}},
	Producers: []producer.Entry{{ID: 7, Epoch: 2, Count: 1, Open: true, TxnFirst: 90,
		Batches: [producer.Window]producer.Appended{{LastSequence: 1, BaseOffset: 90, LastOffset: 91}}}},
}

func appendOf(base record.Offset, epoch record.Epoch) contract.DiskOp {
	return contract.DiskOp{Kind: contract.DiskAppend, Stream: sid("a"), Sync: true,
		Batch: build(spec{base: base, n: 10, epoch: epoch, pid: record.NoProducer})}
}

func rollOf(base record.Offset, epochs ...stream.EpochStart) contract.DiskOp {
	return contract.DiskOp{Kind: contract.DiskRoll, Stream: sid("a"), Base: base,
		State: &contract.LogState{Epochs: epochs, Producers: tierState.Producers}}
}

func logOf(t *testing.T, disk *memory.Disk, ops ...contract.DiskOp) *Dir {
	d := openDir(disk.Mount())
	_, err := recoverAll(d)
	check(t, err)
	d.writeAll(append([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"}}, ops...))
	d.syncAll()
	check(t, d.Err())
	return d
}

func reopenedLog(t *testing.T, disk *memory.Disk) (*Dir, *contract.Opened) {
	d := openDir(disk.Mount())
	all, err := recoverAll(d)
	check(t, err)
	return d, all[0]
}

// eachPowerLoss calls run repeatedly, with a power loss before each of its file operations and after the last one. It
// tries several random outcomes of each power loss.
func eachPowerLoss(t *testing.T, prepare func(*memory.Disk) *Dir, run func(*Dir), verify func(*contract.Opened, bool)) {
	for at, finished := 0, false; !finished; at++ {
		for seed := range uint64(12) {
			disk, rng, left := memory.New(), rand.New(rand.NewPCG(seed, uint64(at))), at
			d := prepare(disk)
			disk.Before = func(memory.Op) error {
				if left--; left == -1 {
					disk.PowerLoss(rng.IntN)
				}
				return nil
			}
			run(d)
			if disk.Before, finished = nil, left >= 0; finished {
				disk.PowerLoss(rng.IntN)
			}
			_, o := reopenedLog(t, disk)
			verify(o, finished)
		}
	}
}

func hasTierState(o *contract.Opened) bool {
	return o.LogStart == 100 && slices.Equal(o.Epochs, tierState.Epochs) &&
		reflect.DeepEqual(o.Producers, tierState.Producers)
}

var restartAtTier = contract.DiskOp{Kind: contract.DiskTruncate, Stream: sid("a"), All: true, Base: 100,
	State: &tierState}

func TestRestartWithStateIsAtomic(t *testing.T) {
	prepare := func(disk *memory.Disk) *Dir {
		return logOf(t, disk, appendOf(0, 2), rollOf(10, stream.EpochStart{Epoch: 2}), appendOf(10, 2))
	}
	eachPowerLoss(t, prepare, func(d *Dir) { d.writeAll([]contract.DiskOp{restartAtTier}) },
		func(o *contract.Opened, finished bool) {
			if finished || o.LogEnd > 20 {
				if !hasTierState(o) {
					t.Fatalf("the log lacks its state: %s", printOpened(o))
				}
			} else if slices.ContainsFunc(o.Epochs, func(e stream.EpochStart) bool { return e.Epoch != 2 }) {
				t.Fatalf("the old log has the new epochs: %s", printOpened(o))
			}
		})
}

func TestRestartStateOutlivesTruncationsAndRecoveries(t *testing.T) {
	for _, point := range []int{0, 100, 110} {
		disk := memory.New()
		check(t, disk.Mount().Mkdir("remote-log-index-cache"))
		d := logOf(t, disk)
		for _, ops := range [][]contract.DiskOp{{restartAtTier},
			{appendOf(100, 5), {Kind: contract.DiskTruncate, Stream: sid("a"), To: 100}}} {
			events := d.writeAll(ops)
			i := slices.IndexFunc(events, func(e contract.Event) bool { return e.Kind == contract.EvTruncated })
			if !hasTierState(events[i].Opened) {
				t.Fatalf("the truncation returns %s", printOpened(events[i].Opened))
			}
		}
		d.writeAll([]contract.DiskOp{appendOf(100, 4),
			{Kind: contract.DiskCheckpoint, Stream: sid("a"), State: &tierState}})
		d.syncAll()
		check(t, d.WriteSlot(contract.Store{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
			Bytes: fmt.Appendf(nil, "0\n1\na 0 %d\n", point)}))
		for range 2 {
			disk.PowerLoss(memory.NothingReaches)
			if d, o := reopenedLog(t, disk); !hasTierState(o) || len(d.LeftAlone()) > 0 {
				t.Fatalf("recovery point %d: got %s and %v", point, printOpened(o), d.LeftAlone())
			}
		}
	}
}

func TestEpochsOutliveTheirSegments(t *testing.T) {
	epochs := []stream.EpochStart{{Epoch: 1}, {Epoch: 2, Start: 10}, {Epoch: 3, Start: 20}}
	for _, restarts := range []bool{false, true} {
		prepare := func(disk *memory.Disk) *Dir {
			d := logOf(t, disk, appendOf(0, 1), rollOf(10, epochs[:1]...), appendOf(10, 2), rollOf(20, epochs[:2]...),
				appendOf(20, 3))
			if restarts {
				disk.PowerLoss(memory.NothingReaches)
				d, _ = reopenedLog(t, disk)
			}
			return d
		}
		eachPowerLoss(t, prepare, func(d *Dir) {
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), To: 20}, rollOf(30, epochs...)})
			d.syncAll()
		}, func(o *contract.Opened, finished bool) {
			if !slices.Equal(o.Epochs, epochs) || finished && o.LogStart != 20 {
				t.Fatalf("restarts=%t: got %s", restarts, printOpened(o))
			}
		})
	}
}
