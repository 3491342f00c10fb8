package console

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/clientlib/schema"
)

func TestSchemaPages(t *testing.T) {
	broker := odradektest.Start(t, odradektest.Registry())
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: broker.Addr()}})
	p.wantText(p.get("/schemas"), "No subjects.")
	registry, err := schema.NewClient(schema.ClientConfig{URL: broker.RegistryURL()})
	if err != nil {
		t.Fatal(err)
	}
	for _, subject := range append([]string{"orders-value"}, hostile...) {
		for _, kind := range []string{"int", "long"} {
			text := `{"type":"record","name":"Order","fields":[{"name":"id","type":"` + kind + `","doc":` +
				strconv.Quote(subject) + `}]}`
			if _, err := registry.Register(t.Context(), subject, schema.Schema{Text: text}, false); err != nil {
				t.Fatal(err)
			}
		}
		page := p.get("/schema", "subject", subject)
		p.wantText(page, subject, "BACKWARD", "Changes from version 1 to version 2",
			`- "type": "int", + "type": "long",`)
		p.wantEscaped(page + p.get("/schemas"))
	}
	p.wantText(p.get("/schemas", "q", "ORD"), "Schema ID orders-value AVRO 2 2 Equivalent")
	p.wantText(p.get("/schema", "id", "1"), "orders-value , version 1")
	p.getStatus(http.StatusNotFound, "/schema", "subject", "missing")

	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "1")
	produce := func(status int, kind, value string) string {
		return p.post(status, "/produce", "topic", "orders", "value-kind", kind, "value", value)
	}
	p.wantText(produce(http.StatusOK, "schema", `{"id":41}`), `decoded with schema 2 { "id": 41 }`)
	produce(http.StatusOK, "schema", `{"id":42}`)
	p.wantText(produce(http.StatusBadRequest, "schema", `{"id":"x"}`), `field "id": expected long`, `{"id":"x"}`)
	p.wantText(produce(http.StatusOK, "base64", "AAAAAGMB"), "Cannot decode the value at offset 2", "schema 99, binary")
	found := p.get("/messages", "topic", "orders", "filter", "$.id > 41")
	if p.wantText(found, `{"id":42}`, "--decode", "Cannot decode"); strings.Contains(visibleText(found), `{"id":41}`) {
		t.Error("the filter does not apply to decoded values")
	}
	p.wantText(p.get("/messages", "topic", "orders", "raw", "1"), "schema 2, 1 bytes: 54")
}

func TestSchemasWithoutRegistry(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}})
	p.wantText(p.get("/schemas"), "This cluster has no schema registry.")
}

func TestEditScriptContainsBothTexts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		lines := rapid.SliceOf(rapid.SampledFrom([]string{"a", "b", "c"}))
		before, after := lines.Draw(t, "before"), lines.Draw(t, "after")
		for without, want := range map[string][]string{"+": before, "-": after} {
			var got []string
			for _, line := range editScript(before, after) {
				if line.Mark != without {
					got = append(got, line.Text)
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("without %s: got %v", without, got)
			}
		}
	})
}
