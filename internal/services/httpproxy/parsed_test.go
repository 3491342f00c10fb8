package httpproxy

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	"odradek/node/httpapi"
)

func recordWith(field string, padding int) string {
	return fmt.Sprintf(`{"type":"record","name":"R","doc":%q,"fields":[{"name":%q,"type":"int"}]}`,
		strings.Repeat("x", padding), field)
}

func TestAnIDThatGetsAnotherSchemaIsNotServedFromTheCache(t *testing.T) {
	type request struct {
		method, path string
		body         any
	}
	replacement := schema.Schema{Text: recordWith("after", 0)}
	for name, requests := range map[string][]request{
		"import": {{http.MethodDelete, "/subjects/shared", nil},
			{http.MethodDelete, "/subjects/shared?permanent=true", nil},
			{http.MethodPut, "/mode/shared", map[string]string{"mode": "IMPORT"}},
			{http.MethodPost, "/subjects/shared/versions?force=true", schema.Schema{ID: 1, Text: replacement.Text}}},
		"context": {{http.MethodPost, "/subjects/:.eu:t-value/versions", replacement}},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t)
			f.create("t", 1)
			ctx, client := httpapi.WithCaller(t.Context(), f.anonymous()), f.proxy.schemas.client
			_, err := client.Register(ctx, "shared", schema.Schema{Text: recordWith("before", 0)}, false)
			must(t, err)
			f.expect("/topics/t", "avro", `{"value_schema_id":1,"records":[{"value":{"before":1}}]}`, 200)
			f.expect(from("t", "0"), "avro", "", 200, `{"before":1}`)
			for _, r := range requests {
				must(t, client.Do(ctx, r.method, r.path, r.body, nil))
			}
			f.expect("/topics/t", "avro", `{"value_schema_id":1,"records":[{"value":{"before":2}}]}`, 422, "before")
			f.expect("/topics/t", "avro", `{"value_schema_id":1,"records":[{"value":{"after":2}}]}`, 200)
			f.expect(from("t", "1"), "avro", "", 200, `{"after":2}`)
		})
	}
}

// anonymous returns the caller of a request without credentials.
func (f fixture) anonymous() (caller *httpapi.Caller) {
	keep := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { caller = httpapi.CallerOf(r.Context()) })
	resp, err := httpapi.LocalClient(f.endpoint.Guard(f.node, keep)).Get("http://localhost/")
	must(f.t, err)
	must(f.t, resp.Body.Close())
	return caller
}

func TestNoUserEvictsTheParsedSchemasOfAnother(t *testing.T) {
	f := withUsers(t, "PLAIN")
	produce := func(user, topic string, padding int) {
		body := fmt.Sprintf(`{"value_schema":%q,"records":[{"value":{"f":1}}]}`, recordWith("f", padding))
		f.as(user, "p").expect("/topics/"+topic, "avro", body, 200)
	}
	produce("other", "modest", 0)
	for n := range maxParsedBytes/900_000 + 1 {
		produce("busy", "large", 900_000+n)
	}
	for f.proxy.parsers.TryAcquire("other") { // a request that had to parse its schema would now fail
	}
	produce("other", "modest", 0)
}
