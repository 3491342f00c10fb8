package workload

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// Client is one program that produces to a topic and reads it. Its machine is the one of clientlib: it dials, shakes hands, asks for metadata, batches and tries again
// by itself; the client gives it records, takes what it reads, and does what it wants done.
type Client struct {
	W      *Driver
	id     int32
	name   string
	opt    *scenario.ClientOptions
	topic  *scenario.TopicOptions
	RNG    prng.Source
	m      *proto.Client
	links  []*link
	powers int                            // losses before the process that was heard last
	since  int64                          // the event in which it took that connection
	ops    map[uint64]func(kmsg.Response) // operations under way
	p      *producing                     // nil: it only reads
	r      *reading
	lines  []*Line // what it says besides
	Ended  bool
	actor  cluster.ActorID
	armed  Time // of the evWake that is coming; 0: none
	known  bool // the topic is there

	lostFetch bool // the last Fetch has no answer and will have none
}

func newClient(w *Driver, id int32, opt *scenario.ClientOptions) *Client {
	c := &Client{W: w, id: id, name: fmt.Sprintf("c%d", id), opt: opt, topic: &w.Opt.Topics[opt.Topic],
		RNG: scenario.Source(w.Opt.Seed, scenario.ForClient+scenario.Purpose(id))}
	c.actor = w.AddActor(c)
	return c
}

// begin gives the client its machine.
func (c *Client) begin() {
	o, v, ms := c.opt, c.opt.Versions, int64(Millisecond)
	rng := scenario.Source(c.W.Opt.Seed, scenario.ForWhole+0x80+scenario.Purpose(c.id))
	c.ops = map[uint64]func(kmsg.Response){}
	reconnect := 100 * ms
	if !c.W.Alone() {
		reconnect = 500 * ms // else a world with many brokers that are away is full of dialing
	}
	c.m = proto.NewClient(proto.Config{ClientID: c.name, Bootstrap: c.W.Bootstrap(), RequestTimeout: int64(o.Timeout),
		ConnectTimeout:   int64(o.Timeout),
		ReconnectBackoff: 10 * ms, ReconnectBackoffMax: reconnect, RetryBackoff: 10 * ms, RetryBackoffMax: 200 * ms,
		Seed: rng.Uint64(), Codec: c.W.Codec, FrameMax: cluster.FrameMax,
		MaxVersions: map[api.Key]int16{api.Produce: v.Produce, api.Fetch: v.Fetch, api.ListOffsets: v.ListOffsets, api.Metadata: v.Metadata}})
}

func (c *Client) start() {
	c.begin()
	c.p, c.r = newProducing(c), newReading(c)
	e := c.edit()
	if c.opt.Churn > 0 && (e == nil || !e.NoChurn) {
		t := &churning{c: c}
		if c.opt.Recreates {
			t.recreation = newRecreation(c.W)
		}
		t.line = c.add("t", t)
	}
	if c.opt.Alters > 0 && (e == nil || !e.NoAlters) {
		c.add("a", newAltering(c))
	}
	if c.opt.Trims > 0 && (e == nil || !e.NoTrims) {
		t := newTrimmer(c)
		t.line = c.add("d", t)
	}
	if c.opt.Rights > 0 && (e == nil || !e.NoRights) {
		c.addACLClients()
	}
	if c.opt.Keeps > 0 {
		k := newCompactionClient(c)
		k.line = c.add("k", k)
	}
	if c.opt.Elects > 0 {
		o := newOperator(c)
		c.add("o", o).to = func() string { return scenario.Pick(&o.rng, c.W.Bootstrap()...) }
	}
	if c == c.W.clients[0] {
		c.addGroups()
		c.addHardships()
		if c.W.Opt.Upgrade.Finalizes {
			c.addFinalizer()
		}
	}
	if c == c.W.clients[0] && c.W.Opt.Moves.Every > 0 {
		c.addReassigner()
	}
	if c == c.W.clients[0] && c.W.Opt.Quotas.Every > 0 {
		c.addTenants()
	}
	if c == c.W.clients[0] && c.W.Opt.Disks.Every > 0 {
		c.addLogDirMover()
	}
	if c == c.W.clients[0] && c.W.Opt.Probes() {
		c.addProbers()
	}
	if c == c.W.clients[0] && len(c.W.Opt.Changes) > 0 {
		c.add("x", &configChanger{client: c, left: c.W.Opt.Changes})
	}
	c.poke()
}

func (c *Client) add(name string, t talker) *Line {
	l := &Line{W: c.W, C: c, Name: c.name + name, Talk: t, Patient: c.opt.Timeout}
	c.lines = append(c.lines, l)
	return l
}

// stop ends the client.
func (c *Client) stop() {
	c.Ended = true
	for _, l := range c.links {
		l.ch.Reset(true)
	}
	c.links = nil
	for _, l := range c.lines {
		if r, ok := l.Talk.(*offsetCommitter); ok {
			r.Lost() // a commit that is under way may have been carried out
		}
		if l.Ch != nil {
			l.Ch.Reset(true)
			l.Ch, l.Open = nil, false
		}
	}
}

// poke has the client look around soon.
func (c *Client) poke() { c.arm(c.W.Now) }

func (c *Client) random() *prng.Source { return &c.RNG }

func (c *Client) arm(at Time) {
	if c.Ended || c.armed > 0 && c.armed <= at {
		return
	}
	c.armed = max(at, 1)
	c.W.WakeAt(c.armed, c.actor)
}

