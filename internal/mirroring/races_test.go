package mirroring

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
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
			_, err := s.copyOffsets(offsetCopy{wanted: groupOffsets{"g": {{"t", 0}: c.wanted}}, confirm: true,
				rewinds: func(string, partition, committedOffset) bool { return true }})
			return err
		}, func(call Call) (kmsg.Response, error) {
			if _, commits := call.Request.(*kmsg.OffsetCommitRequest); commits {
				committed = true
				return &kmsg.OffsetCommitResponse{}, nil
			}
			stored := [...]o{Local: c.local, Source: c.source}[call.Side]
			return &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{{Topic: "t",
				Partitions: []kmsg.OffsetFetchResponseTopicPartition{
					{Offset: int64(stored.offset), Metadata: &stored.metadata}}}}}, nil
		})
		if err != nil || committed != c.commits {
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
