package jsonschema

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
	"odradek/clientlib/schema/internal/jsontree"
)

const draft2020 = `"$schema":"https://json-schema.org/draft/2020-12/schema"`

func validateStored(t *testing.T, text, value string) error {
	s, err := Parse(schema.Source{Text: text, Lenient: true})
	if err != nil {
		t.Fatal(err)
	}
	return s.Validate([]byte(value), nil)
}

// The metaschema determines which values are invalid, so this test detects a keyword that is missing from the table
// assertions.
func TestInvalidKeywordStopsValidation(t *testing.T) {
	keywords := strings.Fields(`type enum multipleOf maximum exclusiveMaximum minimum exclusiveMinimum maxLength
		minLength pattern maxItems minItems uniqueItems maxContains minContains maxProperties minProperties required
		dependentRequired prefixItems items contains additionalProperties properties patternProperties dependentSchemas
		propertyNames if then else allOf anyOf oneOf not unevaluatedItems unevaluatedProperties dependencies`)
	for _, keyword := range keywords {
		invalid := 0
		for value := range strings.FieldsSeq(`null "5" -1 1.5 2 true [1] ["a"] [{}] {"a":1} {}`) {
			text := fmt.Sprintf(`{%s,"properties":{"a b/c":{%q:%s}}}`, draft2020, keyword, value)
			strict, got := format.Error(text), validateStored(t, text, `{}`)
			if strict != nil {
				invalid++
			}
			if strings.HasPrefix(keyword, "exclusive") && value == `true` { // evaluated as in draft 4
				bounded := fmt.Sprintf(`{%s,"minimum":1,"maximum":1,%q:true}`, draft2020, keyword)
				ft.WantError(t, validateStored(t, bounded, `1`), keyword)
			} else if (strict == nil) != (got == nil) {
				t.Errorf("%s: the metaschema gives %v, and a validation gives %v", text, strict, got)
			}
		}
		if invalid == 0 {
			t.Errorf("no value is invalid for %s", keyword)
		}
	}
}

func TestKeywordOfAnotherDraftStopsValidation(t *testing.T) {
	for _, keyword := range newerKeywords {
		for declaration, stops := range map[string]bool{
			`"title":"none"`: true, `"$schema":"http://json-schema.org/draft-03/schema#"`: true,
			`"$schema":"http://json-schema.org/draft-07/schema#"`: false,
		} {
			text := fmt.Sprintf(`{%s,"properties":{"a":{%q:{}}}}`, declaration, keyword)
			if err := validateStored(t, text, `{"b":1}`); err != nil {
				t.Errorf("%s: the value does not need the keyword: %v", text, err)
			}
			if err := validateStored(t, text, `{"a":1}`); stops {
				ft.WantError(t, err, "cannot evaluate the keyword "+strconv.Quote(keyword))
			} else if err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

func TestUnsupportedPatternStopsValidation(t *testing.T) {
	for _, pattern := range []string{`^(?!a)`, `(?=a)`, `(?<!a)b`, `(?<=a)b`, `(a)\1`, `(?<n>a)\k<n>`, `a{1001}`} {
		for template, value := range map[string]string{
			`{"pattern":%q}`: `"a"`, `{"not":{"pattern":%q}}`: `"a"`, `{"propertyNames":{"pattern":%q}}`: `{"a":1}`,
			`{"if":{"pattern":%q},"else":false}`: `"a"`, `{"oneOf":[{"pattern":%q},true]}`: `"a"`,
			`{"patternProperties":{%q:false}}`: `{"a":1}`, `{"contains":{"pattern":%q}}`: `["a"]`,
			`{"patternProperties":{%q:true},"additionalProperties":false}`: `{"a":1}`,
		} {
			s := format.Must(t, fmt.Sprintf(template, pattern))
			ft.WantError(t, s.Validate([]byte(value), nil), "is not supported; write it without")
			if err := s.Validate([]byte(`1`), nil); err != nil && strings.Contains(err.Error(), "cannot evaluate") {
				t.Errorf("%s: a number needs no pattern: %v", template, err)
			}
		}
	}
}

func TestPatternsMeanWhatTheyDoInECMAScript(t *testing.T) {
	for _, c := range [][3]string{ // a pattern, a text that matches, and one that does not
		{`^\s$`, "\u00a0", "a"}, {`^\S$`, "a", "\u2003"}, {`^[\s\S]$`, "\v", "ab"}, {`^[^\S]$`, "\ufeff", "é"},
		{`^.$`, "😀", "\r"}, {`^[.]$`, ".", "a"}, {`^\.\\s$`, `.\s`, `a\s`}, {`^[^]$`, "\n", ""},
		{`^a[]?$`, "a", "a]"},
		{`^\ud83d\ude00$`, "😀", "a"}, {`^\u{1F600}$`, "😀", "a"}, {`^\cJ$`, "\n", "J"}, {`^[\b]$`, "\b", "b"},
		{`^[a[].$`, "[a", "[\r"}, {`^[[:alpha:].]$`, ".", "1"},
	} {
		s := format.Must(t, string(jsonString(`{"pattern":`, c[0]))+"}")
		if s.Validate(jsonString("", c[1]), nil) != nil {
			t.Errorf("%s does not match %q", c[0], c[1])
		}
		ft.WantError(t, s.Validate(jsonString("", c[2]), nil), "does not match")
	}
}

func jsonString(prefix, text string) []byte { return jsontree.AppendString([]byte(prefix), text) }

func TestEqualKeysHaveEqualBytes(t *testing.T) {
	s := format.Must(t, `{"properties":{"z":{},"list":{"items":{"$ref":"#/definitions/p"}}},
		"definitions":{"p":{"properties":{"y":{},"x":{}}}}}`).(schema.KeyEncoder)
	const want = `{"z":"é","list":[{"y":100,"x":0.5}],"a":0,"b":{"c":1,"d":2}}`
	for _, spelling := range []string{want,
		`{"b":{"d":2,"c":1.0}, "a":-0, "list":[{"x":5e-1,"y":1E2}], "\u007a":"\u00e9"}`} {
		if got, err := s.EncodeKey([]byte(spelling)); string(got) != want {
			t.Errorf("%s: got %s, %v", spelling, got, err)
		}
	}
}
