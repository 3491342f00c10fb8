package fair

import (
	"cmp"
	"maps"
	"slices"
	"sync"
)

// Cache is a size-limited map that is shared fairly among owners. When it is full, it evicts the oldest entries of the
// owners that use the most space. An owner never loses entries while it uses less than an equal share of three quarters
// of the limit.
type Cache[K comparable, V any] struct {
	limit int

	mu     sync.RWMutex
	values map[K]V
	shares map[string]*share[K]
	used   int
}

type share[K any] struct {
	used    int
	entries []entry[K] // oldest first
}

type entry[K any] struct {
	key  K
	cost int
}

// NewCache returns a cache whose entries cost at most limit together. The latest entry stays even if it costs more.
func NewCache[K comparable, V any](limit int) *Cache[K, V] {
	return &Cache[K, V]{limit: limit, values: map[K]V{}, shares: map[string]*share[K]{}}
}

// Get returns the value of a key, or the zero value.
func (c *Cache[K, V]) Get(key K) V {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.values[key]
}

// Put adds an entry unless the key has one, and returns the key's value.
func (c *Cache[K, V]) Put(owner string, key K, value V, cost int) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	if existing, ok := c.values[key]; ok {
		return existing
	}
	if c.used+cost > c.limit {
		c.evict(c.limit * 3 / 4)
	}
	if c.shares[owner] == nil {
		c.shares[owner] = new(share[K])
	}
	s := c.shares[owner]
	s.used, s.entries = s.used+cost, append(s.entries, entry[K]{key, cost})
	c.values[key], c.used = value, c.used+cost
	return value
}

// evict removes entries until the total cost is at most capacity. Each owner gets an equal share, and the share that an
// owner does not use is divided among the larger owners.
func (c *Cache[K, V]) evict(capacity int) {
	owners := slices.SortedFunc(maps.Keys(c.shares), func(a, b string) int {
		return cmp.Compare(c.shares[a].used, c.shares[b].used)
	})
	for i, owner := range owners {
		s := c.shares[owner]
		for s.used > capacity/(len(owners)-i) {
			oldest := s.entries[0]
			delete(c.values, oldest.key)
			s.entries, s.used, c.used = s.entries[1:], s.used-oldest.cost, c.used-oldest.cost
		}
		if capacity -= s.used; len(s.entries) == 0 {
			delete(c.shares, owner)
		}
	}
}
