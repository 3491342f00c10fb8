// Package tcp puts net/wire's connection machine behind real sockets. It holds goroutines, clocks and system calls, and decides nothing: what is
// read next, what may be sent and in which order is wire.Conn's.
//
// A loop reads all connections in rounds and gives the core what a round brought as one piece. What would hold others up leaves the loop: a connection that
// must wait for something, and a request that may take long, are a goroutine's until nothing is left but to wait for bytes (see conn). Replies are written by
// whoever brings them, as far as the socket takes them at once; the rest waits until the poll set tells that it takes more, and is written by a goroutine. While
// responses wait, nothing more is read.
//
// Loops need Linux. Elsewhere, with the build tag portable, with TLS, and for connections in memory a goroutine
// reads each connection in the loop's place (see streamSocket).
//
// See design record 10.
package tcp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/contract"
	"odradek/disk/vfs"
	"odradek/internal/base/clientstats"
	"odradek/net/wire"
)

// Broker is what stands behind the connections.
type Broker interface {
	// Env is what requests are decoded by now: the committed image and the functions over it. It is called for each request.
	Env() *wire.Env
	// Submit hands events to the core, in this order; it may run Steps, and so Reply, on this goroutine. The slice is the caller's again when it returns. With a
	// Request whose Frame is not NoFrame it passes on one reference to that frame: the broker releases it after the Step, having retained the frame for each
	// batch in an Append effect.
	Submit(events []contract.Event)
	// Frames is the pool of Produce frames: always the same.
	Frames() *Frames
}

// Pin keeps the file behind an extent open.
type Pin interface {
	File() vfs.File
	Off() int64 // where the extent begins in the file
	Len() int64
	Release()
}

// Config is what a server is told. Zero values stand for the defaults in brackets.
type Config struct {
	Listeners           []string             // NAME://host:port; the host may be empty, the port 0
	Controllers         []string             // names of the controller's listeners: they serve its keys
	Inside              []string             // names of listeners that nodes use among themselves: limits for the sake of clients do not stop them
	FrameMax            int                  // socket.request.max.bytes [wire.DefaultFrameMax]
	ReceiveBuffer       int                  // socket.receive.buffer.bytes; below 1 the system decides
	SendBuffer          int                  // socket.send.buffer.bytes, likewise
	MaxConnections      int                  // max.connections [no limit]
	MaxConnectionsPerIP int                  // max.connections.per.ip [no limit]; −1: only those of PerIP
	PerIP               map[string]int       // max.connections.per.ip.overrides: of these addresses
	MaxSockets          int                  // what the process's limit of open files leaves for connections [no limit]
	CreationRate        int                  // max.connection.creation.rate: connections taken in a second [no limit]
	Idle                time.Duration        // connections.max.idle.ms [10 minutes]
	SetupMax            time.Duration        // socket.connection.setup.timeout.max.ms, if handshakes need longer [0]
	QueueMax            int64                // bytes of responses above which a stalled reader is closed [16 MiB]
	UnreadMax           int64                // memory budget for the responses of all connections [256 MiB]
	Heavy               *Turn                // for requests that cost much: shared with whatever else does [its own]
	Security            map[string]*Security // of listeners, by name; none: plain
	Quotas              Quotas               // [nobody has any]
	Log                 *slog.Logger         // [slog.Default()]

	// InterBroker names the listener that other brokers connect to. Like those of Inside, it admits nodes when clients
	// have reached a limit.
	InterBroker string
	// Borrowed, if set, returns how many of MaxSockets the log files are using. It must not block.
	Borrowed func() int
	// ConnectionMemory is the memory of all connections, in bytes, that clients may use [no limit].
	ConnectionMemory int64

	// Bind makes the listeners; their connections may be of any kind, and are streams [TCP].
	Bind func(address string) (net.Listener, error)

	RequestLevel slog.Leveler // at DEBUG or below, each request is logged; may be nil

	// Responders is the number of goroutines that encode and write responses. With 0, the caller of Replies.Send does.
	Responders int
	// BeforeWrite, if set, is called before each write to a socket. Benchmarks use it to simulate slow writes.
	BeforeWrite func()
}

const (
	defaultIdle   = 10 * time.Minute
	defaultQueue  = 16 << 20
	defaultUnread = 256 << 20
)

