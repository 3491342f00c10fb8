package jsonschema

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
)

// This file finds the keywords that the validation library would silently skip. A validation that needs such a keyword
// fails with an explanation, because its result would be unreliable.

// newerKeywords lists the validation keywords that draft 7 lacks. Validators handle them differently if the schema has
// no known $schema.
var newerKeywords = strings.Fields(`prefixItems unevaluatedItems unevaluatedProperties dependentRequired
	dependentSchemas minContains maxContains $dynamicRef $recursiveRef divisibleBy disallow extends`)

// assertion describes the valid values of some validation keywords, starting with the draft in since.
type assertion struct {
	keywords string
	since    int
	valid    func(value any, draft int) bool
}

var assertions = []assertion{
	{"minimum maximum", 4, func(v any, _ int) bool { return is[json.Number](v) }},
	{"exclusiveMinimum exclusiveMaximum", 4, func(v any, _ int) bool { return is[json.Number](v) || is[bool](v) }},
	{"multipleOf", 4, func(v any, _ int) bool { return number(v).Sign() > 0 }},
	{"minLength maxLength minItems maxItems minProperties maxProperties", 4, isCount},
	{"minContains maxContains", 2019, isCount},
	{"pattern $ref", 4, func(v any, _ int) bool { return is[string](v) }},
	{"uniqueItems", 4, func(v any, _ int) bool { return is[bool](v) }},
	{"enum", 4, func(v any, _ int) bool { return is[[]any](v) }},
	{"type", 4, func(v any, _ int) bool { return isTypeName(v) || listOf(v, isTypeName) }},
	{"required", 4, func(v any, _ int) bool { return v == false || isNameList(v) }},
	{"allOf anyOf oneOf", 4, isSchemaList},
	{"prefixItems", 2020, isSchemaList},
	{"items", 4, func(v any, draft int) bool { return isSchema(v) || draft < 2020 && listOf(v, isSchema) }},
	{"not additionalProperties additionalItems", 4, func(v any, _ int) bool { return isSchema(v) }},
	{"contains propertyNames", 6, func(v any, _ int) bool { return isSchema(v) }},
	{"if then else", 7, func(v any, _ int) bool { return isSchema(v) }},
	{"unevaluatedItems unevaluatedProperties", 2019, func(v any, _ int) bool { return isSchema(v) }},
	{"properties patternProperties", 4, func(v any, _ int) bool { return objectOf(v, isSchema) }},
	{"dependentSchemas", 2019, func(v any, _ int) bool { return objectOf(v, isSchema) }},
	{"dependentRequired", 2019, func(v any, _ int) bool { return objectOf(v, isNameList) }},
	{"dependencies", 4, func(v any, _ int) bool {
		return objectOf(v, func(v any) bool { return isSchema(v) || isNameList(v) })
	}},
}

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

// number returns a number, or -1 for any other value.
func number(value any) *big.Rat {
	text, _ := value.(json.Number)
	if n, ok := new(big.Rat).SetString(string(text)); ok {
		return n
	}
	return big.NewRat(-1, 1)
}

func isCount(value any, _ int) bool { return number(value).IsInt() && number(value).Sign() >= 0 }
func isSchema(value any) bool       { return is[map[string]any](value) || is[bool](value) }
func isNameList(value any) bool     { return listOf(value, is[string]) }

func isSchemaList(value any, _ int) bool { return listOf(value, isSchema) && len(value.([]any)) > 0 }

func isTypeName(value any) bool {
	name, _ := value.(string)
	return slices.Contains([]string{"null", "boolean", "integer", "number", "string", "array", "object"}, name)
}

func listOf(value any, valid func(any) bool) bool {
	list, ok := value.([]any)
	return ok && !slices.ContainsFunc(list, func(element any) bool { return !valid(element) })
}

func objectOf(value any, valid func(any) bool) bool {
	object, ok := value.(map[string]any)
	return ok && listOf(slices.Collect(maps.Values(object)), valid)
}

// findUnusable records the keywords of a node that have an invalid value, or that belong to another draft.
func (c *compiled) findUnusable(n *node, source subschema) {
	if n.DraftVersion < 2019 && n.Ref != nil { // these drafts ignore the siblings of $ref
		return
	}
	for _, a := range assertions {
		for keyword := range strings.FieldsSeq(a.keywords) {
			value, present := source.keywords[keyword]
			if present && c.invalid == nil && n.DraftVersion >= a.since && !a.valid(value, n.DraftVersion) {
				c.invalid = cannotEvaluate(n, keyword, "its value is invalid; register a corrected schema")
			}
		}
	}
	for _, keyword := range newerKeywords {
		if _, present := source.keywords[keyword]; present && !source.hasDraft && n.DraftVersion < 2019 {
			c.undecided[n] = cannotEvaluate(n, keyword, `draft 7 does not have it; name a draft from 4 to 2020-12 in `+
				`"$schema"`)
		}
	}
}

func cannotEvaluate(n *node, keyword, reason string) error {
	return fmt.Errorf("cannot evaluate the keyword %q at %q: %s", keyword, withoutBase(n.Location), reason)
}
