package tcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// nextAddressAfter is the delay after which a connection attempt to the next address starts in parallel (RFC 8305).
	nextAddressAfter = 250 * time.Millisecond
	// lookupTimeout limits the resolution of a name. A resolver waits 5 s for each name server.
	lookupTimeout = 30 * time.Second
	// lookupTTL is how long an unused lookup result stays valid.
	lookupTTL = 10 * time.Second
)

// lookupFunc resolves a host name.
type lookupFunc func(ctx context.Context, host string) ([]netip.Addr, error)

// addressBook chooses the IP address for the next connection to another node. It resolves the name for every
// connection. It prefers the address whose last failure is the oldest, so that it tries all addresses in rotation.
type addressBook struct {
	lookup  lookupFunc // nil: the system's resolver
	running sync.WaitGroup

	mu       sync.Mutex
	pending  *lookup               // running, or complete and not used yet
	failed   map[netip.Addr]uint64 // for each address, the value of failures when it last failed
	failures uint64
}

// lookup is one resolution of a name. It continues after the connection attempt that started it has timed out, so that
// a later attempt can use the result from a slow name server.
type lookup struct {
	host   string
	cancel context.CancelFunc
	done   chan struct{} // closed when the other fields are set
	addrs  []netip.Addr
	err    error
	ended  time.Time
}

func (l *lookup) complete() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

func (l *lookup) stale() bool { return l.complete() && time.Since(l.ended) > lookupTTL }

// dial connects to one of the addresses of host:port.
func (b *addressBook) dial(ctx context.Context, addr string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(addr)
	if _, notIP := netip.ParseAddr(host); err != nil || notIP == nil || host == "" {
		return Dial(ctx, addr)
	}
	addrs, err := b.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	return b.dialFirst(ctx, b.order(addrs), port)
}

// resolve returns the current addresses of a host.
func (b *addressBook) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	b.mu.Lock()
	if b.pending != nil && (b.pending.host != host || b.pending.stale()) {
		b.pending.cancel()
		b.pending = nil
	}
	if b.pending == nil {
		b.pending = b.beginLookup(host)
	}
	l := b.pending
	b.mu.Unlock()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-l.done:
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pending == l {
		b.pending = nil
	}
	return slices.Clone(l.addrs), l.err
}

// resolving reports whether a lookup is running.
func (b *addressBook) resolving() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.pending != nil && !b.pending.complete()
}

func (b *addressBook) beginLookup(host string) *lookup {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	l := &lookup{host: host, cancel: cancel, done: make(chan struct{})}
	b.running.Go(func() {
		defer close(l.done)
		defer cancel()
		if b.lookup != nil {
			l.addrs, l.err = b.lookup(ctx, host)
		} else {
			l.addrs, l.err = net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
		if l.ended = time.Now(); l.err == nil && len(l.addrs) == 0 {
			l.err = fmt.Errorf("lookup %s: the host name resolves to no address", host)
		}
	})
	return l
}

// order sorts addresses by their last failure, and forgets addresses that the name no longer has.
func (b *addressBook) order(addrs []netip.Addr) []netip.Addr {
	b.mu.Lock()
	defer b.mu.Unlock()
	failed := make(map[netip.Addr]uint64, len(addrs))
	for i := range addrs {
		addrs[i] = addrs[i].Unmap()
		failed[addrs[i]] = b.failed[addrs[i]]
	}
	b.failed = failed
	slices.SortStableFunc(addrs, func(x, y netip.Addr) int { return cmp.Compare(failed[x], failed[y]) })
	return addrs
}

// dialFirst connects to the addresses in order and returns the first connection that succeeds. It tries the next
// address when an attempt fails or is slow.
func (b *addressBook) dialFirst(ctx context.Context, addrs []netip.Addr, port string) (winner net.Conn, err error) {
	type result struct {
		conn net.Conn
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result)
	var reasons []string
	for next, running := 0, 0; running > 0 || next < len(addrs) && ctx.Err() == nil; {
		var slow <-chan time.Time
		if next < len(addrs) && ctx.Err() == nil {
			ip := addrs[next]
			next, running, slow = next+1, running+1, time.After(nextAddressAfter)
			go func() {
				conn, err := Dial(ctx, net.JoinHostPort(ip.String(), port))
				if err != nil {
					b.fail(ip)
					err = fmt.Errorf("%s: %s", ip, reasonOf(err))
				}
				results <- result{conn, err}
			}()
		}
		select {
		case <-slow:
		case r := <-results:
			switch running--; {
			case r.err != nil:
				reasons = append(reasons, r.err.Error())
			case winner != nil:
				_ = r.conn.Close()
			default:
				winner = r.conn
				cancel()
			}
		}
	}
	if winner != nil {
		return winner, nil
	}
	slices.Sort(reasons)
	return nil, errors.New(cmp.Or(strings.Join(reasons, "; "), "the connection attempt was canceled"))
}

// avoid moves the address of a connection that failed to the end of the order.
func (b *addressBook) avoid(remote net.Addr) {
	if to, ok := remote.(*net.TCPAddr); ok {
		b.fail(to.AddrPort().Addr().Unmap())
	}
}

func (b *addressBook) fail(ip netip.Addr) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, known := b.failed[ip]; known {
		b.failures++
		b.failed[ip] = b.failures
	}
}

// stop ends a running lookup and waits for it. No dial may be running.
func (b *addressBook) stop() {
	b.mu.Lock()
	if b.pending != nil {
		b.pending.cancel()
	}
	b.mu.Unlock()
	b.running.Wait()
}
