package console

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
)

var registerButton = regexp.MustCompile(`name="checked" value="(\w+)"`)

func TestSchemaEditor(t *testing.T) {
	broker := odradektest.Start(t, odradektest.Registry(), odradektest.Topic("orders", 1))
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: broker.Addr()}})
	order := func(fields string) []string {
		return []string{"subject", "orders-value", "type", "AVRO",
			"schema", `{"type":"record",` + "\r\n" +
				`"name":"Order","fields":[{"name":"id","type":"int"}` + fields + `]}`}
	}
	// check returns the form with the field of the Register button, or nil if the page has no such button.
	check := func(form []string, want ...string) []string {
		page := p.post(http.StatusOK, "/schema/register", form...)
		if p.wantText(page, want...); !registerButton.MatchString(page) {
			return nil
		}
		return with(form, "checked", registerButton.FindStringSubmatch(page)[1])
	}
	first := check(order(""), "The subject is new")
	p.wantText(p.get("/schemas"), "No subjects.")
	p.wantText(p.post(http.StatusOK, "/schema/register", first...), "The schema was registered.", "Version 1")
	p.post(http.StatusOK, "/produce", "topic", "orders", "value-kind", "schema", "value", `{"id":1}`)
	required, optional := order(`,{"name":"note","type":"string"}`), order(`,{"name":"n","type":"int","default":0}`)
	if check(order(""), "already version 1") != nil ||
		check(required, "Not compatible at the level BACKWARD", "READER_FIELD_MISSING_DEFAULT_VALUE") != nil {
		t.Error("the page offers to register a schema that is not a new compatible version")
	}
	// An edit after the verdict leads to a new verdict.
	second := check(with(optional, first[:2]...), "Compatible at the level BACKWARD", `+ "name": "n",`)
	p.wantText(p.post(http.StatusOK, "/schema/register", second...), "Version 2")
	p.wantText(p.post(http.StatusOK, "/produce", "topic", "orders", "value-kind", "schema", "value", `{"id":1}`),
		"schema 2")
	p.wantText(p.get("/schema/edit", "subject", "orders-value"), `"default": 0`)

	p.wantText(p.post(http.StatusOK, "/schema/config", "subject", "orders-value", "level", "NONE"), "Turn off checks")
	p.post(http.StatusOK, "/schema/config", "subject", "orders-value", "level", "NONE", "confirmed", "1")
	stale := check(required, "Not checked")
	p.post(http.StatusOK, "/schema/config", "subject", "orders-value", "level", "FULL")
	p.wantText(p.post(http.StatusConflict, "/schema/register", stale...), "was not registered", `"name":"note"`)

	user := []string{"subject", "users-value", "type", "AVRO", "references", "Order=orders-value@latest",
		"schema", `{"type":"record","name":"User","fields":[{"name":"last","type":"Order"}]}`}
	p.post(http.StatusOK, "/schema/register", check(user, "The subject is new")...)
	p.wantText(p.get("/schema/edit", "subject", "users-value"), "Order=orders-value@2")

	for want, fields := range map[string][]string{"subject is empty": {"subject", " "},
		"invalid schema type": {"type", ""}, "schema is empty": {"schema", " "},
		"invalid reference": {"references", "Order=orders-value"},
		"at most 1.0 MiB":   {"schema", strings.Repeat("x", schemaMax+1)}} {
		p.wantText(p.post(http.StatusBadRequest, "/schema/register", with(user, fields...)...), want)
	}
	for _, subject := range []string{"users-value", "new-value"} {
		page := p.post(http.StatusUnprocessableEntity, "/schema/register",
			with(user, "subject", subject, "schema", "</textarea>"+hostile[0])...)
		p.wantEscaped(page)
		p.wantText(page, "Invalid schema", hostile[0])
	}
}
