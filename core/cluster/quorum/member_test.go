package quorum

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

func autoJoiningQuorum(t *testing.T, self record.NodeID, directory record.UUID) *testQuorum {
	cfg := configOf(self)
	cfg.AutoJoin, cfg.Directory = true, directory
	d := dynamicQuorum(t, cfg, 1, 2, 3)
	d.receiveFetchResponse()
	return d
}

// A removed voter does not rejoin before a restart (KAFKA-19850).
func TestAutoJoinHappensOnlyOnce(t *testing.T) {
	d := autoJoiningQuorum(t, 4, disk(4))
	call, requested := sent[*kmsg.AddRaftVoterRequest](d.after(1))
	if !requested || call.To != 2 || call.At.Host != "h2" {
		t.Fatalf("it asks: %t, %+v", requested, call)
	}
	d.do(func(f *Facts) { d.Answered(d.now, call, new(kmsg.AddRaftVoterResponse), f) })
	d.Take(7, votersOf(1, 2, 3, 4))
	d.receiveFetchResponse()
	d.Take(8, votersOf(1, 2, 3))
	for range 20 {
		d.receiveFetchResponse()
		if _, again := sent[*kmsg.AddRaftVoterRequest](d.after(100)); again {
			t.Fatal("it joins again")
		}
	}
}

// describeVoters responds to the node's DescribeQuorum request with each voter's last fetch time. It returns the voter
// that the node then tries to remove.
func (d *testQuorum) describeVoters(fetched ...int64) (removed Key, requested bool) {
	d.receiveFetchResponse()
	call, described := sent[*kmsg.DescribeQuorumRequest](d.after(150))
	if !described {
		d.t.Fatal("it does not ask for the voters")
	}
	var p kmsg.DescribeQuorumResponseTopicPartition
	for i, at := range fetched {
		p.CurrentVoters = append(p.CurrentVoters, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: int32(i + 1), ReplicaDirectoryID: disk(record.NodeID(i + 1)), LastFetchTimestamp: at})
	}
	resp := &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{
		Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}}
	call, requested = sent[*kmsg.RemoveRaftVoterRequest](d.do(func(f *Facts) { d.Answered(d.now, call, resp, f) }))
	if requested {
		req := call.Body.(*kmsg.RemoveRaftVoterRequest)
		removed = Key{record.NodeID(req.VoterID), req.VoterDirectoryID}
	}
	return removed, requested
}

// Of two machines with the same ID, the second waits until the first has not fetched for a minute.
func TestDuplicateNodeIDWaitsForSilentVoter(t *testing.T) {
	d := autoJoiningQuorum(t, 3, disk(9))
	for d.now < 3*duplicateVoterTimeoutMs*ms {
		if _, requested := d.describeVoters(d.now, d.now, d.now); requested {
			t.Fatal("the node removes a voter that is still fetching")
		}
	}
	for last := d.now; d.now < 5*duplicateVoterTimeoutMs*ms; {
		// A new leader has no fetch time for the voter.
		if removed, requested := d.describeVoters(d.now, d.now, -1); requested {
			if silent := (d.now - last) / ms; removed != key(3) || silent < duplicateVoterTimeoutMs {
				t.Errorf("after %d ms the node removes %v", silent, removed)
			}
			return
		}
	}
	t.Error("a silent voter stays")
}

func TestVoterLeavesOnlyIfQuorumStaysHealthy(t *testing.T) {
	d := autoJoiningQuorum(t, 1, disk(1))
	d.do(func(f *Facts) { d.Leave(d.now, f) })
	if _, requested := d.describeVoters(5000, 5000, 1000); requested {
		t.Error("the node leaves although one of the two other voters is silent")
	}
	if removed, _ := d.describeVoters(5000, 5000, 4900); removed != key(1) {
		t.Errorf("the node removes %v", removed)
	}
	if f := d.after(leaveTimeoutMs); !f.Left || f.Stays == "" {
		t.Errorf("without a response: finished: %t, reason %q", f.Left, f.Stays)
	}
}

func (d *testQuorum) grants(candidate record.NodeID, directory record.UUID) bool {
	req := dynamicQuorum(d.t, configOf(candidate), candidate, d.cfg.Self).voteRequest(d.cfg.Self, d.epoch+5,
		false).(*kmsg.VoteRequest)
	req.Topics[0].Partitions[0].VoterDirectoryID = directory
	resp := d.do(func(f *Facts) { d.Vote(d.now, 1, req, f) }).Replies[0].Body.(*kmsg.VoteResponse)
	return resp.ErrorCode == 0 && resp.Topics[0].Partitions[0].VoteGranted
}

func TestVoteGrantingRules(t *testing.T) {
	if !dynamicQuorum(t, configOf(4), 1, 2, 3).grants(7, disk(4)) {
		t.Error("denied a candidate whose log is ahead and contains both voters")
	}
	if dynamicQuorum(t, configOf(1), 1, 2, 3).grants(2, disk(9)) {
		t.Error("granted a vote that was addressed to another directory")
	}
	if dynamicQuorum(t, configOf(1), 1).grants(2, record.UUID{}) {
		t.Error("granted a vote to a candidate of a separate static quorum")
	}
	joins := bootQuorum(t, configOf(3), emptyLog(), nil)
	if joins.do(func(f *Facts) { joins.Loaded(0, f) }); joins.grants(2, record.UUID{}) {
		t.Error("a node with an empty disk granted a vote to a static candidate")
	}
}

