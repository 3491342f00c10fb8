package registry

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/services/registry/state"
	"odradek/net/tcp/fair"
)

const (
	// cacheBytes bounds the source text in the cache. A parsed schema is 10 to 50 times as large.
	cacheBytes     = 4 << 20
	maxParsers     = 4 // bounds the CPU and memory that schemas take from the broker
	cacheEntryCost = 512
	maxDifferences = 100
	// largeSourceBytes is the size, with imports, above which the work on a schema can take seconds.
	largeSourceBytes = 64 << 10
)

type sourceDigest [sha256.Size]byte

// formatCache connects the state machine to the schema formats, and keeps recent schemas parsed.
type formatCache struct {
	// Large schemas have their own workers, so that they do not delay the small ones of the same owner.
	smallWorkers, largeWorkers *fair.Slots

	parsed  *fair.Cache[sourceDigest, schema.Parsed]
	owner   string          // the user or topic charged for workers and cache space
	results map[task]result // of one request, or nil
}

func newFormatCache() *formatCache {
	return &formatCache{smallWorkers: fair.NewSlots(maxParsers), largeWorkers: fair.NewSlots(maxParsers),
		parsed: fair.NewCache[sourceDigest, schema.Parsed](cacheBytes)}
}

// forOwner returns a copy that charges its use of the workers and the cache to the given owner.
func (c formatCache) forOwner(owner string) *formatCache {
	c.owner = owner
	return &c
}

// forRequest returns a copy that remembers its results. A write is evaluated again while it holds the write lock, where
// repeating the work would delay all other writes. Only one goroutine may use the copy.
func (c formatCache) forRequest(principal string) *formatCache {
	c.owner, c.results = "user "+principal, map[task]result{}
	return &c
}

func (c *formatCache) acquire(sourceBytes int) (release func()) {
	workers := c.smallWorkers
	if sourceBytes > largeSourceBytes {
		workers = c.largeWorkers
	}
	_ = workers.Acquire(context.Background(), c.owner) // fails only if the context ends
	return func() { workers.Release(c.owner) }
}

// Parse implements state.Formats.
func (c *formatCache) Parse(view *state.View, subject string, s *state.Schema, lenient bool) (state.Parsed, error) {
	source, err := resolveSource(view, subject, s, lenient)
	load := sync.OnceValues(func() (schema.Parsed, error) { return c.parseSource(source) })
	if err == nil {
		err = c.remember(task{name: "parse", schema: source.key}, func() result {
			_, err := load()
			return result{err: err}
		}).err
	}
	if errors.Is(err, schema.ErrLimit) && !lenient {
		return nil, state.Errorf(state.InvalidSchema, "Invalid schema: %v", err)
	} else if err != nil {
		return nil, err
	}
	return parsedSchema{source, load, c}, nil
}

func (c *formatCache) parse(view *state.View, subject string, s *state.Schema, lenient bool) (schema.Parsed, error) {
	source, err := resolveSource(view, subject, s, lenient)
	if err != nil {
		return nil, err
	}
	return c.parseSource(source)
}

// resolvedSource is a schema with the texts of its imports, and its key and cost in the cache.
type resolvedSource struct {
	schema.Source
	key  sourceDigest
	cost int
}

func resolveSource(view *state.View, subject string, s *state.Schema, lenient bool) (*resolvedSource, error) {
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
	return &resolvedSource{source, key, cost}, nil
}

func (c *formatCache) parseSource(source *resolvedSource) (schema.Parsed, error) {
	if parsed := c.parsed.Get(source.key); parsed != nil {
		return parsed, nil
	}
	defer c.acquire(source.cost)()
	parsed, err := formats.Parse(source.Source)
	if err != nil {
		return nil, err
	}
	return c.parsed.Put(c.owner, source.key, parsed, source.cost), nil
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
