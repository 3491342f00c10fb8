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

// byPattern is a consumer that reads what an expression names, and has got it.
func byPattern(t *testing.T, b *broker, id, expression, assignor string, instance *string) *nextMember {
	t.Helper()
	c := newConsumer(b, "g", id)
	c.pattern, c.assignor, c.instance = &expression, &assignor, instance
	c.read(t)
	return c
}

// read has the member go on until it has what its pattern names.
func (c *nextMember) read(t *testing.T) {
	t.Helper()
	settle(t, c)
	c.b.pass(1)
	settle(t, c)
}

func (c *nextMember) wantAll(t *testing.T, topic string) {
	t.Helper()
	if len(c.has) != 4 || c.has[0].topic != topicID(topic) {
		t.Errorf("%s has %v, and not %s", c.id, c.has, topic)
	}
	if want, got := c.b.shard.AppendStored(nil), c.b.load().AppendStored(nil); !bytes.Equal(want, got) {
		t.Errorf("the next leader has\n%s, this one\n%s", got, want)
	}
}

// When the only subscriber of a pattern switches to another, the topics of the old pattern are unassigned.
func TestPatternThatNobodyHas(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		t.Run(assignor, func(t *testing.T) {
			b := newBroker(t, Defaults())
			one := byPattern(t, b, "one", "alph.*", assignor, nil)
			one.wantAll(t, "alpha")
			other := "bet.*"
			one.pattern, one.joined = &other, false
			one.read(t)
			one.wantAll(t, "beta")
			if strings.Contains(string(b.shard.AppendStored(nil)), `pattern "alph.*"`) {
				t.Errorf("stored is still the pattern that nobody has: %s", b.shard.AppendStored(nil))
			}
		})
	}
}

// TestRestartedWithAnotherPattern has a static member come back with another pattern, and with the
// classic protocol.
func TestRestartedWithAnotherPattern(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		t.Run(assignor, func(t *testing.T) {
			b, instance := newBroker(t, Defaults()), "machine"
			byPattern(t, b, "one", "alph.*", assignor, &instance).leave(epochStaticLeave)
			two := byPattern(t, b, "two", "bet.*", assignor, &instance)
			two.wantAll(t, "beta")
			two.leave(epochStaticLeave)
			r := ask[*kmsg.JoinGroupResponse](b, with(join("g", ""), static(instance)))
			if r.ErrorCode != 0 || strings.Contains(string(b.shard.AppendStored(nil)), "pattern \"bet") {
				t.Errorf("with the classic protocol it hears %v, and stored is %s", errcode.Code(r.ErrorCode),
					b.shard.AppendStored(nil))
			}
		})
	}
}

// TestPatternLeftBehind loads a pattern without members, as earlier releases left it in the log.
func TestPatternLeftBehind(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		t.Run(assignor, func(t *testing.T) {
			b := newBroker(t, Defaults())
			one := byPattern(t, b, "one", "bet.*", assignor, nil)
			left := patternPair("g", &pattern{expression: "alph.*", topics: []string{"alpha"}})
			b.do(func() {
				b.out.Write(coordinator.Write{Scope: coordinator.ScopeOf("g"), Producer: coordinator.NoProducer,
					Pairs: []coordinator.Pair{left}})
			})
			b.failover()
			newConsumer(b, "g", "two", "beta").beat()
			one.read(t)
			b.pass(patternRestMs)
			if strings.Contains(string(b.shard.AppendStored(nil)), `pattern "alph.*"`) {
				t.Errorf("it is still there: %s", b.shard.AppendStored(nil))
			}
		})
	}
}

// A topic without subscribers is not assigned and does not affect the balance.
func TestTopicWithoutReaders(t *testing.T) {
	for _, assignor := range []string{"uniform", "range"} {
		topics := []readTopic{{id: record.UUID{1}, partitions: 3}, {id: record.UUID{2}, partitions: 3, readers: 1}}
		r := &reader{id: "one", topics: []int{1}, had: []place{{record.UUID{1}, 0}}}
		runAssignor(assignor, []*reader{r, {id: "two"}}, topics)
		if len(r.gets) != 3 || r.gets[0].topic != topics[1].id {
			t.Errorf("%s gives %v", assignor, r.gets)
		}
	}
}

// made has the cluster have these topics.
func (b *broker) made(t *testing.T, at record.Offset, names ...string) {
	img, err := topics(t, names...).Replay([]image.Record{&image.FeatureLevelRecord{Name: "any", Level: 1}},
		image.At{Offset: at, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	b.in.Image = img
}

// TestTopicInPlaceOfAnother: a topic is made and another one deleted, so that there are as many as
// before.
func TestTopicInPlaceOfAnother(t *testing.T) {
	b := newBroker(t, Defaults())
	one := byPattern(t, b, "one", "al.*", "uniform", nil)
	b.pass(patternRestMs)
	b.made(t, 9, "alpha", "altitude")
	b.do(func() { b.shard.TopicChanged(&b.in, record.UUID{}, "beta", b.out) })
	one.beat()
	b.pass(1) // the last look is a while ago
	settle(t, one)
	if len(one.has) != 8 {
		t.Errorf("it has %v", one.has)
	}
}

// Patterns are refreshed periodically, so a newly authorized topic is matched even if no topic was created.
func TestPatternsAreLookedForNowAndThen(t *testing.T) {
	config := Defaults()
	config.RegexRefreshMs = 20_000
	b := newBroker(t, config)
	b.secret = "beta"
	one := byPattern(t, b, "one", ".*", "uniform", nil)
	b.secret = ""
	b.pass(19_000)
	settle(t, one)
	if len(one.has) != 4 {
		t.Fatalf("it has %v", one.has)
	}
	b.pass(1_000)
	settle(t, one)
	if len(one.has) != 8 {
		t.Errorf("after the interval it has %v", one.has)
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
		strings.Repeat("x", longestText):                    errcode.None,
		"[a-z0-9._-]{1,249}":                                errcode.None,
		strings.Repeat("(.?){1000}", 100):                   invalidRegularExpression,
		strings.Repeat("(((.?){10}){10}){10}", 1000):        invalidRegularExpression,
		strings.Repeat("x", longestText+1):                  errcode.InvalidRequest,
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

// TestConsumerProtocolTurnedOff: the brokers' configuration leaves the classic protocol alone.
func TestConsumerProtocolTurnedOff(t *testing.T) {
	config := Defaults()
	config.ClassicOnly = true
	b := newBroker(t, config)
	if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, newConsumer(b, "g", "one",
		"alpha").request()); errcode.Code(r.ErrorCode) != errcode.UnsupportedVersion {
		t.Errorf("who joins hears %v", errcode.Code(r.ErrorCode))
	}
	r := ask[*kmsg.ConsumerGroupDescribeResponse](b, &kmsg.ConsumerGroupDescribeRequest{Version: 1,
		Groups: []string{"g"}})
	if len(r.Groups) != 1 || errcode.Code(r.Groups[0].ErrorCode) != errcode.UnsupportedVersion {
		t.Errorf("described is %+v", r.Groups)
	}
	b.stable("g", 1)
}
