// Package rig runs nodes within this process, on disks and a network in memory, and breaks them on
// demand. Go's tests and the command test-broker are two faces of it.
//
//	client ═TCP═▶ door ─▶ faults.Relay ─▶ node ◀─▶ other nodes
package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/clientlib/odradektest/internal/faults"
	"odradek/disk/vfs/memory"
)

const (
	// Controller is the id of the controller of several brokers. It is a node of its own, so that
	// any number of them can be killed.
	Controller = 100
	// NodesMax bounds the brokers of a cluster.
	NodesMax = 9
	// Patience bounds whatever is waited for. It only ends what hangs.
	Patience = time.Minute
	// elsewhereVariable names a broker that tests run on in place of ours.
	elsewhereVariable = "ODRADEKTEST_BOOTSTRAP"
)

// Elsewhere returns the broker that tests are to run on; empty: ours.
func Elsewhere() string { return strings.Trim(os.Getenv(elsewhereVariable), " \t\r\n\"'") }

// ErrElsewhere is the error of what only our own nodes can do.
var ErrElsewhere = errors.New("fault injection requires the built-in test broker, but " + elsewhereVariable +
	" selects an external broker")

// Options say what is started. The zero value is one broker on a free port.
type Options struct {
	Nodes          int
	Topics         []Topic
	Settings       map[string]string
	LikeProduction bool
	Registry       bool   // serve the schema registry
	Port           int    // of the first broker, the others' follow; 0: free ones
	InMemory       bool   // there are no sockets: clients come by Dial
	Record         string // folder in which each node records itself; empty: none does
	Elsewhere      string // nothing is started: this is the bootstrap address
}

// Cluster is one broker, or several with their controller.
type Cluster struct {
	Rules faults.Rules

	options  Options
	network  *network
	registry *registryFront // nil unless options.Registry is set
	nodes    []*node        // the brokers by id, then the controller
	ahead    atomic.Int64
	log      logLines
	ctx      context.Context // ends with Close
	end      context.CancelFunc
	running  sync.WaitGroup

	mu   sync.Mutex
	made []string // topics, elsewhere
}

// Start returns a cluster that serves, with its topics.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	if o.Nodes = cmp.Or(o.Nodes, 1); o.Nodes < 1 || o.Nodes > NodesMax {
		return nil, fmt.Errorf("invalid node count %d: expected 1 to %d", o.Nodes, NodesMax)
	}
	if err := checkSettings(o.Settings); err != nil {
		return nil, err
	}
	if o.Registry && o.Elsewhere != "" {
		return nil, fmt.Errorf("cannot start a schema registry: %w", ErrElsewhere)
	}
	c := &Cluster{options: o, network: newNetwork()}
	c.ctx, c.end = context.WithCancel(context.Background())
	var err error
	if o.Elsewhere == "" {
		err = c.startNodes(ctx)
	}
	if err == nil {
		err = c.CreateTopics(ctx, o.Topics...)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Cluster) startNodes(ctx context.Context) error {
	for id := range int32(c.options.Nodes) {
		n := c.newNode(id + 1)
		if err := n.openDoor(); err != nil {
			return err
		}
	}
	if c.options.Registry {
		if err := c.openRegistry(); err != nil {
			return err
		}
	}
	brokers := c.nodes
	if len(brokers) > 1 {
		if err := c.newNode(Controller).start(ctx); err != nil {
			return err
		}
	}
	errs := make([]error, len(brokers))
	var all sync.WaitGroup
	for i, n := range brokers {
		all.Go(func() { errs[i] = n.start(ctx) })
	}
	all.Wait()
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	return c.settle(ctx)
}

func (c *Cluster) newNode(id int32) *node {
	n := &node{c: c, id: id, disk: &disk{memory: memory.New()}, public: address(id, clientsPort),
		busy: make(chan struct{}, 1)}
	c.nodes = append(c.nodes, n)
	return n
}

func (c *Cluster) brokers() []*node { return c.nodes[:min(len(c.nodes), c.options.Nodes)] }

// Addr is the bootstrap address: of all brokers, with commas between them.
func (c *Cluster) Addr() string {
	var all []string
	for _, n := range c.brokers() {
		all = append(all, n.public)
	}
	return cmp.Or(c.options.Elsewhere, strings.Join(all, ","))
}

// Dial connects a client to a broker, without a socket. Rules strike there as well.
func (c *Cluster) Dial(ctx context.Context, to string) (net.Conn, error) {
	if c.options.Elsewhere != "" {
		return new(net.Dialer).DialContext(ctx, "tcp", to)
	}
	for _, n := range c.brokers() {
		if n.public != to || c.ctx.Err() != nil {
			continue
		}
		inner, err := c.network.dial(ctx, outside, address(n.id, clientsPort))
		if err != nil {
			return nil, err
		}
		ours, theirs := net.Pipe()
		go n.relay(theirs, inner)
		return ours, nil
	}
	return nil, fmt.Errorf("dial %s: %w: the brokers of this test are %s", to, errRefused, c.Addr())
}

// AddRule has a rule stand.
func (c *Cluster) AddRule(s faults.Spec) (*faults.Rule, error) {
	if c.options.Elsewhere != "" {
		return nil, ErrElsewhere
	}
	if s.Node != 0 {
		if _, err := c.broker(s.Node); err != nil {
			return nil, err
		}
	}
	return c.Rules.Add(s)
}

// Report is what helps to understand a test that has failed.
func (c *Cluster) Report() string {
	if c.options.Elsewhere != "" {
		return "the test used the external broker " + c.options.Elsewhere + ", selected by " + elsewhereVariable
	}
	text := "no client has sent a request to " + c.Addr()
	if lines := c.Rules.Lines(); len(lines) > 0 {
		text = "most recent requests:\n  " + strings.Join(lines, "\n  ")
	}
	if lines := c.log.lines(); len(lines) > 0 {
		text += "\nnode events:\n  " + strings.Join(lines, "\n  ")
	}
	if c.options.Record != "" {
		text += "\nto inspect what the brokers did during the test, run: odradek replay"
		for _, n := range c.nodes {
			text += ` "` + n.recorder().Dir + `"`
		}
	}
	return text + "\nintentional differences from Kafka are listed in Odradek's docs/reference/kafka-differences.md"
}

// Close ends everything. Elsewhere it deletes the topics that it has made.
func (c *Cluster) Close() error {
	c.end()
	c.closeRegistry()
	for _, n := range c.nodes {
		if n.door != nil {
			_ = n.door.Close()
		}
		n.busy <- struct{}{}
		n.kill(true)
		<-n.busy
	}
	c.running.Wait()
	return c.deleteMade()
}

// lookEvery is between two looks at a state that is waited for, at most.
const lookEvery = 10 * time.Millisecond

// await returns when nothing is missing.
func await(ctx context.Context, missing func() string) error {
	for pause := lookEvery / 32; ; pause = min(2*pause, lookEvery) {
		what := missing()
		if what == "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", what, ctx.Err())
		case <-time.After(pause):
		}
	}
}
