package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

func TestConsumerRetriesCorruptOffsetsOnAnotherReplica(t *testing.T) {
	n, rep := newNode(t)
	rep.Lost = []contract.OffsetRange{{From: 0, To: 1}}
	for _, x := range []struct {
		isr  []record.NodeID
		want errcode.Code
	}{{[]record.NodeID{n.Self, 2}, errcode.KafkaStorageError}, {[]record.NodeID{n.Self}, errcode.CorruptMessage}} {
		n.assign(rep, n.Self, x.isr...)
		if got := n.fetch(rep, record.NoNode, "", 0).Err; got != x.want {
			t.Errorf("with the ISR %v, a consumer gets %v, want %v", x.isr, got, x.want)
		}
	}
}

func TestFetchOfRecentBatchesEndsBeforeACorruptOne(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, n.Self, n.Self)
	const size = 100
	first := rep.Ends.Log
	for i := range record.Offset(3) {
		rep.Ring.Push(&record.Batch{BaseOffset: first + i, Size: size}, 0, 0)
	}
	rep.Ends.Log, rep.Ends.Written, rep.Ends.Durable = first+3, first+3, first+3
	rep.Lost = []contract.OffsetRange{{From: first + 1, To: first + 2}}
	if got := n.fetch(rep, 2, "", first); len(got.Extents) != 1 || got.Extents[0].Len != size {
		t.Errorf("got %+v, want one batch", got)
	}
}

// The host may have verified a range before a scrub found it corrupt.
func TestFetchOfACorruptLogReliesOnNoReadAhead(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, n.Self, n.Self)
	for _, lost := range [][]contract.OffsetRange{nil, {{From: 1, To: 2}}} {
		rep.Lost = lost
		n.fetch(rep, 2, "", 0)
		if jobs := n.Effects.Jobs; len(jobs) != 1 || jobs[0].Locate[0].MayReadAhead != (lost == nil) {
			t.Errorf("with the lost ranges %v, the fetch starts the jobs %+v", lost, jobs)
		}
	}
}

func TestOnlyFollowersFetchAnUndecidedTransaction(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, n.Self, n.Self)
	rep.Lost = []contract.OffsetRange{{From: 0, To: 1, LostMarker: 1}, {From: 1, To: 2}}
	if got := n.fetch(rep, record.NoNode, "", 0).Err; got != errcode.CorruptMessage {
		t.Errorf("a consumer gets %v, want CORRUPT_MESSAGE", got)
	}
	n.fetch(rep, 2, "", 0)
	if jobs := n.Effects.Jobs; len(jobs) != 1 || jobs[0].Locate[0].Limit != 1 {
		t.Errorf("the fetch of a follower starts the jobs %+v, want a read up to offset 1", jobs)
	}
}

// The replica that repairs itself may have the only copy of the marker.
func TestRepairFetchesAnUndecidedTransaction(t *testing.T) {
	for isolation, want := range map[api.Isolation]errcode.Code{api.ReadUncommitted: errcode.None,
		api.ReadCommitted: errcode.CorruptMessage} {
		n, rep := newNode(t)
		n.assign(rep, n.Self, n.Self)
		rep.Lost = []contract.OffsetRange{{From: 0, To: 1, LostMarker: 1}, {From: 1, To: 2}}
		req := &api.FetchRequest{ReplicaID: record.NoNode, Repairs: true, Isolation: isolation}
		p := &api.FetchPartition{Topic: rep.Topic, Partition: rep.ID.Partition, CurrentEpoch: record.NoEpoch,
			LastFetchedEpoch: record.NoEpoch}
		if _, got := n.leader.fetchable(req, p); got != want {
			t.Errorf("with isolation level %d, the repair gets %v, want %v", isolation, got, want)
		}
	}
}
