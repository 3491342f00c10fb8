package remote

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

func addReplica(p *partitionState) {
	p.rep.Assign(partition.Assignment{Leader: 1, LeaderEpoch: 1, PartitionEpoch: 1, Replicas: []record.NodeID{1, 2},
		ISR: []record.NodeID{1}}, 0, &partition.Facts{})
}

// The reason names what the restore point waits for, and the partition does not wait for the next interval.
func TestUnpackableNamesTheCause(t *testing.T) {
	openAt := func(first record.Offset) func(*partitionState) {
		return func(p *partitionState) { p.rep.RestoreTransactions([]producer.Entry{{Open: true, TxnFirst: first}}) }
	}
	for _, c := range []struct {
		change func(*partitionState)
		want   string
	}{
		{func(*partitionState) {}, "when their segment has been uploaded"},
		{openAt(2), "the transaction that began at offset 2"},
		{openAt(3), "when their segment has been uploaded"},
		{addReplica, "reassign the partition to broker 1 alone"},
	} {
		h, p := corruptLeader(t, contract.OffsetRange{From: 1, To: 2})
		h.parts[p.rep.ID] = p
		c.change(p)
		if why := h.Unpackable(p.rep, 0, 6); !strings.Contains(why, c.want) || !p.queued {
			t.Errorf("the reason is %q, want %q; queued: %t", why, c.want, p.queued)
		}
	}
}

// After DeleteRecords has removed the corrupt offsets, the upload that restore points wait for starts at once.
func TestPartitionThatDelaysPointsIsQueued(t *testing.T) {
	h, p := corruptLeader(t, contract.OffsetRange{})
	h.parts[p.rep.ID], p.rep.Lost, p.rep.Pointer = p, nil, tier.Pointer{End: 3, Damaged: 1}
	if why := h.BehindWithUploads(p.rep); why == "" || !p.queued {
		t.Errorf("the reason is %q; queued: %t", why, p.queued)
	}
}

func TestOnlyAnExplicitRequestAcceptsLoss(t *testing.T) {
	type request = tiermsg.ManageTierRequest
	for name, change := range map[string]func(*partitionState, *request){
		"accepted":        func(*partitionState, *request) {},
		"without flag":    func(_ *partitionState, r *request) { r.DeleteUnknown = false },
		"all topics":      func(_ *partitionState, r *request) { r.AllTopics = true },
		"not compacted":   func(p *partitionState, _ *request) { p.rep.Compaction = stream.Compaction{} },
		"tiered":          func(p *partitionState, _ *request) { p.rep.Pointer.Tiered = true },
		"not reported":    func(p *partitionState, _ *request) { p.rep.Pointer.Damaged = 0 },
		"intact log":      func(p *partitionState, _ *request) { p.rep.Lost = nil },
		"another replica": func(p *partitionState, _ *request) { addReplica(p) },
	} {
		h, p := corruptLeader(t, contract.OffsetRange{From: 1, To: 2})
		p.rep.Pointer, p.rep.Compaction.On = tier.Pointer{End: 3, Damaged: 1}, true
		req := request{Action: tiermsg.Verify, Options: tiermsg.Options{DeleteUnknown: true}}
		change(p, &req)
		h.managePartition(p, &req)
		if got := h.auditJob(p).Accepted; len(got) > 0 != (name == "accepted") {
			t.Errorf("%s: the audit accepts the loss of %v", name, got)
		}
	}
}

func TestEachActionGivesUpOnlyItsOwnData(t *testing.T) {
	for action := tiermsg.Status; action <= tiermsg.AcceptCorruption+1; action++ {
		h, p := corruptLeader(t, contract.OffsetRange{From: 1, To: 2})
		p.rep.Pointer, p.rep.Compaction.On = tier.Pointer{End: 3, Damaged: 1}, true
		h.managePartition(p, &tiermsg.ManageTierRequest{Action: action})
		deletes, accepts := p.lead.deleteUnknown, len(p.lead.acceptedLoss) > 0
		if deletes != (action == tiermsg.DeleteKept) || accepts != (action == tiermsg.AcceptCorruption) {
			t.Errorf("action %d: deletes kept objects: %t; accepts corruption: %t", action, deletes, accepts)
		}
	}
}

// A manifest without objects stops reporting damage once the corrupt offsets have been deleted.
func TestDeletedDamageExpiresWithoutObjects(t *testing.T) {
	for start, want := range map[record.Offset]bool{0: false, 3: true} {
		h, p := corruptLeader(t, contract.OffsetRange{From: 0, To: 3})
		p.rep.Start, p.rep.Pointer = start, tier.Pointer{End: 3, Damaged: 3}
		if got := h.expireJob(p) != nil; got != want {
			t.Errorf("the log starts at %d: the leader writes a new manifest: %t", start, got)
		}
	}
}
