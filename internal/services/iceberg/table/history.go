package table

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"odradek/disk/object"
	"odradek/internal/base/iceberg/columns"
)

// EarlierSchemas returns the last schema before each rename or drop of a column, newest first. It skips schemas that it
// cannot parse, because the writer cannot have used them.
func (m *Metadata) EarlierSchemas() []columns.Schema {
	var all []json.RawMessage
	_ = m.fields.get("schemas", &all) // Parse has checked the field
	kept := []columns.Schema{m.Schema}
	for _, raw := range slices.Backward(all) {
		var s columns.Schema
		extends := func(later columns.Schema) bool { return later.Extends(s) }
		if json.Unmarshal(raw, &s) == nil && !slices.ContainsFunc(kept, extends) {
			kept = append(kept, s)
		}
	}
	return kept[1:]
}

// FindAncestor returns the nearest ancestor of a snapshot that matches. It reads the earlier versions of the metadata,
// so it also finds expired snapshots. It returns nil if the remaining versions do not reach a match.
func (f Files) FindAncestor(ctx context.Context, m *Metadata, id int64, match func(*Snapshot) bool) (*Snapshot, error) {
	var log []logEntry
	if err := m.fields.get("metadata-log", &log); err != nil {
		return nil, err
	}
	parent := id // some engines clear the parent of a snapshot when that parent expires
	for _, entry := range slices.Backward(log) {
		earlier, err := f.readVersion(ctx, entry.File)
		if earlier == nil || earlier.UUID != m.UUID {
			return nil, err
		}
		i := slices.IndexFunc(earlier.Snapshots, func(s *Snapshot) bool { return s.ID == id || s.ID == parent })
		if i < 0 {
			break
		}
		for _, s := range earlier.Ancestors(earlier.Snapshots[i]) {
			if match(s) {
				return s, nil
			}
			if id, parent = s.ID, s.ID; s.Parent != nil {
				parent = *s.Parent
			}
		}
	}
	return nil, nil
}

// readVersion returns nil without an error if the version is deleted or unusable.
func (f Files) readVersion(ctx context.Context, uri string) (*Metadata, error) {
	data, err := f.Read(ctx, uri)
	if err != nil && !errors.Is(err, object.ErrNotFound) && !errors.Is(err, ErrUnsupported) {
		return nil, err
	}
	if compressed, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(io.LimitReader(compressed, maxMetadataBytes)) // Parse rejects a partial result
	}
	m, _ := Parse(data)
	return m, nil
}
