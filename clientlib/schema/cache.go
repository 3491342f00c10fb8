package schema

import (
	"context"
	"sync"
	"time"
)

const (
	maxCacheBytes = 16 << 20 // of schema text
	entryOverhead = 1 << 10
	// failureTTL keeps a topic full of records with an unknown ID from causing one request for each record.
	failureTTL = 5 * time.Second
)

// cache holds parsed schemas and recent failures. Concurrent callers share one load. When the cache is full, it
// evicts random entries.
type cache struct {
	mutex   sync.Mutex
	entries map[schemaKey]*cacheEntry
	bytes   int
}

type cacheEntry struct {
	loaded  chan struct{}
	parsed  Parsed
	err     error
	expires time.Time // for a failure
	size    int       // 0 until loaded
}

func (c *cache) get(ctx context.Context, key schemaKey, load func() (Parsed, int, error)) (Parsed, error) {
	for {
		entry, created := c.entry(key)
		if created {
			parsed, size, err := load()
			c.finish(entry, parsed, size, err, ctx.Err() != nil)
			return parsed, err
		}
		select {
		case <-entry.loaded: // a cached schema is usable after ctx has ended
		default:
			select {
			case <-entry.loaded:
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		if !entry.expired() {
			return entry.parsed, entry.err
		}
	}
}

func (e *cacheEntry) expired() bool { return e.err != nil && time.Now().After(e.expires) }

func (c *cache) entry(key schemaKey) (entry *cacheEntry, created bool) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if entry = c.entries[key]; entry != nil {
		if !entry.expired() {
			return entry, false
		}
		c.bytes -= entry.size
	}
	if c.entries == nil {
		c.entries = map[schemaKey]*cacheEntry{}
	}
	c.entries[key] = &cacheEntry{loaded: make(chan struct{})}
	return c.entries[key], true
}

func (c *cache) finish(entry *cacheEntry, parsed Parsed, size int, err error, canceled bool) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.bytes += size + entryOverhead
	for key, other := range c.entries {
		if c.bytes <= maxCacheBytes {
			break
		}
		if other.size > 0 {
			c.bytes -= other.size
			delete(c.entries, key)
		}
	}
	entry.parsed, entry.size, entry.err = parsed, size+entryOverhead, err
	if !canceled { // one caller's cancellation must not fail the others
		entry.expires = time.Now().Add(failureTTL)
	}
	close(entry.loaded)
}
