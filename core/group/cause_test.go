package group

import (
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/group/progress"
)

// describeProgress sends DescribeGroups and decodes the rebalance progress in the response.
func (b *broker) describeProgress(group string) *progress.Progress {
	b.t.Helper()
	req := &kmsg.DescribeGroupsRequest{Version: 6, Groups: []string{group}}
	if ask[*kmsg.DescribeGroupsResponse](b, req).Groups[0].UnknownTags.Len() > 0 {
		b.t.Error("the response has a tagged field that the client did not request")
	}
	req.UnknownTags.Set(progress.Tag, nil)
	r := ask[*kmsg.DescribeGroupsResponse](b, req)
	var p *progress.Progress
	r.Groups[0].UnknownTags.Each(func(tag uint32, value []byte) {
		got, err := progress.Parse(value)
		if tag != progress.Tag || err != nil {
			b.t.Fatalf("tag %d: %v", tag, err)
		}
		p = &got
	})
	return p
}

// TestRebalanceCauses triggers a rebalance in each possible way, and checks the reported member, time and reason.
func TestRebalanceCauses(t *testing.T) {
	reason := "the consumer is being closed"
	for _, c := range []struct {
		kind   progress.Kind
		by     int // the index of the member that causes it; -1 for none, 3 for a new member
		reason string
		begin  func(b *broker, ids []string)
	}{
		{progress.Joined, 3, reason, func(b *broker, _ []string) {
			b.send(with(join("g", ""), func(q *joinRequest) { q.Version, q.Reason = 3, &reason }))
		}},
		{progress.Left, 1, reason, func(b *broker, ids []string) {
			b.send(with(leave("g", ids[1]), func(q *kmsg.LeaveGroupRequest) { q.Members[0].Reason = &reason }))
		}},
		{progress.Removed, 2, reason, func(b *broker, _ []string) {
			instance := "s"
			b.send(&kmsg.LeaveGroupRequest{Version: 5, Group: "g", Members: []kmsg.LeaveGroupRequestMember{
				{InstanceID: &instance, Reason: &reason}}})
		}},
		{progress.SessionExpired, 1, "", func(b *broker, ids []string) {
			for range 3 {
				b.advance(4_000)
				b.send(heartbeat("g", ids[0], 1))
				b.send(with(heartbeat("g", ids[2], 1), func(q *kmsg.HeartbeatRequest) { q.InstanceID = nullable("s") }))
			}
		}},
		{progress.SubscriptionChanged, 1, reason, func(b *broker, ids []string) {
			b.send(with(join("g", ids[1]), func(q *joinRequest) {
				q.Protocols[0].Metadata, q.Reason = subscription("alpha", "beta"), &reason
			}))
		}},
		{progress.LeaderRejoined, 0, reason, func(b *broker, ids []string) {
			b.send(with(join("g", ids[0]), func(q *joinRequest) { q.Reason = &reason }))
		}},
		{progress.Loaded, -1, "", func(b *broker, _ []string) { b.failover() }},
		{progress.TooMany, -1, "", func(b *broker, _ []string) {
			b.config.MaxSize = 2
			b.failover()
		}},
	} {
		t.Run(c.kind.String(), func(t *testing.T) {
			b := newBroker(t, Defaults())
			ids := b.stableGroupOfThree("g")
			b.advance(1_000)
			before := b.in.Wall
			c.begin(b, ids)
			p := b.describeProgress("g")
			if p.Cause.Kind != c.kind || p.Cause.Reason != c.reason || p.Cause.At < int64(before) || p.Cause.At > int64(b.in.Wall) {
				t.Fatalf("the cause is %v %+v, want %v", p.Cause.Kind, p.Cause, c.kind)
			}
			who := p.Cause.By
			switch {
			case c.by < 0:
				if who != (progress.Client{}) {
					t.Fatalf("want no member, got %+v", who)
				}
			case c.by < 3 && who.Member != ids[c.by], who.ClientID != "client", who.Host != "/127.0.0.1",
				(c.by == 2) != (who.InstanceID == "s"):
				t.Fatalf("want member %d of %v, got %+v", c.by, ids, who)
			}
		})
	}
}

// stableGroupOfThree creates a stable group of three members. The last one is static, with the instance ID "s".
func (b *broker) stableGroupOfThree(group string) []string {
	b.t.Helper()
	ids := []string{b.newID(group), b.newID(group)}
	for _, id := range ids {
		b.send(join(group, id))
	}
	third := b.send(with(join(group, ""), static("s")))
	b.advance(6_000)
	ids = append(ids, responseTo[*kmsg.JoinGroupResponse](b, third).MemberID)
	for _, i := range []int{1, 0} {
		b.send(sync(group, ids[i], 1, ids...))
	}
	b.send(with(sync(group, ids[2], 1), func(q *kmsg.SyncGroupRequest) { q.InstanceID = nullable("s") }))
	b.wantState(group, Stable)
	return ids
}

