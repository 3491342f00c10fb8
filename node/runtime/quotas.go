package runtime

import (
	"sync"
	"time"

	"odradek/core/contract"
	"odradek/core/security/quota"
	"odradek/net/wire"
)

// quotaMeter tracks the quota usage of clients, for all connections and the core. Its lock is never taken while the
// cluster has no quotas.
type quotaMeter struct {
	started time.Time
	mu      sync.Mutex
	counts  quota.Meter
}

func (m *quotaMeter) now() int64 { return time.Since(m.started).Milliseconds() }

// Charge calls quota.Meter.Charge under the lock.
func (m *quotaMeter) Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) int32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counts.Charge(t, kind, who, amount, m.now())
}

// Told records that a client was sent a throttle time. It calls quota.Meter.Told under the lock.
func (m *quotaMeter) Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Told(t, kind, who, throttleMs, m.now())
}

// Worked charges the time since start to the request quota of the client that sent r. That time was spent on the
// request's connection or in the core.
func (n *Node) Worked(t *quota.Table, r *contract.Request, start time.Time) {
	if who, ok := wire.Metered(r); ok {
		took := time.Since(start)
		n.meter.mu.Lock()
		defer n.meter.mu.Unlock()
		n.meter.counts.Use(t, quota.Request, who, int64(took), n.meter.now())
	}
}

// maxConnectionHold bounds how long a connection that exceeds its address's rate is held before it is closed.
const maxConnectionHold = time.Second

// Connects counts a new connection from a host. If the host exceeds its connection rate quota, Connects returns how
// long to hold the connection before closing it, because a client that is rejected immediately retries immediately.
func (n *Node) Connects(host string) (hold time.Duration) {
	env := n.env.Load()
	if env == nil || !env.Quotas.Has(quota.Connection) {
		return 0
	}
	m, who := &n.meter, quota.Who{User: host}
	m.mu.Lock()
	defer m.mu.Unlock()
	throttleMs, ok := m.counts.Admit(env.Quotas, quota.Connection, who, 1, m.now())
	if ok {
		return 0
	}
	hold = min(time.Duration(throttleMs)*time.Millisecond, maxConnectionHold)
	m.counts.Told(env.Quotas, quota.Connection, who, int32(hold.Milliseconds()), m.now())
	return hold
}

// Throttled returns the total throttle time by quota kind, and the most throttled entities.
func (n *Node) Throttled(entities int) ([quota.Kinds]int64, []quota.Wait) {
	n.meter.mu.Lock()
	defer n.meter.mu.Unlock()
	return n.meter.counts.Throttled(entities)
}
