package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// KAFKA-20601: a static member takes its own place in a full group, whichever protocols it uses before and afterwards.
func TestStaticMemberRestartsInFullGroup(t *testing.T) {
	joins := map[string]func(b *broker, id, instance string) errcode.Code{
		"classic": func(b *broker, _, instance string) errcode.Code {
			token := b.send(with(join("g", ""), static(instance)))
			b.advance(1)
			r := responseTo[*kmsg.JoinGroupResponse](b, token)
			b.send(sync("g", r.MemberID, r.Generation))
			return errcode.Code(r.ErrorCode)
		},
		"consumer": func(b *broker, id, instance string) errcode.Code {
			c := newConsumer(b, "g", id, "alpha")
			c.instance = &instance
			r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, c.request())
			c.leave(epochStaticLeave)
			return errcode.Code(r.ErrorCode)
		},
	}
	for before, first := range joins { // any order: the cases are independent
		for after, second := range joins { // any order: the cases are independent
			config := Defaults()
			config.InitialDelayMs, config.MaxSize, config.ConsumerMaxSize = 0, 1, 1
			b := newBroker(t, config)
			if code := first(b, "old", "pod-0"); code != errcode.None {
				t.Fatalf("the first %s member got %v", before, code)
			}
			if code := second(b, "other", "pod-1"); code != groupMaxSizeReached {
				t.Errorf("a new %s member of a full %s group got %v", after, before, code)
			}
			if code := second(b, "new", "pod-0"); code != errcode.None {
				t.Errorf("a %s member that restarts with the %s protocol got %v", before, after, code)
			}
		}
	}
}

// A client keeps its member ID when it joins again after a lost response or after it was fenced.
func TestStaticMemberRejoinsWithItsOwnID(t *testing.T) {
	b := newBroker(t, Defaults())
	c := newConsumer(b, "g", "one", "alpha")
	c.instance = new("pod-0")
	settle(t, c)
	epoch := c.epoch
	c.reset()
	if c.sendHeartbeat(); c.epoch != epoch || len(c.owned) != 4 {
		t.Errorf("the member has epoch %d and the partitions %v, want epoch %d and all four", c.epoch, c.owned, epoch)
	}
}
