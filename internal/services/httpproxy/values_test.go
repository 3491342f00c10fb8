package httpproxy

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestEqualKeysHaveEqualBytes(t *testing.T) {
	f := start(t)
	for name, text := range map[string]string{
		"avro":       `{"type":"record","name":"K","fields":[{"name":"m","type":{"type":"map","values":"double"}}]}`,
		"protobuf":   `syntax = "proto3"; message K { map<string, double> m = 1; }`,
		"jsonschema": `{"properties":{"m":{}}}`,
	} {
		f.create(name, 1)
		f.expect("/topics/"+name, name, fmt.Sprintf(`{"key_schema":%q,"records":[{"key":{"m":{"a":1,"b":2,"c":3}}},
			{"key":{"m":{"c":3.0,"\u0062":2,"a":1e0}}}]}`, text), 200)
		f.expect(f.v3(name), plainJSON, `{"key":{"data":{"m":{"b":2,"a":1,"c":3}}}}`, 200)
		var records []struct{ Key string }
		must(t, json.Unmarshal([]byte(f.expect(from(name, "0"), "binary", "", 200)), &records))
		if len(records) != 3 || records[0] != records[1] || records[0] != records[2] {
			t.Errorf("%s: got the keys %v", name, records)
		}
	}
}

func TestStringWithoutACharacterIsRejected(t *testing.T) {
	f := start(t)
	f.create("t", 1)
	for text, status := range map[string]int{`\ud800`: 422, `\\ufffd\udc00`: 422, `\uFFFD�\ud83d\ude00\\ud800`: 200} {
		f.expect(f.v3("t"), plainJSON, `{"value":{"type":"STRING","data":"`+text+`"}}`, status)
	}
}
