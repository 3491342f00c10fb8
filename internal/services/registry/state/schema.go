package state

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

const (
	defaultType  = "AVRO"
	protobufType = "PROTOBUF"
	jsonType     = "JSON"
)

// Reference names a version that a schema depends on.
type Reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// Schema is the content that a schema ID identifies.
type Schema struct {
	Type       string // empty in a request means AVRO
	Text       string
	References []Reference
	Metadata   string // a JSON object, or empty
	RuleSet    string // a JSON object, or empty
}

// Version is a schema that is registered under a subject. You must not modify it.
type Version struct {
	Schema
	Subject string
	Number  int32
	ID      int32
	GUID    GUID
	Deleted bool // soft-deleted

	canonical bool // the text is known to be canonical, without parsing it
	context   string
	offset    int64
	digests   *textDigests // computed on first use, so that loading the topic parses no schema
}

// textDigests identify the canonical and the normalized text of a stored schema.
type textDigests struct {
	canonical, normalized atomic.Pointer[[sha256.Size]byte]
	keys, normalizedKeys  atomic.Pointer[[][sha256.Size]byte]
}

func digestOf(text string) [sha256.Size]byte { return sha256.Sum256([]byte(text)) }

// Formats parses schemas.
type Formats interface {
	// Parse parses a schema of the given subject, and resolves its references in the view. If lenient is set, it
	// accepts mistakes that older registries accepted. An *Error reports an exceeded limit, which also applies to an
	// import.
	Parse(view *View, subject string, schema *Schema, lenient bool) (Parsed, error)
}

// Parsed is a parsed schema.
type Parsed interface {
	// Canonical returns the text to store. Two schemas are equal if their canonical texts are.
	Canonical() string
	// Normalized returns the canonical text with all order-independent elements sorted.
	Normalized() string
	// Differences returns the reasons why this schema cannot read the writer's data under a compatibilityPolicy.
	Differences(writer Parsed, policy string) ([]string, error)
}

// Matcher is implemented by a Parsed schema that can be equivalent to a schema with a different canonical text.
type Matcher interface {
	// LookupKeys returns texts that identify the schema. Two schemas match if they have a key in common.
	LookupKeys(normalize bool) []string
	// KeepsIndexes reports whether every Protobuf message has the same index in the normalized text.
	KeepsIndexes() bool
}

// GUID identifies a schema by its contents, independently of registry and context.
type GUID [16]byte

// String formats the GUID as a UUID.
func (g GUID) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", g[:4], g[4:6], g[6:8], g[8:10], g[10:])
}

// ParseGUID parses the result of GUID.String.
func ParseGUID(text string) (guid GUID, ok bool) {
	raw, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(raw) != len(guid) {
		return guid, false
	}
	return GUID(raw), true
}

func (s *Schema) guid() GUID {
	input := []byte(s.Text)
	for _, r := range s.References {
		input = append(append(input, r.Name...), r.Subject...)
		input = binary.BigEndian.AppendUint32(input, uint32(r.Version))
	}
	return md5.Sum(appendRuleSet(appendMetadata(input, s.Metadata), s.RuleSet))
}

func (s *Schema) equal(other *Schema) bool {
	return s.Text == other.Text && s.Type == other.Type && s.sameContract(other) &&
		slices.Equal(s.References, other.References)
}

func (s *Schema) sameContract(other *Schema) bool {
	return s.Metadata == other.Metadata && s.RuleSet == other.RuleSet
}

func (s *Schema) size() int {
	size := len(s.Text) + len(s.Metadata) + len(s.RuleSet)
	for _, r := range s.References {
		size += len(r.Name) + len(r.Subject)
	}
	return size
}
