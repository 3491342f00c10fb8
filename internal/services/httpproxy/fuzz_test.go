package httpproxy

import (
	"bytes"
	"cmp"
	"net/url"
	"testing"
)

// FuzzProxyRequest checks that bad input is a client error, and that accepted values survive a round trip.
func FuzzProxyRequest(f *testing.F) {
	f.Add([]byte(`{"records":[{"key":"a2V5","value":"","partition":1}]}`), formatBinary.mediaType(), "offset=1")
	f.Add([]byte(`{"records":[{"value":{"a": [1e9]}}]}`), formatJSON.mediaType()+";q=1", "offset=0&max_bytes=9")
	f.Add([]byte(`{"headers":[{"name":"h","value":"eA=="}],"timestamp":"2020-01-01T00:00:00Z",`+
		`"value":{"type":"AVRO","schema_id":1,"data":1}}`), "*/*", "timeout=-1")
	f.Fuzz(func(t *testing.T, body []byte, mediaType, query string) {
		accepted := func(err error) bool {
			if err != nil && classify(err).status()/100 != 4 {
				t.Fatalf("%v is not a client error", err)
			}
			return err == nil
		}
		values, _ := url.ParseQuery(query)
		if r, err := parseRead(values, mediaType); accepted(err) &&
			(r.offset < 0 || r.maxBytes < 1 || r.maxBytes > maxReadBytes || r.waitMillis > maxWaitMillis) {
			t.Fatalf("accepted %+v", r)
		}
		var v3 v3Request
		accepted(cmp.Or(decodeBody(body, &v3, v3Body), v3.check()))
		var v2 v2Request
		format, known := formatOf(mediaType)
		if !accepted(cmp.Or(decodeBody(body, &v2, v2Body), v2.check(format))) || !known || schemaTypes[format] != "" {
			return
		}
		messages, err := v2.encode(t.Context(), format.encode, format.encode, nil)
		accepted(err)
		for _, m := range messages {
			embedded, err := (&page{readRequest: readRequest{format: format}}).embed(m.Value, nil, "")
			must(t, err)
			again, err := encoder(format.encode).apply("value", embedded)
			if err != nil || !bytes.Equal(again, m.Value) || (again == nil) != (m.Value == nil) {
				t.Fatalf("%q became %q: %v", m.Value, again, err)
			}
		}
	})
}
