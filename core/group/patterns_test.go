package group

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// patternConsumer returns a consumer that has subscribed to a regular expression and received its assignment.
func patternConsumer(t *testing.T, b *broker, id, expression, assignor string, instance *string) *consumerClient {
	t.Helper()
	c := newConsumer(b, "g", id)
	c.pattern, c.assignor, c.instance = &expression, &assignor, instance
	c.read(t)
	return c
}

// read sends heartbeats until the member owns the partitions that its pattern matches.
func (c *consumerClient) read(t *testing.T) {
	t.Helper()
	settle(t, c)
	c.b.advance(1)
	settle(t, c)
}

func (c *consumerClient) wantAll(t *testing.T, topic string) {
	t.Helper()
	if len(c.owned) != 4 || c.owned[0].topic != topicID(topic) {
		t.Errorf("%s has %v, and not %s", c.id, c.owned, topic)
	}
	if want, got := c.b.shard.AppendStored(nil), c.b.load().AppendStored(nil); !bytes.Equal(want, got) {
		t.Errorf("a new coordinator has\n%s, this one\n%s", got, want)
	}
}

// When the only subscriber of a pattern switches to another, the topics of the old pattern are unassigned.
func TestUnusedPatternIsRemoved(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		t.Run(assignor, func(t *testing.T) {
			b := newBroker(t, Defaults())
			one := patternConsumer(t, b, "one", "alph.*", assignor, nil)
			one.wantAll(t, "alpha")
			other := "bet.*"
			one.pattern, one.joined = &other, false
			one.read(t)
			one.wantAll(t, "beta")
			if strings.Contains(string(b.shard.AppendStored(nil)), `pattern "alph.*"`) {
				t.Errorf("the unused pattern is still stored: %s", b.shard.AppendStored(nil))
			}
		})
	}
}

// A static member restarts with a different pattern, and then with the classic protocol.
func TestRestartedWithAnotherPattern(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		t.Run(assignor, func(t *testing.T) {
			b, instance := newBroker(t, Defaults()), "machine"
			patternConsumer(t, b, "one", "alph.*", assignor, &instance).leave(epochStaticLeave)
			two := patternConsumer(t, b, "two", "bet.*", assignor, &instance)
			two.wantAll(t, "beta")
			two.leave(epochStaticLeave)
			r := ask[*kmsg.JoinGroupResponse](b, with(join("g", ""), static(instance)))
			if r.ErrorCode != 0 || strings.Contains(string(b.shard.AppendStored(nil)), "pattern \"bet") {
				t.Errorf("with the classic protocol it got %v, and the stored state is %s", errcode.Code(r.ErrorCode),
					b.shard.AppendStored(nil))
			}
		})
	}
}

// Earlier releases could leave a pattern without subscribers in the log.
func TestOrphanedPatternIsRemovedAfterLoad(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		t.Run(assignor, func(t *testing.T) {
			b := newBroker(t, Defaults())
			one := patternConsumer(t, b, "one", "bet.*", assignor, nil)
			left := patternPair("g", &pattern{expression: "alph.*", topics: []string{"alpha"}})
			b.do(func() {
				b.out.Write(coordinator.Write{Scope: coordinator.ScopeOf("g"), Producer: coordinator.NoProducer,
					Pairs: []coordinator.Pair{left}})
			})
			b.failover()
			newConsumer(b, "g", "two", "beta").sendHeartbeat()
			one.read(t)
			b.advance(minPatternRefreshMs)
			if strings.Contains(string(b.shard.AppendStored(nil)), `pattern "alph.*"`) {
				t.Errorf("it is still there: %s", b.shard.AppendStored(nil))
			}
		})
	}
}

// A topic without subscribers is not assigned and does not affect the balance.
func TestTopicWithoutSubscribersIsNotAssigned(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		topics := []assignorTopic{{id: record.UUID{1}, partitions: 3},
			{id: record.UUID{2}, partitions: 3, subscribers: 1}}
		r := &assignorMember{id: "one", topics: []int{1}, previousTarget: []partitionID{{record.UUID{1}, 0}}}
		runAssignor(assignor, []*assignorMember{r, {id: "two"}}, topics)
		if len(r.newTarget) != 3 || r.newTarget[0].topic != topics[1].id {
			t.Errorf("%s gives %v", assignor, r.newTarget)
		}
	}
}

