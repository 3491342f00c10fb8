//go:build linux && !portable

package tcp

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/contract"
)

const (
	// roundBytes is how many bytes of requests a round reads before the core gets them: enough to share a turn and a write, few enough that the first of them
	// does not wait for megabytes to be copied.
	roundBytes = 300 << 10
	// shareBytes is what one connection may have of a round.
	shareBytes = 64 << 10
	// againBytes is what a round must have for the loop to look who else has sent.
	againBytes = 16 << 10
	// toldMax is how many connections one system call tells of.
	toldMax = 256
)

// loop reads connections as bytes come, in rounds: what several of them have sent goes to the core as one piece.
//
// Its poll set is level-triggered: what is left unread, because a round was full or a connection waits for something, is told of again.
type loop struct {
	s    *Server
	poll int      // descriptor of the poll set
	file *os.File // the same: Go's own poller tells when something is ready there, so that waiting keeps no thread
	raw  syscall.RawConn

	look   func(uintptr) bool // asks the poll set; false: nothing is ready. Here because a closure over locals would allocate for each wait
	ready  int
	failed error

	told   [toldMax]unix.EpollEvent
	conns  [toldMax]*conn
	rounds uint64 // number of this round
	round  int    // bytes read in it
	heavy  bool   // some of them from a heavy connection
	events []contract.Event
	aside  []*conn // go to goroutines of their own when the core has got what they sent before
	moving []*conn // go to where they belong now, likewise
}

func newLoop(s *Server) (*loop, error) {
	poll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	_ = unix.SetNonblock(poll, true) // so that os.NewFile gives it to Go's poller
	l := &loop{s: s, poll: poll, file: os.NewFile(uintptr(poll), "epoll"), rounds: 1}
	l.look = l.ask
	if l.raw, err = l.file.SyscallConn(); err != nil {
		_ = l.file.Close()
		return nil, err
	}
	return l, nil
}

// run serves until close.
func (l *loop) run() {
	for {
		n, err := l.wait()
		if err != nil {
			return
		}
		l.pass(n)
		// Whoever has sent meanwhile comes with this round: to look costs less than a round of its own. Not if requests take long to decode, for they wait.
		for l.round >= againBytes && !l.heavy && l.ask(0) && l.pass(l.ready) {
		}
		l.endRound()
	}
}

// pass serves the connections that are ready, and reports whether any of them had something for this round.
func (l *loop) pass(n int) bool {
	before, round := l.round, l.rounds
	l.find(n)
	for i := range n {
		if c := l.conns[i]; c != nil {
			l.serve(c, l.told[i].Events)
			l.conns[i] = nil
		}
		if l.round >= roundBytes {
			l.endRound()
		}
	}
	return l.round > before && l.rounds == round
}

// wait returns how many connections are ready; an error when the loop is closed.
func (l *loop) wait() (int, error) {
	if err := l.raw.Read(l.look); err != nil {
		return 0, err
	}
	return l.ready, l.failed
}

func (l *loop) ask(uintptr) bool {
	for {
		if l.ready, l.failed = pollNow(l.poll, l.told[:]); l.failed != unix.EINTR {
			return l.ready != 0
		}
	}
}

// find looks up who is ready. Whoever has been forgotten meanwhile is nil.
func (l *loop) find(n int) {
	l.s.mu.RLock()
	defer l.s.mu.RUnlock()
	for i := range n {
		l.conns[i] = l.s.byID[pollID(&l.told[i])]
	}
}

// serve does what a connection is ready for.
func (l *loop) serve(c *conn, ready uint32) {
	if ready&unix.EPOLLOUT != 0 {
		c.onWritable()
	}
	if ready&^unix.EPOLLOUT == 0 || !c.readable(l, ready) || c.iteration == l.rounds && c.bytesRead >= shareBytes/2 {
		return // of what it has sent beyond its share of the round it is told again
	}
	if !c.over() && l.read(c) {
		return
	}
	c.leave()
	l.aside = append(l.aside, c)
}

// read takes what has come. It reports false when the connection must go on elsewhere.
func (l *loop) read(c *conn) bool {
	if !c.free() {
		return false
	}
	if c.iteration != l.rounds {
		c.iteration, c.bytesRead = l.rounds, 0
	}
	l.heavy = l.heavy || c.heavy
	for c.bytesRead < shareBytes/2 { // a read for less than half of it is not worth its while
		if c.bytesRead > 0 && !c.hasRequestMemory() {
			return false
		}
		buf := c.in.Buffer()
		if c.bytesRead > 0 {
			buf = buf[:min(len(buf), shareBytes-c.bytesRead)]
		}
		n, err := readNow(c.fd, buf)
		c.in.Filled(max(n, 0))
		switch {
		case err == unix.EAGAIN || err == unix.EINTR:
			return true
		case n == 0 && c.bytesRead > 0:
			return true // told again, when the core has got what came before the end
		case n <= 0:
			c.close(fault{}) // the peer has gone, or we closed
			return false
		}
		c.bytesRead += n
		l.round += n
		now := time.Now()
		c.heard.Store(clock(now))
		before := len(l.events)
		if !c.take(&l.events, now) {
			return false
		}
		if requests := len(l.events) - before; requests > 0 && c.weigh(each(now, n, requests)) {
			l.moving = append(l.moving, c)
			// Its next loop is told of what has not been read. Until then nobody may touch it: it must not go aside,
			// too.
			c.bytesRead = shareBytes
		}
		if n < len(buf) { // no more has come: to read again would only tell that
			return true
		}
	}
	return true
}

// each is what each of the requests took to decode that n bytes brought, which were read at a time: nothing where it is no more than to check plain records takes.
func each(read time.Time, n, requests int) time.Duration {
	if n < weighFrom {
		return 0
	}
	if took := time.Since(read); took > time.Duration(n)/plainBytes {
		return took / time.Duration(requests)
	}
	return 0
}

// endRound gives the core what the round brought.
func (l *loop) endRound() {
	l.round, l.heavy = 0, false
	l.rounds++
	if len(l.events) > 0 {
		l.s.broker.Submit(l.events)
		clear(l.events)
		l.events = l.events[:0]
	}
	for i, c := range l.aside {
		go c.run()
		l.aside[i] = nil
	}
	l.aside = l.aside[:0]
	for i, c := range l.moving {
		c.move()
		l.moving[i] = nil
	}
	l.moving = l.moving[:0]
}

// pollID is which connection an entry of the poll set is. Numbers are never used again, unlike descriptors: what is told of a closed one concerns nobody.
func pollID(ev *unix.EpollEvent) contract.ConnID {
	return contract.ConnID(uint64(uint32(ev.Fd)) | uint64(uint32(ev.Pad))<<32)
}

// pollEntry is what the poll set keeps of a connection.
func pollEntry(id contract.ConnID, interest uint32) unix.EpollEvent {
	return unix.EpollEvent{Events: interest, Fd: int32(uint32(id)), Pad: int32(uint32(uint64(id) >> 32))}
}

// control changes the poll set.
func (l *loop) control(op int, c *conn, interest uint32) error {
	entry := pollEntry(c.id, interest)
	return unix.EpollCtl(l.poll, op, c.fd, &entry)
}

// close ends run.
func (l *loop) close() { _ = l.file.Close() }
