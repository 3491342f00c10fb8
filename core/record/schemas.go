package record

import (
	"bytes"
	"encoding/binary"
	"strings"

	"odradek/core/errcode"
)

// SubjectStrategy determines the schema registry subject of a key or value.
type SubjectStrategy uint8

// The strategies. The zero value disables validation.
const (
	NotValidated    SubjectStrategy = iota
	TopicName                       // TOPIC-key or TOPIC-value
	RecordName                      // the full name of the record type
	TopicRecordName                 // TOPIC-RECORDNAME
)

// SchemaPolicy is a topic's schema validation settings.
type SchemaPolicy struct {
	Key, Value SubjectStrategy
	Payload    bool   // the data must also match its schema
	Topic      string // set by the connection
}

// Enabled reports whether keys or values are validated.
func (p *SchemaPolicy) Enabled() bool { return p.Key|p.Value != NotValidated }

// SchemaField is a key or value that is not null. Its slices are valid only during the check.
type SchemaField struct {
	IsKey  bool
	Data   []byte
	Header []byte // the value of the record's schema ID header, or nil
}

// SchemaVerdict is the result of checking one key or value.
type SchemaVerdict struct {
	Problem string // empty if the field is valid
	Unknown bool   // a newer state of the registry could accept the field
	ByID    bool   // the field is valid, and so is any other with the same schema ID
}

// SchemaChecker validates keys and values against a snapshot of the schema registry, without I/O.
type SchemaChecker interface {
	CheckSchema(p SchemaPolicy, f SchemaField) SchemaVerdict
}

const (
	keySchemaHeader   = "__key_schema_id"
	valueSchemaHeader = "__value_schema_id"
	schemaPrefixSize  = 5   // a zero byte and the 32-bit ID
	maxSchemaProblem  = 500 // bytes of a problem that are returned to the producer
)

// SchemaFailure precedes the problem in a record's error message. The problem can quote the
// record's data, so the flight recorder masks it.
const SchemaFailure = " failed schema validation: "

// schemaWalk is the state of schema validation during the walk over one batch.
type schemaWalk struct {
	checker    SchemaChecker
	policy     SchemaPolicy
	key, value schemaSide
}

// schemaSide is the validation state for either keys or values. Most batches use a single schema, so caching the last
// accepted ID usually means that the checker is called only once per batch.
type schemaSide struct {
	validated  bool
	lastPrefix uint64
	lastHeader []byte

	data, header []byte // the field and schema header of the record that skim read last
}

// noPrefix differs from every prefix.
const noPrefix = 1 << (8 * schemaPrefixSize)

// prefixOf returns the first five bytes of data as a little-endian number.
func prefixOf(data []byte) uint64 {
	return uint64(binary.LittleEndian.Uint32(data)) | uint64(data[4])<<32
}

// repeatsID reports whether data starts with the last accepted ID.
func (s *schemaSide) repeatsID(data []byte) bool {
	return len(data) >= schemaPrefixSize && prefixOf(data) == s.lastPrefix
}

// needsCheck is the negation of repeatsID for the field at raw[pos:], whose length is still zigzag
// encoded. It is inlined and reads the prefix with a single load.
func (s *schemaSide) needsCheck(raw []byte, pos int, length uint32) bool {
	return (length < 2*schemaPrefixSize || pos+8 > len(raw) ||
		binary.LittleEndian.Uint64(raw[pos:pos+8:pos+8])%noPrefix != s.lastPrefix) && s.validated
}

// noteHeader records a schema ID header. As in the deserializers, the last such header takes effect.
func (w *schemaWalk) noteHeader(key, value []byte) {
	switch string(key) {
	case keySchemaHeader:
		w.key.header = value
	case valueSchemaHeader:
		w.value.header = value
	}
}

// check validates the record that skim read last, and adds at most one error to r, which may be nil.
func (w *schemaWalk) check(r *Refusal, index int32) *Refusal {
	if r != nil && len(r.Records) >= maxRecordErrors {
		return r
	}
	part, v := "key", w.checkSide(&w.key)
	if v.Problem == "" {
		part, v = "value", w.checkSide(&w.value)
	}
	if v.Problem == "" {
		return r
	}
	if len(v.Problem) > maxSchemaProblem {
		v.Problem = v.Problem[:maxSchemaProblem] + "..."
	}
	first := r == nil
	r = r.blame(errcode.InvalidRecord, index, "the %s%s%s", part, SchemaFailure, strings.ToValidUTF8(v.Problem, ""))
	if first {
		r.Message = "one or more records failed schema validation, so the whole batch was rejected"
	}
	r.UnknownSchema = r.UnknownSchema || v.Unknown
	return r
}

func (w *schemaWalk) checkSide(s *schemaSide) SchemaVerdict {
	if !s.validated || s.data == nil || s.header == nil && s.repeatsID(s.data) ||
		len(s.header) > 0 && bytes.Equal(s.header, s.lastHeader) {
		return SchemaVerdict{}
	}
	v := w.checker.CheckSchema(w.policy, SchemaField{IsKey: s == &w.key, Data: s.data, Header: s.header})
	switch {
	case !v.ByID:
	case s.header != nil:
		s.lastHeader = s.header
	case len(s.data) >= schemaPrefixSize:
		s.lastPrefix = prefixOf(s.data)
	}
	return v
}

// checkWithSchemas is checkRecords plus the schema validation that the policy requires.
func (pr *Preparer) checkWithSchemas(p *Policy, wall UnixMillis, b *Batch, raw []byte) (UnixMillis, *Refusal) {
	if !p.Schemas.Enabled() {
		return pr.checkRecords(p, wall, b, raw, nil)
	}
	if pr.Schemas == nil {
		return 0, refuse(errcode.InvalidRecord, "the topic requires schema validation, which this broker does not "+
			"support: disable confluent.key.schema.validation and confluent.value.schema.validation")
	}
	w := schemaWalk{checker: pr.Schemas, policy: p.Schemas}
	w.key.validated, w.value.validated = p.Schemas.Key != NotValidated, p.Schemas.Value != NotValidated
	w.key.lastPrefix, w.value.lastPrefix = noPrefix, noPrefix
	return pr.checkRecords(p, wall, b, raw, &w)
}