// A static voter with an empty disk neither votes nor leads before it has caught up, even if it is the only configured
// voter.
func TestReplacedDiskAbstains(t *testing.T) {
	cfg := configOf(1)
	cfg.Voters, cfg.Replaces = []record.NodeID{1}, true
	d := bootQuorum(t, cfg, emptyLog(), nil)
	if d.do(func(f *Facts) { d.Loaded(0, f) }); d.Role() == Leader {
		t.Error("it leads")
	}
	cfg.Voters = []record.NodeID{1, 2, 3}
	for _, caughtUp := range []bool{false, true} {
		d = bootQuorum(t, cfg, machine(t, 1, follows).Log, []byte(follows))
		d.do(func(f *Facts) { d.Loaded(0, f) })
		if caughtUp && !d.receiveFetchResponse().Replaced {
			t.Error("the replacement marker was not cleared")
		}
		if _, requestsVotes := sent[*kmsg.VoteRequest](d.after(1000)); requestsVotes != caughtUp ||
			d.grants(3, record.UUID{}) != caughtUp {
			t.Errorf("it has caught up: %t; it requests votes: %t", caughtUp, requestsVotes)
		}
	}
}

// The first node of a quorum that has since grown must not elect itself, although its configuration lists only itself.
func TestVoterSetInLogOverridesConfiguration(t *testing.T) {
	cfg := configOf(1)
	cfg.Voters, cfg.Founds = []record.NodeID{1}, CreateImmediately
	if d := dynamicQuorum(t, cfg, 1, 2, 3); d.Role() == Leader || d.Epoch() != 4 {
		t.Errorf("of three it is %v in epoch %d", d.Role(), d.Epoch())
	}
	if d := dynamicQuorum(t, cfg, 1); !d.Active() || d.Epoch() != 5 {
		t.Errorf("alone it is %v in epoch %d", d.Role(), d.Epoch())
	}
}

// A node queries the bootstrap servers before it creates a quorum. It announces its epoch only once that is durable, or
// it would mistake the epoch for another quorum's after a crash.
func TestQuorumCreationChecksBootstrapServers(t *testing.T) {
	for _, known := range []int32{0, 3} {
		cfg := configOf(1)
		cfg.Founds, cfg.Bootstrap = CreateIfNoneFound, []Address{{"h1", 9093}, {"h2", 9093}}
		d := bootQuorum(t, cfg, emptyLog(), nil)
		p := kmsg.NewFetchResponseTopicPartition()
		p.ErrorCode, p.CurrentLeader.LeaderEpoch = 6, known
		resp := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
		calls := d.do(func(f *Facts) { d.Loaded(0, f) }).Calls
		for d.now < 5000*ms && d.Role() != Leader {
			for _, call := range calls {
				d.Quorum.Answered(d.now, call, resp, new(Facts))
			}
			f := new(Facts)
			d.Stored(d.now, d.version, f)
			d.now += 50 * ms
			d.Timeout(d.now, f)
			calls = f.Calls
		}
		if leader, epoch := d.Hint(); (d.Role() == Leader) != (known == 0) || leader != record.NoNode || epoch != record.Epoch(known) {
			t.Errorf("another node knows of epoch %d: it is %v, and reports leader %d in epoch %d", known, d.Role(),
				leader, epoch)
		}
	}
}

// An observer abandons an unresponsive leader as soon as a voter would. A late response does not start a second fetch.
func TestObserverAbandonsUnresponsiveLeader(t *testing.T) {
	d := dynamicQuorum(t, configOf(4), 1, 2, 3)
	if call, requested := sent[*kmsg.FetchRequest](d.after(d.cfg.FetchMs)); !requested || call.To != 1 || d.Led() {
		t.Fatalf("it asks another voter: %t, %+v", requested, call)
	}
	d.do(func(f *Facts) { d.observe(d.now, 4, 2, Address{}, f) })
	if f := d.receiveFetchResponse(); !d.Led() || len(f.Calls) > 0 {
		t.Errorf("the late response counts: %t; it makes %d calls", d.Led(), len(f.Calls))
	}
}

func TestSilentVoterIsRemovedAlthoughItsFetchTimeJitters(t *testing.T) {
	d := autoJoiningQuorum(t, 3, disk(9))
	for i := int64(0); d.now < 2*duplicateVoterTimeoutMs*ms; i++ {
		if removed, requested := d.describeVoters(d.now, d.now, 5000+i%2); requested {
			if removed != key(3) || d.now < duplicateVoterTimeoutMs*ms {
				t.Errorf("removed %v after %d ms", removed, d.now/ms)
			}
			return
		}
	}
	t.Error("the silent voter stays")
}
