package avro

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Encode(json []byte, _ []int) (payload []byte, err error) {
	defer walk.Recover(&err)
	tree, err := jsontree.Parse(json, false)
	if err != nil {
		return nil, err
	}
	var c converter
	value, failure := c.convert(s.root, tree, nil)
	if failure != nil {
		return nil, cmp.Or(c.Err, error(failure))
	}
	compiled, err := s.codec()
	if err != nil {
		return nil, err
	}
	return compiled.AppendEncode([]byte{}, value)
}

// mismatch is a value that does not fit its type. It is formatted lazily, because unions try several branches.
type mismatch struct {
	at     *walk.Path
	format string
	args   []any
}

func mismatchf(at *walk.Path, format string, args ...any) *mismatch {
	return &mismatch{at, format, args}
}

func unexpected(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	return mismatchf(at, "expected %s, but found %s", describe{n}, v)
}

func (m *mismatch) Error() string {
	if m.at == nil {
		return fmt.Sprintf(m.format, m.args...)
	}
	return fmt.Sprintf("field %q: %s", m.at.Join("."), fmt.Sprintf(m.format, m.args...))
}

// converter turns JSON into the values that the codec encodes. It fills in defaults and selects union branches by
// their content, whereas the codec would take the first branch of the same JSON type.
type converter struct{ walk.Budget }

func (c *converter) convert(n *node, v *jsontree.Value, at *walk.Path) (any, *mismatch) {
	if at.Depth() > walk.MaxNesting {
		c.Err = walk.ErrNesting
	}
	switch {
	case !c.Spend(1 + len(v.Text)/64): // a long default can be repeated many times
		return nil, unexpected(n, v, at)
	case n.kind == kindUnion:
		return c.union(n, v, at)
	case n.kind == kindRecord && v.Is(jsontree.Object):
		return c.record(n, v, at)
	case n.kind == kindArray && v.Is(jsontree.Array):
		elements := []any{}
		for i, child := range v.Children {
			element, failure := c.convert(n.element, child, at.Child(strconv.Itoa(i)))
			if failure != nil {
				return nil, failure
			}
			elements = append(elements, element)
		}
		return elements, nil
	case n.kind == kindMap && v.Is(jsontree.Object):
		entries := map[string]any{}
		for _, child := range v.Children {
			c.Spend(len(child.Key) / 64)
			var failure *mismatch
			if entries[child.Key], failure = c.convert(n.element, child, at.Child(child.Key)); failure != nil {
				return nil, failure
			}
		}
		return entries, nil
	case n.kind == kindBytes || n.kind == kindFixed:
		return convertBytes(n, v, at)
	}
	if value, ok := convertScalar(n, v); ok {
		return value, nil
	}
	if n.kind == kindEnum {
		return nil, mismatchf(at, "%s is not a symbol of the enum %s, such as %.100q", v, n,
			n.symbols[:min(len(n.symbols), 10)])
	}
	return nil, unexpected(n, v, at)
}

func (c *converter) record(n *node, v *jsontree.Value, at *walk.Path) (any, *mismatch) {
	for _, member := range v.Children {
		if !c.Spend(1) || !n.has(member.Key) {
			return nil, mismatchf(at.Child(member.Key), "the record %s has no such field", n)
		}
	}
	members, fields := v.Members(), map[string]any{}
	for _, f := range n.fields {
		member := cmp.Or(members[f.name], f.defaultValue)
		if member == nil {
			return nil, mismatchf(at.Child(f.name), "the field is missing and has no default")
		}
		var failure *mismatch
		if fields[f.name], failure = c.convert(f.node, member, at.Child(f.name)); failure != nil {
			return nil, failure
		}
	}
	return fields, nil
}

