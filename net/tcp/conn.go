package tcp

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/core/security/access"
	"odradek/net/wire"
)

// conn is one connection. One at a time owns in and the reading half of machine: the loop, while nothing but bytes is waited for, else the goroutine of run.
// Everything below mu is the answering half.
//
//	loop ─bytes─▶ decode ─▶ core          as long as that takes no time
//	  │ ▲
//	  │ └── nothing is left to do but to wait for bytes
//	  ▼
//	run ── waits: for answers, memory, a mute, its turn; does what takes long; ends the connection
type conn struct {
	s  *Server
	id contract.ConnID
	place
	name    string // of the listener
	socket  socket
	frames  *Frames
	in      *wire.FrameReader
	machine *wire.Conn
	held    wire.Frame    // taken from in, for run to serve first
	holds   bool          // there is one
	cause   error         // why run must close it
	done    chan struct{} // closed with the connection
	by      *Security     // of its listener; nil: none
	login   *time.Timer   // ends the connection of a client that does not log in; nil: it has, or need not
	partial int64         // charged for the frame that is coming
	coming  atomic.Int64  // when it last made progress, in nanoseconds; 0: none is
	claimed atomic.Int64  // its size
	heard   atomic.Int64  // when bytes came last, or when the loop got it back; in Unix nanoseconds
	inLoop

	loginDeadline time.Time // when login fires

	control     bool         // its listener is one of the controller's
	servesNodes bool         // its listener does
	awaitsRate  bool         // see awaitRate
	peer        atomic.Int32 // a peerKind
	produces    bool         // its next request is expected to be a Produce, and so waits while the budget is exhausted
	reservation *reservation // for the frame that is coming, or nil
	received    int          // bytes of that frame when it last made progress

	mu        sync.Mutex
	turn      sync.Cond // broadcast when something changes that run may wait for
	away      bool      // run owns it, not the loop
	users     int       // of the socket, besides those under mu: its owner, and writeQueue. The last one closes it
	closed    bool
	draining  bool
	ending    atomic.Bool // closed or draining, for who cannot take mu
	muted     time.Time
	charged   int64 // bytes of the cold request in flight
	answered  bool  // answer is going to be called
	pins      []Pin // of replies that the machine holds, in order
	underWay  []underWay
	leaveBulk func() // returns the slot of the request in flight, or is nil

	parked    int64         // the part of charged that counts in Server.parked
	pollPause time.Duration // follows the Fetch in flight if it finds no records
	activity  activity
	sender
}

// socket is how the bytes of a connection travel: by a descriptor in a loop's poll set, or by a
// stream. No call waits. All but write and peerClosed are called under the connection's mu.
type socket interface {
	// write writes until it is done or the socket is full, and returns the rest.
	write(it item) (rest item, full bool, err error)
	// peerClosed reports whether the peer is known to have closed the connection, and has left no unread data.
	peerClosed() bool
	// awaitRoom has the connection's writable called when the socket takes more.
	awaitRoom()
	// drained reports whether the peer has taken much data since awaitRoom or the last such report, although the
	// socket has no room yet.
	drained() bool
	// resume has what comes told again, after the connection was away.
	resume()
	// endReading wakes who waits for bytes. The peer hears nothing of it.
	endReading()
	// end ends both directions; what write has taken is still sent.
	end()
	// reset aborts the connection, and discards unsent output.
	reset()
	// release gives it back to the system. Nobody uses it any more.
	release()
}

// newConn makes a connection for a client that has its place. nc says where it comes from. The
// socket that open returns is released in the end, also after an error.
func (s *Server) newConn(l listener, p place, nc net.Conn, who access.Subject,
	open func(*conn) socket) (*conn, error) {
	frames, listener, by := s.broker.Frames(), l.name, l.by
	id, peer := contract.ConnID(s.lastID.Add(1)), nc.RemoteAddr().String()
	who.Host, who.Listener = access.Host(peer), listener
	info := wire.Info{Conn: id, Subject: who, Address: l.localAddress(nc), Peer: peer,
		Control: slices.Contains(s.cfg.Controllers, listener)}
	if by != nil && by.Logins != nil {
		info.Logins, info.Random, info.Now, info.Wall = by.Logins, newRandom(), now, wall
	}
	c := &conn{by: by, s: s, id: id, place: p, name: listener, frames: frames,
		in: wire.NewFrameReader(frames, s.cfg.FrameMax), machine: wire.NewConn(info), done: make(chan struct{}), users: 1}
	c.turn.L = &c.mu
	c.control, c.servesNodes = info.Control, s.servesNodes(listener)
	c.produces = !c.servesNodes
	c.socket = open(c)
	c.heard.Store(clock(time.Now()))
	s.lines.log.Debug("connection-opened", "peer", peer, "listener", listener)
	c.awaitAuth()
	if err := s.enter(l, c); err != nil {
		if c.login != nil {
			c.login.Stop()
		}
		c.socket.release()
		return nil, err
	}
	c.watchProbation()
	return c, nil
}

