// Package odradektest gives each test its own Kafka-compatible broker. It is the real broker, running in the test's
// process on an in-memory disk. It starts in milliseconds, and the test can inject faults:
//
//	k := odradektest.Start(t, odradektest.Topic("orders", 3))
//	shop := NewShop(k.Addr()) // any Kafka client
//	k.On(odradektest.Produce).Topic("orders").Once().LoseAnswer()
//	shop.Sell("book")
//	if got := k.Records("orders"); len(got) != 1 {
//		t.Fatalf("the order is there %d times", len(got))
//	}
//
// A method that fails ends the test, as t.Fatal does. Therefore only the test's own goroutine may call methods, except
// for Addr, Dial and Rule.Hits. Every wait is limited to one minute.
//
// If ODRADEKTEST_BOOTSTRAP=HOST:PORT is set, tests use that broker instead, and are skipped when they inject a fault.
//
// Start reading at Start. Selector describes request faults, and nodes.go has the node faults.
//
// See design record 30.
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

// Broker is a test broker, or a cluster of them.
type Broker struct {
	t      testing.TB
	c      *rig.Cluster
	shared bool
}

// Option configures the broker that Start starts.
type Option struct{ apply func(*rig.Options) error }

func option(apply func(*rig.Options)) Option {
	return Option{func(o *rig.Options) error { apply(o); return nil }}
}

// Topic creates a topic at startup. Each config has the form "cleanup.policy=compact".
func Topic(name string, partitions int, configs ...string) Option {
	return Option{func(o *rig.Options) error {
		pairs, err := rig.Pairs(configs)
		o.Topics = append(o.Topics, rig.Topic{Name: name, Partitions: int32(partitions), Configs: pairs})
		return err
	}}
}

// Nodes starts a cluster with the brokers 1 to n. Topics get three replicas if there are enough brokers.
func Nodes(n int) Option { return option(func(o *rig.Options) { o.Nodes = n }) }

// Set sets a broker config, using Kafka's key.
func Set(key, value string) Option { return option(func(o *rig.Options) { o.Settings[key] = value }) }

// LikeProduction disables the settings that make tests fast. Records are synced before they are acknowledged, and
// sessions and internal topics use the defaults of odradek serve.
func LikeProduction() Option { return option(func(o *rig.Options) { o.LikeProduction = true }) }

func applyOptions(options []Option) (rig.Options, error) {
	o := rig.Options{Settings: map[string]string{}, External: rig.External()}
	for _, each := range options {
		if err := each.apply(&o); err != nil {
			return o, err
		}
	}
	return o, nil
}

// inBubble reports whether the caller runs under testing/synctest, whose clock has no monotonic reading.
func inBubble() bool {
	now := time.Now()
	return now == now.Round(0)
}

// Start starts a broker that stops when the test ends. If the test fails, the most recent requests are logged.
//
// Inside synctest.Test, the broker uses the bubble's clock and opens no socket. Clients must connect through Dial.
func Start(t testing.TB, options ...Option) *Broker {
	t.Helper()
	k := &Broker{t: t}
	k.do("Start", func(ctx context.Context) error {
		o, err := applyOptions(options)
		if o.InMemory = inBubble(); o.InMemory && o.External != "" {
			return rig.ErrExternal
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
	for _, message := range k.c.Rules.Finish() {
		if !k.t.Skipped() {
			k.t.Error("odradektest: " + message)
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
	ctx, cancel := context.WithTimeout(context.Background(), rig.Timeout)
	defer cancel()
	o, _ := applyOptions(nil)
	return rig.Start(ctx, o)
})

// Shared returns a broker that all tests of the process share, and that is never stopped. Tests see each other's topics
// and groups, and cannot inject faults, so prefer Start.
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

// do runs an operation with a timeout, and ends the test if it fails.
func (k *Broker) do(name string, op func(context.Context) error) {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), rig.Timeout)
	defer cancel()
	if err := op(ctx); errors.Is(err, rig.ErrExternal) {
		k.t.Skipf("odradektest: %s: %v", name, err)
	} else if err != nil {
		k.t.Fatalf("odradektest: %s: %v", name, err)
	}
}

// doFault is like do, for operations that would disturb other tests on the shared broker.
func (k *Broker) doFault(name string, op func(context.Context) error) {
	k.t.Helper()
	if k.shared {
		k.t.Fatalf("odradektest: %s: not allowed on the shared broker, because it would affect other tests: use Start",
			name)
	}
	k.do(name, op)
}

// Addr returns the value for bootstrap.servers: a comma-separated list of host:port.
func (k *Broker) Addr() string { return k.c.Addr() }

// Addrs returns the addresses of Addr as a slice.
func (k *Broker) Addrs() []string { return strings.Split(k.Addr(), ",") }

// Dial connects to a broker without a socket. It has the signature of franz-go's Dialer and kafka-go's DialFunc.
func (k *Broker) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return k.c.Dial(ctx, address)
}

// Client returns a clientlib client that is closed when the test ends. Fault rules apply to its requests.
func (k *Broker) Client() (client *clientlib.Client) {
	k.t.Helper()
	k.do("Client", func(context.Context) (err error) {
		client, err = clientlib.New(clientlib.Config{Bootstrap: k.Addr(), Dial: k.c.Dial})
		return err
	})
	k.t.Cleanup(client.Close)
	return client
}