// These causes can occur only while a rebalance is in progress.
func TestCausesDuringRebalance(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.joinedGroup("g", 2)
	b.send(sync("g", ids[0], 1, ids...))
	for range 8 {
		b.advance(7_500)
		b.send(heartbeat("g", ids[0], 1))
		b.send(heartbeat("g", ids[1], 1))
	}
	if p := b.describeProgress("g"); p.Cause.Kind != progress.SyncMissed || p.Cause.By.Member != ids[1] ||
		p.Rebalances != 2 {
		t.Errorf("the follower did not sync, got %+v", p)
	}

	b = newBroker(t, Defaults())
	ids = b.joinedGroup("g", 1)
	b.in.MaxBatch = 100
	b.send(sync("g", ids[0], 1, ids...))
	if p := b.describeProgress("g"); p.Cause.Kind != progress.TooLarge || p.Cause.By.Member != ids[0] {
		t.Errorf("the assignment did not fit, got %+v", p)
	}

	b = newBroker(t, Defaults())
	b.send(with(join("g", ""), static("s")))
	b.advance(6_000)
	b.wantState("g", CompletingRebalance)
	b.send(with(join("g", ""), static("s")))
	if p := b.describeProgress("g"); p.Cause.Kind != progress.InstanceRestarted || p.Cause.By.InstanceID != "s" {
		t.Errorf("a static member came again before its group was stable, got %+v", p)
	}
}

// TestRebalanceReportsAwaitedMembers checks the awaited members and their deadlines in each phase of a rebalance.
func TestRebalanceReportsAwaitedMembers(t *testing.T) {
	b := newBroker(t, Defaults())
	b.send(commit("simple", "", -1, "alpha", 0, 1))
	if p := b.describeProgress("simple"); p != nil {
		t.Errorf("a group without members has a history: %+v", p)
	}
	one := b.newID("g")
	b.send(join("g", one))
	in := func(ms int64) int64 { return int64(b.in.Wall) + ms }
	if p := b.describeProgress("g"); !p.Gathering || len(p.Awaited) != 0 || p.Until != in(60_000) || p.Since != in(0) {
		t.Fatalf("while the first members gather: %+v", p)
	}
	b.advance(6_000)
	who := func(id string) progress.Client {
		return progress.Client{Member: id, ClientID: "client", Host: "/127.0.0.1"}
	}
	want := func(when string, until int64, awaited ...progress.Wait) {
		t.Helper()
		if p := b.describeProgress("g"); p.Until != until || !reflect.DeepEqual(p.Awaited, awaited) || p.Gathering {
			t.Fatalf("%s: %+v, want until %d %+v", when, p, until, awaited)
		}
	}
	left := 60_000 - (b.in.Mono-b.shard.groups["g"].members.syncDeadline+60_000*millisecond)/millisecond
	want("the leader has to assign", in(left), progress.Wait{For: progress.Assign, Until: in(left - 50_000), Who: who(one)})
	b.send(sync("g", one, 1, one))
	want("it is stable", 0)
	two := b.newID("g")
	b.send(join("g", two))
	pending := b.newID("g")
	b.advance(2_000)
	waits := []progress.Wait{{For: progress.Join, Until: b.deadline("g", one), Who: who(one)}, {For: progress.Return, Until: in(8_000), Who: who(pending)}}
	if strings.Compare(one, pending) > 0 {
		waits[0], waits[1] = waits[1], waits[0]
	}
	want("two have not joined", in(58_000), waits...)
	b.send(leave("g", pending))
	b.send(join("g", one))
	b.send(sync("g", one, 2, one, two))
	want("one has not fetched its assignment", in(60_000),
		progress.Wait{For: progress.Fetch, Until: in(10_000), Who: who(two)})
	b.send(sync("g", two, 2))
	want("it is stable again", 0)
}

// deadline returns the wall-clock time at which a member's session expires.
func (b *broker) deadline(group, member string) int64 {
	return int64(b.in.Wall) + (b.shard.groups[group].members.byID[member].deadline-b.in.Mono)/millisecond
}

// A long reason is truncated at a character boundary.
func TestLongReasonIsTruncated(t *testing.T) {
	long := "x" + strings.Repeat("é", maxReason)
	if got := causedBy(progress.Left, progress.Client{}, &long).Reason; got != long[:maxReason-1] {
		t.Errorf("kept %d bytes that end in %q", len(got), got[len(got)-3:])
	}
}
