package registry

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"odradek/clientlib/registry/state"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/net/tcp/fair"
)

const (
	// cacheBytes bounds the source text in the cache. A parsed schema is 10 to 50 times as large.
	cacheBytes     = 4 << 20
	maxParsers     = 4 // bounds the CPU and memory that schemas take from the broker
	cacheEntryCost = 512
	maxDifferences = 100
)

type sourceDigest [sha256.Size]byte

// formatCache connects the state machine to the schema formats, and keeps recent schemas parsed.
type formatCache struct {
	workers *fair.Slots
	parsed  *fair.Cache[sourceDigest, schema.Parsed]
	owner   string // the user or topic charged for workers and cache space
}

func newFormatCache() *formatCache {
	return &formatCache{workers: fair.NewSlots(maxParsers),
		parsed: fair.NewCache[sourceDigest, schema.Parsed](cacheBytes)}
}

// forOwner returns a copy that charges its use of the workers and the cache to the given owner.
func (c formatCache) forOwner(owner string) *formatCache {
	c.owner = owner
	return &c
}

func (c *formatCache) acquire() (release func()) {
	_ = c.workers.Acquire(context.Background(), c.owner) // fails only if the context ends
	return func() { c.workers.Release(c.owner) }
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
	if parsed := c.parsed.Get(key); parsed != nil {
		return parsed, nil
	}
	defer c.acquire()()
	parsed, err := formats.Parse(source)
	if err != nil {
		return nil, err
	}
	return c.parsed.Put(c.owner, key, parsed, cost), nil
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