// Wake does what is due.
func (c *Client) Wake() {
	if c.Ended || c.W.Now < c.armed || c.armed == 0 {
		return // another event has done it, or will
	}
	c.armed = 0
	if c.p != nil {
		c.p.work()
	}
	c.r.work()
	c.m.Tick(int64(c.W.Now))
	c.carryOut()
	for _, l := range c.lines {
		l.Work()
	}
	c.sleep()
	c.W.Phases.Check()
}

// sleep has the client wake when there may be something to do.
func (c *Client) sleep() {
	if at, ok := c.m.Deadline(); ok {
		c.arm(max(Time(at), c.W.Now+1))
	}
	if at, ok := c.r.due(); ok {
		c.arm(max(at, c.W.Now+1))
	}
	if c.p != nil {
		if at, ok := c.p.due(); ok {
			c.arm(max(at, c.W.Now+1))
		}
	}
	for _, l := range c.lines {
		if at, ok := l.due(); ok {
			c.arm(max(at, c.W.Now+1))
		}
	}
}

func (c *Client) unfinished() string {
	if c.Ended {
		return ""
	}
	if c.p != nil {
		if why := c.p.unfinished(); why != "" {
			return c.name + ": " + why
		}
	}
	if why := c.r.unfinished(); why != "" {
		return c.name + ": " + why
	}
	for _, l := range c.lines {
		if why := l.Talk.Unfinished(); why != "" {
			return l.Name + ": " + why
		}
	}
	return ""
}

// operationTime is how long an operation may take: longer than any run.
const operationTime = 24 * 3600 * Second

// do begins an operation, whose answer then takes.
func (c *Client) do(o proto.Operation, then func(kmsg.Response)) {
	o.Timeout = int64(operationTime)
	c.ops[c.m.Do(int64(c.W.Now), o)] = then
}

// carryOut does what the machine wants, until it wants nothing more.
func (c *Client) carryOut() {
	for again := true; again && c.W.Failure == nil; again = c.r.look() {
		fx := c.m.Take()
		for _, id := range fx.Close {
			if l := c.link(id); l != nil {
				c.forget(l)
				l.ch.Reset(c.RNG.IntN(2) == 0)
				l.ch.Net.Learn(simnet.Client)
			}
		}
		for _, d := range fx.Dial {
			c.dial(&d)
		}
		for _, out := range fx.Write {
			if l := c.link(out.Link); l != nil {
				l.sends(out.Bytes)
			}
			c.m.Reuse(cluster.Spoil(out.Bytes))
		}
		for i := range fx.Done {
			c.done(&fx.Done[i])
		}
		for i := range fx.Delivered {
			c.p.delivered(&fx.Delivered[i])
		}
		for i := range fx.Moved {
			c.r.moved(&fx.Moved[i])
		}
	}
}

func (c *Client) dial(d *proto.Dial) {
	l := &link{id: d.Link, c: c}
	l.ch = c.W.Dial(l, c.name, d.Address)
	c.links = append(c.links, l)
}

func (c *Client) done(d *proto.Completion) {
	var refused *proto.Error
	// it asked a broker that has not heard of the topic
	if errors.As(d.Err, &refused) && refused.Code == errcode.UnknownTopicOrPartition && !c.W.Alone() {
		delete(c.ops, d.ID)
		c.r.asks = false
		return
	}
	if d.Err != nil {
		c.W.Fail(cluster.Liveness, "operation", d.Err.Error())
		return
	}
	then := c.ops[d.ID]
	delete(c.ops, d.ID)
	then(d.Response)
}

func (c *Client) link(id proto.LinkID) *link {
	for _, l := range c.links {
		if l.id == id {
			return l
		}
	}
	return nil
}

// forget drops a connection; false if it is dropped already.
func (c *Client) forget(gone *link) bool {
	for i, l := range c.links {
		if l == gone {
			c.links = append(c.links[:i], c.links[i+1:]...)
			if gone.fetches {
				c.r.lost()
			}
			c.lostFetch = c.lostFetch || slices.ContainsFunc(gone.asked, func(o overheard) bool { return o.key == api.Fetch })
			return true
		}
	}
	return false
}

// errGone is why the machine is told that a connection is lost.
var errGone = errors.New("the connection is gone")

// edit is what the edit says of a client; nil: there is none, or the client reads last of all.
func (c *Client) edit() *scenario.ClientEdit {
	if e := c.W.Cfg.Edit; e != nil && int(c.id) < len(e.Clients) {
		return &e.Clients[c.id]
	}
	return nil
}

// gives writes down that a client gives a batch.
func (w *Driver) gives(c *Client) {
	d := &w.Decisions.Clients[c.id]
	d.Batches = append(d.Batches, scenario.Give{At: w.Now, Drawn: c.RNG.Drawn()})
}

// addHardships gives the first client those who bring them about.
func (c *Client) addHardships() {
	h := &c.W.Opt.Hardships
	if h.SegmentBytes > 0 {
		c.addTopicTuner()
	}
	for i := range h.Meddlers {
		c.addCoordinatorFuzzer(i)
	}
	if h.Scribes {
		c.addConfigWriters()
	}
	for i := range h.Hands {
		c.W.launchOffsetSender(i, 1)
	}
}

// gives enters a record that a client gives. id is its place in the client's order, from 1.
func (c *Client) gives(id uint64, partition int32, m *proto.Message) {
	c.W.Records.RecordProduced(int(c.id), id, partition, m)
	c.W.Past.given(c)
}
