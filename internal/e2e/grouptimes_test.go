package e2e

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// timed has tests fail that take longer than is demanded. On a busy machine they only tell how long they took.
var timed = flag.Bool("timed", false, "times above what is demanded are failures: for a machine that does nothing else")

func wantWithin(t *testing.T, what string, took, limit time.Duration) {
	t.Helper()
	t.Logf("%s: %.1f ms, demanded are %v", what, float64(took.Microseconds())/1000, limit)
	if *timed && took > limit {
		t.Errorf("%s took %v, demanded are %v", what, took, limit)
	}
}

// joinAlone takes a member of a new group from its first JoinGroup to its assignment, and returns how long that took.
func joinAlone(t *testing.T, c *kgo.Client, group string) time.Duration {
	t.Helper()
	protocol, name := "consumer", "range"
	q := kmsg.NewPtrJoinGroupRequest()
	q.Group, q.ProtocolType, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = group, protocol, 10_000, 10_000
	q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: name, Metadata: (&kmsg.ConsumerMemberMetadata{Topics: []string{"t"}}).AppendTo(nil)}}
	begun := time.Now()
	r, err := q.RequestWith(t.Context(), c)
	if err != nil || kerr.ErrorForCode(r.ErrorCode) != kerr.MemberIDRequired {
		t.Fatal(err, r)
	}
	q.MemberID = r.MemberID
	if r, err = q.RequestWith(t.Context(), c); err != nil || r.ErrorCode != 0 || len(r.Members) != 1 {
		t.Fatal(err, r)
	}
	s := kmsg.NewPtrSyncGroupRequest()
	s.Group, s.Generation, s.MemberID, s.ProtocolType, s.Protocol = group, r.Generation, r.MemberID, &protocol, &name
	s.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: r.MemberID, MemberAssignment: []byte("all")}}
	assigned, err := s.RequestWith(t.Context(), c)
	if err != nil || assigned.ErrorCode != 0 || string(assigned.MemberAssignment) != "all" {
		t.Fatal(err, assigned)
	}
	return time.Since(begun)
}

// TestLoneMember joins alone: at once where a node runs without a configuration file, and after Kafka's three seconds where it is told so.
func TestLoneMember(t *testing.T) {
	for _, c := range []struct {
		delay string
		set   []string
		least time.Duration
		limit time.Duration
	}{
		{"the embedded one", nil, 0, 50 * time.Millisecond},
		{"3000", []string{"group.initial.rebalance.delay.ms=3000"}, 3 * time.Second, 3200 * time.Millisecond},
	} {
		t.Run(c.delay, func(t *testing.T) {
			t.Parallel()
			k := client(t, start(t, c.set...))
			createTopic(t, k, "t", 1)
			coordinatorOf(t, k, "first") // makes __consumer_offsets
			t.Logf("the first member of all, while the folders of __consumer_offsets are made: %v", joinAlone(t, k, "first"))
			slowest := time.Duration(0)
			for i := range 5 {
				took := joinAlone(t, k, fmt.Sprint("group-", i))
				if slowest = max(slowest, took); took < c.least {
					t.Errorf("a group began after %v", took)
				}
			}
			wantWithin(t, "the slowest of five lone members, from its first JoinGroup to its assignment", slowest, c.limit)
		})
	}
}
