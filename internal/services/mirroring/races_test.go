package mirroring

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// runProcedure runs a procedure to its end, and takes the result of each call from respond.
func runProcedure(procedure func(*Session) error, respond func(Call) (kmsg.Response, error)) error {
	task := NewTask(Options{}, procedure)
	defer task.Close()
	for calls := task.Step(Now{}, nil); len(calls) > 0; {
		var results []Result
		for _, c := range calls {
			resp, err := respond(c)
			results = append(results, Result{c.ID, resp, err})
		}
		calls = task.Step(Now{}, results)
	}
	_, err := task.Done()
	return err
}

func TestRoundCommitsOnlyWhatTheSourceStillConfirms(t *testing.T) {
	type o = committedOffset
	for _, c := range []struct {
		name                  string
		wanted, local, source o
		commits               bool
	}{
		{"the group has advanced", o{offset: 5}, o{offset: 3}, o{offset: 9}, true},
		{"the group was reset", o{offset: 1}, o{offset: 3}, o{offset: 1}, true},
		{"a promotion has copied a higher offset", o{offset: 3}, o{offset: 9}, o{offset: 9}, false},
		{"a promotion has copied a reset", o{offset: 9}, o{offset: 3}, o{offset: 3}, false},
		{"the metadata has changed", o{metadata: "b"}, o{metadata: "a"}, o{metadata: "b"}, true},
		{"the metadata has changed twice", o{metadata: "b"}, o{metadata: "a"}, o{metadata: "c"}, false},
	} {
		committed := false
		err := runProcedure(func(s *Session) error {
			confirmed, err := s.confirmChanges(&offsetCopy{}, groupOffsets{"g": {{"t", 0}: c.wanted}},
				groupOffsets{"g": {{"t", 0}: c.local}})
			committed = len(confirmed) > 0
			return err
		}, func(call Call) (kmsg.Response, error) {
			stored := [...]o{Local: c.local, Source: c.source}[call.Side]
			return &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{{Topic: "t",
				Partitions: []kmsg.OffsetFetchResponseTopicPartition{
					{Offset: int64(stored.offset), Metadata: &stored.metadata}}}}}, nil
		})
		abandoned := !c.commits && c.wanted.offset > c.local.offset
		if (err != nil) != abandoned || committed != c.commits {
			t.Errorf("%s: committed is %t, error %v", c.name, committed, err)
		}
	}
}

func TestEndOffsetsNeedACurrentLeader(t *testing.T) {
	for _, c := range []struct {
		name    string
		code    errcode.Code // of the follower's response
		err     error
		current bool
	}{
		{"the follower responds", errcode.None, nil, true},
		{"the follower does not serve offsets", errcode.NotLeaderOrFollower, nil, true},
		{"the follower has a later epoch", errcode.FencedLeaderEpoch, nil, false},
		{"the follower is unreachable", errcode.None, proto.ErrUnreachable, false},
	} {
		source := &cluster{side: Source, brokers: []int32{1, 2}, topics: map[string]*clusterTopic{
			"t": {leaders: []leader{{broker: 1}}, holders: [][]int32{{1, 2}}}}}
		err := runProcedure(func(s *Session) error { return s.currentEnds(source, partitionsOf("t", 1)).err },
			func(call Call) (kmsg.Response, error) {
				var p kmsg.ListOffsetsResponseTopicPartition
				if call.Request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Partition > 0 {
					return &kmsg.ListOffsetsResponse{}, nil
				}
				if call.Target == proto.Broker(2) {
					if p.ErrorCode = int16(c.code); c.err != nil {
						return nil, c.err
					}
				}
				return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "t",
					Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}}, nil
			})
		if (err == nil) != c.current || err != nil && !isTemporary(err) {
			t.Errorf("%s: got the error %v", c.name, err)
		}
	}
}

