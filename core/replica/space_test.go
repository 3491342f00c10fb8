package replica

import (
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/logdir"
	"odradek/core/stream"
)

func TestNewPartitionsLeaveSpaceForCoordinators(t *testing.T) {
	l, rep := newCompactedLog(t)
	l.logdir.Dirs[0].Free = logdir.CreateFloor
	if l.hasSpaceToCreate("a", 0) || !l.hasSpaceToCreate(config.GroupsTopic, 0) {
		t.Error("only partitions of internal topics may be created")
	}
	l.logdir.Files.Defer(0, rep.ID)
	if l.SpaceMeasured(0); !slices.Contains(l.LocalChanges, rep.ID) {
		t.Error("the partition is not retried")
	}
}

func TestFullDiskDeletesDeferredFiles(t *testing.T) {
	l, rep := newCompactedLog(t)
	rep.DeleteDelayMs = 60_000
	l.DeleteFiles(rep, 0)
	l.clean(rep, &stream.Dirty{To: 2})
	rep.run.upTo++ // not committed
	l.OnCompacted(l.cleaning.job, fileResult())
	measure := func(free int64) (kinds []contract.DiskKind) {
		l.Effects.Disk = nil
		l.logdir.OnSpace(&l.logdir.Dirs[0], free)
		l.SpaceMeasured(0)
		for _, op := range l.Effects.Disk {
			kinds = append(kinds, op.Kind)
		}
		return kinds
	}
	if got := measure(logdir.DiskReserve); len(got) > 0 {
		t.Errorf("with enough space: %v", got)
	}
	if got := measure(logdir.DiskReserve - 1); !slices.Equal(got, []contract.DiskKind{contract.DiskPurge,
		contract.DiskSwap}) {
		t.Errorf("on a full disk: %v", got)
	}
	if _, set := l.Timers.Next(); set {
		t.Error("the timer of the purge is still set")
	}
}
