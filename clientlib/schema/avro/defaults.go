package avro

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// defaultChecker validates default values as Java does: a union's default may match any branch, and any string is
// accepted for an enum or a fixed.
type defaultChecker struct{ walk.Budget }

// invalidDefaults yields an error for each invalid default in the records of a document. It ends with the error of an
// exceeded limit.
func invalidDefaults(named []*node, document int) iter.Seq[error] {
	return func(yield func(error) bool) {
		var c defaultChecker
		for _, record := range named {
			for _, f := range record.fields {
				if record.document != document || f.defaultValue == nil || c.valid(f.node, f.defaultValue, 0) {
					continue
				}
				err := cmp.Or(c.Err, fmt.Errorf("record %q: field %.100q: the default is %s, which is not a valid %s",
					record, f.name, f.defaultValue, typeDescription{f.node}))
				if !yield(err) || c.Err != nil {
					return
				}
			}
		}
	}
}

func (c *defaultChecker) valid(n *node, v *jsontree.Value, depth int) bool {
	if v == nil || !c.Visit(depth) {
		return false
	}
	switch n.kind {
	case kindUnion:
		return slices.ContainsFunc(n.branches, func(branch *node) bool { return c.valid(branch, v, depth+1) })
	case kindInt, kindLong:
		_, ok := integer(v, n.bits())
		return ok
	case kindFloat, kindDouble:
		return v.Is(jsontree.Number) || nonFinite(v)
	}
	if v.Kind != jsonKinds[n.kind] || !c.Spend(len(v.Children)) {
		return false
	}
	if n.kind == kindRecord {
		members := v.Members()
		return !slices.ContainsFunc(n.fields, func(f *field) bool {
			return !c.valid(f.node, cmp.Or(members[f.name], f.defaultValue), depth+1)
		})
	}
	return !slices.ContainsFunc(v.Children, func(child *jsontree.Value) bool {
		return !c.valid(n.element, child, depth+1)
	})
}

// jsonKinds holds the JSON representation of each type.
var jsonKinds = [kindUndefined]jsontree.Kind{
	kindNull: jsontree.Null, kindBoolean: jsontree.Bool, kindInt: jsontree.Number, kindLong: jsontree.Number,
	kindFloat: jsontree.Number, kindDouble: jsontree.Number, kindBytes: jsontree.String, kindString: jsontree.String,
	kindEnum: jsontree.String, kindFixed: jsontree.String, kindArray: jsontree.Array, kindMap: jsontree.Object,
	kindRecord: jsontree.Object,
}

// bits returns the width of a numeric type.
func (n *node) bits() int {
	if n.kind == kindInt || n.kind == kindFloat {
		return 32
	}
	return 64
}

func nonFinite(v *jsontree.Value) bool {
	return v.Text == "NaN" || v.Text == "Infinity" || v.Text == "-Infinity"
}

// unquoteFloat converts the default "1.5" of a float or double field to a number, as Java does.
func unquoteFloat(n *node, v *jsontree.Value) *jsontree.Value {
	if (n.kind == kindFloat || n.kind == kindDouble) && v.Is(jsontree.String) {
		if f, err := strconv.ParseFloat(v.Text, 64); err == nil && !math.IsNaN(f) && !math.IsInf(f, 0) {
			return &jsontree.Value{Kind: jsontree.Number, Key: v.Key, Text: strconv.FormatFloat(f, 'e', -1, 64)}
		}
	}
	return v
}