func TestEndOffsetsNeedAllPartitions(t *testing.T) {
	for _, c := range []struct {
		name       string
		code       errcode.Code // of the second broker's response for partition 1
		partitions int          // in its metadata
		current    bool
	}{
		{"the broker does not know the partition", errcode.UnknownTopicOrPartition, 1, true},
		{"the broker leads the partition", errcode.None, 2, false},
		{"another broker leads the partition", errcode.NotLeaderOrFollower, 2, false},
		{"the broker has another error for unknown partitions", errcode.NotLeaderOrFollower, 1, true},
	} {
		source := &cluster{side: Source, brokers: []int32{1, 2}, topics: map[string]*clusterTopic{
			"t": {leaders: []leader{{broker: 1}}, holders: [][]int32{{1}}}}}
		err := runProcedure(func(s *Session) error { return s.currentEnds(source, partitionsOf("t", 1)).err },
			func(call Call) (kmsg.Response, error) {
				req, ok := call.Request.(*kmsg.ListOffsetsRequest)
				if !ok {
					return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("t"),
						Partitions: make([]kmsg.MetadataResponseTopicPartition, c.partitions)}}}, nil
				}
				p := kmsg.ListOffsetsResponseTopicPartition{Partition: req.Topics[0].Partitions[0].Partition}
				if call.Target == proto.Broker(2) {
					p.ErrorCode = int16(c.code)
				} else if p.Partition > 0 {
					p.ErrorCode = int16(errcode.UnknownTopicOrPartition)
				}
				return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "t",
					Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}}, nil
			})
		if (err == nil) != c.current || err != nil && !isTemporary(err) {
			t.Errorf("%s: got the error %v", c.name, err)
		}
	}
}

// oneBroker responds as a cluster with one broker and the mirror "dr" of generation 7. Each DescribeMirrors response
// has the next of the metadata offsets. The AlterMirror requests are appended to altered.
func oneBroker(offsets []record.Offset, altered *[]*mirror.AlterRequest) func(Call) (kmsg.Response, error) {
	return func(call Call) (kmsg.Response, error) {
		switch req := call.Request.(type) {
		case *mirror.AlterRequest:
			*altered = append(*altered, req)
			return &mirror.AlterResponse{}, nil
		case *mirror.DescribeRequest:
			resp := &mirror.DescribeResponse{Offset: offsets[0],
				Mirrors: []mirror.Description{{Mirror: mirror.Mirror{Name: "dr", Generation: 7}}}}
			offsets = offsets[1:]
			return resp, nil
		}
		return &kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1}}}, nil
	}
}

func TestViewsNeverGoBackInTime(t *testing.T) {
	offsets, outdated := []record.Offset{10, 10, 9, 12, 11, 12}, []bool{false, false, true, false, true, false}
	_ = runProcedure(func(s *Session) error {
		for i, want := range outdated {
			if _, err := s.describe("dr"); (err != nil) != want || err != nil && !isTemporary(err) {
				t.Errorf("after the metadata offsets %v, got the error %v", offsets[:i+1], err)
			}
		}
		return nil
	}, oneBroker(offsets, nil))
}

func TestAlterFailsIfTheClusterIgnoresWrites(t *testing.T) {
	for _, dryRun := range []bool{false, true} {
		task := NewTask(Options{}, func(s *Session) error {
			return Alter(s, &Status{Name: "dr"}, mirror.Spec{Writes: []string{"g=t"}}, 1, dryRun)
		})
		const steps = 100
		respond := oneBroker(make([]record.Offset, steps), new([]*mirror.AlterRequest))
		var results []Result
		for i := range int64(steps) {
			calls := task.Step(Now{Mono: i * second}, results)
			results = nil
			for _, c := range calls {
				resp, err := respond(c)
				results = append(results, Result{c.ID, resp, err})
			}
		}
		if done, err := task.Done(); !done || (err == nil) != dryRun {
			t.Errorf("dry run %t: done %t, error %v", dryRun, done, err)
		}
		task.Close()
	}
}