// run does what the loop must not wait for. When nothing is left of that the loop has the connection again, unless it is over: then the core is told.
// It reports whether the connection goes on.
func (c *conn) run() bool {
	err := c.cause
	if err == nil {
		err = c.catchUp()
	}
	if errors.Is(err, wire.ErrWithdrawn) {
		c.s.repel(c.name)
		c.reset()
	} else if err != nil {
		c.close(faultFor(err))
	}
	if c.back() {
		return true
	}
	defer c.s.conns.Done()
	c.finish()
	c.in.Close()
	if c.login != nil {
		c.login.Stop()
	}
	c.account(true, time.Now())
	c.s.lines.log.Debug("connection-ended", "peer", c.machine.Info().Peer, "listener", c.name)
	c.s.forget(c)
	c.retireClient()
	c.s.broker.Submit([]contract.Event{{Kind: contract.EvConnClosed, Conn: c.id}})
	return false
}

// faultFor says what an operator may do about a request that closed its connection.
func faultFor(err error) fault {
	f := fault{kindRequest, err.Error(), "update or reconfigure the client"}
	var unserved wire.NotServedError
	switch {
	case errors.Is(err, errRefused):
		return fault{}
	case errors.Is(err, wire.ErrColdFrame):
		f.kind, f.hint = kindFrame, "no property changes this limit; send fewer items in each request"
	case errors.Is(err, wire.ErrLogin):
		f.kind, f.hint = kindLogin, "set security.protocol and sasl.mechanism in the client"
	case errors.Is(err, wire.ErrFrame):
		f.kind = kindFrame
		f.hint = "check whether a TLS or HTTP client is connecting to a plaintext Kafka listener; for legitimate " +
			"large requests, raise socket.request.max.bytes"
	case errors.As(err, &unserved):
		f.kind = kindUnserved
	case errors.Is(err, errIdle):
		f.kind, f.hint = kindIdle,
			"no action is needed; to keep idle connections open longer, raise connections.max.idle.ms"
	}
	return f
}

var errIdle = errors.New("no traffic within connections.max.idle.ms")

