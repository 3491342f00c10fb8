package runtime

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/disk/vfs/filecache"
	"odradek/internal/base/system"
	"odradek/net/tcp"
	"odradek/node/loglevel"
)

// listen binds the controller's sockets: other nodes reach this one while it starts. The brokers' listeners are added when it serves, so clients that connect find a
// node that does; before that they are refused, and ask another one.
func (n *Node) listen(sockets int, files *filecache.Group) (err error) {
	var controllers []string
	secured := map[string]*tcp.Security{}
	for _, l := range n.cfg.Controllers {
		controllers, secured[l.Name] = append(controllers, l.Name), n.guard.listeners()[l.Name].Security
	}
	inside := controllers
	if len(n.cfg.Listeners) > 1 { // the only one is the clients', too
		inside = append(slices.Clone(controllers), n.cfg.InterBroker)
	}
	interBroker := n.cfg.InterBroker
	if n.cfg.Controller && len(controllers) == 0 { // no other node can join
		interBroker = ""
	}
	n.server, err = tcp.Listen(tcp.Config{Heavy: &n.heavy, Listeners: addresses(n.cfg.Controllers), Controllers: controllers, Inside: inside, FrameMax: int(n.cfg.RequestMaxBytes),
		ReceiveBuffer: n.cfg.SocketReceive, SendBuffer: n.cfg.SocketSend,
		MaxConnections: n.cfg.MaxConnections, MaxConnectionsPerIP: perAddress(n.cfg), PerIP: n.perIP,
		MaxSockets: sockets, Borrowed: files.Borrowed, CreationRate: n.cfg.ConnectionRate,
		SetupMax: time.Duration(n.cfg.Timeouts.Setup.MaxMs) * time.Millisecond,
		Idle:     time.Duration(min(n.cfg.MaxIdleMs, maxIdleMs)) * time.Millisecond, Security: secured,
		InterBroker: interBroker, UnreadMax: n.budget.Responses, QueueMax: n.budget.Responses,
		Responders: n.workers, BeforeWrite: n.around.BeforeSocketWrite, ConnectionMemory: n.budget.Connections,
		Bind: n.around.Bind, Quotas: n, Log: n.log, RequestLevel: n.levels.Of(loglevel.Request)}, n)
	if err == nil && files != nil {
		files.BorrowUnless(n.server.SocketsExhausted)
	}
	return unbound(err)
}

// unbound adds what to do where an address cannot be listened on.
func unbound(err error) error {
	switch {
	case system.AddressInUse(err):
		return fmt.Errorf("%w (another process is using the port; stop it, or choose a free port with --set "+
			"listeners=PLAINTEXT://HOST:PORT or in the configuration file)", err)
	case system.NoSuchAddress(err):
		return fmt.Errorf("%w: this machine has no such address; use a local address or no host (PLAINTEXT://:9092) "+
			"in listeners, and put the address for clients in advertised.listeners", err)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%w: ports below 1024 need special privileges; choose a higher port in listeners", err)
	}
	return err
}

// tellUnadvertised warns of listeners at which other brokers leave this one out: nobody knows its
// address there.
func (n *Node) tellUnadvertised() {
	if len(n.cfg.Advertised) == 0 || n.cfg.Alone() {
		return
	}
	for _, l := range n.cfg.Listeners {
		named := func(a config.Listener) bool { return a.Name == l.Name }
		if !slices.ContainsFunc(n.cfg.Advertised, named) {
			n.log.Warn("clients that come to other brokers by this listener are not told of this one", "listener",
				l.Name,
				"hint", "add "+l.Name+"://HOST:PORT to advertised.listeners")
		}
	}
}

func addresses(listeners []config.Listener) (out []string) {
	for _, l := range listeners {
		out = append(out, fmt.Sprintf("%s://%s:%d", l.Name, bracket(l.Host), l.Port))
	}
	return out
}

// maxIdleMs keeps connections.max.idle.ms within what a Duration holds: a hundred years.
const maxIdleMs = 100 * 365 * 24 * 3600 * 1000

// resolveTimeout bounds the look-up of a name.
const resolveTimeout = 10 * time.Second

// resolve turns the names of max.connections.per.ip.overrides into addresses, once, as Kafka does.
func resolve(limits []config.HostLimit) (map[string]int, error) {
	out := map[string]int{}
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	for _, l := range limits {
		if ip := net.ParseIP(l.Host); ip != nil {
			out[ip.String()] = l.Most
			continue
		}
		addresses, err := net.DefaultResolver.LookupHost(ctx, l.Host)
		if err != nil {
			return nil, fmt.Errorf("max.connections.per.ip.overrides: %w", err)
		}
		for _, a := range addresses {
			out[a] = l.Most
		}
	}
	return out, nil
}

// limit has the server take as many connections as the metadata log says by now, and schedules the other changes.
func (n *Node) limit(img *image.Image) {
	next := n.acting.At(img)
	if next == n.acting {
		return
	}
	n.acting = next
	n.server.Limit(next.MaxConnections, perAddress(next), next.ConnectionRate)
	n.dynamic.request()
}

// perAddress is how many connections an address may have that has no limit of its own. 0 lets in
// only those that have one.
func perAddress(cfg *config.Node) int {
	if cfg.MaxConnectionsPerIP == 0 {
		return -1
	}
	return cfg.MaxConnectionsPerIP
}
