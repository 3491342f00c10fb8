package console

import (
	"encoding/json"
	"io"
	"unicode/utf8"

	"odradek/clientlib"
)

// recordLine is a record in the format that odradek topic export writes and odradek topic import reads.
type recordLine struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Timestamp int64  `json:"timestamp"` // -1 if the record has none
	keyValue
	Headers []keyValue `json:"headers,omitempty"`
}

// keyValue has bytes that are not UTF-8 in the Base64 field. The text field is then null.
type keyValue struct {
	Key         *string `json:"key"`
	KeyBase64   []byte  `json:"keyBase64,omitempty"`
	Value       *string `json:"value"`
	ValueBase64 []byte  `json:"valueBase64,omitempty"`
}

func keyValueOf(key, value []byte) (kv keyValue) {
	split := func(data []byte) (*string, []byte) {
		if data == nil || !utf8.Valid(data) {
			return nil, data
		}
		return new(string(data)), nil
	}
	kv.Key, kv.KeyBase64 = split(key)
	kv.Value, kv.ValueBase64 = split(value)
	return kv
}

// writeJSONLines escapes <, > and &, so the file has no markup even for a program that takes it for HTML.
func writeJSONLines(w io.Writer, records []clientlib.Consumed) error {
	encoder := json.NewEncoder(w)
	for i := range records {
		r := &records[i]
		line := recordLine{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: -1,
			keyValue: keyValueOf(r.Key, r.Value)}
		if !r.Timestamp.IsZero() {
			line.Timestamp = r.Timestamp.UnixMilli()
		}
		for _, h := range r.Headers {
			line.Headers = append(line.Headers, keyValueOf(append([]byte{}, h.Key...), h.Value))
		}
		if err := encoder.Encode(&line); err != nil {
			return err
		}
	}
	return nil
}