// catchUp serves the request that the loop has left, and what has come behind it; without one it waits until more may be read. An error is a cause to close the
// connection.
func (c *conn) catchUp() error {
	f, ok := c.held, c.holds
	c.held, c.holds = wire.Frame{}, false
	if !ok {
		c.closeIfAbandoned()
		if c.waitFor(api.Produce, c.in.Claimed()) {
			c.awaitRequestMemory()
		}
		return nil
	}
	for ok {
		err := c.serve(f)
		if err != nil || c.over() {
			return err
		}
		f, ok, err = c.in.Next()
		c.account(ok, time.Now())
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) over() bool { return c.ending.Load() }

// take decodes the requests that are there whole, and adds them to events.
// It reports false when the connection must go on elsewhere.
func (c *conn) take(events *[]contract.Event, now time.Time) bool {
	for {
		f, ok, err := c.in.Next()
		c.account(ok, now)
		if err != nil {
			c.cause = err // what came before it goes to the core first
			return false
		}
		if !ok {
			return true
		}
		var v wire.Verdict
		later := !c.light(f)
		if !later {
			v, later, err = c.decode(f, true)
		}
		switch {
		case err != nil:
			c.drop(f.ID)
			c.cause = err
			return false
		case later:
			c.held, c.holds = f, true
			return false
		}
		if ev, submit := c.enter(f, v, now); submit {
			*events = append(*events, ev)
		}
	}
}

// serve takes one request through the machine to the core. It may wait.
func (c *conn) serve(f wire.Frame) error {
	arrived := time.Now()
	if c.awaitsRate && !c.awaitRate(f) || !c.waitFor(f.Key, len(f.Data)) {
		c.drop(f.ID)
		return nil
	}
	var v wire.Verdict
	var ev contract.Event
	var submit bool
	var err error
	c.schedule(f, func() {
		if v, _, err = c.decode(f, false); err != nil {
			c.drop(f.ID)
		} else if !v.Refused {
			ev, submit = c.enter(f, v, arrived)
		}
	})
	if err == nil && v.Refused {
		c.delayRefusal() // without a slot, so that wrong passwords do not slow other clients
		ev, submit = c.enter(f, v, arrived)
	}
	if c.login != nil && c.machine.LoggedIn() {
		c.authenticated()
	}
	if submit {
		c.s.broker.Submit([]contract.Event{ev})
	}
	return err
}

// lightMax is the size of a request, other than Produce, beyond which it takes its turn: a Fetch of some two thousand partitions. What such requests cost grows
// with what they name, and to decide one takes the core as long as a thousand others.
const lightMax = 64 << 10

// lightProduceBytes is the largest Produce request that an event loop validates itself, unless its batches are
// compressed. It is the default of max.request.size in the Java producer.
const lightProduceBytes = 1 << 20

// light reports whether the loop may serve a request: it may begin now, and is small. Of most others than Produce and Fetch nobody knows what they take: three
// bytes can ask for the metadata of all topics.
func (c *conn) light(f wire.Frame) bool {
	size := 0
	switch f.Key {
	case api.Produce:
		size = lightProduceBytes
	case api.Fetch:
		size = lightMax
	default:
		if spec := request.Lookup(f.Key); spec != nil {
			size = spec.LightBytes
		}
	}
	return len(f.Data) <= size && !c.awaitsRate && !c.fetchNeedsSlot(f) && c.admits(f.Key)
}

// delayRefusal slows down a client that guesses passwords.
func (c *conn) delayRefusal() {
	select {
	case <-c.done:
	case <-c.s.stop:
	case <-time.After(c.by.RefusedAfter):
	}
}

// enter gives a decoded request its place among the answers.
func (c *conn) enter(f wire.Frame, v wire.Verdict, arrived time.Time) (ev contract.Event, submit bool) {
	c.produces = wire.CarriesBatches(f.Key)
	c.identifyClient(f, &v, arrived)
	if f.Key == api.Produce {
		c.s.cfg.Heavy.noteProduce(arrived)
	}
	if v.Batches == 0 && f.ID != record.NoFrame {
		// Nothing aliases the frame any more: the core need not hear of it.
		c.drop(f.ID)
		if v.Request != nil {
			v.Request.Frame = record.NoFrame
		}
	}
	logged := c.describeRequest(f, v.Request, arrived)
	if logged != nil && !v.Submit {
		c.logRequest(logged, v.Reply())
	}
	c.mu.Lock()
	if f.ID == record.NoFrame && v.Submit && !c.closed { // only a reply or the close releases the charge
		c.chargeRequest(v.Request, len(f.Data))
	}
	c.countRequest(f)
	c.machine.Begin(&v)
	if v.Submit {
		c.begin(v.Request.Correlation, arrived, logged)
	} else {
		c.flush()
	}
	c.mu.Unlock()
	if !v.Submit {
		c.s.took(f.Key, time.Since(arrived))
	}
	return contract.Event{Kind: contract.EvRequest, Conn: c.id, Request: v.Request}, v.Submit
}

func (c *conn) drop(id record.FrameID) {
	if id != record.NoFrame {
		c.frames.Release(id)
	}
}

// readAhead is how many bytes of responses may wait for the peer while more of its requests are read.
const readAhead = 64 << 10

// waitFor returns when a request of that key may begin: the machine admits it, the peer reads its responses, and it is not muted. False: the
// connection is closed or draining.
func (c *conn) waitFor(key api.Key, size int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.closed && !c.draining {
		if pause := c.pause(); pause > 0 && !outrunsThrottle(size) {
			c.mu.Unlock()
			select {
			case <-c.done:
			case <-c.s.stop:
			case <-time.After(pause):
			}
			c.mu.Lock()
			if c.stopping() {
				return false
			}
			continue
		}
		if c.begins(key) {
			return true
		}
		c.turn.Wait()
	}
	return false
}

// begins reports whether a request of that key may begin, leaving mutes aside. The caller holds mu.
func (c *conn) begins(key api.Key) bool {
	return c.machine.Admits(key) && c.queued.Load() < readAhead && len(c.queue) < wire.ProducesMax
}

// stopping reports whether Shutdown has begun: a muted connection must not spin until drain reaches it.
func (c *conn) stopping() bool {
	select {
	case <-c.s.stop:
		c.draining = true
		c.ending.Store(true)
		return true
	default:
		return false
	}
}

func (c *conn) pause() time.Duration {
	if c.muted.IsZero() {
		return 0
	}
	pause := time.Until(c.muted)
	if pause <= 0 {
		c.muted = time.Time{}
	}
	return pause
}

// reply takes the core's answer, and reports whether it is the first since the last send.
func (c *conn) reply(r *contract.Reply, pins []Pin) (first bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		release(pins)
		return false
	}
	if err := c.machine.Reply(r); err != nil {
		release(pins)
		c.closeLocked(fault{kindBug, "internal error: a response does not match the connection's pending requests: " +
			err.Error(), "this is a bug in the broker; please report it"})
		return false
	}
	if logged := c.end(r.Correlation, r.Key); logged != nil {
		c.logRequest(logged, *r)
	}
	if c.charged > 0 {
		c.releaseRequest(len(pins) > 0)
	}
	// A reply with extents belongs to a Fetch, which is alone in flight: its pins are always those of the next response.
	for _, p := range pins {
		if p.Len() > 0 {
			c.pins = append(c.pins, p)
		} else {
			p.Release() // the machine names no piece for it
		}
	}
	first = !c.answered
	c.answered = true
	return first
}

