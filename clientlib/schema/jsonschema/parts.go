package jsonschema

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// part is one of the conditions that a value must satisfy to match a schema. A schema combines several parts through
// $ref and allOf. A part is either the branches of an anyOf or oneOf, or all other keywords of one node.
type part struct {
	*node
	types    typeSet
	values   map[string]any // the values that enum and const allow, by valueKey; nil if there is no such limit
	names    []string       // of the properties, sorted
	required map[string]bool
	patterns []*pattern // of patternProperties, sorted

	keyword       string
	branches      []*node
	lastMatch     int
	typesNarrowed bool // types has been narrowed to those of the branches
}

// partsOf returns the parts of a schema. A schema without parts accepts every value.
func (c *comparison) partsOf(n *node) []*part {
	parts, seen := c.parts[n]
	if !c.Spend(len(parts)) {
		return nil
	}
	if seen || n == nil || !c.Visit(c.depth) {
		return parts
	}
	c.parts[n] = nil // ends a cycle of references
	if n.Ref == nil || n.DraftVersion >= 2019 {
		parts = ownParts(n)
	}
	c.depth++
	included := map[*part]bool{}
	for _, child := range append(references(n), n.AllOf...) {
		for _, p := range c.partsOf(child) {
			if !included[p] {
				included[p], parts = true, append(parts, p)
			}
		}
	}
	c.depth--
	c.parts[n] = parts
	return parts
}

func ownParts(n *node) (parts []*part) {
	if hasAssertions(n) {
		parts = append(parts, newPart(n))
	}
	if len(n.AnyOf) > 0 {
		parts = append(parts, &part{node: anything, types: allTypes, keyword: "anyOf", branches: n.AnyOf})
	}
	if len(n.OneOf) > 0 {
		parts = append(parts, &part{node: anything, types: allTypes, keyword: "oneOf", branches: n.OneOf})
	}
	return parts
}

func hasAssertions(n *node) bool {
	prefix, rest := itemsOf(n)
	return n.Bool != nil && !*n.Bool || n.Types != nil || n.Enum != nil || n.Const != nil || n.Pattern != nil ||
		n.UniqueItems || anySet(n.Minimum, n.Maximum, n.ExclusiveMinimum, n.ExclusiveMaximum, n.MultipleOf) ||
		anySet(n.MinLength, n.MaxLength, n.MinItems, n.MaxItems, n.MinProperties, n.MaxProperties) ||
		anySet(n.Not, n.If, n.Contains, n.PropertyNames, n.UnevaluatedItems, n.UnevaluatedProperties, rest,
			asNode(n.AdditionalProperties)) ||
		len(prefix)+len(n.Required)+len(n.Properties)+len(n.PatternProperties) > 0 ||
		len(n.Dependencies)+len(n.DependentRequired)+len(n.DependentSchemas) > 0
}

func anySet[T any](keywords ...*T) bool {
	return slices.ContainsFunc(keywords, func(keyword *T) bool { return keyword != nil })
}

func newPart(n *node) *part {
	p := &part{node: n, names: slices.Sorted(maps.Keys(n.Properties)), required: setOf(n.Required)}
	for key := range n.PatternProperties {
		p.patterns = append(p.patterns, key.(*pattern))
	}
	slices.SortFunc(p.patterns, func(a, b *pattern) int { return strings.Compare(a.text, b.text) })
	if n.Types != nil {
		for _, name := range n.Types.ToStrings() {
			p.types |= 1 << slices.Index(typeNames, name)
		}
		if p.types&typeFraction != 0 {
			p.types |= typeInteger
		}
	} else if n.Bool == nil {
		p.types = allTypes
	}
	if n.Enum != nil {
		p.limitTo(n.Enum.Values...)
	}
	if n.Const != nil {
		p.limitTo(*n.Const)
	}
	return p
}

func (p *part) limitTo(values ...any) {
	types, previous := p.types, p.values
	p.types, p.values = 0, map[string]any{}
	for _, value := range values {
		key := valueKey(value)
		if _, ok := previous[key]; (ok || previous == nil) && types&typeOf(value) != 0 {
			p.types, p.values[key] = p.types|typeOf(value), value
		}
	}
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}

// valueKey returns the same text for values that JSON Schema considers equal.
func valueKey(value any) string {
	var keys []string
	switch value := value.(type) {
	case nil:
		return "null"
	case string:
		return strconv.Quote(value)
	case json.Number:
		number, _ := new(big.Rat).SetString(string(value))
		return formatNumber(number)
	case []any:
		for _, element := range value {
			keys = append(keys, valueKey(element))
		}
		return "[" + strings.Join(keys, ",") + "]"
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			keys = append(keys, strconv.Quote(name)+":"+valueKey(value[name]))
		}
		return "{" + strings.Join(keys, ",") + "}"
	}
	return fmt.Sprint(value)
}

func formatNumber(number *big.Rat) string {
	digits, _ := number.FloatPrec()
	return number.FloatString(digits)
}
