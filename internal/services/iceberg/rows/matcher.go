package rows

import (
	"context"
	"errors"
	"slices"

	"odradek/clientlib/schema"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// Matcher compares records with rows.
type Matcher struct {
	versions []*schemaMatcher // the one that matched last is first
}

// schemaMatcher compares records with the rows that were written with one schema of the table.
type schemaMatcher struct {
	converter
	summarizer summarizer
	current    bool
}

// NewMatcher returns a matcher for the rows that Scan reads with c.Schema. earlier has the table's last schema
// before each rename or drop of a column, because older rows have their fields in the columns of that schema.
func NewMatcher(c Config, earlier ...columns.Schema) *Matcher {
	m, current := &Matcher{}, c.Schema
	for _, prefersPortable := range []bool{false, true} {
		for i, s := range append([]columns.Schema{current}, earlier...) {
			c.Schema = s
			version := &schemaMatcher{newConverter(c), newSummarizer(s.MarkDropped(current)), i == 0}
			version.table.PrefersPortable = prefersPortable
			m.versions = append(m.versions, version)
		}
	}
	return m
}

// Matches reports whether a row holds a record, in whichever mode it was written. It ignores the generation, and
// fields whose columns were dropped. If the record's schema no longer exists, it cannot compare the fields. It fails
// only if the registry is unavailable.
func (m *Matcher) Matches(ctx context.Context, r *Record, got Row) (bool, error) {
	for i, version := range m.versions {
		if equal, err := version.matches(ctx, r, got); equal || err != nil {
			m.versions[0], m.versions[i] = version, m.versions[0]
			return equal, err
		}
	}
	return false, nil
}

func (m *schemaMatcher) matches(ctx context.Context, r *Record, got Row) (bool, error) {
	m.arena.Reset()
	row := m.envelope(r, len(m.table.Schema.Fields))
	m.set(&row, columns.KafkaValue, nullable(r.Value))
	want := m.summarizer.summarize(&row)
	lacksID := m.summarizer.lacks(columns.KafkaSchemaID) && got.schemaID == -1
	if lacksID || m.summarizer.lacks(columns.KafkaError) { // only the value tells a bad row from a decoded one
		got.decoded = got.raw == 0 && (got.fields != 0 || want.raw != 0)
	}
	switch {
	case got.Partition != want.Partition, got.Offset != want.Offset, got.envelope != want.envelope:
		return false, nil
	case got.raw != want.raw && (got.raw != 0 || !got.decoded):
		return false, nil
	}
	if equal, err := m.matchesKey(ctx, r, got); !equal || err != nil {
		return false, err
	}
	hasFields := got.decoded || got.schemaID != -1 && got.fields != 0 // a row with an error can have fields
	if !hasFields {
		return true, nil
	}
	return m.matchesValue(ctx, r, got, got.raw == want.raw)
}

// decodeAs repeats the decoding of a key or value whose row has a schema ID, or -1 if that column was dropped. The ID
// of the row also identifies a schema that was the latest one at the time.
func (m *schemaMatcher) decodeAs(ctx context.Context, r *Record, p part, id int32) (decoded, error) {
	framed, err := m.decodeFramed(ctx, r, p)
	usedFrame := id == -1 || headerOf(r, p) != nil || framed.problem == nil && framed.schemaID.Int == int64(id)
	if err != nil || usedFrame {
		return framed, err
	}
	bare, err := m.decodeBare(ctx, r, p, id)
	if bare.problem != nil && framed.schemaID.Valid {
		return framed, err
	}
	return bare, err
}

// matchesKey compares the decoded key, if the row has one. The envelope covers the key's bytes.
func (m *schemaMatcher) matchesKey(ctx context.Context, r *Record, got Row) (bool, error) {
	if got.keySchemaID == -1 || m.decoding.Keys == nil {
		return true, nil
	}
	d, err := m.decodeAs(ctx, r, keyPart, got.keySchemaID)
	if err != nil || d.problem != nil {
		return errors.Is(d.problem, ErrBadSchema), err
	}
	if d.schemaID.Int != int64(got.keySchemaID) || !m.bind(&d) {
		return false, nil
	}
	row := values.Nested(m.arena.Extend(nil, widthOf(d.plan.bindings)))
	if m.arrange(row.Items, d.fields, d.plan.fields, d.plan.bindings) != nil { // too large to compare
		return true, nil
	}
	storedNull := d.respelled && got.raw != 0 // by an earlier release, which then kept the value's bytes
	return storedNull || got.key == m.summarizer.keyDigest(&row), nil
}

// matchesValue compares the fields. hasRaw is set if the row also has the value's bytes.
func (m *schemaMatcher) matchesValue(ctx context.Context, r *Record, got Row, hasRaw bool) (bool, error) {
	if r.Value == nil {
		return false, nil
	}
	if m.registry == nil {
		frame, err := schema.ParseFrame(r.Value, headerOf(r, valuePart))
		return err == nil && (got.schemaID == -1 || frame.HasGUID || frame.ID == int(got.schemaID)), nil
	}
	d, err := m.decodeAs(ctx, r, valuePart, got.schemaID)
	sameID := got.schemaID == -1 || !d.schemaID.Valid || d.schemaID.Int == int64(got.schemaID)
	switch {
	case err != nil:
		return false, err
	case errors.Is(d.problem, ErrBadSchema):
		return sameID, nil
	case d.problem != nil, !sameID: // a bad row stays a match if a user has filled in its columns
		return !got.decoded, nil
	}
	bound := m.bind(&d)
	if d.respelled && hasRaw { // an earlier release stored such a time as null
		return true, nil
	}
	return bound && (hasRaw || !d.lossy) && m.matchesFields(&d, got), nil
}

// bind converts the fields for their columns. It returns false if the writer cannot have used this schema of the table.
func (m *schemaMatcher) bind(d *decoded) bool {
	p := d.plan
	if p.bindings == nil {
		_, bindings := m.table.Preview(p.fields)
		p.setBindings(bindings)
	}
	m.convertLogical(d)
	return m.current || !slices.ContainsFunc(p.bindings, m.lacksColumn) // the writer would have added the column
}

func (m *schemaMatcher) matchesFields(d *decoded, got Row) bool {
	p := d.plan
	sameContent := got.content == contentDigest(d.fields)
	row := values.Nested(m.arena.Extend(nil, widthOf(p.bindings)))
	if m.arrange(row.Items, d.fields, p.fields, p.bindings) != nil { // too large in the current order of columns
		return sameContent
	}
	// A field without a column was dropped, or is stored under another name.
	return got.fields == m.summarizer.summarize(&row).fields ||
		sameContent && slices.ContainsFunc(p.bindings, m.lacksColumn)
}

func (m *schemaMatcher) lacksColumn(b columns.Binding) bool {
	return b.ID > m.table.LastID || slices.ContainsFunc(b.Fields, m.lacksColumn)
}
