package rows

import (
	"context"
	"errors"
	"slices"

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
	for i, s := range append([]columns.Schema{current}, earlier...) {
		c.Schema = s
		m.versions = append(m.versions, &schemaMatcher{converter: newConverter(c),
			summarizer: newSummarizer(s.MarkDropped(current)), current: i == 0})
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
	case !got.decoded:
		return true, nil
	}
	d, err := m.decode(ctx, r)
	switch {
	case err != nil, r.Value == nil:
		return false, err
	case m.registry == nil, errors.Is(d.problem, ErrBadSchema):
		frame, err := frameOf(r)
		return err == nil && (lacksID || frame.HasGUID || frame.ID == int(got.schemaID)), nil
	case d.problem != nil, !lacksID && d.schemaID.Int != int64(got.schemaID), d.lossy && got.raw != want.raw:
		return false, nil
	}
	return m.matchesFields(&d, got), nil
}

func (m *schemaMatcher) matchesFields(d *decoded, got Row) bool {
	p := d.plan
	if p.bindings == nil {
		_, p.bindings = m.table.Preview(p.fields)
	}
	if !m.current && slices.ContainsFunc(p.bindings, m.lacksColumn) { // the writer would have added the column
		return false
	}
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
