package remote

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

// corruptLeader returns the only replica of a backed-up partition, with the offsets 0 to 2 in a closed segment and 3 to
// 5 in the active one.
func corruptLeader(t *testing.T, lost contract.OffsetRange) (*Host, *partitionState) {
	t.Helper()
	node := parts.New(t)
	node.Log.LogEnd, node.Log.Durable, node.Log.HighWatermark = 6, 6, 6
	node.Log.Segments = []stream.Segment{{Size: 100}, {Base: 3, Size: 100}}
	logs := replica.New(node.Env, node.Dirs, node.Metadata)
	rep := logs.Open(node.ID, node.Topic, node.Log, false)
	rep.Assign(node.Assigned, 0, &partition.Facts{})
	rep.BackedUp, rep.Lost = true, []contract.OffsetRange{lost}
	return New(node.Env, node.Dirs, node.Lifecycle, logs), &partitionState{rep: rep}
}

// The tier end passes every corrupt batch of an only replica, because no restore point can be stored before that.
func TestUploadsPassCorruption(t *testing.T) {
	type span = contract.OffsetRange
	for name, c := range map[string]struct {
		lost    span
		pointer tier.Pointer
		want    []span
	}{
		"before it":        {span{From: 1, To: 2}, tier.Pointer{}, []span{{From: 0, To: 1}}},
		"after it":         {span{From: 1, To: 2}, tier.Pointer{End: 1}, []span{{From: 2, To: 3}}},
		"nothing after it": {span{From: 1, To: 3}, tier.Pointer{End: 1}, []span{{From: 3, To: 3}}},
		"already reported": {span{From: 0, To: 1}, tier.Pointer{End: 3, Damaged: 1}, nil},
	} {
		h, p := corruptLeader(t, c.lost)
		p.rep.Pointer = c.pointer
		var got []span
		if job := h.uploadJob(p); job != nil {
			got = job.Ranges
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the leader uploads %v, want %v", name, got, c.want)
		}
	}
}

func TestCorruptActiveSegmentIsClosed(t *testing.T) {
	for offset, want := range map[record.Offset]int{1: 2, 4: 3} {
		h, p := corruptLeader(t, contract.OffsetRange{From: offset, To: offset + 1})
		if h.rollIfDue(p); len(p.rep.Segments()) != want {
			t.Errorf("offset %d is corrupt: the log has %d segments, want %d", offset, len(p.rep.Segments()), want)
		}
	}
}

// A closed segment is not uploaded if the operator has disabled uploads, if it does not continue the stored log, or if
// the cleaner may replace it.
func TestUploadsPause(t *testing.T) {
	for reason, pause := range map[string]func(*Host, *partitionState){
		"remote.log.copy.disable is set": func(_ *Host, p *partitionState) { p.rep.Tiering.CopyDisabled = true },
		"the topic is not backed up":     func(_ *Host, p *partitionState) { p.rep.BackedUp = false },
		"the log has diverged":           func(_ *Host, p *partitionState) { p.lead.diverged = true },
		"the log is being compacted": func(h *Host, p *partitionState) {
			p.rep.Compaction = stream.Compaction{On: true}
			h.replica.CleaningDue()
			h.replica.CleanSlice(env.WorkPerStep)
		},
	} {
		h, p := corruptLeader(t, contract.OffsetRange{})
		p.rep.Lost = nil
		if h.uploadJob(p) == nil {
			t.Fatal("the leader does not upload its closed segment")
		}
		pause(h, p)
		if job := h.uploadJob(p); job != nil {
			t.Errorf("%s, but the leader uploads %v", reason, job.Ranges)
		}
	}
}
