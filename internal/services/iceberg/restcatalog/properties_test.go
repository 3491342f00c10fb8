package restcatalog

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/table"
)

func TestPrecedenceOfProperties(t *testing.T) {
	var headers []string
	c, s := start(t, "header.A=file\nheader.B=file\ncredential=id:secret\naudience=lake\nresource=urn:r",
		func(r *http.Request, _ string) (int, string) {
			headers = append(headers, r.Header.Get("A")+"/"+r.Header.Get("B")+"/"+r.Header.Get("C"))
			switch r.URL.Path {
			case "/v1/oauth/tokens":
				return http.StatusOK, `{"access_token":"own"}`
			case "/v1/config":
				return http.StatusOK, `{"defaults":{"header.A":"default","header.C":"default","token":"unused"},
					"overrides":{"header.B":"override","namespace-separator":"%2E",
					"uri":"http://` + r.Host + `/moved"}}`
			}
			return 0, ""
		})
	s.expect(load(t, c), "audience=lake", "resource=urn%3Ar",
		"GET /moved/v1/namespaces/a%2Eb/tables/orders [Bearer own]")
	if got := strings.Join(headers, " "); got != "file/file/ file/file/ file/override/default" {
		t.Errorf("the headers are %s", got)
	}
}

func TestTokensOfTheCatalogAreRenewed(t *testing.T) {
	version := 1
	c, s := start(t, "token=file", func(r *http.Request, _ string) (int, string) {
		switch {
		case r.URL.Path == "/v1/config":
			return http.StatusOK, fmt.Sprintf(`{"overrides":{"token":"catalog%d"}}`, version)
		case !strings.HasSuffix(r.Header.Get("Authorization"), fmt.Sprint(version)):
			return http.StatusUnauthorized, ""
		case r.Method == http.MethodGet:
			return http.StatusOK, fmt.Sprintf(`{"config":{"token":"table%d"},%s`, version, metadata[1:])
		}
		return 0, ""
	})
	m, err := c.Load(t.Context(), orders, nil)
	s.expect(err, "config [Bearer file]", "orders [Bearer catalog1]")
	version++
	_, err = c.Commit(t.Context(), orders, m, table.Change{Expire: []int64{5}})
	s.expect(err, "[Bearer table1]", "[Bearer catalog1]", "config [Bearer file]", "[Bearer catalog2]",
		"[Bearer table2]")
}

func TestHeadersAreCheckedAndHidden(t *testing.T) {
	c, s := start(t, "header.X-Key=Key hunter2hunter2", func(r *http.Request, _ string) (int, string) {
		return http.StatusBadRequest, `{"message":"bad ` + r.Header.Get("X-Key") + `"}`
	})
	for _, want := range []string{"bad Key [hidden]", "line 2 is not a valid HTTP header"} {
		if got := fmt.Sprint(load(t, c)); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("got %s, want %s", got, want)
		}
		s.write("uri=" + s.url + "\nheader.X-Key=hunter2\\nHost: elsewhere")
	}
}

func TestKnownSchemaIsSelectedInsteadOfAdded(t *testing.T) {
	const field = `"fields":[{"id":1,"name":"a","type":"int","required":`
	c, s := start(t, "", func(*http.Request, string) (int, string) {
		return http.StatusOK, `{"metadata":{"format-version":2,"table-uuid":"u","location":"/t","current-schema-id":4,
			"schemas":[{"schema-id":3,"identifier-field-ids":[],` + field + `false}]},
			{"schema-id":4,` + field + `true}]}]}}`
	})
	m, err := c.Load(t.Context(), orders, nil)
	s.expect(err)
	optional := columns.Schema{ID: 5, Fields: []columns.Field{{ID: 1, Name: "a", Type: columns.Of(columns.Int)}}}
	_, err = c.Commit(t.Context(), orders, m, table.Change{Schema: &optional, Snapshot: &table.Snapshot{SchemaID: 5}})
	s.expect(err, `"updates":[{"action":"set-current-schema","schema-id":3},{"action":"add-snapshot"`, `"schema-id":3`)
}

func TestListings(t *testing.T) {
	c, _ := start(t, "", func(r *http.Request, _ string) (int, string) {
		response, found := map[string]string{"/v1/config": `{}`,
			"/v1/namespaces?pageToken=":               `{"namespaces":[["a"]],"next-page-token":"p 2"}`,
			"/v1/namespaces?pageToken=p%202":          `{"namespaces":[["c"]],"next-page-token":null}`,
			"/v1/namespaces?pageToken=&parent=a":      `{"namespaces":[["a","b"]]}`,
			"/v1/namespaces?pageToken=&parent=a%1Fb":  `{"namespaces":[["a"]]}`,
			"/v1/namespaces/a%1Fb/tables?pageToken=":  `{"identifiers":[{"name":"x"}],"next-page-token":"2"}`,
			"/v1/namespaces/a%1Fb/tables?pageToken=2": `{"identifiers":[{"name":"y"}]}`}[r.RequestURI]
		if !found {
			return http.StatusNotFound, ""
		}
		return http.StatusOK, response
	})
	namespaces, err := c.Namespaces(t.Context())
	tables, tablesErr := c.Tables(t.Context(), "a.b")
	none, missingErr := c.Tables(t.Context(), "missing")
	const want = "[a c a.b] <nil> [a.b.x a.b.y] <nil> [] <nil>"
	if got := fmt.Sprint(namespaces, err, tables, tablesErr, none, missingErr); got != want {
		t.Errorf("got %s", got)
	}
}
