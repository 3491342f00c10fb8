package core

import (
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

func TestCompactionReportsLostRange(t *testing.T) {
	n, _, rep, _, jobs := compactedNode(t)
	n.command(strings.Fields("timeout after-ms=15000"))
	n.step(contract.Event{Kind: contract.EvCompacted, Job: (*jobs)[0].ID, Compacted: &contract.Compacted{
		Err: errcode.CorruptMessage, File: record.NoOffset, Lost: &contract.OffsetRange{From: 0, To: 3}}})
	if !rep.IsLost(0) || rep.Uncleanable {
		t.Errorf("lost ranges %v, uncleanable %t; want a repair, after which compaction continues", rep.Lost,
			rep.Uncleanable)
	}
}

// The coordinator must not serve a part of its state, because another replica may have all of it.
func TestCoordinatorLoadReportsLostRange(t *testing.T) {
	x := newTxnProducer(t)
	x.addPartition()
	x.lostInLoads = &contract.OffsetRange{From: 0, To: 1}
	rep := x.core.shards.Shards(config.TransactionCoordinator)[0].Rep
	p := x.core.replica.CommittedPartition(rep)
	for _, leader := range []record.NodeID{2, x.core.Self} {
		p.Leader, p.LeaderEpoch, p.PartitionEpoch = leader, p.LeaderEpoch+1, p.PartitionEpoch+1
		x.core.replica.QueueChanges(rep.ID)
		x.command([]string{"timeout"})
	}
	if serves := x.core.shards.Shards(config.TransactionCoordinator)[0].Serves; serves || !rep.IsLost(0) {
		t.Errorf("the coordinator serves: %t; lost ranges %v", serves, rep.Lost)
	}
}

func TestFetchOfOlderTailIsVerified(t *testing.T) {
	n, _, _, _, jobs := compactedNode(t)
	n.command(strings.Fields("fetch topic=a offset=0"))
	if len(*jobs) != 0 {
		t.Fatalf("a fetch of batches that were just appended starts the jobs %+v", *jobs)
	}
	n.command(strings.Fields("timeout after-ms=1000"))
	n.command(strings.Fields("produce topic=a n=3"))
	n.command(strings.Fields("fetch topic=a offset=6"))
	if len(*jobs) != 0 {
		t.Fatalf("a fetch of a new batch after a pause starts the jobs %+v", *jobs)
	}
	n.command(strings.Fields("fetch topic=a offset=3"))
	if len(*jobs) != 1 || (*jobs)[0].Kind != contract.JobLocate {
		t.Errorf("a fetch of a batch from a second ago starts the jobs %+v, want one that verifies it", *jobs)
	}
}
