package group

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/need"
)

// TestHostileClients lets up to four clients stop at any step, repeat any earlier request and change their settings,
// while the coordinator fails over and rejects writes. It then requires two results, in either order. With active
// clients, each subscribed partition gets one owner. With timers alone, the group becomes empty.
func TestHostileClients(t *testing.T) {
	node, err := config.ParseNode([]config.Entry{{Key: "group.streams.num.standby.replicas", Value: "1"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, protocols := range [][]groupProtocol{{classicProtocol}, {consumerProtocol},
		{classicProtocol, consumerProtocol}, {streamsProtocol}, {shareProtocol}} {
		t.Run(fmt.Sprint(protocols), func(t *testing.T) {
			if len(protocols) > 1 || protocols[0] == streamsProtocol {
				need.Slow(t)
			}
			rapid.Check(t, func(rt *rapid.T) {
				w := &hostileRun{shareFixture: newShareFixture(t), rt: rt, repeated: map[string]bool{},
					mixed: len(protocols) > 1}
				w.t, w.in.Config = fatal{t}, node
				for i := range rapid.IntRange(1, 4).Draw(rt, "clients") {
					c := &hostileClient{b: w.broker, name: fmt.Sprint("c", i),
						protocol: rapid.SampledFrom(protocols).Draw(rt, "protocol")}
					w.restart(c)
					w.clients = append(w.clients, c)
				}
				for range rapid.IntRange(1, 120).Draw(rt, "steps") {
					w.step(w.clients[rapid.IntRange(0, len(w.clients)-1).Draw(rt, "client")])
					w.checkStep()
				}
				w.in.Refused = errcode.None
				if rapid.Bool().Draw(rt, "active clients first") {
					w.requireOwners()
				}
				w.requireEmpty()
				w.requireOwners()
			})
		})
	}
}

type hostileRun struct {
	*shareFixture
	rt       *rapid.T
	clients  []*hostileClient
	mixed    bool            // the clients may use different protocols
	repeated map[string]bool // the clients of which a request has arrived late
}

func (w *hostileRun) step(c *hostileClient) {
	switch rapid.SampledFrom([]string{"act", "act", "act", "act", "all act", "all act", "lose a response", "repeat",
		"change", "stop", "restart", "leave", "pass", "pass", "failover", "reject writes", "add a partition",
	}).Draw(w.rt, "step") {
	case "act":
		c.act()
	case "all act":
		w.round(rapid.Int64Range(0, 3_000).Draw(w.rt, "ms"))
	case "lose a response":
		if c.token == 0 && !c.stopped {
			c.send(c.request())
		}
		c.timeOut()
	case "repeat":
		if len(c.history) > 0 {
			w.send(c.history[rapid.IntRange(0, len(c.history)-1).Draw(w.rt, "request")])
			w.repeated[c.name] = true
			c.timeOut()
		}
	case "change":
		w.change(c)
	case "stop":
		c.stopped = true
	case "restart":
		w.restart(c)
	case "leave":
		c.leave()
	case "pass":
		w.advance(rapid.SampledFrom([]int64{1, 500, 3_000, 9_000, 20_000, 50_000}).Draw(w.rt, "ms"))
	case "failover":
		w.commits, w.calls = nil, nil
		w.in.Epoch++
		w.failover()
		for _, c := range w.clients {
			if c.protocol == classicProtocol && len(c.owned) == 0 { // the new coordinator cannot know of a skipped sync
				c.timeOut()
			}
		}
	case "reject writes":
		w.in.Refused = rapid.SampledFrom([]errcode.Code{0, 0, errcode.NotEnoughReplicas}).Draw(w.rt, "error")
	case "add a partition":
		w.addPartition()
	}
}

func (w *hostileRun) restart(c *hostileClient) {
	c.instance = rapid.SampledFrom([]*string{nil, nil, new(c.name), new("shared")}).Draw(w.rt, "instance ID")
	c.restart(false)
	w.change(c)
}

func (w *hostileRun) change(c *hostileClient) {
	c.topics = rapid.SampledFrom([][]string{{"alpha"}, {"alpha", "beta"}, {"beta"}}).Draw(w.rt, "topics")
	if c.protocol == streamsProtocol {
		c.topics = []string{"alpha"}
	}
	if c.protocol == classicProtocol && c.instance != nil { // as in Kafka, its restart causes no new assignment
		c.topics = []string{"alpha", "beta"}
	}
	c.byPattern, c.slow = rapid.Bool().Draw(w.rt, "pattern"), rapid.Bool().Draw(w.rt, "slow")
	c.assignor = rapid.SampledFrom([]string{"uniform", "range"}).Draw(w.rt, "assignor")
	c.timeoutMs = rapid.SampledFrom([]int32{10_000, 30_000}).Draw(w.rt, "timeout")
	c.rack = rapid.SampledFrom([]string{"a", "b"}).Draw(w.rt, "rack")
	c.skipsSync = !w.mixed && rapid.Bool().Draw(w.rt, "skips a sync") // a migration also forgets a skipped sync
	c.complete = false
}

// addPartition adds a partition to beta, unless classic or streams clients use it. They assume four partitions.
func (w *hostileRun) addPartition() {
	if slices.ContainsFunc(w.clients, func(c *hostileClient) bool {
		return c.protocol == classicProtocol || c.protocol == streamsProtocol
	}) {
		return
	}
	t, _ := w.in.Image.Topic("beta")
	w.applyMetadata(&image.PartitionRecord{PartitionID: int32(len(t.Partitions)), TopicID: t.ID, Replicas: nodes(1),
		Isr: nodes(1), Leader: 1})
	w.do(func() { w.shard.TopicChanged(&w.in, t.ID, t.Name, w.out) })
}

func (w *hostileRun) round(ms int64) {
	for range 2 {
		for _, c := range w.clients {
			c.act()
		}
	}
	w.run(50)
	w.advance(ms)
}

// checkStep requires that a new coordinator would load the same state, and that no two members process one partition.
// It omits a client that was removed and does not know yet, and one whose late request may have released partitions.
func (w *hostileRun) checkStep() {
	if now, loaded := w.shard.AppendStored(nil), w.load().AppendStored(nil); !bytes.Equal(now, loaded) {
		w.rt.Fatalf("a new coordinator has\n%s\ninstead of\n%s", loaded, now)
	}
	members, owners := w.members(), map[partitionID]string{}
	for _, c := range w.clients {
		exclusive := c.protocol == consumerProtocol || c.protocol == streamsProtocol
		if !exclusive || w.repeated[c.name] {
			continue
		}
		if !slices.Contains(members, c.id) {
			c.owned, c.assigned = nil, nil
		}
		for _, p := range c.owned {
			if owners[p] != "" {
				w.rt.Fatalf("%s and %s both own %v:\n%s", owners[p], c.name, p, w.shard.AppendStored(nil))
			}
			owners[p] = c.name
		}
	}
}

// members returns the IDs of the members that an operator sees, whatever the protocol.
func (w *hostileRun) members() (ids []string) {
	g := []string{"g"}
	for _, m := range ask[*kmsg.DescribeGroupsResponse](w.broker,
		&kmsg.DescribeGroupsRequest{Groups: g}).Groups[0].Members {
		ids = append(ids, m.MemberID)
	}
	for _, m := range ask[*kmsg.ConsumerGroupDescribeResponse](w.broker,
		&kmsg.ConsumerGroupDescribeRequest{Groups: g}).Groups[0].Members {
		ids = append(ids, m.MemberID)
	}
	for _, m := range ask[*kmsg.StreamsGroupDescribeResponse](w.broker,
		&kmsg.StreamsGroupDescribeRequest{Groups: g}).Groups[0].Members {
		ids = append(ids, m.MemberID)
	}
	for _, m := range ask[*kmsg.ShareGroupDescribeResponse](w.broker,
		&kmsg.ShareGroupDescribeRequest{GroupIDs: g}).Groups[0].Members {
		ids = append(ids, m.MemberID)
	}
	return ids
}

// requireEmpty lets only the timers run. Afterwards, a stopped client may start again.
func (w *hostileRun) requireEmpty() {
	w.run(50)
	w.advance(150_000)
	if members := w.members(); len(members) > 0 || len(w.responses) < int(w.token) {
		w.rt.Fatalf("after all timeouts, the members are %v, and %d requests have no response", members,
			int(w.token)-len(w.responses))
	}
	if c := w.clients[0]; c.stopped {
		w.restart(c)
	}
}

// requireOwners lets the clients that have not stopped follow the protocol, for longer than any timeout. The owner of a
// partition must then be able to commit its offset.
func (w *hostileRun) requireOwners() {
	for _, c := range w.clients {
		c.slow = false
	}
	for range 40 {
		w.round(3_000)
	}
	owners, instances := map[partitionID]int{}, map[string]bool{}
	for _, c := range w.clients {
		if c.stopped {
			continue
		}
		if c.instance != nil && c.protocol != shareProtocol {
			if instances[*c.instance] {
				w.rt.Fatalf("two running clients have the instance ID %s", *c.instance)
			}
			instances[*c.instance] = true
		}
		subscribed := []record.UUID{topicID(c.topics[0]), topicID(c.topics[len(c.topics)-1])}
		for _, p := range allPartitions(w.in.Image, slices.Compact(subscribed)) {
			owners[p] += 0
		}
		for _, p := range c.owned {
			if owners[p]++; !slices.Contains(subscribed, p.topic) {
				w.rt.Fatalf("%s owns %v, but subscribes to %v", c.name, p, c.topics)
			}
			w.requireCommit(c, p)
		}
	}
	for _, p := range allPartitions(w.in.Image, []record.UUID{topicID("alpha"), topicID("beta")}) {
		if n, subscribed := owners[p]; subscribed && (n == 0 || n > 1 && w.clients[0].protocol != shareProtocol) {
			w.rt.Fatalf("%v has %d owners:\n%s", p, n, w.shard.AppendStored(nil))
		}
	}
}

func (w *hostileRun) requireCommit(c *hostileClient, p partitionID) {
	if c.protocol == shareProtocol {
		return
	}
	topic, _ := w.in.Image.TopicByID(p.topic)
	offset := int64(w.token)
	q := commit("g", c.id, c.epoch, topic.Name, p.partition, offset)
	q.InstanceID = c.instance
	if code := w.code(w.send(q)); code != errcode.None || w.committed("g", topic.Name, p.partition) != offset {
		w.rt.Fatalf("%s cannot commit the offset of %v: %v", c.name, p, code)
	}
}
