package jsonschema

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// rowDecoder converts a payload to the values of Iceberg columns. It checks types, but no other constraints.
type rowDecoder struct {
	arena    *values.Arena
	estimate estimate // limits the validations that select branches
	err      error
	failedIn string
}

func (d *rowDecoder) run(root *column, payload []byte) (values.Value, error) {
	tree, err := jsontree.ParseValue(payload)
	if err != nil {
		if tree, err = jsontree.Parse(payload, false); err != nil {
			return values.Value{}, err
		}
		d.arena.Lossy = true // a repeated key, or half of a surrogate pair
	}
	v := d.read(root, tree)
	if d.failedIn != "" {
		return v, fmt.Errorf("field %q: %w", d.failedIn[1:], d.err)
	}
	return v, d.err
}

// allocate returns nil after an error.
func (d *rowDecoder) allocate(count int) []values.Value {
	d.err = cmp.Or(d.err, d.arena.Reserve(int64(count)))
	if d.err != nil {
		return nil
	}
	return d.arena.Extend(nil, count)
}

func (c *column) accepts(v *jsontree.Value) bool {
	if c.decimal != nil && v.Kind == jsontree.String {
		return true
	}
	if v.Kind == jsontree.Number && c.types&typeNumber == typeInteger && strings.ContainsAny(v.Text, ".eE") {
		number := exactNumber(v)
		return number != nil && number.IsInt()
	}
	return c.types&[...]typeSet{jsontree.Bool: typeBoolean, jsontree.Number: typeNumber, jsontree.String: typeString,
		jsontree.Array: typeArray, jsontree.Object: typeObject}[v.Kind] != 0
}

// exactNumber returns nil for a number that is too expensive to expand.
func exactNumber(v *jsontree.Value) *big.Rat {
	if _, err := toNative(v); err != nil {
		return nil
	}
	number, _ := new(big.Rat).SetString(v.Text)
	return number
}

func (d *rowDecoder) read(c *column, v *jsontree.Value) values.Value {
	switch {
	case v.Kind == jsontree.Null || d.err != nil:
	case !c.accepts(v):
		d.err = fmt.Errorf("expected %s, but found %s", c.types, v)
	case c.form == formText:
		return d.arena.Text(jsontree.Printer{}.Append(nil, v))
	case c.form == formUnion:
		return d.readUnion(c, v)
	case c.target.Kind == columns.Struct:
		return d.readStruct(c, v)
	case c.target.Kind.Nested():
		return d.readCollection(c, v)
	case c.target.Kind == columns.Boolean:
		return values.Bool(v.Text == "true")
	case c.target.Kind == columns.Long:
		return d.readInteger(v)
	case c.decimal != nil:
		return d.readDecimal(c, v)
	case c.target.Kind == columns.Double:
		return d.arena.ParseDouble(v.Text)
	case c.target.Kind == columns.String:
		return d.arena.String(v.Text)
	default:
		return d.arena.ParseTime(c.target.Kind, v.Text)
	}
	return values.Value{}
}

// readUnion uses the only branch of the value's type, or else the first that the value satisfies.
func (d *rowDecoder) readUnion(c *column, v *jsontree.Value) values.Value {
	accepts := func(part *column) bool { return part.accepts(v) }
	i := slices.IndexFunc(c.parts, accepts)
	if slices.ContainsFunc(c.parts[i+1:], accepts) {
		native, err := toNative(v)
		d.err = err
		i = slices.IndexFunc(c.parts, func(part *column) bool { return accepts(part) && d.satisfies(part, v, native) })
	}
	if i < 0 {
		d.err = cmp.Or(d.err, fmt.Errorf("%s matches no branch of oneOf or anyOf", v))
	}
	items := d.allocate(i + 1)
	if d.err == nil {
		items[i] = d.read(c.parts[i], v)
	}
	return values.Nested(items)
}

func (d *rowDecoder) satisfies(part *column, v *jsontree.Value, native any) bool {
	if k := part.target.Kind; v.Kind == jsontree.String && k != columns.String && !k.Nested() {
		if _, err := values.ParseRFC3339(k, v.Text); err != nil {
			return false
		}
	}
	if part.branch == nil {
		return true
	}
	d.estimate.cost(part.branch, v, 0)
	d.err = cmp.Or(d.err, d.estimate.compiled.invalid, d.estimate.Err)
	return d.err == nil && part.branch.Validate(native) == nil
}

func (d *rowDecoder) readStruct(c *column, v *jsontree.Value) values.Value {
	items := d.allocate(len(c.parts))
	for i := 0; i < len(v.Children) && d.err == nil; i++ {
		member := v.Children[i]
		if position, declared := c.positions[member.Key]; declared {
			items[position] = d.read(c.parts[position], member)
		} else {
			d.arena.Lossy = true
		}
		if d.err != nil {
			d.failedIn = walk.Clip("."+member.Key+d.failedIn, 200)
		}
	}
	return values.Nested(items)
}

func (d *rowDecoder) readCollection(c *column, v *jsontree.Value) values.Value {
	width := len(c.target.Fields)
	items := d.allocate(width * len(v.Children))
	for i := 0; i < len(items); i += width {
		if c.target.Kind == columns.Map {
			items[i] = d.arena.String(v.Children[i/width].Key)
		}
		items[i+width-1] = d.read(c.parts[0], v.Children[i/width])
	}
	return values.Nested(items)
}

func (d *rowDecoder) readInteger(v *jsontree.Value) values.Value {
	if number, err := strconv.ParseInt(v.Text, 10, 64); err == nil {
		return values.Int(number)
	}
	if number := exactNumber(v); number != nil && number.Num().IsInt64() {
		return values.Int(number.Num().Int64())
	}
	return d.arena.Lose()
}

// readDecimal returns the text of the number, as columns.NumberText specifies.
func (d *rowDecoder) readDecimal(c *column, v *jsontree.Value) values.Value {
	if v.Kind == jsontree.Number {
		return d.arena.String(v.Text)
	}
	unscaled, err := base64.StdEncoding.DecodeString(v.Text)
	if err != nil {
		return d.arena.Lose()
	}
	return d.arena.DecimalText(unscaled, c.decimal.Scale)
}
