package odradektest

import (
	"testing"
	"testing/synctest"
	"time"

	"odradek/clientlib"
	"odradek/core/errcode"
)

func TestRecordsAfterShutdown(t *testing.T) {
	for name, c := range map[string]struct { // any order: independent
		options []Option
		end     func(*Broker, int)
		left    []string
	}{
		"Kill":                 {nil, (*Broker).Kill, []string{"book", "lamp"}},
		"Stop":                 {nil, (*Broker).Stop, []string{"book", "lamp"}},
		"PowerOff":             {nil, (*Broker).PowerOff, []string{"lamp"}},
		"PowerOff, production": {[]Option{LikeProduction()}, (*Broker).PowerOff, []string{"book", "lamp"}},
	} {
		t.Run(name, func(t *testing.T) {
			k := Start(t, append(c.options, Topic("orders", 1))...)
			produce := orderProducer(t, overTCP(t, k))
			produce("book")
			c.end(k, 1)
			if _, err := k.Dial(t.Context(), "tcp", k.Addr()); err == nil {
				t.Error("a stopped node accepted a connection")
			}
			k.Start(1)
			produce("lamp") // the same client reconnects to the same port
			want(t, k.Records("orders"), c.left...)
		})
	}
}

func TestLeadersMove(t *testing.T) {
	for name, end := range map[string]func(*Broker, int){ // any order: independent
		"Kill": (*Broker).Kill, "PowerOff": (*Broker).PowerOff, "Stop": (*Broker).Stop,
		"Cut":        func(k *Broker, node int) { k.Cut(node, Controller) },
		"MoveLeader": func(k *Broker, _ int) { k.MoveLeader("orders", 0) },
		"Pause":      func(k *Broker, node int) { k.Pause(node, 5*time.Second); time.Sleep(6 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := Start(t, Nodes(3), Topic("orders", 1))
				produce, first := orderProducer(t, k.Client()), k.Leader("orders", 0)
				produce("book")
				end(k, first)
				if now := k.Leader("orders", 0); now == first || now < 1 {
					t.Fatalf("the leader is node %d, and was node %d before", now, first)
				}
				k.Heal()
				produce("lamp")
				want(t, k.Records("orders"), "book", "lamp")
			})
		})
	}
}

// A follower that is partitioned from its leader leaves the ISR, and rejoins after the network heals.
func TestCutFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := Start(t, Nodes(2), Topic("orders", 1, "min.insync.replicas=2"))
		b := connect(t, k, k.Leader("orders", 0))
		k.Cut(1, 2)
		if first, next := b.code(), b.code(); first != errcode.NotEnoughReplicasAppend &&
			first != errcode.RequestTimedOut ||
			next != errcode.NotEnoughReplicas {
			t.Fatal(first, next)
		}
		k.Heal()
		eventually(t, "writes succeed", func() bool { return b.code() == errcode.None })
	})
}

func TestPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := Start(t, Topic("orders", 1))
		b, start := connect(t, k, 1), time.Now()
		k.Pause(1, 20*time.Second)
		if code, took := b.code(), time.Since(start); code != errcode.None || took != 20*time.Second {
			t.Error(code, took)
		}
		k.Pause(1, time.Hour) // cleanup must not wait for the pause to end
	})
}

func TestFillDisk(t *testing.T) {
	k := Start(t, Topic("orders", 1))
	b := connect(t, k, 1)
	if k.FillDisk(1); b.code().String() != "KAFKA_STORAGE_ERROR" {
		t.Error("a full disk accepted a write")
	}
	if k.FreeDisk(1); b.code() != errcode.None {
		t.Error("a write failed after FreeDisk")
	}
	want(t, k.Records("orders"), "x")
}

func TestCoordinatorMoveAndExpiry(t *testing.T) {
	for _, protocol := range []clientlib.GroupProtocol{clientlib.Classic, clientlib.NextGen} {
		synctest.Test(t, func(t *testing.T) {
			k := Start(t, Nodes(3), Topic("orders", 1))
			k.Send("orders", Message{Value: []byte("book")})
			c := k.Client()
			g := join(t, c, protocol)
			got := poll(t, g)
			describe := func() clientlib.DescribedGroup {
				found, err := c.Admin().DescribeGroups(t.Context(), "billing")
				check(t, err)
				return found[0]
			}
			before := describe()
			if to := k.MoveCoordinator("billing"); describe().Coordinator != k.Addrs()[to-1] ||
				before.Coordinator == k.Addrs()[to-1] {
				t.Errorf("the coordinator should move to node %d from %s", to, before.Coordinator)
			}
			k.Expire("billing", "odradek")
			if err := g.Commit(t.Context(), clientlib.After(&got[0])); err == nil {
				t.Error("an expired member committed an offset")
			}
			if again := poll(t, g); again[0].Offset != 0 {
				t.Errorf("the member resumed at offset %d, want 0", again[0].Offset)
			}
		})
	}
}

// However far the clock advances, members expire exactly when their session has passed, and no broker is fenced.
func TestAdvanceEndsSessions(t *testing.T) {
	for _, protocol := range []clientlib.GroupProtocol{clientlib.Classic, clientlib.NextGen} {
		left := map[time.Duration]int{20 * time.Second: 1, time.Minute: 0, 24 * time.Hour: 0}
		for d, want := range left { // any order
			synctest.Test(t, func(t *testing.T) {
				k := Start(t, Nodes(2), Topic("orders", 1))
				k.Send("orders", Message{Value: []byte("book")})
				c, start := k.Client(), time.Now()
				poll(t, join(t, c, protocol))
				if took := time.Since(start); took >= 3*time.Second { // in the bubble's fake time
					t.Errorf("the first rebalance took %v", took)
				}
				c.Close()
				k.Advance(d)
				found, err := k.Client().Admin().DescribeGroups(t.Context(), "billing")
				// An empty group without offsets is deleted.
				forgotten := want == 0 && clientlib.Code(err) == errcode.GroupIDNotFound
				if !forgotten && (err != nil || len(found[0].Members) != want) {
					t.Errorf("after %v: %+v, %v", d, found, err)
				}
				topics, err := k.Client().Admin().Topics(t.Context(), "orders")
				if err != nil || topics[0].Partitions[0].LeaderEpoch != 0 {
					t.Errorf("after %v: %+v, %v", d, topics, err)
				}
			})
		}
	}
}
