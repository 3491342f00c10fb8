// Package schema works with schema registries that implement Confluent's REST API and wire format.
//
// The subpackages avro, protobuf and jsonschema each implement one [Format], and formats combines them. No function in
// these packages opens a URL or a file that a schema names.
//
// See design record 61.
package schema

import "errors"

// Type identifies a schema language, as the REST API's schemaType field does. The empty Type means Avro.
type Type string

// The supported schema types.
const (
	Avro     Type = "AVRO"
	Protobuf Type = "PROTOBUF"
	JSON     Type = "JSON"
)

// ErrLimit is wrapped by the error for a schema or payload that is too deep, too large or too expensive to process.
var ErrLimit = errors.New("limit exceeded")

// Source is the text of a schema, together with the text of the schemas that it references.
type Source struct {
	Type Type
	// Text is the schema. A Protobuf schema is .proto text or a base64 FileDescriptorProto.
	Text string
	// Imports holds the direct and indirect references, each after those that it depends on. See ResolveImports.
	Imports []Import
	// Lenient accepts mistakes that older registries accepted, such as invalid Avro defaults and names. Set it for
	// text that a registry has already stored. Imports are always parsed leniently.
	Lenient bool
}

// Import is the text of a referenced schema.
type Import struct {
	// Name is the Avro full name, the Protobuf import path or the JSON Schema $ref value.
	Name string
	Text string
}

// Format parses schemas. The Parse function of each subpackage is a Format.
type Format func(Source) (Parsed, error)

// Parsed is a parsed schema. It is immutable and safe for concurrent use.
//
// A payload is a key or value without the wire format's prefix. A message index selects a message of a Protobuf
// schema; an empty index selects the first message. The other formats ignore the index.
type Parsed interface {
	// Type returns the schema's type, which is never empty.
	Type() Type
	// Canonical returns the text that a registry stores. Equal canonical text means an equal schema.
	Canonical() string
	// Normalized returns the canonical text with all order-independent elements sorted.
	Normalized() string
	// Serialized returns a base64 FileDescriptorProto for Protobuf, and the canonical text for the other formats.
	Serialized() string

	// Compare returns the reasons why this schema, as the reader, cannot read data of the writer schema. The schemas
	// are compatible if there are none. An error means that the comparison could not be completed.
	Compare(writer Parsed, policy Policy) ([]Difference, error)

	// RecordName returns the name that the record name strategies use: the Avro full name, the Protobuf message's
	// full name, or the JSON Schema title.
	RecordName(index []int) (string, error)
	// MessageIndex returns the index of the Protobuf message with the given full name, or of the first message if
	// the name is empty. The other formats return nil, and an error unless the name is empty.
	MessageIndex(name string) ([]int, error)

	// Encode converts a JSON value to a payload. The error names the field that does not match the schema.
	Encode(json []byte, index []int) ([]byte, error)
	// Decode converts a payload to one line of JSON.
	Decode(payload []byte, index []int) ([]byte, error)
	// Validate checks that a payload decodes completely, or that it satisfies the JSON Schema.
	Validate(payload []byte, index []int) error
}

// Matcher is implemented by a [Parsed] schema that can be equivalent to a schema with a different canonical text.
type Matcher interface {
	// LookupKeys returns texts that identify the schema. Two schemas match if they have a key in common.
	LookupKeys(normalize bool) []string
}

// Tolerant is implemented by a [Parsed] schema that can list what a lenient parse has accepted.
type Tolerant interface {
	// Mistakes describes each mistake, in words that do not depend on the rest of the schema.
	Mistakes() []string
}

// Formatter is implemented by a [Parsed] schema that has formats other than the canonical and the serialized one.
type Formatter interface {
	// Formatted returns the schema in a format of the REST API, or false if it has no such format.
	Formatted(format string) (string, bool)
}

// KeyEncoder is implemented by a [Parsed] schema whose Encode method preserves details of its input, such as the order
// of keys, so that equal values can have different payloads.
type KeyEncoder interface {
	// EncodeKey is like Encode, but returns equal payloads for equal values.
	EncodeKey(json []byte) ([]byte, error)
}

// Policy is a registry's compatibilityPolicy. It affects only JSON Schema. The empty Policy means Strict.
type Policy string

const (
	// Strict requires the reader to accept every value that the writer allows.
	Strict Policy = "STRICT"
	// Lenient also allows adding and removing optional properties, regardless of additionalProperties.
	Lenient Policy = "LENIENT"
)

// Difference is one reason why a reader schema cannot read a writer schema's data.
type Difference struct {
	// Rule identifies the violated rule, such as READER_FIELD_MISSING_DEFAULT_VALUE.
	Rule string
	// Path is the location in the schema.
	Path string
	// Message explains the difference and names the field.
	Message string
}

// String returns the difference as one line.
func (d Difference) String() string { return d.Rule + " at " + d.Path + ": " + d.Message }
