package object

import "sync"

// Cache keeps the most recently used decoded objects, which callers must not modify. It is safe for concurrent use.
type Cache struct {
	// Parallel makes Lock wait. The simulator leaves it unset, because its jobs are coroutines of one thread.
	Parallel bool

	mu          sync.Mutex
	loading     map[string]*loader
	limit, used int64
	items       map[string]*cached
	ring        cached // ring.next is the most recently used
}

type cached struct {
	key        string
	value      any
	cost       int64
	prev, next *cached
}

// loader tracks the callers of Lock for one key.
type loader struct {
	mu      sync.Mutex
	callers int // guarded by Cache.mu
}

// NewCache returns a cache of about limit bytes. An item is charged at most a quarter of the limit, so that the restore
// point of a very large cluster stays cached and is not downloaded again for each partition.
func NewCache(limit int64) *Cache {
	c := &Cache{limit: limit, items: map[string]*cached{}, loading: map[string]*loader{}}
	c.ring.prev, c.ring.next = &c.ring, &c.ring
	return c
}

// Get returns an item, or nil.
func (c *Cache) Get(key string) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	item := c.items[key]
	if item == nil {
		return nil
	}
	c.unlink(item)
	c.link(item)
	return item.value
}

// Put adds or replaces an item that takes about the given number of bytes.
func (c *Cache) Put(key string, value any, bytes int64) {
	const overhead = 128
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drop(key)
	item := &cached{key: key, value: value, cost: min(bytes+int64(len(key))+overhead, c.limit/4)}
	c.items[key], c.used = item, c.used+item.cost
	for c.link(item); c.used > c.limit; {
		c.drop(c.ring.prev.key)
	}
}

// Forget removes an item.
func (c *Cache) Forget(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drop(key)
}

// Clear removes all items.
func (c *Cache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.items, c.used, c.ring.prev, c.ring.next = map[string]*cached{}, 0, &c.ring, &c.ring
}

// Lock lets one caller at a time load an item, so that the others find it and download nothing. It waits until the
// earlier callers have unlocked the key.
func (c *Cache) Lock(key string) (unlock func()) {
	if !c.Parallel {
		return func() {}
	}
	c.mu.Lock()
	l := c.loading[key]
	if l == nil {
		l = new(loader)
		c.loading[key] = l
	}
	l.callers++
	c.mu.Unlock()
	l.mu.Lock()
	return func() {
		l.mu.Unlock()
		c.mu.Lock()
		defer c.mu.Unlock()
		if l.callers--; l.callers == 0 {
			delete(c.loading, key)
		}
	}
}

func (c *Cache) drop(key string) {
	if item := c.items[key]; item != nil {
		c.unlink(item)
		c.used -= item.cost
		delete(c.items, key)
	}
}

func (c *Cache) unlink(item *cached) { item.prev.next, item.next.prev = item.next, item.prev }

func (c *Cache) link(item *cached) {
	item.prev, item.next = &c.ring, c.ring.next
	item.prev.next, item.next.prev = item, item
}