// answer sends what reply has taken.
func (c *conn) answer() {
	c.mu.Lock()
	c.answered = false
	c.flush()
	c.mu.Unlock()
}

// flush sends every response that is there, in order. The caller holds mu.
func (c *conn) flush() {
	for !c.closed {
		out, ok := c.machine.Next()
		if !ok {
			break
		}
		if out.Close {
			if err := c.sendGathered(); err != nil {
				c.closeLocked(*err)
			}
			f := fault{kindAcks0, out.Reason, "use acks=1 or acks=all to see such errors in the client"}
			if out.Login {
				c.s.refusedLogins.Add(1)
				f.kind, f.hint = kindLogin, "check the client's credentials"
			}
			c.closeLocked(f)
			break
		}
		if out.Audit != nil {
			c.s.audit(out.Audit)
		}
		if out.MuteMs > 0 {
			c.muted = time.Now().Add(time.Duration(out.MuteMs) * time.Millisecond)
		}
		if len(out.Pieces) == 0 {
			continue
		}
		c.countResponse(out.Pieces)
		if err := c.send(out); err != nil {
			c.closeLocked(*err)
		}
	}
	if !c.closed {
		if err := c.sendGathered(); err != nil {
			c.closeLocked(*err)
		}
	}
	c.releaseBulk()
	c.turn.Broadcast()
}

// drain makes its owner stop reading, answer what is in flight, and close.
func (c *conn) drain() {
	c.mu.Lock()
	c.draining = true
	c.ending.Store(true)
	if !c.closed {
		c.socket.endReading()
	}
	c.turn.Broadcast()
	c.mu.Unlock()
	c.frames.wake()
}

// finish waits, when draining, until everything in flight is answered and sent; then the connection is closed if it is not yet. A Fetch is not waited for:
// it may be parked for a minute, and its client asks again elsewhere.
func (c *conn) finish() {
	c.mu.Lock()
	for !c.closed && c.draining && (c.machine.InFlight() > 0 && !c.machine.Fetching() || c.writing) {
		c.turn.Wait()
	}
	c.closeLocked(fault{})
	c.letGo()
	c.mu.Unlock()
}

// close closes the connection, once. A cause, if there is one, is logged with what to do about it: one line per connection.
func (c *conn) close(f fault) {
	c.mu.Lock()
	c.closeLocked(f)
	c.mu.Unlock()
}

func (c *conn) closeLocked(f fault) {
	if c.closed {
		return
	}
	c.closed = true
	c.ending.Store(true)
	if f.cause != "" {
		info := c.machine.Info()
		c.s.lines.write(slog.LevelWarn, f.kind, "connection closed: "+f.cause, "peer", info.Peer, "listener", info.Listener, "hint", f.hint)
	}
	for _, act := range c.machine.PendingAudits() {
		c.s.audit(act)
	}
	c.machine.Close()
	release(c.pins)
	c.pins = nil
	c.discard(c.queue)
	c.queue = nil
	c.releaseBulk()
	if c.charged > 0 {
		c.releaseRequest(false)
	}
	// Others may be reading or writing: only the last of them may give the descriptor back, since the next connection may get the same one.
	c.socket.end()
	close(c.done)
	c.turn.Broadcast()
	c.frames.wake()
}
