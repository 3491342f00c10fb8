package oracle

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// lead passes a step to the tracker in which a leader appends one batch at an offset, and commits it.
func lead(t *Tracker, node record.NodeID, epoch record.Epoch, at record.Offset, epochs ...stream.EpochStart) {
	b := record.NewMarker(7, 0, record.Marker{}, 0)
	b.BaseOffset, b.LeaderEpoch = at, epoch
	t.Observe(&Step{Node: node, Core: fixedCore{log: LogState{Topic: "t", Leading: true, HighWatermark: at + 1,
		LogEnd: at + 1}}, Effects: &contract.Effects{Disk: []contract.DiskOp{{Kind: contract.DiskAppend, Batch: b}}}},
		func(stream.ID) []stream.EpochStart { return epochs })
}

func TestTrackerFollowsTheLatestLeader(t *testing.T) {
	tracker, first := NewTracker(&watched{}, nil), stream.EpochStart{}
	tracker.Follow(Lossy, "t")
	lead(tracker, 1, 0, 0, first)
	lead(tracker, 1, 0, 1, first)
	lead(tracker, 2, 1, 1, first, stream.EpochStart{Epoch: 1, Start: 1})
	lead(tracker, 1, 0, 2, first) // the deposed leader continues its own version
	if l := tracker.Log(stream.ID{}, ""); l.End != 2 || l.EpochAt(1) != 1 || l.Losses != 1 || l.IntactBelow != 1 {
		t.Errorf("the log is %+v, want offset 1 to be replaced and last", l)
	}
}

func TestTrackerCommitsBatchesThatRetentionHasDeleted(t *testing.T) {
	tracker := NewTracker(&watched{}, nil)
	tracker.Follow(Lossless, "t")
	lead(tracker, 1, 0, 0, stream.EpochStart{Start: 1})
	if l := tracker.Log(stream.ID{}, ""); l.End != 1 {
		t.Errorf("the committed log ends at offset %d, want 1", l.End)
	}
}
