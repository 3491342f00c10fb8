package avro

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Encode(json []byte, _ []int) ([]byte, error) {
	tree, err := jsontree.ParseValue(json)
	if err != nil {
		return nil, err
	}
	e := encoder{out: []byte{}}
	if failure := e.value(s.root, tree, nil); failure != nil {
		return nil, cmp.Or(e.Err, error(failure))
	}
	return e.out, nil
}

// mismatch is a value that does not fit its type. It is formatted lazily, because unions try several branches.
type mismatch struct {
	at     *walk.Path
	format string
	args   []any
	// ambiguous is set if the value has several interpretations. A union must then fail instead of trying another
	// branch.
	ambiguous bool
}

func mismatchf(at *walk.Path, format string, args ...any) *mismatch {
	return &mismatch{at: at, format: format, args: args}
}

func unexpected(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	return mismatchf(at, "expected %s, but found %s", typeDescription{n}, v)
}

func (m *mismatch) Error() string {
	if m.at == nil {
		return fmt.Sprintf(m.format, m.args...)
	}
	return fmt.Sprintf("field %q: %s", m.at.Join("."), fmt.Sprintf(m.format, m.args...))
}

// encoder converts JSON to a payload. Equal values give equal payloads, so that equal keys reach the same partition.
type encoder struct {
	walk.Budget
	out []byte
	// inDefault is set inside a default value, where the specification selects the first branch that fits, and
	// allows only a string for bytes.
	inDefault bool
}

func (e *encoder) long(number int64) { e.out = binary.AppendVarint(e.out, number) }

func (e *encoder) string(text string) {
	e.long(int64(len(text)))
	e.out = append(e.out, text...)
}

func (e *encoder) value(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	if at.Depth() > walk.MaxNesting {
		e.Err = walk.ErrNesting
	}
	switch {
	case !e.Spend(1 + len(v.Text)/64): // a long default can be repeated many times
		return unexpected(n, v, at)
	case n.kind == kindUnion:
		return e.union(n, v, at)
	case !n.acceptsJSONKind(v):
		return unexpected(n, v, at)
	}
	switch n.kind {
	case kindBoolean:
		e.out = append(e.out, byte(strings.Count(v.Text, "true")))
	case kindInt, kindLong:
		number, failure := integerValue(n, v, at)
		e.long(number)
		return failure
	case kindFloat, kindDouble:
		return e.float(n, v, at)
	case kindString:
		if _, ok := parseUUID(v.Text); n.logical.name == "uuid" && !ok && !e.inDefault {
			return notUUID(v, at)
		}
		e.string(v.Text)
	case kindBytes, kindFixed:
		data, failure := bytesValue(n, v, e.inDefault, at)
		if n.kind == kindBytes {
			e.long(int64(len(data)))
		}
		e.out = append(e.out, data...)
		return failure
	case kindEnum:
		if !n.has(v.Text) {
			return mismatchf(at, "%s is not a symbol of the enum %s, such as %.100q", v, n,
				n.symbols[:min(len(n.symbols), 10)])
		}
		e.long(int64(n.positions[v.Text]))
	case kindArray, kindMap:
		return e.collection(n, v, at)
	case kindRecord:
		return e.record(n, v, at)
	}
	return nil
}

// acceptsJSONKind reports whether a type other than a union can be written as the given kind of JSON value.
func (n *node) acceptsJSONKind(v *jsontree.Value) bool {
	switch {
	case v.Kind == jsonKinds[n.kind]:
		return true
	case v.Kind == jsontree.Number:
		return n.logical.decimal()
	case n.kind == kindFloat || n.kind == kindDouble:
		return v.Kind == jsontree.String && nonFinite(v)
	}
	return v.Kind == jsontree.String && n.logical.isDateOrTimestamp()
}

// float rounds a number to the nearest value of the type, but neither to infinity nor to zero.
func (e *encoder) float(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	number, err := strconv.ParseFloat(v.Text, n.bits())
	digits, _, _ := strings.Cut(strings.ToLower(v.Text), "e")
	if err != nil || number == 0 && strings.ContainsAny(digits, "123456789") {
		return mismatchf(at, "%s is out of range for a %s", v, n)
	}
	if math.IsNaN(number) {
		number = math.Float64frombits(0x7ff8 << 48) // as in Java
	}
	if n.kind == kindFloat {
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(number)))
	} else {
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(number))
	}
	return nil
}

// collection writes an array, or a map in the order of its keys.
func (e *encoder) collection(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	children := v.Children
	if n.kind == kindMap {
		children = slices.Clone(children)
		slices.SortFunc(children, func(a, b *jsontree.Value) int { return strings.Compare(a.Key, b.Key) })
		e.Spend(len(children) / 8)
	}
	if len(children) > 0 {
		e.long(int64(len(children)))
	}
	for i, child := range children {
		name := child.Key
		if n.kind == kindMap {
			e.Spend(len(name) / 64)
			e.string(name)
		} else {
			name = strconv.Itoa(i)
		}
		if failure := e.value(n.element, child, at.Child(name)); failure != nil {
			return failure
		}
	}
	e.long(0)
	return nil
}

func (e *encoder) record(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	for _, member := range v.Children {
		if !e.Spend(1) || !n.has(member.Key) {
			return mismatchf(at.Child(member.Key), "the record %s has no such field", n)
		}
	}
	members := v.Members()
	for _, f := range n.fields {
		var failure *mismatch
		switch member := members[f.name]; {
		case member != nil:
			failure = e.value(f.node, member, at.Child(f.name))
		case f.defaultValue != nil:
			failure = e.fieldDefault(f, at.Child(f.name))
		default:
			failure = mismatchf(at.Child(f.name), "the field is missing and has no default")
		}
		if failure != nil {
			return failure
		}
	}
	return nil
}

func (e *encoder) fieldDefault(f *field, at *walk.Path) *mismatch {
	outer := e.inDefault
	e.inDefault = true
	failure := e.value(f.node, f.defaultValue, at)
	if e.inDefault = outer; failure != nil && !outer {
		failure.format = "the field is missing, and its default is unusable: " + failure.format
	}
	return failure
}
