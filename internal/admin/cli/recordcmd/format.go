package recordcmd

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"odradek/clientlib"
	"odradek/internal/base/input/jsonfile"
)

// recordJSON is one line of an export. It extends the output of odradek consume -o json with KeyBase64 in headers.
// Bytes that are not UTF-8 are in the Base64 field, and the text field is then null.
type recordJSON struct {
	Topic       string       `json:"topic" input:"optional"`
	Partition   *int32       `json:"partition" input:"optional"`
	Offset      *int64       `json:"offset" input:"optional"`
	Timestamp   *int64       `json:"timestamp" input:"optional"`
	Key         *string      `json:"key" input:"optional,nullable"`
	KeyBase64   []byte       `json:"keyBase64,omitempty" input:"nullable"`
	Value       *string      `json:"value" input:"optional,nullable"`
	ValueBase64 []byte       `json:"valueBase64,omitempty" input:"nullable"`
	Headers     []headerJSON `json:"headers,omitempty" input:"nullable"`
}

type headerJSON struct {
	Key         *string `json:"key" input:"optional,nullable"`
	KeyBase64   []byte  `json:"keyBase64,omitempty" input:"nullable"`
	Value       *string `json:"value" input:"optional,nullable"`
	ValueBase64 []byte  `json:"valueBase64,omitempty" input:"nullable"`
}

const (
	// absent is the partition or offset of a line that omits the field. It is also the timestamp that Kafka uses for a
	// record without a timestamp.
	absent = -1
	// zeroTimeMillis is what odradek consume prints for a record without a timestamp.
	zeroTimeMillis = -62135596800000
)

// Encoder writes records in the format that odradek topic import reads.
type Encoder struct{ lines *json.Encoder }

// NewEncoder returns an Encoder. With escapeHTML, the output has no <, > or &.
func NewEncoder(w io.Writer, escapeHTML bool) *Encoder {
	lines := json.NewEncoder(w)
	lines.SetEscapeHTML(escapeHTML)
	return &Encoder{lines}
}

// Encode writes one record as one line.
func (e *Encoder) Encode(r *clientlib.Consumed) error { return e.lines.Encode(toJSON(r)) }

func toJSON(r *clientlib.Consumed) *recordJSON {
	j := &recordJSON{Topic: r.Topic, Partition: &r.Partition, Offset: &r.Offset, Timestamp: new(int64(absent))}
	if !r.Timestamp.IsZero() {
		*j.Timestamp = r.Timestamp.UnixMilli()
	}
	j.Key, j.KeyBase64 = splitBytes(r.Key)
	j.Value, j.ValueBase64 = splitBytes(r.Value)
	j.Headers = make([]headerJSON, len(r.Headers))
	for i, h := range r.Headers {
		to := &j.Headers[i]
		to.Key, to.KeyBase64 = splitBytes(append([]byte{}, h.Key...))
		to.Value, to.ValueBase64 = splitBytes(h.Value)
	}
	return j
}

func splitBytes(data []byte) (text *string, binary []byte) {
	if data == nil || !utf8.Valid(data) {
		return nil, data
	}
	return new(string(data)), nil
}

func joinBytes(field string, text *string, binary []byte) ([]byte, error) {
	switch {
	case text == nil:
		return binary, nil
	case binary != nil:
		return nil, fmt.Errorf("both %q and %q are set: remove one of them", field, field+"Base64")
	}
	return append([]byte{}, *text...), nil
}

// ParseLine parses one record. The Timestamp of the result is zero if the line has none, and -1 ms if the record has
// none.
func ParseLine(line []byte) (*clientlib.Consumed, error) {
	if !utf8.Valid(line) {
		return nil, errors.New(`the line is not UTF-8: decompress the input or save it as UTF-8, and put binary data ` +
			`in "keyBase64" and "valueBase64"`)
	}
	var j recordJSON
	var err error
	if text := string(line); !scanExported(text, &j) {
		if j, err = decodeStrictly(text); err != nil {
			return nil, err
		}
	}
	r := &clientlib.Consumed{Topic: j.Topic}
	if err := j.readPosition(r); err != nil {
		return nil, err
	}
	if r.Key, err = joinBytes("key", j.Key, j.KeyBase64); err != nil {
		return nil, err
	}
	if r.Value, err = joinBytes("value", j.Value, j.ValueBase64); err != nil {
		return nil, err
	}
	for i := range j.Headers {
		header, err := j.Headers[i].parse()
		if err != nil {
			return nil, fmt.Errorf("headers[%d]: %w", i, err)
		}
		r.Headers = append(r.Headers, header)
	}
	return r, nil
}

