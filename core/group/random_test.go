package group

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// randomRun holds consumers in two groups and the faults that are injected.
type randomRun struct {
	t         *rapid.T
	b         *broker
	model     *logModel
	consumers []*consumer
	newest    map[uint64]int32 // by group scope: the latest generation that was returned or stored
	deleting  bool             // tombstones are caused by a DeleteGroups request
}

// TestRandomGroups runs random joins, commits, leaves, crashes, failovers and write failures. The state must match the
// log after each step, and each partition must end with exactly one owner.
func TestRandomGroups(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		config := Defaults()
		config.InitialDelayMs = int32(rapid.SampledFrom([]int{0, 3_000}).Draw(rt, "delay"))
		config.RetentionCheckMs = 5_000
		config.MaxSize = rapid.SampledFrom([]int{2, 100}).Draw(rt, "max size")
		w := &randomRun{t: rt, b: newBroker(t, config), model: newLogModel(), newest: map[uint64]int32{}}
		w.b.in.Config, w.b.after = shortRetentionNode, w.check
		for i := range rapid.IntRange(1, 6).Draw(rt, "consumers") {
			c := &consumer{group: fmt.Sprint("g", i%2), topics: []string{[]string{"alpha", "beta"}[i%3%2]},
				version: int16(rapid.SampledFrom([]int{3, 5, 9}).Draw(rt, "version"))}
			if c.version >= 5 && rapid.Bool().Draw(rt, "static") {
				c.instance = fmt.Sprint("i", i/4) // two consumers sometimes share an instance ID
			}
			w.consumers = append(w.consumers, c)
		}
		for range rapid.IntRange(1, 150).Draw(rt, "steps") {
			w.step()
		}
		w.stabilize()
	})
}

func (w *randomRun) step() {
	b := w.b
	c := w.consumers[rapid.IntRange(0, len(w.consumers)-1).Draw(w.t, "who")]
	switch rapid.SampledFrom([]string{"act", "act", "act", "act", "act", "act", "commit", "commit", "pass", "pass",
		"crash", "leave", "retry", "topics", "sleep", "failover",
		"refuse", "transaction", "marker", "delete", "simple"}).Draw(w.t, "what") {
	case "act":
		c.act(b)
	case "commit":
		w.commit(c)
	case "pass":
		b.advance(int64(rapid.IntRange(1, 4_000).Draw(w.t, "ms")))
	case "sleep":
		b.advance(int64(rapid.IntRange(4_000, 80_000).Draw(w.t, "ms")))
	case "crash":
		*c = consumer{group: c.group, instance: c.instance, topics: c.topics, version: c.version}
	case "leave":
		b.send(leave(c.group, c.member))
	case "retry": // the response was lost
		c.join(b)
	case "topics":
		c.topics, c.changed = []string{rapid.SampledFrom([]string{"alpha", "beta"}).Draw(w.t, "topic")}, true
	case "failover":
		b.failover()
		for _, id := range []string{"g0", "g1"} { // a generation that was not stored is lost
			g, _ := w.model.group(id)
			w.newest[coordinator.ScopeOf(id)] = g.Generation
		}
	case "refuse":
		b.in.Refused = rapid.SampledFrom([]errcode.Code{errcode.None, errcode.NotEnoughReplicas}).Draw(w.t, "refused")
	case "transaction":
		b.send(&kmsg.TxnOffsetCommitRequest{Version: 3, Group: c.group, Generation: -1,
			ProducerID: int64(rapid.IntRange(1, 2).Draw(w.t, "producer")), Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: int32(rapid.IntRange(0, 3).Draw(w.t, "partition")), Offset: int64(b.token)}}}}})
	case "marker":
		if b.in.Refused == errcode.None {
			b.mark(1, rapid.Bool().Draw(w.t, "committed"))
		}
	case "delete":
		w.deleting = true
		b.send(&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{c.group}})
		w.deleting = false
	case "simple":
		b.send(commit(c.group, "", -1, "beta", 1, int64(b.token)))
	}
}

