package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
)

// A checkpoint file that is written before a recovered log is opened keeps that log's previous entry, unless recovery
// has found the entry to be too high.
func TestCheckpointsKeepEntriesOfUnopenedLogs(t *testing.T) {
	intact := contract.Opened{LogStart: 3, LogEnd: 20, HighWatermark: 18, RecoveryPoint: 15, Cleaned: 9}
	shortened, unreadable, gap := intact, intact, intact
	shortened.LogEnd = 12
	unreadable.Damage = "its folder cannot be read"
	unreadable.LogEnd = 0
	gap.Lost = []contract.OffsetRange{{From: 7, To: 8}}
	for _, c := range []struct {
		name string
		log  contract.Opened
		kind checkpoint.Kind
		want record.Offset
	}{
		{"log start", intact, checkpoint.LogStarts, 3}, {"high watermark", intact, checkpoint.HighWatermarks, 18},
		{"cleaned", intact, checkpoint.Cleaned, 9},
		{"recovery point", intact, checkpoint.RecoveryPoints, 15},
		{"recovery point of a shorter log", shortened, checkpoint.RecoveryPoints, 12},
		{"recovery point of one that cannot be read", unreadable, checkpoint.RecoveryPoints, 15},
		{"recovery point below damage", gap, checkpoint.RecoveryPoints, 7},
	} {
		if got, ok := recovered(&c.log, c.kind); !ok || got != c.want {
			t.Errorf("%s: %d (named: %t), want %d", c.name, got, ok, c.want)
		}
	}
	if _, ok := recovered(&contract.Opened{LogEnd: 5}, checkpoint.Cleaned); ok {
		t.Error("a log that was never compacted has a cleaner checkpoint")
	}
}
