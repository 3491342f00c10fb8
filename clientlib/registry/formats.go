package registry

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"runtime"
	"sync"

	"odradek/clientlib/registry/state"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
)

const (
	// cacheBytes bounds the source text in each half of the cache. A parsed schema is 10 to 50 times as large.
	cacheBytes     = 1 << 20
	cacheEntryCost = 512
	maxDifferences = 100
)

type sourceDigest [sha256.Size]byte

// formatCache connects the state machine to the schema formats, and keeps recently used schemas parsed.
type formatCache struct {
	workers chan struct{} // bounds the CPU and memory that schemas take from the broker

	mu           sync.Mutex
	young, older map[sourceDigest]schema.Parsed
	youngBytes   int
}

func newFormatCache() *formatCache {
	return &formatCache{workers: make(chan struct{}, min(max(runtime.GOMAXPROCS(0)/2, 2), 4))}
}

func (c *formatCache) acquire() (release func()) {
	c.workers <- struct{}{}
	return func() { <-c.workers }
}

// Parse implements state.Formats.
func (c *formatCache) Parse(view *state.View, subject string, s *state.Schema, lenient bool) (state.Parsed, error) {
	parsed, err := c.parse(view, subject, s, lenient)
	if errors.Is(err, schema.ErrLimit) && !lenient {
		return nil, state.Errorf(state.InvalidSchema, "Invalid schema: %v", err)
	} else if err != nil {
		return nil, err
	}
	return parsedSchema{parsed, c}, nil
}

func (c *formatCache) parse(view *state.View, subject string, s *state.Schema, lenient bool) (schema.Parsed, error) {
	imports, err := schema.ResolveImports(qualified(subject, s.References), lenient,
		func(r schema.Reference) (string, []schema.Reference, error) {
			target := view.Version(r.Subject, int32(r.Version))
			if target == nil {
				return "", nil, errors.New("that version does not exist")
			}
			return target.Text, qualified(target.Subject, target.References), nil
		})
	if err != nil {
		return nil, err
	}
	source := schema.Source{Type: schema.Type(s.Type), Text: s.Text, Imports: imports, Lenient: lenient}
	key, cost := digestSource(&source)
	if parsed := c.keep(key, cost, nil); parsed != nil {
		return parsed, nil
	}
	defer c.acquire()()
	parsed, err := formats.Parse(source)
	if err != nil {
		return nil, err
	}
	return c.keep(key, cost, parsed), nil
}

func qualified(parent string, references []state.Reference) []schema.Reference {
	out := make([]schema.Reference, len(references))
	for i, r := range references {
		out[i] = schema.Reference{Name: r.Name, Subject: state.Qualify(parent, r.Subject), Version: int(r.Version)}
	}
	return out
}

func digestSource(source *schema.Source) (key sourceDigest, cost int) {
	hash := sha256.New()
	cost, _ = fmt.Fprintf(hash, "%q %t %d %s", source.Type, source.Lenient, len(source.Text), source.Text)
	for _, i := range source.Imports {
		n, _ := fmt.Fprintf(hash, "%q %d %s", i.Name, len(i.Text), i.Text)
		cost += n
	}
	return sourceDigest(hash.Sum(nil)), cost + cacheEntryCost
}

// keep returns the cached schema, or else the given one, which may be nil. It marks the result as recently used.
func (c *formatCache) keep(key sourceDigest, cost int, parsed schema.Parsed) schema.Parsed {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached := c.young[key]; cached != nil {
		return cached
	}
	if cached := c.older[key]; cached != nil {
		parsed = cached
	}
	if parsed == nil {
		return nil
	}
	if c.youngBytes += cost; c.young == nil || c.youngBytes > cacheBytes {
		c.older, c.young, c.youngBytes = c.young, map[sourceDigest]schema.Parsed{}, cost
	}
	c.young[key] = parsed
	return parsed
}

// parsedSchema implements state.Parsed.
type parsedSchema struct {
	schema.Parsed
	cache *formatCache
}

func (p parsedSchema) Canonical() string {
	defer p.cache.acquire()()
	return p.Parsed.Canonical()
}

func (p parsedSchema) Normalized() string {
	defer p.cache.acquire()()
	return p.Parsed.Normalized()
}

func (p parsedSchema) Differences(writer state.Parsed, policy string) (lines []string, err error) {
	defer p.cache.acquire()()
	differences, err := p.Compare(writer.(parsedSchema).Parsed, schema.Policy(policy))
	for i, difference := range differences {
		if i == maxDifferences {
			return append(lines, fmt.Sprintf("%d more differences", len(differences)-i)), err
		}
		lines = append(lines, difference.String())
	}
	return lines, err
}