// readPosition sets the partition, offset and timestamp of a record.
func (j *recordJSON) readPosition(r *clientlib.Consumed) error {
	r.Partition, r.Offset = absent, absent
	if j.Partition != nil {
		if r.Partition = *j.Partition; r.Partition < 0 {
			return errors.New(`field "partition" is negative: omit it to select the partition by key`)
		}
	}
	if j.Offset != nil {
		r.Offset = max(*j.Offset, absent)
	}
	switch {
	case j.Timestamp == nil:
	case *j.Timestamp == zeroTimeMillis:
		r.Timestamp = time.UnixMilli(absent)
	default:
		r.Timestamp = time.UnixMilli(*j.Timestamp)
	}
	return nil
}

func (j *headerJSON) parse() (h clientlib.Header, err error) {
	key, err := joinBytes("key", j.Key, j.KeyBase64)
	if err != nil {
		return h, err
	}
	if key == nil {
		return h, errors.New(`field "key" is null or missing: every header needs a name`)
	}
	h.Key = string(key)
	h.Value, err = joinBytes("value", j.Value, j.ValueBase64)
	return h, err
}

// decodeStrictly decodes a line of any layout. It rejects unknown, repeated and missing fields.
func decodeStrictly(line string) (j recordJSON, _ error) {
	if hasTooManyValues(line) {
		return j, explain(line, fmt.Errorf("expected one record, but the line has over %d JSON values", maxLineValues))
	}
	root, err := jsonfile.Decode(line, &j, jsonfile.RejectUnknown)
	if err != nil {
		return j, explain(line, err)
	}
	// encoding/json silently changes half of a surrogate pair to U+FFFD.
	if strings.Contains(line, `\u`) && !jsontext.Value(line).IsValid() {
		return j, errors.New(`a \u escape is half of a character: put binary data in "keyBase64" and "valueBase64"`)
	}
	err = requireValue(root, j.ValueBase64, "")
	for i := 0; i < len(j.Headers) && err == nil; i++ {
		header := &root.Member("headers").Children[i]
		err = requireValue(header, j.Headers[i].ValueBase64, fmt.Sprintf("headers[%d].", i))
	}
	return j, err
}

// maxLineValues bounds the memory of decodeStrictly, which builds a tree that is many times the size of its input.
const maxLineValues = 300_000

// hasTooManyValues counts the values of a line up to its first syntax error, without building them.
func hasTooManyValues(line string) bool {
	if len(line) <= maxLineValues {
		return false
	}
	decoder := jsontext.NewDecoder(bytes.NewBufferString(line), jsontext.AllowDuplicateNames(true),
		jsontext.AllowInvalidUTF8(true))
	for values := 0; values <= maxLineValues; {
		token, err := decoder.ReadToken()
		if err != nil {
			return false
		}
		parent, tokens := decoder.StackIndex(decoder.StackDepth())
		isName := parent == '{' && tokens%2 == 1
		if !isName && token.Kind() != '}' && token.Kind() != ']' {
			values++
		}
	}
	return true
}

// requireValue prevents a forgotten value from becoming a tombstone.
func requireValue(object *jsonfile.Value, binary []byte, prefix string) error {
	if binary == nil && object.Member("value") == nil {
		return fmt.Errorf(`field %q is missing: write "value": null for a null value`, prefix+"value")
	}
	return nil
}

// explain removes the line number, which is always 1, from an error of package jsonfile, and adds the usual fix.
func explain(line string, err error) error {
	message, hint := strings.TrimPrefix(err.Error(), "line 1: "), ""
	switch {
	case strings.HasPrefix(strings.TrimSpace(line), "["):
		hint = "; the input must have one object on each line, so convert an array with jq -c '.[]'"
	case strings.Contains(message, "ends within a value"):
		hint = "; the input is truncated, or a record has several lines, which jq -c joins"
	case strings.HasPrefix(message, `field "timestamp"`):
		hint = "; expected Unix milliseconds"
	case strings.HasPrefix(message, `field "key" cannot be`):
		hint = "; expected a string, so convert the keys with jq -c '.key |= (if . == null then . else tostring end)'"
	case strings.HasPrefix(message, `field "value" cannot be`):
		hint = "; expected a string, so convert JSON content with jq -c '.value |= tojson'"
	case strings.HasPrefix(message, "unknown field"):
		hint = "; see odradek topic import --help for the fields, or use odradek produce to send each line as a value"
	}
	return fmt.Errorf("%.300s%s", message, hint)
}
