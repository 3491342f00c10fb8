package httpproxy

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"mime"
	"strings"
	"unicode/utf8"

	"odradek/clientlib/schema"
)

// format is how a key or value is embedded in JSON. The values are the type names of the v3 API.
type format string

const (
	formatBinary format = "BINARY"
	formatJSON   format = "JSON"
	formatString format = "STRING" // v3 only

	mediaTypes = "application/vnd.kafka.FORMAT.v2+json, where FORMAT is json, binary, avro, protobuf or jsonschema"
)

// schemaTypes lists the formats that use the schema registry.
var schemaTypes = map[format]schema.Type{"AVRO": schema.Avro, "PROTOBUF": schema.Protobuf, "JSONSCHEMA": schema.JSON}

// formatOf returns the format of a v2 media type. As in Confluent's proxy, the generic type means binary.
func formatOf(mediaType string) (format, bool) {
	name, _, _ := mime.ParseMediaType(mediaType)
	if name == v2ContentType {
		return formatBinary, true
	}
	f := format(strings.ToUpper(strings.TrimSuffix(strings.TrimPrefix(name, "application/vnd.kafka."), ".v2+json")))
	return f, name == f.mediaType() && (f == formatBinary || f == formatJSON || schemaTypes[f] != "")
}

func (f format) mediaType() string {
	return "application/vnd.kafka." + strings.ToLower(string(f)) + ".v2+json"
}

// encoder converts an embedded key or value that is not null to the bytes of a record.
type encoder func(data []byte) ([]byte, error)

func isNull(data json.RawMessage) bool { return len(data) == 0 || string(data) == "null" }

// apply encodes a key or value. JSON's null becomes Kafka's null in every format.
func (e encoder) apply(name string, data json.RawMessage) ([]byte, error) {
	if isNull(data) {
		return nil, nil
	}
	out, err := e(data)
	if err != nil {
		return nil, errorf(codeConversion, "Invalid %s: %v.", name, err)
	}
	return out, nil
}

// encode is the encoder of a format without a schema.
func (f format) encode(data []byte) ([]byte, error) {
	if !utf8.Valid(data) {
		return nil, errors.New("the text is not valid UTF-8; use the binary format with base64")
	}
	if f == formatJSON {
		out := bytes.NewBuffer(make([]byte, 0, len(data)))
		err := json.Compact(out, data)
		return out.Bytes(), err
	}
	var text string
	if json.Unmarshal(data, &text) != nil {
		return nil, errors.New("this format needs a string; use the JSON format for other values")
	}
	if f == formatString {
		if !isText(data) {
			return nil, errors.New("the string has half of a surrogate pair; use the binary format with base64")
		}
		return []byte(text), nil
	}
	return base64.StdEncoding.DecodeString(text)
}

// replacementCharacters counts the U+FFFD characters that a JSON string contains explicitly. Decoding adds another one
// for each invalid escape sequence.
func replacementCharacters(quoted []byte) int {
	text := strings.ToLower(strings.ReplaceAll(string(quoted), `\\`, " "))
	return strings.Count(text, "\ufffd") + strings.Count(text, `\ufffd`)
}
