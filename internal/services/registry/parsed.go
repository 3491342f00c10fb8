package registry

import (
	"fmt"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/protobuf"
	"odradek/internal/services/registry/state"
)

// task identifies a computation whose result depends only on one or two sources.
type task struct {
	name           string
	schema, writer sourceDigest
}

// result holds no parsed schema, because one request can read thousands of versions.
type result struct {
	texts        []string
	keepsIndexes bool
	err          error
}

// remember runs a task, unless the same request has already run it.
func (c *formatCache) remember(t task, run func() result) result {
	r, known := c.results[t]
	if !known {
		r = run()
	}
	if c.results != nil {
		c.results[t] = r
	}
	return r
}

// parsedSchema implements state.Parsed, state.Matcher and state.Tolerant. It is loaded only for results that the
// request lacks.
type parsedSchema struct {
	source *resolvedSource
	load   func() (schema.Parsed, error)
	cache  *formatCache
}

func (p parsedSchema) parsed() schema.Parsed {
	parsed, _ := p.load() // the same source has been parsed before
	return parsed
}

// derive computes a result on a worker. It does not remember those of stored versions, which keep their own digests.
func (p parsedSchema) derive(name string, compute func(schema.Parsed) result) result {
	run := func() result {
		parsed := p.parsed()
		defer p.cache.acquire(p.source.cost)()
		return compute(parsed)
	}
	if p.source.Lenient {
		return run()
	}
	return p.cache.remember(task{name: name, schema: p.source.key}, run)
}

func (p parsedSchema) text(name string, format func(schema.Parsed) string) string {
	return p.derive(name, func(s schema.Parsed) result { return result{texts: []string{format(s)}} }).texts[0]
}

func (p parsedSchema) Canonical() string  { return p.text("canonical", schema.Parsed.Canonical) }
func (p parsedSchema) Normalized() string { return p.text("normalized", schema.Parsed.Normalized) }

func (p parsedSchema) LookupKeys(normalize bool) []string {
	return p.derive(fmt.Sprint("keys ", normalize), func(s schema.Parsed) result {
		switch matcher, ok := s.(schema.Matcher); {
		case ok:
			return result{texts: matcher.LookupKeys(normalize)}
		case normalize:
			return result{texts: []string{s.Normalized()}}
		}
		return result{texts: []string{s.Canonical()}}
	}).texts
}

func (p parsedSchema) KeepsIndexes() bool {
	return p.derive("indexes", func(s schema.Parsed) result {
		return result{keepsIndexes: !protobuf.RenumberedByNormalizing(s)}
	}).keepsIndexes
}

func (p parsedSchema) Mistakes() []string {
	return p.derive("mistakes", func(s schema.Parsed) result {
		if tolerant, ok := s.(schema.Tolerant); ok {
			return result{texts: tolerant.Mistakes()}
		}
		return result{}
	}).texts
}

func (p parsedSchema) Differences(other state.Parsed, policy string) ([]string, error) {
	w := other.(parsedSchema)
	r := p.cache.remember(task{"compare " + policy, p.source.key, w.source.key}, func() result {
		reader, writer := p.parsed(), w.parsed()
		defer p.cache.acquire(max(p.source.cost, w.source.cost))()
		differences, err := reader.Compare(writer, schema.Policy(policy))
		var lines []string
		for _, difference := range differences[:min(len(differences), maxDifferences)] {
			lines = append(lines, difference.String())
		}
		if omitted := len(differences) - len(lines); omitted > 0 {
			lines = append(lines, fmt.Sprintf("%d more differences", omitted))
		}
		return result{texts: lines, err: err}
	})
	return r.texts, r.err
}
