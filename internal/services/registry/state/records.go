package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// WriteIDHeader is the record header that stores Record.WriteID.
const WriteIDHeader = "odradek.write.id"

// Record is a record of the schemas topic.
type Record struct {
	Key   []byte
	Value []byte // nil is a tombstone
	// WriteID is set on the first record of a batch. After a lost response, the writer uses it to distinguish its own
	// batch from an identical batch of another node.
	WriteID string
}

const (
	keySchema        = "SCHEMA"
	keyConfig        = "CONFIG"
	keyMode          = "MODE"
	keyDeleteSubject = "DELETE_SUBJECT"
	keyClearSubject  = "CLEAR_SUBJECT"
	keyContext       = "CONTEXT"
	keyNoop          = "NOOP"
)

// recordKey is a decoded key. For a CONTEXT key, subject holds the context.
type recordKey struct {
	kind    string
	subject string
	version int32
}

func (k recordKey) compare(other recordKey) int {
	return cmp.Or(strings.Compare(k.kind, other.kind), strings.Compare(k.subject, other.subject),
		cmp.Compare(k.version, other.version))
}

// keyEncoding is one serialized form of a key. Registries serialize the same key differently. Compaction compares
// bytes, so it treats each encoding as a separate key.
type keyEncoding struct {
	key   recordKey
	bytes string
}

// encode returns the standard form of the key.
func (k recordKey) encode() []byte {
	b := appendStrings(make([]byte, 0, 72+len(k.subject)), `{"keytype":"`, k.kind, `",`)
	switch {
	case k.kind == keyNoop && k.subject == "":
		return append(b, `"magic":0}`...)
	case k.kind == keyContext:
		b = append(append(b, `"tenant":"default","context":`...), marshal(k.subject)...)
	case k.subject == "":
		b = append(b, `"subject":null`...)
	default:
		b = append(append(b, `"subject":`...), marshal(k.subject)...)
	}
	if k.kind == keySchema {
		return appendStrings(b, `,"version":`, strconv.Itoa(int(k.version)), `,"magic":1}`)
	}
	return append(b, `,"magic":0}`...)
}

func decodeKey(data []byte) (recordKey, error) {
	var fields struct {
		Type    string `json:"keytype"`
		Subject string `json:"subject"`
		Context string `json:"context"`
		Version int32  `json:"version"`
		Magic   int    `json:"magic"`
	}
	if err := json.Unmarshal(data, &fields); err != nil {
		return recordKey{}, fmt.Errorf("invalid key: %w", err)
	}
	key := recordKey{kind: fields.Type, subject: Qualify("", fields.Subject)}
	if fields.Magic != 0 && fields.Magic != 1 {
		return key, fmt.Errorf("unknown magic number %d in the key", fields.Magic)
	}
	switch key.kind {
	case keySchema:
		if key.version = fields.Version; key.version < 1 {
			return key, errors.New("the SCHEMA key has no valid version")
		}
	case keyContext:
		key.subject = fields.Context
	case keyConfig, keyMode, keyDeleteSubject, keyClearSubject, keyNoop:
	default:
		return key, fmt.Errorf("unknown key type %.40q", key.kind)
	}
	return key, nil
}

type schemaValue struct {
	Subject    string          `json:"subject"`
	Version    int32           `json:"version"`
	ID         *int32          `json:"id"`
	GUID       string          `json:"guid,omitempty"`
	Type       string          `json:"schemaType"`
	References []Reference     `json:"references,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
	RuleSet    json.RawMessage `json:"ruleSet,omitempty"`
	Schema     *string         `json:"schema"`
	Deleted    bool            `json:"deleted"`
	Canonical  bool            `json:"odradekCanonical,omitempty"`
	// ProtobufForm replaces Canonical for Protobuf, whose canonical text depends on the release.
	ProtobufForm int `json:"odradekProtobufForm,omitempty"`
}

// protobufForm is the version number of the rules that produce canonical Protobuf text.
const protobufForm = 2

// isCanonical reports whether a stored text is known to be canonical. Version 1 of the Protobuf rules ordered some
// declarations differently.
func (s *schemaValue) isCanonical() bool {
	if s.Type != protobufType {
		return s.Canonical
	}
	reordered := func(word string) bool { return strings.Contains(*s.Schema, word) }
	return s.ProtobufForm == protobufForm || s.Canonical &&
		!slices.ContainsFunc([]string{"map<", "group ", "oneof ", "extend ", "import public"}, reordered)
}

type deleteSubjectValue struct {
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

type modeValue struct {
	Subject string `json:"subject,omitempty"`
	Mode    string `json:"mode"`
}

type contextValue struct {
	Tenant  string `json:"tenant"`
	Context string `json:"context"`
}

// noopValue preserves what compaction removes with a deleted schema: the highest ID of each context, or the meaning of
// one ID.
type noopValue struct {
	MaxIDs  map[string]int32 `json:"maxIds,omitzero"`
	Deleted *deletedID       `json:"deletedId,omitempty"`
}

func (v *Version) key() recordKey { return recordKey{keySchema, v.Subject, v.Number} }

func (v *Version) encode() []byte {
	value := schemaValue{Subject: v.Subject, Version: v.Number, ID: &v.ID, Type: v.Type, References: v.References,
		Metadata: []byte(v.Metadata), RuleSet: []byte(v.RuleSet), Schema: &v.Text, Deleted: v.Deleted,
		Canonical: v.canonical}
	if v.canonical && v.Type == protobufType {
		value.Canonical, value.ProtobufForm = false, protobufForm
	}
	if v.GUID != v.guid() { // another registry assigned it
		value.GUID = v.GUID.String()
	}
	return marshal(&value)
}

func decodeVersion(key recordKey, offset int64, data []byte) (*Version, error) {
	var value schemaValue
	if err := json.Unmarshal(data, &value); err != nil {
		return nil, err
	}
	if value.ID == nil || *value.ID < 0 || value.Schema == nil {
		return nil, errors.New("the id or the schema is missing")
	}
	v := &Version{Subject: key.subject, Number: key.version, ID: *value.ID, Deleted: value.Deleted,
		canonical: value.isCanonical(), context: contextOf(key.subject), offset: offset,
		digests: new(textDigests),
		Schema: Schema{cmp.Or(value.Type, defaultType), *value.Schema, value.References, string(value.Metadata),
			string(value.RuleSet)}}
	_ = v.canonicalizeContract() // a contract of an unknown shape is served as it was stored
	var stored bool
	if v.GUID, stored = ParseGUID(value.GUID); !stored {
		v.GUID = v.guid()
	}
	return v, nil
}

// marshal encodes JSON without Go's HTML escaping, which would change the bytes of keys.
func marshal(value any) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(err) // all callers pass plain values or JSON that has been parsed before
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}
