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

// enforceTimeLimits makes tests fail if they exceed their time limits. By default they only log the times, because the
// machine may be busy.
var enforceTimeLimits = flag.Bool("timed", false,
	"fail tests that exceed their time limits; use only on an idle machine")

func wantWithin(t *testing.T, what string, took, limit time.Duration) {
	t.Helper()
	t.Logf("%s: %.1f ms, limit %v", what, float64(took.Microseconds())/1000, limit)
	if *enforceTimeLimits && took > limit {
		t.Errorf("%s took %v, limit %v", what, took, limit)
	}
}

// timeSingleMemberJoin joins a new group as its only member, and returns the time from the first JoinGroup to the
// assignment.
func timeSingleMemberJoin(t *testing.T, c *kgo.Client, group string) time.Duration {
	t.Helper()
	protocol, name := "consumer", "range"
	q := kmsg.NewPtrJoinGroupRequest()
	q.Group, q.ProtocolType, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = group, protocol, 10_000, 10_000
	q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: name, Metadata: (&kmsg.ConsumerMemberMetadata{Topics: []string{"t"}}).AppendTo(nil)}}
	started := time.Now()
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
	return time.Since(started)
}

// TestLoneMember checks that a single member joins immediately on a node without a configuration file, and after three
// seconds with Kafka's initial rebalance delay.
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
			coordinatorOf(t, k, "first") // creates __consumer_offsets
			t.Logf("the very first member, while __consumer_offsets is being created: %v",
				timeSingleMemberJoin(t, k, "first"))
			slowest := time.Duration(0)
			for i := range 5 {
				took := timeSingleMemberJoin(t, k, fmt.Sprint("group-", i))
				if slowest = max(slowest, took); took < c.least {
					t.Errorf("a group formed after only %v", took)
				}
			}
			wantWithin(t, "the slowest of five lone members, from its first JoinGroup to its assignment", slowest, c.limit)
		})
	}
}
