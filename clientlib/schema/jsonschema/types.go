package jsonschema

import (
	"encoding/json"
	"strings"
)

// typeSet is a set of disjoint JSON types. The type "number" is typeInteger|typeFraction.
type typeSet uint8

const (
	typeNull typeSet = 1 << iota
	typeBoolean
	typeInteger
	typeFraction
	typeString
	typeArray
	typeObject
	allTypes = typeObject<<1 - 1
)

var typeNames = []string{"null", "boolean", "integer", "number", "string", "array", "object"}

func (s typeSet) String() string {
	var names []string
	for i, name := range typeNames {
		if s&(1<<i) != 0 && (name != "integer" || s&typeFraction == 0) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

func typeOf(value any) typeSet {
	switch value := value.(type) {
	case bool:
		return typeBoolean
	case string:
		return typeString
	case []any:
		return typeArray
	case map[string]any:
		return typeObject
	case json.Number:
		if strings.ContainsAny(string(value), ".eE") && strings.Contains(valueKey(value), ".") {
			return typeFraction
		}
		return typeInteger
	}
	return typeNull
}

// typesOf returns the types that a schema may allow.
func (c *comparison) typesOf(n *node) typeSet {
	types := allTypes
	for _, p := range c.partsOf(n) {
		if p.branches != nil && !p.typesNarrowed && c.Visit(c.depth) {
			p.typesNarrowed = true
			c.depth++
			var union typeSet
			for _, branch := range p.branches {
				union |= c.typesOf(branch)
			}
			c.depth--
			p.types = union
		}
		types &= p.types
	}
	return types
}
