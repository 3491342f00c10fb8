package tcp

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"slices"
	"time"
)

// The pauses after a failed accept: out of descriptors, mostly, and trying at once would only burn a CPU.
const (
	acceptPauseFirst = 5 * time.Millisecond
	acceptPauseMax   = time.Second
)

func (s *Server) accept(l listener) {
	pause := acceptPauseFirst
	for {
		nc, err := l.Accept()
		if err == nil {
			pause = acceptPauseFirst
			if !s.servesNodes(l.name) && !s.keepPace(l.name) {
				_ = nc.Close()
				return
			}
			s.take(l, nc)
			continue
		}
		if isNotListening(err) {
			if err = s.resumeListening(l); err == nil {
				continue
			}
		}
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if pause == acceptPauseFirst { // one line per run of failures
			s.lines.write(slog.LevelError, kindAccept, "cannot accept connections: raise the limit of open files (ulimit -n) or lower max.connections",
				"listener", l.name, "address", l.Addr().String(), "error", err)
		}
		if !s.sleep(pause) {
			return
		}
		pause = min(2*pause, acceptPauseMax)
	}
}

// sleep reports false when Shutdown begins meanwhile.
func (s *Server) sleep(d time.Duration) bool {
	select {
	case <-s.stop:
		return false
	case <-time.After(d):
		return true
	}
}

// pace spreads new connections to so many a second, over all listeners (max.connection.creation.rate); a second's worth may come at once. Those beyond wait in
// the listener's backlog, as they do for Kafka's acceptor.
type pace struct {
	rate int
	next time.Time // when the connection after the last one taken would come at an even rate
}

// delay books the next connection and returns how long it must wait.
func (p *pace) delay(now time.Time) time.Duration {
	if p.rate == math.MaxInt {
		return 0
	}
	if earliest := now.Add(-time.Second); p.next.Before(earliest) {
		p.next = earliest
	}
	p.next = p.next.Add(time.Second / time.Duration(p.rate))
	return max(0, p.next.Sub(now))
}

// keepPace waits until the connection rate allows one more connection. It returns false when Shutdown begins.
func (s *Server) keepPace(listener string) bool {
	s.mu.Lock()
	wait, rate := s.pace.delay(time.Now()), s.pace.rate
	s.mu.Unlock()
	if wait == 0 {
		return true
	}
	s.lines.write(slog.LevelWarn, kindRate, "new connections wait: more come than max.connection.creation.rate allows",
		"listener", listener, "rate", rate,
		"hint", "find the clients that keep reconnecting, or raise max.connection.creation.rate")
	return s.sleep(wait)
}

// place is what a connection takes of the limits.
type place struct {
	host      string
	inside    bool       // it counts only against MaxSockets
	probation *probation // nil within the limits, and once a node has passed
	bytes     int64      // its part of Config.ConnectionMemory
	pattern   string     // of its client ID; empty until its first request
}

// take starts a connection, or closes it where it is one too many.
func (s *Server) take(l listener, nc net.Conn) {
	if s.rejects.Load() {
		resetConn(nc)
		return
	}
	host, _, _ := net.SplitHostPort(nc.RemoteAddr().String())
	p := place{host: host, inside: slices.Contains(s.cfg.Inside, l.name), bytes: footprint(l)}
	if s.closeIfOverRate(l, nc, p) {
		return
	}
	by := l.by
	k, err := s.admit(p)
	if err != nil && (s.servesNodes(l.name) || k == kindConnectionMemory) {
		err = s.admitOnProbation(l, &p, k, err)
	}
	switch {
	case err != nil:
	case by != nil && by.TLS != nil:
		go func() {
			if err := s.secure(l, nc, p, by); err != nil {
				s.rejectHandshake(l, nc, p, err)
			}
		}()
		return
	default:
		if err = s.plain(l, nc, p); err == nil {
			return
		}
		k = kindLimit
		s.vacate(p)
		s.conns.Done()
	}
	_ = nc.Close()
	if errors.Is(err, errStopping) || errors.Is(err, errListenerRemoved) {
		return // a shutdown closes every other connection without a warning too
	}
	s.logRefusal(k, err, nc.RemoteAddr().String(), l.name)
}

// admit gives a connection its place. It counts until vacate, and in conns until Done.
func (s *Server) admit(p place) (kind, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStopping() {
		return kindLimit, errStopping
	}
	most, override := s.cfg.PerIP[p.host]
	if !override {
		most = s.cfg.MaxConnectionsPerIP
	}
	n, ours := s.outside, s.perIP[p.host]
	switch {
	case !p.inside && n >= s.cfg.MaxConnections:
		return kindLimit, fmt.Errorf("%d connections are open; raise max.connections or close unused connections", n)
	case s.clientSockets() <= 0:
		return kindLimit, errSockets(s.files)
	case p.inside:
	case ours >= most && override:
		return kindAddress, fmt.Errorf("%d connections from this address are open; raise its limit in "+
			"max.connections.per.ip.overrides or close unused connections", ours)
	case ours >= most:
		return kindAddress, fmt.Errorf("%d connections from this address are open; raise max.connections.per.ip or "+
			"close unused connections", ours)
	case !s.hasRoomForAddress(p.host): // last, because a client that passes its probation skips this limit only
		return kindConnectionMemory, s.errNoRoom(ours)
	}
	s.occupy(p)
	return "", nil
}

// occupy counts a connection. The caller holds mu.
func (s *Server) occupy(p place) {
	s.files++
	s.memory.bytes += p.bytes
	s.crowded.Store(s.files >= yieldConnections)
	if !p.inside {
		s.outside++
		s.perIP[p.host]++
	}
	s.conns.Add(1) // under mu, and Shutdown takes mu after closing stop: never beside its Wait
}

func errSockets(n int) error {
	return fmt.Errorf("%d connections are open, the most that the open file limit allows; raise the limit (ulimit "+
		"-n) or close unused connections", n)
}

var errStopping = errors.New("the node is stopping")

func (s *Server) isStopping() bool {
	select {
	case <-s.stop:
		return true
	default:
		return false
	}
}

// enter makes a connection known that has its place.
func (s *Server) enter(l listener, c *conn) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStopping() {
		return errStopping
	}
	if l.removed.Load() {
		return errListenerRemoved
	}
	c.awaitsRate = c.servesNodes && !c.inside && s.pace.rate != math.MaxInt
	s.byID[c.id] = c
	return nil
}

func (s *Server) vacate(p place) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files--
	s.memory.release(p)
	s.crowded.Store(s.files >= yieldConnections)
	if p.probation != nil {
		s.endProbation(p.probation)
	}
	if p.inside {
		return
	}
	s.outside--
	if s.perIP[p.host]--; s.perIP[p.host] == 0 {
		delete(s.perIP, p.host)
	}
}

func (s *Server) forget(c *conn) {
	s.mu.Lock()
	delete(s.byID, c.id)
	s.mu.Unlock()
	s.vacate(c.place)
}
