package quorum

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Voter 1 starts as a follower of voter 2 in epoch 4. The behavior of voter 3 determines whom it fetches from.
func TestRestartedVoterAsksTheOthersBeforeItFetches(t *testing.T) {
	const fetchMs = 1000
	inEpoch := func(epoch, leader int32) *kmsg.FetchResponse {
		p := kmsg.NewFetchResponseTopicPartition()
		p.ErrorCode = int16(errcode.NotLeaderOrFollower)
		p.CurrentLeader.LeaderEpoch, p.CurrentLeader.LeaderID = epoch, leader
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{
			{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
	}
	for name, c := range map[string]struct {
		third func(*Quorum, Call, *Facts)
		want  record.NodeID
	}{
		"has not responded": {func(q *Quorum, _ Call, f *Facts) { q.Timeout(fetchMs*ms/2-1, f) }, record.NoNode},
		"never responds":    {func(q *Quorum, _ Call, f *Facts) { q.Timeout(q.Deadline(), f) }, 2},
		"is down":           {func(q *Quorum, c Call, f *Facts) { q.Answered(1, c, nil, f) }, 2},
		"agrees":            {func(q *Quorum, c Call, f *Facts) { q.Answered(1, c, inEpoch(4, 2), f) }, 2},
		"leads a later epoch": {func(q *Quorum, c Call, f *Facts) {
			q.Answered(1, c, inEpoch(5, 3), f)
			q.Stored(2, f.Version, f)
		}, 3},
	} {
		q := &Quorum{cfg: Config{Self: 1, Voters: []record.NodeID{1, 2, 3}, FetchMs: fetchMs}, epoch: 4, loaded: true,
			leader: 2, voted: record.NoNode, random: prng.FromNumber(1, 1)}
		q.Restore(0, nil)
		var first, then Facts
		q.becomeFollower(0, 4, 2, &first)
		q.Timeout(0, &first)
		if len(first.Calls) != 1 || first.Calls[0].To != 3 {
			t.Fatalf("voter 1 first sends %+v, want a request to voter 3", first.Calls)
		}
		c.third(q, first.Calls[0], &then)
		got := record.NoNode
		for _, call := range then.Calls {
			if _, ok := call.Body.(*kmsg.FetchRequest); ok {
				got = call.To
			}
		}
		if got != c.want {
			t.Errorf("voter 3 %s: voter 1 fetches from %d, want %d", name, got, c.want)
		}
	}
}
