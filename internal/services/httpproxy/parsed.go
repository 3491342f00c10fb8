package httpproxy

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
)

const (
	maxParsers = 4
	// maxParsedBytes limits the total text size of the cached schemas. A parsed schema is 10 to 50 times as large as
	// its text.
	maxParsedBytes  = 16 << 20
	parsedEntryCost = 1 << 10
)

type schemaDigest [sha256.Size]byte

// parsedSchema returns the parsed schema that a record's framing refers to. Each request queries the registry, which
// checks that the caller may read the schema. The cache is keyed by the schema's content, because an import, a restore
// or a new context can assign a different schema to the same ID.
func (c *call) parsedSchema(frame schema.Frame, subject string) (schema.Parsed, error) {
	path := fmt.Sprintf("/schemas/ids/%d?subject=%s", frame.ID, url.QueryEscape(subject))
	if frame.HasGUID {
		path = "/schemas/guids/" + frame.GUID.String()
	}
	digest, asked := c.digests[path]
	if parsed := c.schemas.parsed.Get(digest); asked && parsed != nil {
		return parsed, nil
	}
	var found schema.Schema
	if err := c.schemas.client.Do(c.ctx, http.MethodGet, path, nil, &found); err != nil {
		return nil, err
	}
	found.Type = cmp.Or(found.Type, schema.Avro)
	digest = sha256.Sum256(fmt.Appendf(nil, "%q %q %q %#v %s", path, found.Subject, found.Type, found.References,
		found.Text))
	c.digests[path] = digest
	if parsed := c.schemas.parsed.Get(digest); parsed != nil {
		return parsed, nil
	}
	parse := func(source schema.Source) (schema.Parsed, error) { return c.parse(digest, source) }
	return schema.NewSerde(c.schemas.client, parse).Parse(c.ctx, found)
}

// parse parses and caches a schema. It uses only the caller's share of the parser slots and of the cache.
func (c *call) parse(digest schemaDigest, source schema.Source) (schema.Parsed, error) {
	if err := c.acquire(c.parsers); err != nil {
		return nil, err
	}
	defer c.parsers.Release(c.caller.Principal.Name)
	if parsed := c.schemas.parsed.Get(digest); parsed != nil { // another request has parsed it in the meantime
		return parsed, nil
	}
	parsed, err := formats.Parse(source)
	if err != nil {
		return nil, err
	}
	cost := parsedEntryCost + len(source.Text)
	for _, imported := range source.Imports {
		cost += len(imported.Text)
	}
	return c.schemas.parsed.Put(c.caller.Principal.Name, digest, parsed, cost), nil
}