// Server listens and holds the connections.
type Server struct {
	cfg           Config
	broker        Broker
	lines         lines
	pace          pace
	stallAfter    time.Duration
	unread        atomic.Int64 // bytes of all connections' queues
	extents       extents
	listeners     []listener
	lastID        atomic.Uint64
	held          atomic.Int64 // connections that are about to be closed for their address's rate
	refusedLogins atomic.Int64
	denied        atomic.Int64   // requests, of which something was refused by the ACLs
	conns         sync.WaitGroup // connections, and goroutines that write what is left
	ended         chan struct{}  // closed when Shutdown has ended the connections
	accepting     sync.WaitGroup
	stop          chan struct{} // closed when Shutdown begins
	stopOnce      sync.Once
	stopping      context.Context // ends with stop
	hurried       context.Context // ends when Shutdown waits for no client any more
	quit, cut     context.CancelFunc
	endOnce       sync.Once

	mu      sync.RWMutex
	byID    map[contract.ConnID]*conn
	perIP   map[string]int // connections of clients, also those that are being made
	outside int            // all of them
	files   int            // descriptors of all connections, also on the listeners of Config.Inside
	memory  connectionMemory

	probations map[string][]*probation // by listener
	rateTurn   chan struct{}           // a semaphore; see awaitRate

	parked atomic.Int64 // bytes of the wide fetches that may wait; see chargeRequest
	polls  atomic.Int64 // fetches that were not allowed to wait since the last reportPressure

	gates     gates
	shared    sharedResponses
	writers   atomic.Int64  // goroutines in writeFromDisk
	coldReads chan struct{} // a semaphore; see coldReaders

	rejects atomic.Bool // see RejectConnections

	repelled   atomic.Int64 // the calls of repel
	repelUntil atomic.Int64 // the end of its latest pause, as a value of clock

	crowded atomic.Bool   // there are at least yieldConnections
	yields  chan struct{} // the tokens of yield

	refusedConns, evicted, abandoned atomic.Int64 // see Usage

	clients clientstats.Tracker

	responders []responder
	responding sync.WaitGroup

	poller
	latencies [apiKeys]atomic.Pointer[Latency]
}

type listener struct {
	name string
	net.Listener
	by      *Security // nil: plain
	removed *atomic.Bool
	aliasOf net.Addr // the listener's own address, if this socket is an alias; see Server.Alias
}

// ParseListener splits NAME://host:port.
func ParseListener(s string) (name, address string, err error) {
	name, address, ok := strings.Cut(s, "://")
	if !ok || name == "" {
		return "", "", fmt.Errorf("invalid listener %q: expected NAME://host:port, such as PLAINTEXT://127.0.0.1:9092",
			s)
	}
	if _, _, err := net.SplitHostPort(address); err != nil {
		return "", "", fmt.Errorf("listener %q: %w", s, err)
	}
	return name, address, nil
}

// Listen binds the listeners; connections are accepted once Serve is called. An error names the listener, and none stays bound.
func Listen(cfg Config, broker Broker) (*Server, error) {
	cfg = cfg.withDefaults()
	s := &Server{cfg: cfg, broker: broker, stop: make(chan struct{}), byID: map[contract.ConnID]*conn{}, perIP: map[string]int{}}
	s.stopping, s.quit = context.WithCancel(context.Background())
	s.hurried, s.cut = context.WithCancel(context.Background())
	s.lines.init(cfg.Log)
	s.pace.rate, s.stallAfter = cfg.CreationRate, stallAfter
	s.probations, s.coldReads = map[string][]*probation{}, make(chan struct{}, coldReaders)
	s.rateTurn = make(chan struct{}, 1)
	s.initGates()
	s.ended = make(chan struct{})
	s.responders = make([]responder, cfg.Responders)
	err := s.openLoops()
	if err == nil {
		s.listeners, err = s.bind(cfg.Listeners)
	}
	if err != nil {
		s.closeLoops()
		return nil, err
	}
	return s, nil
}

// listenTCP listens without Multipath TCP, which is Go's default where the kernel allows it. Suspending a listener and
// resetting its connections depend on the behavior of plain TCP sockets.
func listenTCP(address string) (net.Listener, error) {
	var config net.ListenConfig
	config.SetMultipathTCP(false)
	return config.Listen(context.Background(), "tcp", address)
}

func (s *Server) bind(texts []string) (bound []listener, err error) {
	listen := s.cfg.Bind
	if listen == nil {
		listen = listenTCP
	}
	for _, text := range texts {
		name, address, err := ParseListener(text)
		var l net.Listener
		if err == nil {
			l, err = listen(address)
		}
		if err != nil {
			closeAll(bound)
			return nil, fmt.Errorf("listener %s: %w", text, err)
		}
		bound = append(bound, listener{name: name, Listener: l, by: s.cfg.Security[name], removed: new(atomic.Bool)})
	}
	return bound, nil
}

// Add binds further listeners and accepts there at once. It is called after Serve; an error leaves everything as it was.
func (s *Server) Add(texts []string) error {
	bound, err := s.bind(texts)
	if err != nil {
		return err
	}
	return s.adopt(bound)
}

// adopt accepts connections on listeners that are bound.
func (s *Server) adopt(bound []listener) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-s.stop:
		closeAll(bound)
		return errors.New("the node is stopping")
	default:
	}
	s.listeners = append(s.listeners, bound...)
	s.acceptOn(bound)
	return nil
}

