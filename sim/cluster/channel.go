package cluster

import (
	"errors"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/net/wire"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// Channel is one connection between a client's line, or another node, and a node, from the first attempt on.
type Channel struct {
	w          *World
	ID         int32
	Name       string
	End        clientEnd
	Node       *Node
	control    bool   // it leads to the node's controller
	From       *Node  // nil: a client's
	fromLife   uint32 // of the process that dialled
	Net        simnet.Conn
	Server     *serverConn
	Life       uint32 // of the process that accepted it
	Powers     int    // power losses of the node before that process
	Since      int64  // the event in which it was accepted
	Taken      bool   // it was accepted
	broken     bool   // it was reset, or refused
	inBacklog  bool   // it waits for a paused process to accept it
	halfOpen   bool   // one side learns late that it is broken
	LosesReply bool   // it breaks when the next answer is about to be sent
	throttled  bool   // it has had limited bandwidth
	misrouted  bool   // it leads to another node than the address should
	times      []int64
}

// serverConn is the node's end.
type serverConn struct {
	n       *Node
	ch      *Channel
	ID      contract.ConnID
	Machine scenario.Conn
	reader  *wire.FrameReader
	in      []byte // arrived, not yet read
	out     []byte // memory of what was sent last
	held    wire.Frame
	holds   bool     // held has come and is not yet admitted
	extents [][]byte // of the Fetch reply that is next: a Fetch is alone in flight
	sums    []produceSum
	asked   oracle.Conn
	throttling
	modelled

	unsendable bool // the records of a response could not be read, so the connection is reset
}

// produceSum is what an oracle remembers of a Produce in flight: the batches as they were decoded.
type produceSum struct {
	correlation int32
	acks        int16
	batches     []record.Batch // by partition of the request; Data is not kept
}

// clientEnd is a client's end of channels.
type clientEnd interface {
	Connected(ch *Channel, ok bool)
	Arrived(ch *Channel, p []byte)
	Lost(ch *Channel)
}

// Dial begins a connection to an address.
func (w *World) Dial(end clientEnd, name, addr string) *Channel {
	to, control := w.listens(addr)
	if to == nil {
		w.Fail(Correctness, "metadata", name+" was directed to an address that no node listens on: "+addr)
		to = w.Nodes[0]
	}
	ch := &Channel{w: w, ID: int32(len(w.Links)), End: end, Node: to, control: control}
	ch.Name = name + "/" + strconv.Itoa(int(ch.ID))
	w.Links = append(w.Links, ch)
	w.After(Time(w.Opt.Network.Delay(&w.network)), Event{Kind: EvConnect, Who: ch.ID})
	return ch
}

// connect reaches the node: it accepts once it is ready.
func (ch *Channel) connect(e *Event) {
	n := ch.Node
	if ch.inBacklog && ch.broken { // breakLinks has refused it
		return
	}
	ch.inBacklog = ch.w.Now < n.PausedUntil
	if until := max(n.PausedUntil, ch.heldUp(simnet.Server)); ch.w.Now < until {
		e.At = until
		ch.w.Heap.Push(*e)
		return
	}
	if n.listening(ch.control) && !ch.broken {
		n.accept(ch)
	} else {
		ch.broken = true
	}
	ch.w.After(Time(ch.w.Opt.Network.Delay(&ch.w.network)), Event{Kind: EvAnswered, Who: ch.ID})
}

func (n *Node) accept(ch *Channel) {
	p := n.P
	p.last++
	c := &serverConn{n: n, ch: ch, ID: p.last, asked: oracle.Conn{Name: ch.Name},
		reader: wire.NewFrameReader(p.pool, wire.DefaultFrameMax)}
	c.Machine = p.Core.NewConn(wire.Info{Conn: c.ID,
		Subject: ch.subject(),
		Control: ch.control, Address: n.Address(ch.control), Peer: ch.Name})
	p.Conns[c.ID], c.client = c, ch.modelClient()
	ch.Server, ch.Taken, ch.Life, ch.Powers, ch.Since = c, true, n.Life, n.powers, int64(n.W.Events)
	if !n.W.Alone() {
		ch.Powers = n.W.Records.PowerLosses() // what a node serves may have been on others' disks
	}
	for side := range n.Shut {
		ch.Net.Stall(simnet.Side(side), int64(ch.heldUp(simnet.Side(side))))
	}
}

// answered tells the client how its attempt ended.
func (ch *Channel) answered(e *Event) {
	if until := max(ch.heldUp(simnet.Client), ch.sleeps()); ch.w.Now < until {
		e.At = until
		ch.w.Heap.Push(*e)
		return
	}
	if ch.orphaned() {
		return
	}
	ch.End.Connected(ch, ch.Taken && !ch.Net.Gone(simnet.Client))
}

// Send takes bytes that one side sends.
func (ch *Channel) Send(from simnet.Side, p []byte) {
	w := ch.w
	ch.times = ch.Net.Send(from, int64(w.Now), p, ch.weather(), &w.network, ch.times[:0])
	for _, at := range ch.times {
		w.At(Event{Kind: EvArrive, At: Time(at), Who: ch.ID, N: uint64(from.Other())})
	}
}

// arrive brings the next piece to a side.
func (ch *Channel) arrive(e *Event) {
	side := simnet.Side(e.N)
	if n := ch.Node; side == simnet.Server {
		if ch.Life != n.Life {
			return
		}
		if ch.w.Now < n.PausedUntil {
			e.At = n.PausedUntil
			ch.w.Heap.Push(*e)
			return
		}
	} else if ch.orphaned() {
		return
	} else if until := ch.sleeps(); ch.w.Now < until {
		e.At = until
		ch.w.Heap.Push(*e)
		return
	}
	piece, later := ch.Net.Arrive(side, int64(ch.w.Now))
	switch {
	case later > 0:
		e.At = Time(later)
		ch.w.Heap.Push(*e)
	case len(piece) == 0:
	case side == simnet.Client:
		if ch.Life != ch.Node.Life {
			ch.w.Reach(mark.StaleAfterStop)
		}
		ch.End.Arrived(ch, piece)
	default:
		ch.reportProgress()
		ch.Server.arrived(piece)
		ch.Node.settle()
	}
}

// Reset breaks the connection; both sides learn of it in time.
func (ch *Channel) Reset(lose bool) {
	if ch.broken {
		return
	}
	ch.broken = true
	learned := ch.Net.Reset(int64(ch.w.Now), lose, &ch.w.Opt.Network, &ch.w.network)
	for side, at := range learned {
		ch.w.At(Event{Kind: EvLearn, At: Time(at), Who: ch.ID, N: uint64(side)})
	}
}

// Stall holds one direction up.
func (ch *Channel) Stall(toClient bool, d Time) {
	to := simnet.Server
	if toClient {
		to = simnet.Client
	}
	ch.Net.Stall(to, int64(ch.w.Now+d))
}

// Release ends a stall of what the node receives, after a while.
func (ch *Channel) Release(d Time) {
	at := ch.w.Now + d
	for range ch.Net.Release(simnet.Server, int64(at)) {
		ch.w.At(Event{Kind: EvArrive, At: at, Who: ch.ID, N: uint64(simnet.Server)})
	}
}

// clog has nothing arrive at either side before a time.
func (ch *Channel) clog(until Time) {
	ch.Net.Stall(simnet.Client, int64(until))
	ch.Net.Stall(simnet.Server, int64(until))
}

// HalfOpen breaks the connection; one side learns of it in time, the other after d if it does not find out by itself.
func (ch *Channel) HalfOpen(clientLate bool, d Time) {
	late := simnet.Server
	if clientLate {
		late = simnet.Client
	}
	ch.broken, ch.halfOpen = true, true
	learned := ch.Net.Reset(int64(ch.w.Now), true, &ch.w.Opt.Network, &ch.w.network)
	learned[late] += int64(d)
	for side, at := range learned {
		ch.w.At(Event{Kind: EvLearn, At: Time(at), Who: ch.ID, N: uint64(side)})
	}
}

// EndHalfOpen ends the fault of a half-open connection: both sides now learn that it is broken.
func (ch *Channel) EndHalfOpen() {
	for _, side := range []simnet.Side{simnet.Client, simnet.Server} {
		if ch.halfOpen && !ch.Net.Gone(side) {
			ch.w.After(0, Event{Kind: EvLearn, Who: ch.ID, N: uint64(side)})
		}
	}
}

// PassProbes lets TCP keepalive probes through, which the half-open fault drops. A node then learns from the next probe
// that its connection is broken.
func (ch *Channel) PassProbes() {
	if ch.halfOpen && ch.From != nil && !ch.Net.Gone(simnet.Client) {
		ch.w.After(wire.ProbeMs*Millisecond, Event{Kind: EvLearn, Who: ch.ID, N: uint64(simnet.Client)})
	}
}

// learn tells one side that the connection is broken.
func (ch *Channel) learn(side simnet.Side) {
	if ch.Net.Gone(side) {
		return
	}
	ch.Net.Learn(side)
	if side == simnet.Client {
		if !ch.orphaned() {
			ch.End.Lost(ch)
		}
		return
	}
	if c := ch.Server; c != nil && ch.Life == ch.Node.Life {
		c.Close()
	}
}

// breakLinks breaks every connection of a node whose process has ended.
func (w *World) breakLinks(n *Node) {
	for _, ch := range w.Links {
		if ch.Node == n && ch.Taken || ch.From == n {
			ch.Reset(w.network.IntN(2) == 0)
		} else if ch.Node == n && ch.inBacklog && !ch.broken {
			ch.broken = true
			w.After(0, Event{Kind: EvAnswered, Who: ch.ID})
		}
	}
}

// arrived takes bytes in and serves what is complete.
func (c *serverConn) arrived(piece []byte) {
	c.in = append(c.in, piece...)
	c.pump()
}

// pump reads on as far as the machine admits requests.
func (c *serverConn) pump() {
	for c.n.P != nil && c.n.P.Conns[c.ID] == c && c.n.W.Now >= c.mutedUntil {
		if !c.holds {
			if !c.Machine.CanRead() {
				return
			}
			f, ok, err := c.reader.Next()
			if err != nil {
				c.refuse("frame", err)
				return
			}
			if !ok {
				if len(c.in) == 0 {
					return
				}
				k := copy(c.reader.Buffer(), c.in)
				c.reader.Filled(k)
				c.in = c.in[:copy(c.in, c.in[k:])]
				continue
			}
			c.held, c.holds = f, true
		}
		if !c.Machine.Admits(c.held.Key) {
			return
		}
		c.holds = false
		c.serve(c.held)
	}
}

// serve takes one request through the machine to the core, as the production server does.
func (c *serverConn) serve(f wire.Frame) {
	p := c.n.P
	c.checkIdentity(f.Key)
	v, err := c.Machine.Frame(p.env, f)
	if err != nil {
		if f.ID != record.NoFrame {
			p.pool.Release(f.ID)
		}
		c.refuse("request", err)
		return
	}
	c.quotaRequest(v.Request, &f)
	c.modelRequest(&f)
	if v.Batches == 0 && f.ID != record.NoFrame {
		p.pool.Release(f.ID)
		if v.Request != nil {
			v.Request.Frame = record.NoFrame
		}
	}
	if v.Submit {
		if l, ok := c.ch.End.(RequestWatcher); ok {
			l.Arrives(f.Correlation)
		}
		c.remember(v.Request)
		if v.Request.Fetch != nil {
			c.expectFetch(v.Request)
		}
		c.n.Tell(Lane{Kind: contract.EvRequest, conn: c.ID},
			contract.Event{Kind: contract.EvRequest, Conn: c.ID, Request: v.Request})
	}
	c.flush()
}

// expectFetch shows an oracle a Fetch that the core is about to get. One in eight is looked for
// when it must long be answered.
func (c *serverConn) expectFetch(r *contract.Request) {
	w := c.n.W
	if w.Cfg.BlackBox || c.ch.From != nil { // replicas fetch by other rules
		return
	}
	c.n.P.answers.Fetching(&c.asked, w.Now, r)
	if r.Correlation%8 == 0 {
		w.After(Time(r.Fetch.MaxWaitMs)*Millisecond+oracle.FetchLate+1,
			Event{Kind: EvFetchDue, Who: c.ch.ID, N: uint64(r.Correlation), Life: c.n.Life})
	}
}

// fetchDue has an oracle look for a Fetch that must be answered by now.
func (ch *Channel) fetchDue(e *Event) {
	if n, c := ch.Node, ch.Server; e.Life == n.Life && n.P.Conns[c.ID] == c {
		n.P.answers.FetchDue(&c.asked, n.moment(), int32(e.N))
	}
}

// refuse closes the connection of a client that breaks the protocol; none of ours may. A withdrawn broker also
// rejects valid requests.
func (c *serverConn) refuse(what string, err error) {
	if errors.Is(err, wire.ErrWithdrawn) {
		c.reset()
		return
	}
	if l, ok := c.ch.End.(Fuzzer); !ok || !l.SendsInvalid() {
		c.n.W.Fail(Correctness, "protocol", "a "+what+" from a well-behaved simulated client was rejected: "+
			err.Error())
		return
	}
	c.Close()
	c.ch.Reset(false)
}

// remember keeps what the batches of a Produce say of themselves, for the oracles that look at the disk.
func (c *serverConn) remember(r *contract.Request) {
	if r.Produce == nil {
		return
	}
	c.noteRetries(r)
	l := &c.n.W.Ledger
	for i := range r.Produce.Partitions {
		l.batchMost = max(l.batchMost, record.Offset(r.Produce.Partitions[i].Batch.Count))
	}
	if c.n.W.Cfg.BlackBox {
		return
	}
	s := produceSum{correlation: r.Correlation, acks: r.Produce.Acks}
	for i := range r.Produce.Partitions {
		b := r.Produce.Partitions[i].Batch
		b.Data = nil
		s.batches = append(s.batches, b)
	}
	c.sums = append(c.sums, s)
}

// reply takes the core's answer and sends what may be sent.
func (c *serverConn) reply(r *contract.Reply, extents [][]byte) {
	if c.unsendable {
		c.ch.Reset(true)
		return
	}
	if r.Produce != nil {
		c.inspect(r)
		c.n.noteRejectionsForSpace(r.Produce)
		c.noteRetryResults(r)
	}
	if !c.n.W.Cfg.BlackBox {
		c.n.P.answers.Answered(&c.asked, c.n.moment(), r, extents)
	}
	c.quotaFetched(r)
	if c.n.W.Mixed() {
		c.markCopied(r, extents)
	}
	if err := c.Machine.Reply(r); err != nil {
		c.n.W.Fail(Crash, "reply", "the broker produced a response that matches no pending request on the connection: "+
			err.Error())
		return
	}
	c.extents = append(c.extents, extents...)
	c.flush()
	c.pump()
}

// inspect shows a Produce answer to the oracle of durability, before anybody else sees it.
func (c *serverConn) inspect(r *contract.Reply) {
	for i := range c.sums {
		if c.sums[i].correlation != r.Correlation {
			continue
		}
		s := c.sums[i]
		c.sums = append(c.sums[:i], c.sums[i+1:]...)
		for j := range r.Produce.Partitions {
			switch r.Produce.Partitions[j].Err {
			case errcode.OutOfOrderSequenceNumber:
				c.n.W.Reach(mark.OutOfOrder)
			case errcode.KafkaStorageError:
				c.n.W.Reach(mark.RefusedFull)
			}
			if res := &r.Produce.Partitions[j]; res.Err == errcode.None && s.acks != 0 {
				c.acknowledges(res, &s.batches[j], s.acks, len(s.batches) == 1)
			}
		}
		return
	}
}

// acknowledges shows an oracle what a producer is about to be told of a batch.
func (c *serverConn) acknowledges(r *api.ProduceResult, sent *record.Batch, acks int16, single bool) {
	n, known := c.n, &oracle.Directory{}
	k := oracle.Acknowledgement{Result: r, Sent: sent, Single: single}
	if t, ok := n.topic(r.Topic); ok {
		k.ID, k.All = stream.ID{Topic: t.ID, Partition: r.Partition}, acks < 0
	}
	if d := n.DirOf(r.Topic, r.Partition); d != nil {
		known, k.Buffered = d.oracleView(), d.Dir.TailBytes() > 0
	}
	if k.Durable = n.W.Durable(r.Topic) || single && n.durableNow(r.Topic); k.Durable {
		led, _ := n.W.LogStart(r.Topic, r.Partition)
		own, _ := n.P.Core.logState(k.ID) // another may lead by now, who has deleted less
		k.LogStart = max(led, own.LogStart)
	}
	if shares := n.W.Shares; shares != nil { // a retry can arrive after compaction
		k.Compacted = func(offset record.Offset) bool { return shares.Compactable(r.Topic, r.Partition, offset, 1) }
	}
	n.P.answers.Acknowledged(n.moment(), &k, known)
}

// flush sends every response that is there, in order.
func (c *serverConn) flush() {
	for {
		out, ok := c.Machine.Next()
		if !ok {
			return
		}
		if out.Close {
			c.ch.Reset(false)
			return
		}
		bytes := c.out[:0]
		for _, piece := range out.Pieces {
			if piece.IsExtent {
				bytes = append(bytes, c.extents[0]...)
				c.extents = c.extents[1:]
			} else {
				bytes = append(bytes, piece.Bytes...)
			}
		}
		if c.quotaResponse(bytes, out.MuteMs); len(bytes) == 0 {
			continue
		}
		c.modelResponse(bytes)
		if c.ch.LosesReply && !c.ch.broken {
			c.n.W.RecordFault(scenario.ReplyLost, c.ch.Name)
			c.ch.Reset(true)
		}
		c.ch.Send(simnet.Server, bytes)
		c.out = bytes
	}
}

// Close ends the node's end. The core hears of it after what it was told before.
func (c *serverConn) Close() {
	p := c.n.P
	if p == nil || p.Conns[c.ID] != c {
		return
	}
	if !c.n.W.Cfg.BlackBox {
		p.answers.Closed(&c.asked, c.n.moment())
	}
	c.Machine.Close()
	if c.holds && c.held.ID != record.NoFrame {
		p.pool.Release(c.held.ID)
	}
	c.reader.Close()
	delete(p.Conns, c.ID)
	c.n.Tell(Lane{Kind: contract.EvRequest, conn: c.ID}, contract.Event{Kind: contract.EvConnClosed, Conn: c.ID})
}

// Spoil overwrites memory that the machine gets back, or has to give back: whoever still reads it finds bytes that fail every check.
func Spoil(p []byte) []byte {
	for done := copy(p, []byte{poison}); done < len(p); done *= 2 {
		copy(p[done:], p[:done])
	}
	return p
}

// weather is how the network between two ends is: where packets are lost between nodes, what they carried comes when they are sent again.
func (ch *Channel) weather() *simnet.Weather {
	w := ch.w
	if ch.has(scenario.DelayedListener) {
		return &simnet.Weather{Least: int64(w.Opt.HalfDead.Delay / 2), Usual: int64(w.Opt.HalfDead.Delay * 3 / 5)}
	}
	if rate := ch.bandwidth(); rate > 0 {
		limited := w.Opt.Network
		limited.Bandwidth, ch.throttled = rate, true
		return &limited
	}
	if ch.From == nil || w.Now >= w.LossyUntil {
		return &w.Opt.Network
	}
	lossy := w.Opt.Network
	lossy.Slow, lossy.Most = max(lossy.Slow, 200_000), max(lossy.Most, int64(800*Millisecond))
	return &lossy
}

// FrameMax bounds what a client takes for a response.
const FrameMax = 16 << 20

// Note traces a request or an answer.
func (ch *Channel) Note(what string, key api.Key, correlation int32, frame []byte) {
	t := &ch.w.Trace
	t.begin(ch.w.Now, ch.Name)
	t.line = append(t.line, what...)
	t.line = append(t.line, ' ')
	t.line = append(t.line, key.String()...)
	t.line = append(t.line, " #"...)
	t.line = strconv.AppendInt(t.line, int64(correlation), 10)
	t.line = append(t.line, ' ')
	t.line = strconv.AppendInt(t.line, int64(len(frame)), 10)
	t.line = append(t.line, ':')
	t.line = strconv.AppendUint(t.line, xxhash.Sum64(frame), 16)
	t.end()
}
