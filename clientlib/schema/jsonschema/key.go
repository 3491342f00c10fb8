package jsonschema

import (
	"encoding/json"
	"math"
	"slices"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// EncodeKey implements [schema.KeyEncoder]. It prints members in the order of the schema's properties, as serializers
// that derive the schema from a class do, and the remaining members in the order of their names.
func (s *parsed) EncodeKey(text []byte) ([]byte, error) {
	key, err := s.parseValid(text)
	if err != nil {
		return nil, err
	}
	o := keyOrder{root: s.tree}
	if o.sort(key, s.tree); o.Err != nil {
		return nil, o.Err
	}
	return jsontree.Printer{Number: shortestNumber}.Append(nil, key), nil
}

type keyOrder struct {
	walk.Budget
	root *jsontree.Value
}

// member is like Get for a value that may be nil.
func (o *keyOrder) member(v *jsontree.Value, name string) *jsontree.Value {
	if v == nil || !o.Spend(len(v.Children)/64) {
		return nil
	}
	return v.Get(name)
}

func (o *keyOrder) sort(v, subschema *jsontree.Value) {
	if len(v.Children) == 0 {
		return
	}
	if ref := o.member(subschema, "$ref"); ref != nil && strings.HasPrefix(ref.Text, "#") {
		subschema = o.root
		for _, name := range strings.Split(ref.Text, "/")[1:] {
			subschema = o.member(subschema, name)
		}
	}
	if v.Is(jsontree.Array) {
		items := o.member(subschema, "items")
		for _, element := range v.Children {
			o.sort(element, items)
		}
		return
	}
	properties, rank := o.member(subschema, "properties"), map[string]int{}
	if properties != nil && o.Spend(len(properties.Children)/8) {
		for i, property := range properties.Children {
			rank[property.Key] = math.MinInt32 + i
		}
	}
	slices.SortFunc(v.Children, func(a, b *jsontree.Value) int {
		if rank[a.Key] != rank[b.Key] {
			return rank[a.Key] - rank[b.Key]
		}
		return strings.Compare(a.Key, b.Key)
	})
	for _, member := range v.Children {
		o.sort(member, o.member(properties, member.Key))
	}
}

// shortestNumber prints a validated number without an exponent and without trailing zeros.
func shortestNumber(literal string) string {
	value := number(json.Number(literal))
	digits, _ := value.FloatPrec()
	return value.FloatString(digits)
}