func TestChangesNameTheMirrorsGeneration(t *testing.T) {
	var altered []*mirror.AlterRequest
	err := runProcedure(func(s *Session) error {
		v, err := s.describe("dr")
		if err != nil {
			return err
		}
		return errors.Join(Alter(s, v.status(), v.Spec, 1, false), Change(s, "dr", mirror.Pause, false),
			Change(s, "dr", mirror.Resume, false), Change(s, "dr", mirror.Delete, false))
	}, oneBroker(make([]record.Offset, 4), &altered))
	if err != nil || len(altered) != 5 { // Alter also sends a dry run.
		t.Fatalf("got %d requests and the error %v", len(altered), err)
	}
	for _, req := range altered {
		if req.Generation != 7 {
			t.Errorf("%v names the generation %d", req.Action, req.Generation)
		}
	}
}

func TestOffsetsOfTruncatedRecordsAreLowered(t *testing.T) {
	v := &mirrorView{}
	v.Topics = []mirror.TopicDescription{{Name: "t",
		Topic: mirror.Topic{Partitions: []mirror.Partition{{Cuts: []mirror.Cut{{Offset: 20, Epoch: 3}}}}}}}
	wanted := groupOffsets{"g": {{"t", 0}: {offset: 11, epoch: record.NoEpoch}}}
	for _, c := range []struct {
		name    string
		local   committedOffset
		lowered bool
	}{
		{"a truncated record", committedOffset{offset: 21, epoch: 2}, true},
		{"the last record that was kept", committedOffset{offset: 20, epoch: 2}, false},
		{"a record that was copied after the rejoin", committedOffset{offset: 21, epoch: 3}, false},
		{"an offset beyond the log", committedOffset{offset: 51, epoch: 3}, true},
	} {
		for name, mode := range map[string]copyMode{"round": periodicCopy, "promotion": finalCopy} {
			x := offsetCopy{view: v, ends: map[partition]record.Offset{{"t", 0}: 50}, wanted: wanted, mode: mode}
			committed := len(x.plan(groupOffsets{"g": {{"t", 0}: c.local}}).changes) > 0
			// Only a promotion knows the final log end. During a round, a consumer may have read further.
			if want := c.lowered && (name == "promotion" || c.local.offset <= 50); committed != want {
				t.Errorf("%s, %s: committed is %t", name, c.name, committed)
			}
		}
	}
}

func TestTargetsBelongToTheCopiedTopic(t *testing.T) {
	for _, c := range []struct {
		name    string
		ids     [2]byte // the topic's ID on each leader after ListOffsets; 0 if the topic is deleted
		current bool
	}{
		{"the topic is unchanged", [2]byte{1, 1}, true},
		{"the topic was recreated", [2]byte{2, 2}, false},
		{"only the first leader has the new topic", [2]byte{2, 1}, false},
		{"only the leader of a shorter log has the new topic", [2]byte{1, 2}, false},
		{"the topic was deleted again", [2]byte{0, 0}, false},
	} {
		source := &cluster{side: Source, topics: map[string]*clusterTopic{
			"t": {id: record.UUID{1}, leaders: []leader{{broker: 0}, {broker: 1}}, holders: [][]int32{{0}, {1}}}}}
		v := &mirrorView{logs: map[partition]mirror.Log{{"t", 1}: {HighWatermark: 5}}}
		v.Topics = []mirror.TopicDescription{{Name: "t", Topic: mirror.Topic{State: mirror.Copying},
			Epochs: make([]record.Epoch, 2)}}
		err := runProcedure(func(s *Session) error {
			_, err := s.readTargets(v, source, v.copyingPartitions())
			return err
		}, func(call Call) (kmsg.Response, error) {
			broker := int32(0)
			if call.Target == proto.Broker(1) {
				broker = 1
			}
			if _, ok := call.Request.(*kmsg.ListOffsetsRequest); ok {
				return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "t",
					Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Partition: broker}}}}}, nil
			}
			topic := kmsg.MetadataResponseTopic{Topic: new("t"), TopicID: record.UUID{c.ids[broker]},
				Partitions: make([]kmsg.MetadataResponseTopicPartition, 2)}
			if c.ids[broker] == 0 {
				topic.ErrorCode = int16(errcode.UnknownTopicOrPartition)
			}
			return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}, nil
		})
		if (err == nil) != c.current || err != nil && !isTemporary(err) {
			t.Errorf("%s: got the error %v", c.name, err)
		}
	}
}
