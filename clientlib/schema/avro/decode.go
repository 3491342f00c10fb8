package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// maxExpansion bounds the JSON that field names and symbols add to a payload.
const maxExpansion = 32 << 20

var (
	errTruncated = errors.New("the payload ends too early")
	errExpansion = fmt.Errorf("%w: the payload expands to more than 32 MiB of JSON", schema.ErrLimit)
)

func (s *parsed) Validate(payload []byte, _ []int) error {
	return (&decoder{rest: payload}).run(s.root)
}

func (s *parsed) Decode(payload []byte, _ []int) ([]byte, error) {
	d := decoder{rest: payload, printing: true, maxOutput: maxExpansion + len(`\u0000`)*len(payload)}
	if err := d.run(s.root); err != nil {
		return nil, err
	}
	return d.out, nil
}

// decoder reads a payload in one pass, and optionally prints it. It counts visited nodes, validates without
// allocating, and keeps the order of map entries. The first error stops it.
type decoder struct {
	walk.Budget
	rest      []byte
	printing  bool
	out       []byte
	maxOutput int
	trials    walk.Budget // the budget for the trial encodings in looksWrapped
	failedIn  string      // the path of the field that caused the error
}

func (d *decoder) run(root *node) error {
	d.value(root, 0)
	return d.finish()
}

func (d *decoder) finish() error {
	if d.Err == nil && len(d.rest) > 0 {
		return fmt.Errorf("the payload continues after the Avro value (extra bytes: %d)", len(d.rest))
	}
	if d.failedIn != "" {
		return fmt.Errorf("field %q: %w", d.failedIn[1:], d.Err)
	}
	return d.Err
}

func (d *decoder) fail(err error) {
	if d.Err == nil {
		d.Err = err
	}
}

func (d *decoder) emit(text string) {
	if d.printing {
		d.out = append(d.out, text...)
	}
}

func (d *decoder) long() int64 {
	number, size := binary.Varint(d.rest)
	if size < 0 {
		d.fail(errors.New("an integer has more than 64 bits"))
	} else if size == 0 {
		d.fail(errTruncated)
	}
	d.rest = d.rest[max(size, 0):]
	return number
}

func (d *decoder) take(length int64) (data []byte) {
	switch {
	case length < 0:
		d.fail(fmt.Errorf("the length %d is negative", length))
	case length > int64(len(d.rest)):
		d.fail(errTruncated)
	default:
		data, d.rest = d.rest[:length], d.rest[length:]
	}
	return data
}

func (d *decoder) boolean() bool {
	data := d.take(1)
	if d.Err == nil && data[0] > 1 {
		d.fail(fmt.Errorf("the byte %d is not a boolean", data[0]))
	}
	return d.Err == nil && data[0] == 1
}

func (d *decoder) integer(n *node) int64 {
	number := d.long()
	if n.kind == kindInt && number != int64(int32(number)) {
		d.fail(fmt.Errorf("%d is out of range for an int", number))
	}
	return number
}

func (d *decoder) text() []byte {
	data := d.take(d.long())
	if !utf8.Valid(data) {
		d.fail(errors.New("the string is not UTF-8"))
		return nil
	}
	return data
}

// blockCount reads the number of elements in the next block of an array or map.
func (d *decoder) blockCount() int64 {
	count := d.long()
	if count < 0 { // the block's size in bytes follows
		d.long()
		return -count
	}
	return count
}

// choice reads the position of an enum symbol or a union branch.
func (d *decoder) choice(n *node, count int) (int64, bool) {
	i := d.long()
	if i < 0 || i >= int64(count) {
		d.fail(fmt.Errorf("the index %d is out of range for the %s", i, typeDescription{n}))
	}
	return i, d.Err == nil
}

