package core

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// newControllersAndBrokers starts the controllers 0 to 2 and the brokers 3 and 4, which have additional settings.
func newControllersAndBrokers(t *testing.T, broker ...contract.KeyValue) *voters {
	v := &voters{t: t, rng: prng.FromNumber(1, 3), apart: map[NodePair]bool{}}
	v.settings = func(i int) []contract.KeyValue {
		settings := []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(i)},
			{Key: "controller.quorum.voters", Value: "0@h0:9093,1@h1:9093,2@h2:9093"},
			{Key: "controller.listener.names", Value: "CONTROLLER"}, {Key: "broker.session.timeout.ms", Value: "9000"}}
		if i < 3 {
			return append(settings, contract.KeyValue{Key: "process.roles", Value: "controller"},
				contract.KeyValue{Key: "listeners", Value: "CONTROLLER://h:9093"})
		}
		return slices.Concat(settings, broker, []contract.KeyValue{{Key: "process.roles", Value: "broker"},
			{Key: "listeners", Value: "PLAINTEXT://h:9092"}})
	}
	for i := range 5 {
		v.nodes = append(v.nodes, &voterNode{id: i, history: map[stream.DirID][]byte{}})
	}
	for i := range v.nodes {
		v.start(i)
	}
	v.run(10_000)
	return v
}

func (v *voters) isolate(i int) {
	for other := range v.nodes {
		v.apart[NodePair{i, other}], v.apart[NodePair{other, i}] = true, true
	}
}

// A former leader must not reject a producer's sequence number, because the new leader may have the missing batches.
// The broker detects this risk with Isolated, which must become true before the session expires and stay false between
// regular heartbeats.
func TestIsolatedBroker(t *testing.T) {
	const sessionMs = 9000
	for _, heartbeatMs := range []int{500, 2000, 4500, 6000} {
		t.Run(fmt.Sprintf("heartbeats every %d ms", heartbeatMs), func(t *testing.T) {
			v := newControllersAndBrokers(t,
				contract.KeyValue{Key: "broker.heartbeat.interval.ms", Value: fmt.Sprint(heartbeatMs)})
			broker := v.nodes[3].core
			isolated := func() bool {
				v.step(3, contract.Event{Kind: contract.EvTimeout})
				return broker.lifecycle.Isolated()
			}
			for range 200 {
				if v.run(100); isolated() {
					t.Fatal("a broker with a controller counts as isolated")
				}
			}
			v.isolate(3)
			for waited := 0; !isolated(); waited += 100 {
				if v.run(100); waited >= sessionMs {
					t.Fatal("the broker does not count as isolated at the end of its session")
				}
			}
			v.nodes[3].core.Effects = &v.nodes[3].fx
			if !broker.lifecycle.BeginControlledShutdown() {
				t.Fatal("the controlled shutdown has not begun")
			}
			if !isolated() {
				t.Error("the controlled shutdown has ended the isolation")
			}
		})
	}
}

func TestBrokerFindsNewControllerBeforeItsFetchTimesOut(t *testing.T) {
	v := newControllersAndBrokers(t, contract.KeyValue{Key: "controller.quorum.fetch.timeout.ms", Value: "60000"},
		contract.KeyValue{Key: "controller.quorum.request.timeout.ms", Value: "60000"})
	former := v.leader(-1)
	v.isolate(former)
	leader := v.leader(former)
	for range 200 {
		v.run(100)
		if b, ok := v.nodes[leader].core.Committed.Broker(3); !ok || b.Fenced {
			t.Fatal("the new controller has fenced a healthy broker")
		}
	}
}

// A broker can hold an uncommitted registration of a voter from before that voter's disk was wiped. The voter has
// abstained and caught up since then, so the record does not indicate a diverged metadata log.
func TestRecoveredVoterLeadsDespiteUncommittedRegistration(t *testing.T) {
	v := newVoters(t, 1)
	v.run(5000)
	leader := v.leader(-1)
	wiped, lagging := (leader+1)%3, (leader+2)%3
	oldEpoch, beforeWipe := v.nodes[leader].core.Quorum().Epoch, record.UnixMillis(v.now/1_000_000)
	v.kill(wiped)
	n := v.nodes[wiped]
	n.log, n.synced, n.state, n.exists = nil, 0, nil, false
	clear(n.history)
	v.run(100)
	v.start(wiped)
	v.run(15_000)
	v.kill(lagging)
	v.create(leader, "only-on-two-voters")
	v.run(500)
	v.kill(leader)
	end := n.core.Quorum().LogEnd
	var fetch kmsg.FetchRequest
	v.calls = func(_ int, body kmsg.Request) {
		if req, ok := body.(*kmsg.FetchRequest); ok {
			fetch = *req
		}
	}
	v.start(lagging)
	if elected := v.leader(leader); elected != wiped {
		t.Fatalf("node %d leads, want node %d", elected, wiped)
	}
	position := evidence.Position{Last: evidence.Point{End: end + 1, Epoch: oldEpoch, Time: beforeWipe},
		Receiver: record.UUID{9}, Directory: 1}
	fetch.ReplicaState.ID, fetch.UnknownTags = 7, kmsg.Tags{}
	fetch.UnknownTags.Set(evidence.Tag, position.Append(nil))
	n.refuse = true
	v.ask(wiped, &fetch, func(*contract.Reply) {})
	if v.run(1000); n.halted != "" {
		t.Errorf("the voter has halted: %s", n.halted)
	}
}