// commit checks that an accepted commit has the current generation, and that a rejected one writes no record.
func (w *randomRun) commit(c *consumer) {
	generation := c.generation + int32(rapid.SampledFrom([]int{0, 0, 0, -1, 1}).Draw(w.t, "off by"))
	if generation < 1 {
		return
	}
	before := len(w.b.log)
	q := commit(c.group, c.member, generation, c.topics[0], int32(rapid.IntRange(0, 3).Draw(w.t, "partition")),
		int64(w.b.token))
	q.InstanceID = c.instanceID()
	code := w.b.code(w.b.send(q))
	if newest := w.newest[coordinator.ScopeOf(c.group)]; code == errcode.None && generation != newest {
		w.t.Fatalf("%s took a commit of generation %d, the present one is %d", c.group, generation, newest)
	}
	if (code == errcode.None) != (len(w.b.log) == before+1) {
		w.t.Fatalf("a commit got %v, and %d records written", code, len(w.b.log)-before)
	}
}

// check compares the coordinator with its log after each call.
func (w *randomRun) check() {
	for _, r := range w.b.out.Replies {
		if j, ok := r.Body.(*kmsg.JoinGroupResponse); ok && j.ErrorCode == 0 {
			w.newest[r.Scope] = j.Generation
		}
	}
	w.read()
	if err := w.model.compare(w.b.shard); err != nil {
		w.t.Fatal(err)
	}
	if now, loaded := string(w.b.shard.AppendStored(nil)), string(w.b.load().AppendStored(nil)); now != loaded {
		w.t.Fatalf("a new coordinator has\n%s\ninstead of\n%s", loaded, now)
	}
	w.b.checkMemory()
	if sent, responded, kept := int(w.b.token), len(w.b.responses), pendingRequests(w.b.shard); sent-responded != kept {
		w.t.Fatalf("of %d requests %d have a response and %d kept", sent, responded, kept)
	}
}

// read checks the new records: no partition has two owners, and no offset expires early.
func (w *randomRun) read() {
	for ; w.model.read < len(w.b.log); w.model.read++ {
		l := w.b.log[w.model.read]
		if !l.marker {
			if err := assignedOnce(l); err != nil {
				w.t.Fatal(err)
			}
			if l.value == nil && l.key[1] == keyOffset && !w.deleting {
				if err := w.model.checkExpiry(l.key, w.b.in.Wall, w.b.in.Config.Groups.RetentionMs); err != nil {
					w.t.Fatal(err)
				}
			}
		}
		w.model.apply(l, w.model.read)
		for _, id := range []string{"g0", "g1"} {
			if g, known := w.model.group(id); known && !l.marker && string(l.key) == string(groupKey(id)) {
				w.newest[coordinator.ScopeOf(id)] = g.Generation
			}
		}
	}
}

// stabilize runs the consumers without faults. All groups must stabilize within the session and rebalance timeouts.
func (w *randomRun) stabilize() {
	w.b.in.Refused = errcode.None
	for range 10 + 10 + 15 {
		for _, c := range w.consumers {
			for range 4 {
				c.act(w.b)
			}
		}
		w.b.advance(1_000)
	}
	for _, id := range []string{"g0", "g1"} {
		var assigned, want []int32
		for _, c := range w.consumers {
			if c.group != id || c.fenced {
				continue
			}
			if !c.stable {
				w.t.Fatalf("%s did not stabilize: %+v", id, c)
			}
			assigned = append(assigned, c.assigned...)
			first := map[string]int32{"alpha": 0, "beta": 10}[c.topics[0]]
			if !slices.Contains(want, first) {
				want = append(want, first, first+1, first+2, first+3)
			}
		}
		slices.Sort(assigned)
		slices.Sort(want)
		if !slices.Equal(assigned, want) {
			w.t.Fatalf("the members of %s have %v, want %v", id, assigned, want)
		}
	}
}
