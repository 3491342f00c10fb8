package odradektest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/disk/archive"
)

func TestMain(m *testing.M) {
	os.Unsetenv("ODRADEKTEST_BOOTSTRAP") // these tests need the built-in broker
	os.Exit(m.Run())
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// overTCP returns a client that connects over TCP, as an application does.
func overTCP(t testing.TB, k *Broker) *clientlib.Client {
	t.Helper()
	c, err := clientlib.New(clientlib.Config{Bootstrap: k.Addr(), ClientID: "shop",
		Connection: clientlib.ConnectionConfig{RetryBackoff: time.Millisecond}})
	check(t, err)
	t.Cleanup(c.Close)
	return c
}

// orderProducer returns a function that produces values to partition 0 of orders, and waits for each acknowledgement.
func orderProducer(t testing.TB, c *clientlib.Client) func(values ...string) {
	p, err := c.NewProducer(clientlib.ProducerConfig{})
	check(t, err)
	return func(values ...string) {
		t.Helper()
		for _, v := range values {
			_, err := p.ProduceWait(t.Context(),
				&clientlib.Message{Topic: "orders", Partition: new(int32(0)), Value: []byte(v)})
			check(t, err)
		}
	}
}

func want(t testing.TB, got []Message, values ...string) {
	t.Helper()
	var have []string
	for _, r := range got {
		have = append(have, string(r.Value))
	}
	if !slices.Equal(have, values) {
		t.Fatalf("the topic holds %q, want %q", have, values)
	}
}

func eventually(t testing.TB, what string, cond func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !cond(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timed out waiting until: ", what)
		}
	}
}

// recordingTB is a testing.TB that records failures instead of reporting them.
type recordingTB struct {
	testing.TB
	output          string
	failed, skipped bool
	cleanups        []func()
}

func (w *recordingTB) Cleanup(f func())  { w.cleanups = append(w.cleanups, f) }
func (w *recordingTB) Failed() bool      { return w.failed }
func (w *recordingTB) Skipped() bool     { return w.skipped }
func (w *recordingTB) Log(args ...any)   { w.output += fmt.Sprintln(args...) }
func (w *recordingTB) Error(args ...any) { w.Log(args...); w.failed = true }

func (w *recordingTB) Fatalf(format string, args ...any) {
	w.Error(fmt.Sprintf(format, args...))
	runtime.Goexit()
}

func (w *recordingTB) Skipf(format string, args ...any) {
	w.Log(fmt.Sprintf(format, args...))
	w.skipped = true
	runtime.Goexit()
}

func runRecorded(t *testing.T, test func(testing.TB)) *recordingTB {
	w, done := &recordingTB{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		test(w)
	}()
	<-done
	for _, f := range slices.Backward(w.cleanups) {
		f()
	}
	return w
}

func TestSendAndReadRecords(t *testing.T) {
	before := runtime.NumGoroutine()
	t.Run("a test", func(t *testing.T) {
		k := Start(t, Topic("orders", 3))
		k.Send("orders", Message{Partition: 2, Key: []byte("k"), Value: []byte("pen"),
			Headers: []clientlib.Header{{Key: "h", Value: []byte("v")}}})
		orderProducer(t, overTCP(t, k))("book", "lamp")
		got := k.WaitRecords("orders", 3)
		want(t, got, "book", "lamp", "pen")
		if r := got[2]; r.Partition != 2 || r.Offset != 0 || string(r.Key) != "k" || r.Headers[0].Key != "h" {
			t.Errorf("%+v", r)
		}
		want(t, k.Records("nothing"))
		k.Send("made-by-use", Message{Value: []byte("x")})
		want(t, k.Records("made-by-use"), "x")
	})
	eventually(t, "its goroutines have ended", func() bool { return runtime.NumGoroutine() <= before })
}

// Two hundred brokers run at the same time, each with a client.
func TestManyAtOnce(t *testing.T) {
	n := 200
	if raceEnabled {
		n = 20
	}
	var served, ended sync.WaitGroup
	served.Add(n)
	for i := range n {
		ended.Go(func() {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				defer served.Wait()
				defer served.Done()
				k := Start(t, Topic("orders", 1))
				k.On(Produce).Once().LoseAnswer()
				orderProducer(t, overTCP(t, k))(t.Name())
				want(t, k.Records("orders"), t.Name())
			})
		})
	}
	ended.Wait()
}

func TestMisuseFailsTheTest(t *testing.T) {
	for wantText, test := range map[string]func(testing.TB){ // any order: independent
		"node count 10: expected 1 to 9":          func(t testing.TB) { Start(t, Nodes(10)) },
		"listeners cannot be set":                 func(t testing.TB) { Start(t, Set("listeners", "PLAINTEXT://:1")) },
		"num.partitions":                          func(t testing.TB) { Start(t, Set("num.partitions", "many")) },
		`did you mean "num.partitions"`:           func(t testing.TB) { Start(t, Set("num.partition", "2")) },
		"expected key=value":                      func(t testing.TB) { Start(t, Topic("a", 1, "compact")) },
		"INVALID_TOPIC":                           func(t testing.TB) { Start(t, Topic("a b", 1)) },
		"unknown error":                           func(t testing.TB) { Start(t).On(Produce).Error("BROKEN") },
		"invalid times 0":                         func(t testing.TB) { Start(t).On(Produce).Times(0).Close() },
		"broker 2 does not exist":                 func(t testing.TB) { Start(t).Kill(2) },
		"call Record before Start":                func(t testing.TB) { Start(t); Record(t) },
		"is already running":                      func(t testing.TB) { Start(t).Start(1) },
		"with several nodes":                      func(t testing.TB) { Start(t, Topic("a", 1)).MoveLeader("a", 0) },
		"must not be negative":                    func(t testing.TB) { Start(t).Advance(-time.Hour) },
		"not allowed on the shared broker":        func(t testing.TB) { Shared(t).Kill(1) },
		"Fetch topic=ordres: close never matched": func(t testing.TB) { Start(t).On(Fetch).Topic("ordres").Close() },
	} {
		if w := runRecorded(t, test); !w.failed || !strings.Contains(w.output, wantText) {
			t.Errorf("failed: %v, want %q in the output: %s", w.failed, wantText, w.output)
		}
	}
}

