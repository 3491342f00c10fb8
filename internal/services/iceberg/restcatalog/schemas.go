package restcatalog

import (
	"bytes"
	"encoding/json"
	"slices"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/table"
)

// withLowercaseColumns also renames the existing columns in a commit of rows. Athena cannot query a table in S3 Tables
// if one of its columns has a capital letter.
func withLowercaseColumns(base *table.Metadata, change table.Change) table.Change {
	if change.Schema != nil {
		schema, _ := change.Schema.Lowercased()
		change.Schema = &schema
	} else if schema, changed := base.Schema.Lowercased(); changed && change.Snapshot != nil {
		schema.ID = base.NextSchemaID
		change.Schema, change.LastColumnID = &schema, base.LastColumnID
	}
	return change
}

// updatesWithKnownSchema selects a schema that the table already has, instead of adding it again. Iceberg's Java
// library ignores such an addition, and then fails with "Cannot set last added schema".
func updatesWithKnownSchema(base *table.Metadata, change table.Change) []any {
	id, known := findSchema(base, change.Schema)
	if !known {
		return updates(base, change)
	}
	change.Schema = nil
	if change.Snapshot != nil {
		change.Snapshot = new(*change.Snapshot)
		change.Snapshot.SchemaID = id
	}
	return slices.Insert(updates(base, change), 0, any(object{"action": "set-current-schema", "schema-id": id}))
}

// comparedSchema has the parts of a schema that make two of them equal, and its ID.
type comparedSchema struct {
	ID          int             `json:"schema-id"`
	Fields      []columns.Field `json:"fields"`
	Identifiers []int           `json:"identifier-field-ids"`
}

func (s *comparedSchema) equals(other *comparedSchema) bool {
	own, err := json.Marshal(s.Fields)
	theirs, otherErr := json.Marshal(other.Fields)
	return err == nil && otherErr == nil && bytes.Equal(own, theirs) && slices.Equal(s.Identifiers, other.Identifiers)
}

// findSchema returns the ID of the table's schema that equals s, which may be nil.
func findSchema(m *table.Metadata, s *columns.Schema) (id int, found bool) {
	if s == nil {
		return 0, false
	}
	var wanted comparedSchema
	var stored struct{ Schemas []comparedSchema }
	text, err := json.Marshal(s)
	if err != nil || json.Unmarshal(text, &wanted) != nil || json.Unmarshal(m.Encode(), &stored) != nil {
		return 0, false // the catalog reports an invalid schema
	}
	for _, known := range stored.Schemas {
		if known.equals(&wanted) {
			return known.ID, true
		}
	}
	return 0, false
}
