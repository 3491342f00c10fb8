package jsonschema

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

var format = ft.Format(Parse)

func TestCanonical(t *testing.T) {
	s := format.Must(t, "{\"title\": \"\\u0041<\",\r\n \"minimum\": 1.50}")
	name, _ := s.RecordName(nil)
	if s.Canonical() != `{"title":"A<","minimum":1.50}` || s.Normalized() != `{"minimum":1.50,"title":"A<"}` ||
		name != "A<" {
		t.Error(s.Canonical(), s.Normalized(), name)
	}
}

func TestInvalid(t *testing.T) {
	for text, want := range map[string]string{
		`"string"`: "must be an object", `{"pattern":"("}`: "missing closing )", `{"$ref":"#/a"}`: `"#/a" not found`,
		object("properties:{a:{type:text}}"): `keyword "properties.a.type"`,
		`{"$ref":"a.json"}`:                  `cannot resolve "a.json"`,
	} {
		ft.WantError(t, format.Error(text), want)
	}
}

func TestNeverOpensURLsOrFiles(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("got a request")
	}))
	defer server.Close()
	file := filepath.ToSlash(filepath.Join(t.TempDir(), "a.json"))
	if err := os.WriteFile(file, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{server.URL + "/a.json", "file://" + file, file} {
		for _, text := range []string{`{"$ref":"@"}`, `{"items":{"$id":"b","$schema":"@"}}`} {
			ft.WantError(t, format.Error(strings.Replace(text, "@", address, 1)), "does not open URLs or files")
		}
		format.Must(t, `{"$schema":"`+address+`"}`)
	}
}

func TestReferences(t *testing.T) {
	imports := []schema.Import{
		{Name: "id.json", Text: `{"$id":"urn:example:id","type":"integer"}`},
		{Name: "common/types.json", Text: `{"definitions":{"id":{"$ref":"id.json"}}}`},
	}
	for _, ref := range []string{"id.json", "./id.json", "urn:example:id", "common/types.json#/definitions/id"} {
		s := format.Must(t, `{"$id":"https://shop.invalid/a/b.json","items":{"$ref":"`+ref+`"}}`, imports...)
		ft.WantError(t, s.Validate([]byte(`[1,"x"]`), nil), `field "1": got string, want integer`)
	}
}

func TestLenient(t *testing.T) {
	text := object("properties:{a:{type:integer,required:true,multipleOf:0}}")
	ft.WantError(t, format.Error(text), "properties.a")
	s, err := Parse(schema.Source{Text: text, Lenient: true})
	if err != nil {
		t.Fatal(err)
	}
	if found, err := s.Compare(s, schema.Strict); found != nil || err != nil {
		t.Error(found, err)
	}
	ft.WantError(t, s.Validate([]byte(`{}`), nil), `cannot evaluate the keyword "multipleOf" at "#/properties/a"`)
}

func TestValidate(t *testing.T) {
	large := "[" + strings.Repeat("1,", 60_000)
	for _, c := range [][3]string{
		{object("required:[a]"), "{\"b\": 1,\n\"a\": 9007199254740993}", `{"b":1,"a":9007199254740993}`},
		{object("items:{required:[a]}"), `[{}]`, `field "0": missing property 'a'`},
		{object("format:email"), `"x"`, `"x"`},
		{`true`, `{"a":1,"a":2}`, `invalid JSON: the key "a" appears twice`},
		{`true`, `"\ud800"`, `invalid JSON: the string "\ud800" has half`},
		{`{"pattern":"^\\u0041"}`, `"B"`, `'B' does not match`},
		{`{"$ref":"https://json-schema.org/draft/2020-12/schema"}`, `{"not":{"title":1}}`, `field "not.title"`},
		{`{"$ref":"https://json-schema.org/draft/2019-09/schema"}`, `{"not":{"not":{}}}`, `{"not":{"not":{}}}`},
		{object("allOf:[{$ref:#}]"), `1`, `the schema at "#" refers to itself`},
		{object("items:NUM"), large + "1]", "[1,1"},
		{object("items:NUM"), large + "null]", "the value does not match"},
		{`true`, `1 2`, "invalid JSON at column 3"},
	} {
		if got := ft.RoundTrip(format.Must(t, c[0]), c[1]); !strings.HasPrefix(got, c[2]) {
			t.Errorf("%s with %.50s: got %.200s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestLimits(t *testing.T) {
	format.Must(t, ft.Nest(200, `{"not":`, "true", "}"))
	for name, text := range map[string]string{
		"201 levels": ft.Nest(201, `{"not":`, "true", "}"), "exponent": `{"minimum":1e999999}`,
		"subschemas": `{"allOf":[` + ft.Series(10_100, "{}", ",") + "]}",
		"values":     `{"allOf":[` + ft.Series(61_000, "1", ",") + "]}",
		"resources":  `{"allOf":[` + ft.Series(2500, `{"$id":"aTHIS"}`, ",") + "]}",
		"patterns":   `{"pattern":"` + strings.Repeat("a{1000}b{1000}", 1000) + `"}`,
		"long paths": `{"properties":{"` + strings.Repeat("a", 500_000) + `":{"allOf":[` + ft.Series(999, "{}", ",") +
			"]}}}",
	} {
		ft.WantLimit(t, name, 32, func() error { return format.Error(text) })
	}
	doubling := ft.Series(40, "aTHIS:{allOf:[{$ref:#/$defs/aNEXT},{$ref:#/$defs/aNEXT}]}", ",") + ",a40:INT"
	for _, c := range [][3]string{
		{"doubling references", "$ref:#/$defs/a0,$defs:{" + doubling + "}", `""`},
		{"doubling recursion", "items:{anyOf:[{$ref:#},{$ref:#}]},type:array", ft.Nest(50, "[", "1", "]")},
		{"doubling dynamic anchor", "DRAFT2020,$ref:b,$defs:{" + doubling + ",x:{$dynamicAnchor:n,$ref:#/$defs/a0}," +
			"b:{$id:b,$dynamicAnchor:n,items:{$dynamicRef:#n}}}", `[""]`},
		{"deep payload", "", ft.Nest(201, "[", "", "]")},
		{"wide payload", "", "[" + strings.Repeat("1,", 1_000_000) + "1]"},
		{"payload exponent", "minimum:1", "1e99999999999999999999"},
	} {
		s := format.Must(t, object(c[1]))
		ft.WantLimit(t, c[0], 4, func() error { return s.Validate([]byte(c[2]), nil) })
	}
	branches := func(template string) schema.Parsed {
		return format.Must(t, `{"anyOf":[`+ft.Series(600, template, ",")+"]}")
	}
	reader, writer := branches(`{"const":"aTHIS"}`), branches(`{"const":"bTHIS"}`)
	ft.WantLimit(t, "comparison", 96, func() error { return ft.Second(reader.Compare(writer, schema.Strict)) })
	if found, err := reader.Compare(reader, schema.Strict); found != nil || err != nil {
		t.Errorf("a large union is incompatible with itself: %v, %v", found, err)
	}
}

func FuzzJSONSchema(f *testing.F) {
	for _, rule := range rules {
		f.Add(object(rule[1]), []byte(`{"a":[1,2.5,"\u00e9"],"b":null}`))
	}
	f.Fuzz(func(t *testing.T, text string, data []byte) { format.CheckProperties(t, text, data) })
}