func TestFailureLogsRequests(t *testing.T) {
	w := runRecorded(t, func(t testing.TB) {
		k := Start(t, Topic("orders", 1))
		k.On(Produce).Once().Error("not_leader_or_follower")
		c := overTCP(t, k)
		orderProducer(t, c)("book")
		_, _ = c.Admin().DeleteTopics(t.Context(), "none")
		t.Error("deliberate failure")
	})
	for _, wantText := range []string{`Produce  client="shop" orders-0  <- FAULT: error NOT_LEADER_OR_FOLLOWER`,
		"none  -> UNKNOWN_TOPIC_OR_PARTITION", "kafka-differences.md"} {
		if !strings.Contains(w.output, wantText) {
			t.Errorf("the log does not contain %q: %s", wantText, w.output)
		}
	}
	if w := runRecorded(t, func(t testing.TB) { Start(t).On(Fetch).Optional().Close() }); w.output != "" {
		t.Errorf("a passing test logged: %s", w.output)
	}
}

func TestExternalBroker(t *testing.T) {
	other := Start(t, Topic("theirs", 1))
	t.Setenv("ODRADEKTEST_BOOTSTRAP", other.Addr())
	for range 2 { // the second run shows that the first deleted its topic
		w := runRecorded(t, func(t testing.TB) {
			k := Start(t, Topic("orders", 1))
			orderProducer(t, overTCP(t, k))("book")
			want(t, other.Records("orders"), "book")
			want(t, k.Records("orders"), "book")
			k.Kill(1)
		})
		if w.failed || !w.skipped ||
			!strings.Contains(w.output, "Kill: fault injection requires the built-in test broker") {
			t.Fatalf("failed: %v, skipped: %v: %s", w.failed, w.skipped, w.output)
		}
	}
	other.Leader("theirs", 0)
}

func TestAdvance(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		k := Start(t, Nodes(nodes), Topic("orders", 1, "retention.ms=3600000"), Topic("paid", 1))
		k.Send("orders", Message{Value: []byte("old")})
		p, err := k.Client().NewProducer(clientlib.ProducerConfig{TransactionalID: "till"})
		check(t, err)
		txn, err := p.Begin(t.Context())
		check(t, err)
		check(t, txn.Produce(t.Context(),
			&clientlib.Message{Topic: "paid", Partition: new(int32(0)), Value: []byte("open")}, nil))
		check(t, p.Flush(t.Context()))
		k.Send("paid", Message{Value: []byte("behind it")})
		want(t, k.Records("paid"))
		k.Advance(30 * time.Minute)
		want(t, k.WaitRecords("paid", 1), "behind it")
		want(t, k.Records("orders"), "old")
		k.Advance(time.Hour)
		eventually(t, "retention has passed", func() bool { return len(k.Records("orders")) == 0 })
		k.Send("orders", Message{Value: []byte("new")})
		k.Advance(10 * time.Minute)
		want(t, k.Records("orders"), "new")
	}
}

// Inside a synctest bubble, a member's 45-second session expires without real waiting.
func TestFakeClock(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			k := Start(t, Nodes(nodes), Topic("orders", 1))
			k.Send("orders", Message{Value: []byte("book")})
			c := k.Client()
			g := join(t, c, clientlib.Classic)
			poll(t, g)
			c.Close() // without leaving the group
			members := func() int {
				found, err := k.Client().Admin().DescribeGroups(t.Context(), "billing")
				check(t, err)
				return len(found[0].Members)
			}
			if time.Sleep(40 * time.Second); members() != 1 {
				t.Error("the member was removed before its session expired")
			}
			if time.Sleep(6 * time.Second); members() != 0 {
				t.Error("the member remains after its session expired")
			}
			k.Kill(1)
			k.Start(1)
			want(t, k.Records("orders"), "book")
		})
	}
}

func join(t testing.TB, c *clientlib.Client, protocol clientlib.GroupProtocol) *clientlib.Group {
	g, err := c.Group(clientlib.GroupConfig{ID: "billing", Topics: []string{"orders"}, Protocol: protocol,
		AutoCommit: -1, Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	check(t, err)
	return g
}

func poll(t testing.TB, g *clientlib.Group) []clientlib.Consumed {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got, err := g.Poll(ctx)
	check(t, err)
	return got
}

func TestRecord(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir)
	for _, fails := range []bool{false, true} {
		w := runRecorded(t, func(t testing.TB) {
			Record(t)
			k := Start(t, Topic("orders", 1))
			k.Kill(1)
			if k.Start(1); fails {
				t.Error("deliberate failure")
			}
		})
		rings, _ := filepath.Glob(filepath.Join(dir, "*", "node-1"))
		if !fails {
			if len(rings) > 0 {
				t.Errorf("a passing test left the recordings %v", rings)
			}
			continue
		}
		if len(rings) != 1 || !strings.Contains(w.output, `odradek replay "`+rings[0]) {
			t.Fatalf("%v: %s", rings, w.output)
		}
		if pieces, err := archive.Open(rings[0]); len(pieces) != 2 {
			t.Errorf("got %d recording segments after two starts, %v", len(pieces), err)
		}
	}
}
