package runtime

import (
	"sync"
	"time"

	"odradek/core/contract"
	"odradek/core/quota"
	"odradek/net/wire"
)

// meter counts what clients use, for all connections and the core. Nobody takes its lock while the
// cluster has no quotas.
type meter struct {
	started time.Time
	mu      sync.Mutex
	counts  quota.Meter
}

func (m *meter) now() int64 { return time.Since(m.started).Milliseconds() }

// Charge is that of a quota.Meter.
func (m *meter) Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) int32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counts.Charge(t, kind, who, amount, m.now())
}

// Told is that of a quota.Meter.
func (m *meter) Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.Told(t, kind, who, throttleMs, m.now())
}

// Worked counts the time that a request has taken since it began, on its connection or in the core.
func (n *Node) Worked(t *quota.Table, r *contract.Request, began time.Time) {
	if who, ok := wire.Metered(r); ok {
		took := time.Since(began)
		n.meter.mu.Lock()
		defer n.meter.mu.Unlock()
		n.meter.counts.Use(t, quota.Request, who, int64(took), n.meter.now())
	}
}

// holdMost is how long a connection is held whose address is above its rate, before it is closed.
const holdMost = time.Second

// Connects counts a new connection of an address. If that is above its rate, it returns how long the
// connection is to be held before it is closed: a client that is refused at once tries again at once.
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
	hold = min(time.Duration(throttleMs)*time.Millisecond, holdMost)
	m.counts.Told(env.Quotas, quota.Connection, who, int32(hold.Milliseconds()), m.now())
	return hold
}

// Throttled returns how long clients were told to wait, by kind, and the entities that waited longest.
func (n *Node) Throttled(entities int) ([quota.Kinds]int64, []quota.Wait) {
	n.meter.mu.Lock()
	defer n.meter.mu.Unlock()
	return n.meter.counts.Throttled(entities)
}