// union accepts a value that is wrapped as {"TYPE": value}, or takes the first of the branches that fit best.
func (c *converter) union(n *node, v *jsontree.Value, at *walk.Path) (any, *mismatch) {
	var closest *mismatch
	if v.Is(jsontree.Object) && len(v.Children) == 1 && c.Spend(len(n.branches)/16) {
		if branch := n.branchNamed(v.Children[0].Key); branch != nil {
			var value any
			if value, closest = c.convert(branch, v.Children[0], at); closest == nil {
				return tagged(branch, value), nil
			}
		}
	}
	var best any
	wrapped, leastLoss := closest != nil, 0
	for _, branch := range n.branches {
		value, failure := c.convert(branch, v, at)
		switch {
		case c.Err != nil:
			return nil, unexpected(n, v, at)
		case failure == nil && loss(branch, v) == 0:
			return tagged(branch, value), nil
		case failure == nil:
			if best == nil || loss(branch, v) < leastLoss {
				best, leastLoss = tagged(branch, value), loss(branch, v)
			}
		case wrapped || jsonKinds[branch.kind] != v.Kind && !branch.logical.decimal():
		case closest == nil || failure.at.Depth() > closest.at.Depth():
			closest = failure
		}
	}
	if best != nil {
		return best, nil
	}
	return nil, cmp.Or(closest, unexpected(n, v, at))
}

// loss ranks how much a branch that accepts a value might round or reinterpret it. It is 0 for an exact fit.
func loss(branch *node, v *jsontree.Value) int {
	switch {
	case v.Is(jsontree.String) && (branch.logical.decimal() || jsonKinds[branch.kind] == jsontree.Number):
		return 3
	case branch.kind == kindFloat:
		return 2
	case branch.kind == kindDouble, branch.kind == kindBytes && v.Is(jsontree.String):
		return 1
	}
	return 0
}

func (n *node) branchNamed(text string) (found *node) {
	full := qualify(text, "")
	for _, branch := range n.branches {
		if branch.kind.named() && branch.name == full || !branch.kind.named() && branch.kind.String() == text {
			return branch
		}
		if found == nil && branch.kind.named() && branch.name.short == text {
			found = branch
		}
	}
	return found
}

func tagged(branch *node, value any) any {
	if branch.kind == kindNull {
		return nil
	}
	return map[string]any{branch.codecName(): value}
}

func convertScalar(n *node, v *jsontree.Value) (any, bool) {
	switch n.kind {
	case kindNull:
		return nil, v.Is(jsontree.Null)
	case kindBoolean:
		return v.Text == "true", v.Is(jsontree.Bool)
	case kindString, kindEnum:
		return v.Text, v.Is(jsontree.String) && (n.kind == kindString || n.has(v.Text))
	case kindFloat, kindDouble:
		number, err := strconv.ParseFloat(v.Text, n.bits())
		return number, err == nil && (v.Is(jsontree.Number) || nonFinite(v))
	case kindInt, kindLong:
		if n.logical.name == "" || !v.Is(jsontree.String) {
			return integer(v, n.bits())
		}
		layout := time.RFC3339
		if n.kind == kindInt {
			layout = time.DateOnly
		}
		instant, err := time.Parse(layout, v.Text)
		return instant, err == nil
	}
	return nil, false
}

func convertBytes(n *node, v *jsontree.Value, at *walk.Path) (any, *mismatch) {
	if n.logical.decimal() && v.Is(jsontree.Number) {
		if number, ok := n.logical.parseDecimal(v.Text); ok {
			return number, nil
		}
		return nil, mismatchf(at, "%s does not fit a decimal with precision %d and scale %d",
			v, n.logical.precision, n.logical.scale)
	}
	if !v.Is(jsontree.String) {
		return nil, unexpected(n, v, at)
	}
	// A string holds the bytes of a decimal, so "12.50" would silently become a different number.
	if n.logical.decimal() && len(v.Text) > 2 && strings.Trim(strings.TrimPrefix(v.Text, "-"), "0123456789") == "." {
		return nil, mismatchf(at, "write the decimal %s as a number, without quotes", v)
	}
	data := make([]byte, 0, len(v.Text))
	for _, r := range v.Text {
		if r > 0xff {
			return nil, mismatchf(at, `%q is not a byte; write bytes as \u0000 to \u00ff`, r)
		}
		data = append(data, byte(r))
	}
	if n.kind == kindFixed && len(data) != n.size {
		return nil, mismatchf(at, "expected %d bytes, but found %d", n.size, len(data))
	}
	return data, nil
}
