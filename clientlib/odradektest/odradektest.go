// Package odradektest gives a test a Kafka-compatible broker of its own, within its process: the
// real one, on a disk in memory, ready in milliseconds, and broken on demand.
//
//	k := odradektest.Start(t, odradektest.Topic("orders", 3))
//	shop := NewShop(k.Addr()) // any Kafka client
//	k.On(odradektest.Produce).Topic("orders").Once().LoseAnswer()
//	shop.Sell("book")
//	if got := k.Records("orders"); len(got) != 1 {
//		t.Fatalf("the order is there %d times", len(got))
//	}
//
// What goes wrong in a method ends the test, as t.Fatal does. So methods are for the test's own
// goroutine, but for Addr, Dial and Rule.Hits. Whatever is waited for is waited for a minute at
// most.
//
// With ODRADEKTEST_BOOTSTRAP=HOST:PORT nothing is started: tests run on that broker, and are
// skipped where they come to a fault.
package odradektest

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/odradektest/internal/rig"
)

// Broker is one broker, or a cluster of them.
type Broker struct {
	t      testing.TB
	c      *rig.Cluster
	shared bool
}

// Option changes what Start starts.
type Option struct{ apply func(*rig.Options) error }

func option(apply func(*rig.Options)) Option {
	return Option{func(o *rig.Options) error { apply(o); return nil }}
}

// Topic is a topic that is there from the start. configs are such as "cleanup.policy=compact".
func Topic(name string, partitions int, configs ...string) Option {
	return Option{func(o *rig.Options) error {
		pairs, err := rig.Pairs(configs)
		o.Topics = append(o.Topics, rig.Topic{Name: name, Partitions: int32(partitions), Configs: pairs})
		return err
	}}
}

// Nodes makes a cluster of the brokers 1 to n. Topics have three replicas, if there are so many.
func Nodes(n int) Option { return option(func(o *rig.Options) { o.Nodes = n }) }

// Set sets a key of the brokers' configuration, by Kafka's name.
func Set(key, value string) Option { return option(func(o *rig.Options) { o.Settings[key] = value }) }

// LikeProduction takes back the settings by which tests need not wait: records are synced before
// they are acknowledged, and sessions and internal topics are those of odradek serve.
func LikeProduction() Option { return option(func(o *rig.Options) { o.LikeProduction = true }) }

func gather(options []Option) (rig.Options, error) {
	o := rig.Options{Settings: map[string]string{}, Elsewhere: rig.Elsewhere()}
	for _, each := range options {
		if err := each.apply(&o); err != nil {
			return o, err
		}
	}
	return o, nil
}

// inBubble reports whether the clock is that of testing/synctest, which has no monotonic reading.
func inBubble() bool {
	now := time.Now()
	return now == now.Round(0)
}

// Start starts a broker that ends with the test. If the test fails, its log gets the last requests.
//
// Within synctest.Test the broker has the bubble's clock and no socket: clients connect by Dial.
func Start(t testing.TB, options ...Option) *Broker {
	t.Helper()
	k := &Broker{t: t}
	k.do("Start", func(ctx context.Context) error {
		o, err := gather(options)
		if o.InMemory = inBubble(); o.InMemory && o.Elsewhere != "" {
			return rig.ErrElsewhere
		}
		if err == nil {
			o.Record, err = recordingOf(t)
		}
		if err == nil {
			k.c, err = rig.Start(ctx, o)
		}
		return err
	})
	t.Cleanup(k.finish)
	return k
}

func (k *Broker) finish() {
	k.t.Helper()
	report := k.c.Report()
	for _, complaint := range k.c.Rules.Finish() {
		if !k.t.Skipped() {
			k.t.Error("odradektest: " + complaint)
		}
	}
	if err := k.c.Close(); err != nil {
		k.t.Error("odradektest: ", err)
	}
	if k.t.Failed() {
		k.t.Log("odradektest: " + report)
	}
}

var shared = sync.OnceValues(func() (*rig.Cluster, error) {
	ctx, cancel := context.WithTimeout(context.Background(), rig.Patience)
	defer cancel()
	o, _ := gather(nil)
	return rig.Start(ctx, o)
})

// Shared returns the one broker that all tests of this process get who ask for it, and that never
// ends. They meet in its topics and groups, and cannot break it: Start is the better way.
func Shared(t testing.TB) *Broker {
	t.Helper()
	k := &Broker{t: t, shared: true}
	k.do("Shared", func(context.Context) (err error) {
		if inBubble() {
			return errors.New("Shared cannot be used inside a synctest bubble: use Start")
		}
		k.c, err = shared()
		return err
	})
	return k
}

// do ends the test if something fails.
func (k *Broker) do(name string, what func(context.Context) error) {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), rig.Patience)
	defer cancel()
	if err := what(ctx); errors.Is(err, rig.ErrElsewhere) {
		k.t.Skipf("odradektest: %s: %v", name, err)
	} else if err != nil {
		k.t.Fatalf("odradektest: %s: %v", name, err)
	}
}

// harm is do for what other tests would suffer from.
func (k *Broker) harm(name string, what func(context.Context) error) {
	k.t.Helper()
	if k.shared {
		k.t.Fatalf("odradektest: %s: not allowed on the shared broker, because it would affect other tests: use Start",
			name)
	}
	k.do(name, what)
}

// Addr is bootstrap.servers: host:port, and of a cluster several with commas between them.
func (k *Broker) Addr() string { return k.c.Addr() }

// Addrs is Addr as a list.
func (k *Broker) Addrs() []string { return strings.Split(k.Addr(), ",") }

// Dial connects to a broker without a socket. It is what franz-go's Dialer and kafka-go's DialFunc
// take.
func (k *Broker) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return k.c.Dial(ctx, address)
}

// Client returns a client of package clientlib that is closed when the test ends. Rules strike it.
func (k *Broker) Client() (client *clientlib.Client) {
	k.t.Helper()
	k.do("Client", func(context.Context) (err error) {
		client, err = clientlib.New(clientlib.Config{Bootstrap: k.Addr(), Dial: k.c.Dial})
		return err
	})
	k.t.Cleanup(client.Close)
	return client
}