func (cfg Config) withDefaults() Config {
	if cfg.FrameMax == 0 {
		cfg.FrameMax = wire.DefaultFrameMax
	}
	for _, limit := range []*int{&cfg.MaxConnections, &cfg.MaxConnectionsPerIP, &cfg.MaxSockets, &cfg.CreationRate} {
		if *limit == 0 {
			*limit = math.MaxInt
		}
	}
	if cfg.Idle == 0 {
		cfg.Idle = defaultIdle
	}
	if cfg.QueueMax == 0 {
		cfg.QueueMax = defaultQueue
	}
	if cfg.UnreadMax == 0 {
		cfg.UnreadMax = defaultUnread
	}
	if cfg.Heavy == nil {
		cfg.Heavy = new(Turn)
	}
	if cfg.Log == nil {
		cfg.Log = slog.Default()
	}
	return cfg
}

// Endpoint is one listener as it is bound.
type Endpoint struct {
	Listener string
	Addr     net.Addr
}

// Endpoints lists the listeners in the order of Config, without their aliases.
func (s *Server) Endpoints() []Endpoint {
	var out []Endpoint
	for _, l := range s.bound() {
		if l.aliasOf == nil {
			out = append(out, Endpoint{l.name, l.Addr()})
		}
	}
	return out
}

// Serve starts accepting and returns at once.
func (s *Server) Serve() {
	s.startResponders()
	s.runLoops()
	go s.watchIdle(s.ended)
	s.acceptOn(s.bound())
}

func (s *Server) acceptOn(listeners []listener) {
	for _, l := range listeners {
		s.accepting.Go(func() { s.accept(l) })
	}
}

// bound returns the listeners there are now.
func (s *Server) bound() []listener {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Clone(s.listeners)
}

// Connections is the number of open connections by the name of their listener.
func (s *Server) Connections() map[string]int {
	out := map[string]int{}
	for _, l := range s.bound() {
		out[l.name] = 0
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, c := range s.byID { // any order: counts
		out[c.name]++
	}
	return out
}

// Replies are answers of the core that are sent together: those to one connection in one piece. One goroutine at a time uses it.
type Replies struct {
	answered []*conn
	server   *Server         // whose responders take outgoing
	outgoing [][]pinnedReply // by responder
}

// Add takes an answer. It takes over the pins, one for each extent of a Fetch in the order of the reply, and releases them, whatever happens.
func (r *Replies) Add(s *Server, reply *contract.Reply, pins []Pin) {
	if len(s.responders) > 0 {
		r.bufferReply(s, reply, pins)
	} else {
		r.accept(s, reply, pins)
	}
}

// accept gives a reply to its connection.
func (r *Replies) accept(s *Server, reply *contract.Reply, pins []Pin) {
	s.mu.RLock()
	c := s.byID[reply.Conn]
	s.mu.RUnlock()
	if c == nil {
		release(pins)
	} else if c.reply(reply, pins) {
		r.answered = append(r.answered, c)
	}
}

// Send sends what was added, as far as the sockets take it at once; the rest follows by itself. It does not wait for the peers.
func (r *Replies) Send() {
	r.post()
	r.write()
}

// write sends the replies of accept.
func (r *Replies) write() {
	for i, c := range r.answered {
		c.answer()
		r.answered[i] = nil
	}
	r.answered = r.answered[:0]
}

func release(pins []Pin) {
	for _, p := range pins {
		p.Release()
	}
}

func closeAll(listeners []listener) {
	for _, l := range listeners {
		_ = l.Close()
	}
}

// Shutdown stops accepting and reading, waits until what is in flight is answered and sent, and closes. When ctx ends first the connections are
// closed as they are, and its error is returned.
func (s *Server) Shutdown(ctx context.Context) (err error) {
	s.stopOnce.Do(func() {
		close(s.stop)
		s.quit()
		s.cfg.Heavy.Close()
	})
	closeAll(s.bound()) // Add looks at stop under mu: none is bound after this
	s.accepting.Wait()
	defer s.lines.stop()
	defer s.endOnce.Do(func() {
		close(s.ended)
		s.stopResponders()
		s.closeLoops()
	})
	s.each((*conn).drain)
	done := make(chan struct{})
	go func() {
		s.conns.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		err = ctx.Err()
		s.each(func(c *conn) { c.close(fault{}) })
		s.cut()
		<-done
	}
	return err
}

func (s *Server) each(do func(*conn)) {
	s.mu.RLock()
	all := make([]*conn, 0, len(s.byID))
	for _, c := range s.byID {
		all = append(all, c)
	}
	s.mu.RUnlock()
	for _, c := range all {
		do(c)
	}
}
