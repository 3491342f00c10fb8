package remote

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/tier"
)

// replacedObjects returns a leader whose manifest has replaced some objects.
func replacedObjects(t *testing.T) (*Host, *partitionState) {
	h, p := corruptLeader(t, contract.OffsetRange{})
	p.rep.Lost, p.lead.purgePending = nil, true
	p.rep.Pointer = tier.Pointer{Tiered: true, Sequence: 2, End: 3, Bytes: 100}
	p.rep.Pointer.Manifest.Sequence = 2
	return h, p
}

// The first restore point may need the replaced objects, but the metadata does not name it as the oldest one yet.
func TestPurgeWaitsForTheFirstRestorePoint(t *testing.T) {
	for phase, wanted := range map[tier.Phase]bool{tier.Idle: true, tier.Data: false, tier.Packing: false} {
		h, p := replacedObjects(t)
		img, err := h.Committed.Replay([]image.Record{&image.BackupRecord{Number: 1, Phase: phase}},
			image.At{Offset: 10})
		if err != nil {
			t.Fatal(err)
		}
		h.Committed = img
		if (h.purgeJob(p) != nil) != wanted {
			t.Errorf("in phase %v, the leader purges: %t", phase, !wanted)
		}
	}
}

func TestSuccessfulPurgeIsNotRepeated(t *testing.T) {
	h, p := replacedObjects(t)
	h.onPartitionJob(p, &runningJob{kind: contract.TierPurge}, &contract.TierDone{Purged: 2})
	if job := h.purgeJob(p); job != nil {
		t.Errorf("the leader starts the job %+v", job)
	}
}

func TestStatusReportsFailedUpload(t *testing.T) {
	h, p := replacedObjects(t)
	h.noteOutcome(p, &runningJob{kind: contract.TierUpload},
		&contract.TierDone{Failure: contract.TierUnavailable, Reason: "access denied"})
	if got := h.Failures(); len(got) != 1 || got[0].Operation != "upload" || got[0].Reason != "access denied" {
		t.Errorf("the failures are %+v", got)
	}
}

// A reassignment plan uses CopyBytes to check that the new replica fits.
func TestNewReplicaCopiesTheActiveSegment(t *testing.T) {
	h, p := replacedObjects(t)
	h.NodeConfig().Tier.FollowFromTierEnd = true
	if got := h.statusOf(p, false).CopyBytes; got != 100 {
		t.Errorf("a new replica copies %d bytes, want the 100 above the tier end", got)
	}
}

func TestLocalRetentionDeletesUploadedSegments(t *testing.T) {
	h, p := replacedObjects(t)
	p.rep.Pointer.LastEpoch = p.rep.Epochs.At(2)
	p.rep.Tiering.On, p.rep.Tiering.LocalMs, p.rep.Tiering.LocalBytes = true, -1, 0
	if h.replica.DeleteStoredSegments(p.rep, 3); p.rep.Start != 3 {
		t.Errorf("the local log starts at %d, want the tier end 3", p.rep.Start)
	}
}
