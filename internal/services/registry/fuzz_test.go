package registry

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"odradek/internal/services/registry/state"
)

// FuzzRegistryRequest checks that a request gets a client error or valid JSON, and writes only readable records.
func FuzzRegistryRequest(f *testing.F) {
	values := strings.NewReplacer("{subject}", "s", "{version}", "1", "{id}", "1")
	for _, r := range routes {
		f.Add(r.method, "/contexts/./"+values.Replace(r.path)+"?limit=1&deleted=true&format=serialized",
			[]byte(`{"schema":"\"long\"","references":[{"name":"n","subject":"s","version":1}],"alias":"t",`+
				`"metadata":{"properties":{"a":1}},"ruleSet":{"domainRules":[{}]},"mode":"READONLY"}`))
	}
	f.Fuzz(func(t *testing.T, method, target string, body []byte) {
		u, parseErr := url.ParseRequestURI(target)
		if parseErr != nil {
			return
		}
		c := &call{store: &Store{formats: newFormatCache()}}
		registry := state.New(state.Options{Formats: c.store.formats})
		do := func(request state.Request) state.Response {
			response, records := registry.View().Decide(request)
			for _, r := range records {
				if err := registry.Apply(registry.View().End(), r); err != nil {
					t.Fatalf("%s %s: %v", r.Key, r.Value, err)
				}
			}
			c.store.view.Store(registry.View())
			return response
		}
		do(state.Request{Kind: state.Register, Subject: "s", Schema: state.Schema{Text: `"int"`}})
		err := c.parseURL(method, u)
		if err == nil && c.route.body != nil {
			err = c.route.body(body, &c.request)
		}
		if err == nil {
			c.response = do(c.request)
			err = c.response.Err
		}
		if err != nil {
			if strconv.Itoa(err.Code)[0] != '4' || err.Message == "" {
				t.Fatalf("%d %s", err.Code, err.Message)
			}
			return
		}
		var out bytes.Buffer
		if err := writeResult(&out, c.route.render(c)); err != nil || !json.Valid(out.Bytes()) {
			t.Fatalf("%v: %s", err, &out)
		}
		if again := do(c.request); method == http.MethodPost && (again.Err != nil || again.Changed) {
			t.Fatalf("the request is not idempotent: %+v", again)
		}
	})
}
