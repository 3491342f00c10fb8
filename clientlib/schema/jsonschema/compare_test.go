package jsonschema

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

var (
	word      = regexp.MustCompile(`[$#^a-zA-Z][\w/$]*`)
	shorthand = map[string]string{
		"true": "true", "false": "false", "INT": `{"type":"integer"}`, "NUM": `{"type":"number"}`,
		"STR": `{"type":"string"}`, "CLOSED": `"additionalProperties":false`,
		"DRAFT4":    `"$schema":"http://json-schema.org/draft-04/schema#"`,
		"DRAFT2019": `"$schema":"https://json-schema.org/draft/2019-09/schema"`,
		"DRAFT2020": `"$schema":"https://json-schema.org/draft/2020-12/schema"`,
	}
)

// object expands the tests' notation, which omits the quotes and the outer braces.
func object(text string) string {
	return "{" + word.ReplaceAllStringFunc(text, func(w string) string {
		if expansion, ok := shorthand[w]; ok {
			return expansion
		}
		return `"` + w + `"`
	}) + "}"
}

var rules = []ft.Rule{
	{"minimum", "minimum:5", "minimum:4.5", "minimum:6", "minimum is 6 in the reader and 5 in the writer"},
	{"maximum", "maximum:5", "exclusiveMaximum:6", "exclusiveMaximum:5", "MAXIMUM_DECREASED"},
	{"draft 4 bound", "DRAFT4,minimum:5,exclusiveMinimum:true", "exclusiveMinimum:5", "minimum:6", "MINIMUM_INCREASED"},
	{"minLength", "minLength:2", "minLength:1", "minLength:3", "MIN_LENGTH_INCREASED"},
	{"maxLength", "maxLength:2", "", "maxLength:1", "MAX_LENGTH_DECREASED"},
	{"minItems", "", "minItems:0", "minItems:1", "MIN_ITEMS_INCREASED"},
	{"maxItems", "maxItems:2", "maxItems:3", "maxItems:1", "MAX_ITEMS_DECREASED"},
	{"minProperties", "minProperties:2", "minProperties:1", "minProperties:3", "MIN_PROPERTIES_INCREASED"},
	{"maxProperties", "maxProperties:2", "maxProperties:3", "maxProperties:1", "MAX_PROPERTIES_DECREASED"},
	{"integer to number", "items:[INT,NUM]", "items:[NUM,NUM]", "items:[INT,INT]", "TYPE_NARROWED at /items/1/type"},
	{"types", "type:[string,null]", "type:[null,array,string]", "type:string", "allows the type null"},
	{"enum", "enum:[a,b,1.0]", "enum:[1,c,b,a]", "enum:[a,1]", `values ["b"]`},
	{"const", "const:a", "enum:[a,b]", "const:b", "ENUM_ARRAY_NARROWED"},
	{"enum added", "type:string", "", "enum:[a]", "ENUM_ADDED"},
	{"oneOf", "oneOf:[INT,STR]", "oneOf:[STR,{type:null},NUM]", "oneOf:[INT]", "SUM_TYPE_NARROWED"},
	{"anyOf", "anyOf:[INT,STR]", "anyOf:[STR,{type:null},INT]", "anyOf:[STR]", "SUM_TYPE_NARROWED"},
	{"types to branches", "type:[string,integer]", "oneOf:[INT,STR]", "oneOf:[INT,{type:null}]", "SUM_TYPE_NARROWED"},
	{"anyOf to oneOf", "anyOf:[INT,NUM]", "type:number", "oneOf:[INT,NUM]", "COMBINED_TYPE_CHANGED"},
	{"allOf", "allOf:[INT,{minimum:1}]", "allOf:[{minimum:0}]", "allOf:[INT,{maximum:9}]", "MAXIMUM_DECREASED"},
	{"not", "not:NUM", "not:INT", "not:STR", "NOT_TYPE_EXTENDED"},
	{"if", "if:INT,then:{minimum:1}", "if:INT,then:{minimum:0}", "if:NUM,then:{minimum:1}", "CONDITION_CHANGED"},
	{"pattern", "pattern:a", "", "pattern:b", "PATTERN_CHANGED"},
	{"uniqueItems", "items:{uniqueItems:true}", "items:{}", "uniqueItems:true", "UNIQUE_ITEMS_ADDED"},
	{"tuple", "items:[INT],additionalItems:false", "DRAFT2020,prefixItems:[INT,STR]", "items:STR", "TYPE_NARROWED"},
	{"contains", "contains:INT", "contains:NUM", "DRAFT2019,contains:INT,minContains:2", "MIN_CONTAINS_INCREASED"},
	{"multipleOf", "multipleOf:0.3", "multipleOf:0.1", "multipleOf:0.2", "MULTIPLE_OF_CHANGED"},
	{"annotations", "title:a,format:date", "title:b,description:c,format:uri,default:1,x:1", "title:a,type:null",
		"TYPE"},
	{"required", "required:[a,b]", "required:[a]", "required:[a,c]", `requires the property "c"`},
	{"required with default", "properties:{a:{}}", "properties:{a:{default:1}},required:[a]",
		"properties:{a:{}},required:[a]", "REQUIRED_ATTRIBUTE_ADDED"},
	{"dependencies", "dependencies:{a:[b,c]}", "DRAFT2019,dependentRequired:{a:[b]}", "dependencies:{a:[d]}",
		"DEPENDENCY"},
	{"propertyNames", "propertyNames:{maxLength:2}", "propertyNames:STR", "propertyNames:{maxLength:1}", "MAX_LENGTH"},
	{"$ref", "items:{$ref:#/$defs/a},$defs:{a:INT}", "items:NUM", "items:{$ref:#/$defs/a},$defs:{a:STR}",
		"/items/type"},
	{"recursion", "items:{$ref:#},maxItems:2", "items:{$ref:#},maxItems:3", "items:{items:{$ref:#},maxItems:1}", "MAX"},
	{"draft 7 by default", "type:integer", "$ref:#/$defs/a,minimum:1,$defs:{a:INT}",
		"DRAFT2019,$ref:#/$defs/a,minimum:1,$defs:{a:INT}", "MINIMUM_INCREASED"},
	{"open: add", "type:object", "properties:{a:{title:x}}", "properties:{a:STR}",
		"additionalProperties: false from the first version, or set compatibilityPolicy=LENIENT"},
	{"open: remove", "properties:{a:STR}", "additionalProperties:true", "properties:{a:STR},CLOSED", "ADDITIONAL_PROP"},
	{"closed: add", "CLOSED", "properties:{a:STR},CLOSED", "properties:{a:STR},required:[a],CLOSED", "REQUIRED"},
	{"closed: remove", "properties:{a:STR},CLOSED", "", "CLOSED", "REMOVED_FROM_CLOSED_CONTENT_MODEL at /properties/a"},
	{"schema: add", "additionalProperties:INT", "properties:{a:NUM},additionalProperties:INT",
		"properties:{a:STR},additionalProperties:INT", "PROPERTY_ADDED_NOT_COVERED"},
	{"schema: remove", "properties:{a:INT,b:STR},additionalProperties:NUM",
		"properties:{b:STR},additionalProperties:NUM",
		"properties:{a:INT},additionalProperties:NUM", "PROPERTY_REMOVED_NOT_COVERED"},
	{"patternProperties", "patternProperties:{^a:INT}", "properties:{ab:NUM}", "patternProperties:{^a:STR}", "TYPE"},
	{"unevaluatedProperties", "DRAFT2020,allOf:[{properties:{a:INT}}],unevaluatedProperties:false",
		"DRAFT2020,allOf:[{properties:{a:NUM}}],unevaluatedProperties:false", "DRAFT2020,unevaluatedProperties:false",
		"PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
}

func TestRules(t *testing.T) { format.CheckRules(t, schema.Strict, object, rules) }

func TestLenientPolicyRules(t *testing.T) {
	format.CheckRules(t, schema.Lenient, object, []ft.Rule{
		{"add", "", "properties:{a:STR}", "properties:{a:STR},required:[a]", "REQUIRED_ATTRIBUTE_ADDED"},
		{"remove", "properties:{a:STR,b:STR},required:[a],CLOSED", "properties:{a:STR},CLOSED",
			"properties:{b:STR},CLOSED", "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"},
		{"change", "allOf:[{properties:{a:STR}},{properties:{b:INT}}]", "properties:{a:STR,b:NUM}",
			"properties:{a:STR,b:STR}", "TYPE_NARROWED at /properties/b"},
	})
}

func randomKeywords(random *rand.Rand, depth int) string {
	templates := strings.Fields(`type:integer type:[number,string] type:object type:array enum:[1,a] const:N minimum:N
		exclusiveMaximum:N multipleOf:N maxLength:N minItems:N uniqueItems:true required:[a] CLOSED dependencies:{a:[b]}
		items:? items:[?],additionalItems:? properties:{a:?} properties:{a:?,b:?} additionalProperties:? anyOf:[?,?]
		allOf:[?,?] not:? contains:? if:?,then:? patternProperties:{^a:?}`)
	var keywords []string
	for range 1 + random.IntN(2) {
		text := templates[random.IntN(min(len(templates), 15+20*depth))]
		text = strings.ReplaceAll(text, ":N", fmt.Sprint(":", 1+random.IntN(2)))
		for strings.Contains(text, "?") {
			text = strings.Replace(text, "?", "{"+randomKeywords(random, depth-1)+"}", 1)
		}
		keywords = append(keywords, text)
	}
	return strings.Join(keywords, ",")
}

// The validator is an independent check of the comparison.
func TestCompatibleReaderAcceptsWriterValues(t *testing.T) {
	values := strings.Fields(`null 0 1 2 1.5 "a" "abc" [] [1] [1,1] ["a",2] [{}] {} {"a":1} {"a":"abc"} {"b":0}
		{"a":2,"b":"a"} {"ab":1.5} {"c":[]}`)
	random, accepted, compatible := rand.New(rand.NewPCG(1, 2)), map[schema.Parsed]uint32{}, 0
	for range 150 {
		s := format.Must(t, object(randomKeywords(random, 2)))
		for i, value := range values {
			if s.Validate([]byte(value), nil) == nil {
				accepted[s] |= 1 << i
			}
		}
	}
	for reader, read := range accepted {
		for writer, written := range accepted {
			found, err := reader.Compare(writer, schema.Strict)
			if err != nil || found == nil && written&^read != 0 || found != nil && reader == writer {
				t.Fatalf("reader %s\nwriter %s\n%v, %v", reader.Canonical(), writer.Canonical(), found, err)
			}
			if found == nil {
				compatible++
			}
		}
	}
	if compatible < 1000 {
		t.Errorf("only %d pairs are compatible", compatible)
	}
}