func (d *decoder) value(n *node, depth int) {
	if depth > walk.MaxNesting {
		d.fail(walk.ErrNesting)
	} else if len(d.out) > d.maxOutput {
		d.fail(errExpansion)
	}
	if !d.Spend(1) {
		return
	}
	switch n.kind {
	case kindNull:
		d.emit("null")
	case kindBoolean:
		d.emit(strconv.FormatBool(d.boolean()))
	case kindInt, kindLong:
		if number := d.integer(n); d.printing {
			d.out = strconv.AppendInt(d.out, number, 10)
		}
	case kindFloat, kindDouble:
		d.float(d.take(int64(n.bits() / 8)))
	case kindString:
		d.string()
	case kindBytes:
		d.bytes(n, d.take(d.long()))
	case kindFixed:
		d.bytes(n, d.take(int64(n.size)))
	case kindEnum:
		if i, ok := d.choice(n, len(n.symbols)); ok && d.printing {
			d.out = jsontree.AppendString(d.out, n.symbols[i])
		}
	case kindUnion:
		if i, ok := d.choice(n, len(n.branches)); ok {
			d.branch(n, n.branches[i], depth)
		}
	case kindArray:
		d.blocks(n, "[", "]", depth+1)
	case kindMap:
		d.blocks(n, "{", "}", depth+1)
	default:
		d.record(n, depth+1)
	}
}

// branch prints the value of a union. It adds the wrapper {"TYPE": value} only if the encoder would otherwise mistake
// the value itself for such a wrapper.
func (d *decoder) branch(union, n *node, depth int) {
	start := len(d.out)
	if d.value(n, depth); d.printing && d.Err == nil && d.looksWrapped(union, d.out[start:]) {
		opening := jsontree.AppendKey([]byte("{"), n.String())
		d.out = append(slices.Insert(d.out, start, opening...), '}')
	}
}

// looksWrapped reports whether printed text is an object whose only key names a branch that accepts its value.
func (d *decoder) looksWrapped(union *node, text []byte) bool {
	rest, isObject := bytes.CutPrefix(text, []byte(`{"`))
	if !isObject {
		return false
	}
	key, _, _ := bytes.Cut(rest, []byte(`"`))
	named := union.branchesNamed(string(key))
	if d.Spend(len(union.branches) / 16); len(named) == 0 || !d.Spend(len(text)/64) {
		return false
	}
	v, err := jsontree.Parse(text, false)
	if err != nil || len(v.Children) != 1 {
		return false
	}
	trial := encoder{Budget: d.trials}
	defer func() { d.trials = trial.Budget }()
	return slices.ContainsFunc(named, func(i int) bool {
		return trial.value(union.branches[i], v.Children[0], nil) == nil
	})
}

func (d *decoder) record(n *node, depth int) {
	d.emit("{")
	for _, f := range n.fields {
		if d.printing {
			d.out = jsontree.AppendKey(d.out, f.name)
		}
		if d.value(f.node, depth); d.Err != nil {
			d.failedIn = walk.Clip("."+f.name+d.failedIn, 200)
			return
		}
	}
	d.emit("}")
}

func (d *decoder) blocks(n *node, opening, closing string, depth int) {
	d.emit(opening)
	for count := d.blockCount(); count != 0 && d.Err == nil; count = d.blockCount() {
		for ; count != 0 && d.Err == nil; count-- {
			if d.printing {
				d.out = jsontree.AppendComma(d.out)
			}
			if n.kind == kindMap {
				d.string()
				d.emit(":")
			}
			d.value(n.element, depth)
		}
	}
	d.emit(closing)
}

func (d *decoder) string() {
	if data := d.text(); d.printing {
		d.out = jsontree.AppendString(d.out, string(data))
	}
}

// bytes prints one code point for each byte, as Avro's JSON encoding does.
func (d *decoder) bytes(n *node, data []byte) {
	if !d.printing {
		return
	}
	if number := n.logical.formatDecimal(data); number != "" {
		d.emit(number)
		return
	}
	const hex = "0123456789abcdef"
	d.emit(`"`)
	for _, c := range data {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			d.out = append(d.out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		} else {
			d.out = append(d.out, c)
		}
	}
	d.emit(`"`)
}

func (d *decoder) float(data []byte) {
	if d.printing && len(data) == 4 {
		d.out = appendFloat(d.out, float64(math.Float32frombits(binary.LittleEndian.Uint32(data))), 32)
	} else if d.printing && len(data) == 8 {
		d.out = appendFloat(d.out, math.Float64frombits(binary.LittleEndian.Uint64(data)), 64)
	}
}

func appendFloat(dst []byte, f float64, bits int) []byte {
	switch size := math.Abs(f); {
	case math.IsNaN(f):
		return append(dst, `"NaN"`...)
	case math.IsInf(f, 1):
		return append(dst, `"Infinity"`...)
	case math.IsInf(f, -1):
		return append(dst, `"-Infinity"`...)
	case size != 0 && (size < 1e-6 || size >= 1e21):
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, bits)
}