// setTopics replaces the cluster's topics.
func (b *broker) setTopics(t *testing.T, at record.Offset, names ...string) {
	img, err := topics(t, names...).Replay([]image.Record{&image.FeatureLevelRecord{Name: "any", Level: 1}},
		image.At{Offset: at, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	b.in.Image = img
}

// One topic is created and another is deleted, so the number of topics does not reveal the change.
func TestPatternMatchesTopicThatReplacesAnother(t *testing.T) {
	b := newBroker(t, Defaults())
	one := patternConsumer(t, b, "one", "al.*", "uniform", nil)
	b.advance(minPatternRefreshMs)
	b.setTopics(t, 9, "alpha", "altitude")
	b.do(func() { b.shard.TopicChanged(&b.in, record.UUID{}, "beta", b.out) })
	one.sendHeartbeat()
	b.advance(1) // the minimum refresh interval has already passed
	settle(t, one)
	if len(one.owned) != 8 {
		t.Errorf("it has %v", one.owned)
	}
}

// Patterns are refreshed periodically, so a newly authorized topic is matched even if no topic was created.
func TestPatternsAreRefreshedPeriodically(t *testing.T) {
	config := Defaults()
	config.RegexRefreshMs = 20_000
	b := newBroker(t, config)
	b.hiddenTopic = "beta"
	one := patternConsumer(t, b, "one", ".*", "uniform", nil)
	b.hiddenTopic = ""
	b.advance(19_000)
	settle(t, one)
	if len(one.owned) != 4 {
		t.Fatalf("it has %v", one.owned)
	}
	b.advance(1_000)
	settle(t, one)
	if len(one.owned) != 8 {
		t.Errorf("after the interval it has %v", one.owned)
	}
}

// Long lists of topics are accepted, but expressions that are too expensive to match are rejected.
func TestLongPatterns(t *testing.T) {
	var names []string
	for i := range 1000 {
		names = append(names, fmt.Sprintf("^team-%d\\.orders-.*", i))
	}
	for expression, want := range map[string]errcode.Code{
		strings.Join(names, "|"):                            errcode.None,
		strings.Repeat("x", maxStringBytes):                 errcode.None,
		"[a-z0-9._-]{1,249}":                                errcode.None,
		strings.Repeat("(.?){1000}", 100):                   invalidRegularExpression,
		strings.Repeat("(((.?){10}){10}){10}", 1000):        invalidRegularExpression,
		strings.Repeat("x", maxStringBytes+1):               errcode.InvalidRequest,
		strings.Repeat("(", 2000) + strings.Repeat(")", 20): invalidRegularExpression,
	} {
		b := newBroker(t, Defaults())
		c := newConsumer(b, "g", "one")
		c.pattern = &expression
		if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, c.request()); errcode.Code(r.ErrorCode) != want {
			t.Errorf("%.30s… of %d bytes: %v, want %v", expression, len(expression), errcode.Code(r.ErrorCode), want)
		}
	}
}

// If the broker configuration disables the consumer protocol, classic groups still work.
func TestConsumerProtocolDisabled(t *testing.T) {
	config := Defaults()
	config.ClassicOnly = true
	b := newBroker(t, config)
	if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, newConsumer(b, "g", "one",
		"alpha").request()); errcode.Code(r.ErrorCode) != errcode.UnsupportedVersion {
		t.Errorf("the joining member got %v", errcode.Code(r.ErrorCode))
	}
	r := ask[*kmsg.ConsumerGroupDescribeResponse](b, &kmsg.ConsumerGroupDescribeRequest{Version: 1,
		Groups: []string{"g"}})
	if len(r.Groups) != 1 || errcode.Code(r.Groups[0].ErrorCode) != errcode.UnsupportedVersion {
		t.Errorf("the description is %+v", r.Groups)
	}
	b.stableGroup("g", 1)
}
