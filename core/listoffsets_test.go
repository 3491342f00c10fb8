package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

// What ListOffsets asks for instead of a time.
const (
	latestOffset = -1
	maxTimestamp = -3
)

// After a start the high watermark may lag behind what was acknowledged. A time for which nothing
// is found below it may have a record above: no answer says that there is none. A record that is
// found below it is the first.
func TestListOffsetsByTimeBelowALaggingWatermark(t *testing.T) {
	for _, c := range []struct {
		version int16
		hw      string
		found   record.Offset
		want    errcode.Code
	}{
		{4, "0", record.NoOffset, errcode.LeaderNotAvailable}, {5, "0", record.NoOffset, errcode.OffsetNotAvailable},
		{7, "12", record.NoOffset, errcode.OffsetNotAvailable},
		{5, "12", 3, errcode.None}, {5, "20", record.NoOffset, errcode.None},
	} {
		n, ask := asking(t, "boot", "create topic=a", "boot streams=1", "hold data", "opened topic=a end=20 hw="+c.hw)
		end := ask(&kmsg.ListOffsetsRequest{Version: c.version, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: "a", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1,
				Timestamp: latestOffset}}}}}).(*kmsg.ListOffsetsResponse)
		var jobs []contract.Job
		var replies []contract.Reply
		n.watch = func(fx *contract.Effects) {
			jobs, replies = append(jobs, fx.Jobs...),
				append(replies, fx.Replies...)
		}
		req := kmsg.NewPtrListOffsetsRequest()
		req.Version = c.version
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "a", Partitions: []kmsg.ListOffsetsRequestTopicPartition{
			{CurrentLeaderEpoch: -1, Timestamp: 1000}}}}
		n.request(fields{}, api.ListOffsets, c.version, func(r *contract.Request) { r.Body = req })
		if reads := c.hw != "0"; reads != (len(jobs) == 1) { // what nobody can read is not looked at
			t.Fatalf("%+v: jobs %+v", c, jobs)
		}
		// The watermark catches up while the disk looks: that says nothing of what was looked at
		n.command([]string{"release", "data"})
		for _, job := range jobs {
			n.step(contract.Event{Kind: contract.EvLocated, Job: job.ID,
				Located: &contract.Located{Partitions: []contract.LocatedPartition{{Offset: c.found, Timestamp: -1,
					Epoch: -1}}}})
		}
		if len(replies) != 1 {
			t.Fatalf("%+v: replies %+v", c, replies)
		}
		parts := replies[0].Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions
		if p := parts[0]; errcode.Code(p.ErrorCode) != c.want || c.want == errcode.None && p.Offset != int64(c.found) {
			t.Errorf("%+v: %+v", c, p)
		}
		latest := errcode.None // of the lagging ones, the end is not known either
		if c.hw != "20" {
			latest = errcode.OffsetNotAvailable
			if c.version < 5 {
				latest = errcode.LeaderNotAvailable
			}
		}
		if p := end.Topics[0].Partitions[0]; errcode.Code(p.ErrorCode) != latest {
			t.Errorf("%+v: latest %+v", c, p)
		}
	}
}

// A partition that nobody has written to is not looked up on the disk: its folder may not be there
// yet.
func TestListOffsetsByTimeOfANewTopic(t *testing.T) {
	n, _ := asking(t, "boot", "create topic=a")
	var replies []contract.Reply
	n.watch = func(fx *contract.Effects) {
		if len(fx.Jobs) > 0 {
			t.Errorf("the disk is asked: %+v", fx.Jobs)
		}
		replies = append(replies, fx.Replies...)
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version = 7
	for _, at := range []int64{0, 1000, maxTimestamp} {
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "a",
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: at}}}}
		replies = nil
		n.request(fields{}, api.ListOffsets, req.Version, func(r *contract.Request) { r.Body = req })
		if len(replies) != 1 {
			t.Fatalf("time %d: replies %+v", at, replies)
		}
		if p := replies[0].Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]; p.ErrorCode != 0 ||
			p.Offset != -1 || p.Timestamp != -1 || p.LeaderEpoch != -1 {
			t.Errorf("time %d: %+v", at, p)
		}
	}
}

// What retention has deleted while the disk looked for a time is no answer, nor is where the log
// begins now: that may be older than was asked for.
func TestListOffsetsByTimeOfADeletedRecord(t *testing.T) {
	for found, want := range map[record.Offset]errcode.Code{7: errcode.NotLeaderOrFollower,
		8: errcode.None} { // any order: each by itself
		n, _ := asking(t, "boot", "create topic=a", "produce topic=a n=8", "deleterecords topic=a", "boot streams=1",
			"opened topic=a start=8 end=20 hw=20")
		var jobs []contract.Job
		var replies []contract.Reply
		n.watch = func(fx *contract.Effects) {
			jobs, replies = append(jobs, fx.Jobs...),
				append(replies, fx.Replies...)
		}
		req := kmsg.NewPtrListOffsetsRequest()
		req.Version = 7
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "a",
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: 1000}}}}
		n.request(fields{}, api.ListOffsets, req.Version, func(r *contract.Request) { r.Body = req })
		n.step(contract.Event{Kind: contract.EvLocated, Job: jobs[0].ID,
			Located: &contract.Located{Partitions: []contract.LocatedPartition{{Offset: found, Timestamp: 2000,
				Epoch: 0}}}})
		p := replies[0].Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		if errcode.Code(p.ErrorCode) != want || want == errcode.None && p.Offset != int64(found) {
			t.Errorf("found at %d: %+v", found, p)
		}
	}
}

// The end that a reader of what is committed hears of is where the first open transaction begins.
func TestLatestOfOpenTransactions(t *testing.T) {
	_, ask := asking(t, "boot transaction.partition.verification.enable=false", "create topic=a", "produce topic=a",
		"produce topic=a txn=t pid=7 n=2", "produce topic=a")
	for isolation, want := range map[int8]int64{0: 4, 1: 1} { // any order: each by itself
		req := kmsg.NewPtrListOffsetsRequest()
		req.Version, req.IsolationLevel = 7, isolation
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "a",
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1,
				Timestamp: latestOffset}}}}
		if p := ask(req).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]; p.ErrorCode != 0 || p.Offset != want {
			t.Errorf("isolation %d: %+v, want offset %d", isolation, p, want)
		}
	}
}

func TestListOffsetsRejectsARepeatedPartition(t *testing.T) {
	_, ask := asking(t, "boot", "create topic=a partitions=2")
	topic := kmsg.ListOffsetsRequestTopic{Topic: "a"}
	for _, partition := range []int32{0, 1, 0} {
		topic.Partitions = append(topic.Partitions,
			kmsg.ListOffsetsRequestTopicPartition{Partition: partition, CurrentLeaderEpoch: -1,
				Timestamp: latestOffset})
	}
	resp := ask(&kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{topic}})
	for _, p := range resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions {
		if rejected := errcode.Code(p.ErrorCode) == errcode.InvalidRequest; rejected != (p.Partition == 0) {
			t.Errorf("partition %d has the error %v", p.Partition, errcode.Code(p.ErrorCode))
		}
	}
}
