package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// A follower that is not in sync, and has records below its leader's log start, is told by the
// epoch of the record before that whether they agree. Where the leader does not know it, they are
// told to part: else the follower would lead with records of another history (seeds 1604 and 323051
// of cluster).
func TestAgreesBelowTheLeadersStart(t *testing.T) {
	for _, x := range []struct {
		name   string
		knows  bool         // the leader has deleted the record before itself
		epoch  record.Epoch // of the record before, in the follower's log
		member bool         // of the ISR
		agrees bool
	}{
		{"the same epoch", true, 1, false, true},
		{"another epoch", true, 0, false, false},
		{"another epoch in the ISR", true, 0, true, false},
		{"a leader that does not know", false, 0, false, false},
		{"a leader that does not know, the ISR", false, 0, true, true},
	} {
		c, rep := newNode(t)
		rep.Epochs = stream.NewEpochs([]stream.EpochStart{{Epoch: 0, Start: 0}, {Epoch: 1, Start: 1}})
		a := *rep.Assigned()
		a.LeaderEpoch, a.PartitionEpoch, a.Replicas, a.ISR = a.LeaderEpoch+5, a.PartitionEpoch+
			1, []record.NodeID{2, c.Self}, []record.NodeID{c.Self}
		if x.member {
			a.ISR = append(a.ISR, 2)
		}
		start := rep.Ends.Log
		if rep.DeleteBelow(start); !x.knows {
			rep.Epochs = stream.NewEpochs(nil) // as of a log that began here
		}
		rep.Assign(a, 0, &partition.Facts{})
		req := &api.FetchRequest{ReplicaID: 2}
		_, end, part := parting(req, rep, &api.FetchPartition{Offset: start, LogStart: 0,
			LastFetchedEpoch: x.epoch})
		if part == x.agrees || part && end >= start {
			t.Errorf("%s: they part: %t, at %d; the leader's log starts at %d, its epochs %v", x.name, part, end, start,
				rep.Epochs.Entries())
		}
		if _, _, part = parting(req, rep, &api.FetchPartition{Offset: start, LogStart: start,
			LastFetchedEpoch: x.epoch}); !x.knows && part {
			t.Errorf("%s: who begins there, too, is told to part", x.name)
		}
	}
}

// A leader that the controller has not answered for long calls no offset too high: another one may
// lead, and have it (seed 704306 of txn). Who was told so would begin anew.
func TestLeaderThatIsCutOff(t *testing.T) {
	c, rep := newNode(t)
	a := *rep.Assigned()
	a.Leader, a.LeaderEpoch, a.PartitionEpoch = c.Self, a.LeaderEpoch+1, a.PartitionEpoch+1
	rep.Assign(a, 0, &partition.Facts{})
	topic, _ := c.Committed.TopicByID(rep.ID.Topic)
	ask := func(offset record.Offset) errcode.Code {
		_, code := c.leader.fetchable(&api.FetchRequest{ReplicaID: record.NoNode},
			&api.FetchPartition{Topic: topic.Name, Partition: rep.ID.Partition, Offset: offset,
				CurrentEpoch: record.NoEpoch, LastFetchedEpoch: record.NoEpoch, LogStart: record.NoOffset})
		return code
	}
	end := rep.Ends.Log
	if code := ask(end + 1); code != errcode.OffsetOutOfRange {
		t.Errorf("behind the end: %v", code)
	}
	c.Now.Mono += contract.Instant(c.Config.Replication.SessionMs) * 1_000_000
	for _, x := range []struct {
		offset record.Offset
		want   errcode.Code
	}{{end + 1, errcode.NotLeaderOrFollower}, {end, errcode.None}, {-1, errcode.OffsetOutOfRange}} {
		if code := ask(x.offset); code != x.want {
			t.Errorf("cut off, offset %d of %d: %v", x.offset, end, code)
		}
	}
	// Of the first it may not know all; the second is final
	for _, code := range []errcode.Code{errcode.OutOfOrderSequenceNumber, errcode.InvalidProducerEpoch} {
		var result api.ProduceResult
		if c.leader.refuseProduce(rep, code, false,
			&result); (result.Err == code) != (code == errcode.InvalidProducerEpoch) {
			t.Errorf("cut off, a batch that is %v: %v", code, result.Err)
		}
	}
	if c.lifecycle.LeaderChanged(); c.metadata.Quorum.LeaderID() != c.Self || ask(end+1) != errcode.OffsetOutOfRange {
		t.Error("a broker that is the controller itself is cut off")
	}
}

// Who is out of range hears where the log starts, if he has told of his own start.
func TestOutOfRangeHearsTheStart(t *testing.T) {
	_, rep := newNode(t)
	rep.Start = rep.Ends.Log
	for theirs, want := range map[record.Offset]record.Offset{0: rep.Start,
		record.NoOffset: record.NoOffset} { // any order: each by itself
		var r api.FetchResult
		if fillFetch(&r, &api.FetchRequest{}, rep,
			&api.FetchPartition{LogStart: theirs, LastFetchedEpoch: record.NoEpoch},
			errcode.OffsetOutOfRange); r.LogStart != want {
			t.Errorf("who tells of a log start of %d is told %d; want %d", theirs, r.LogStart, want)
		}
	}
}
