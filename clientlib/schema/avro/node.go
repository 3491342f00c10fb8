package avro

import (
	"slices"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
)

// kind is an Avro type. The primitive types come first, and the named types last.
type kind uint8

const (
	kindNull kind = iota
	kindBoolean
	kindInt
	kindLong
	kindFloat
	kindDouble
	kindBytes
	kindString
	kindArray
	kindMap
	kindUnion
	kindRecord
	kindEnum
	kindFixed
	kindUndefined // a name that is used before its definition
)

var kindNames = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string", "array", "map",
	"union", "record", "enum", "fixed"}

func kindOf(text string) kind {
	if i := slices.Index(kindNames, text); i >= 0 {
		return kind(i)
	}
	return kindUndefined
}

func (k kind) String() string  { return kindNames[k] }
func (k kind) primitive() bool { return k <= kindString }
func (k kind) named() bool     { return k >= kindRecord }

type name struct{ space, short string }

// qualify resolves a name that appears in a namespace.
func qualify(text, space string) name {
	if dot := strings.LastIndexByte(text, '.'); dot >= 0 {
		return name{text[:dot], text[dot+1:]}
	}
	return name{space, text}
}

func (n name) String() string {
	if n.space == "" {
		return n.short
	}
	return n.space + "." + n.short
}

// within returns the name as it is written in a namespace.
func (n name) within(space string) string {
	if n.space == space && kindOf(n.short) == kindUndefined {
		return n.short
	}
	return n.String()
}

// node is a type. All uses of a named type share one node, so nodes can form cycles.
type node struct {
	kind       kind
	properties []*jsontree.Value
	logical    logicalType
	element    *node   // of an array or map
	branches   []*node // of a union

	name     name
	document int  // the number of the schema or reference that defines the type
	complete bool // the parser has reached the end of the definition
	aliases  []name
	doc      *jsontree.Value

	isError       bool // a record that is declared as "error"
	fields        []*field
	symbols       []string
	positions     map[string]int // of the fields or symbols
	defaultSymbol *jsontree.Value
	size          int
}

// String returns the name that identifies the type in a union.
func (n *node) String() string {
	if n.kind.named() {
		return n.name.String()
	}
	return n.kind.String()
}

// elementKey returns the attribute that holds the element type.
func (n *node) elementKey() string {
	if n.kind == kindMap {
		return "values"
	}
	return "items"
}

type field struct {
	name         string
	node         *node
	doc          *jsontree.Value
	defaultValue *jsontree.Value
	order        string
	aliases      []string
	properties   []*jsontree.Value
}

// typeDescription formats a type for an error message.
type typeDescription struct{ *node }

func (d typeDescription) String() string {
	if d.kind.named() {
		return d.kind.String() + " " + d.name.String()
	}
	if d.logical.name != "" && d.logical.name != opaque {
		return d.kind.String() + " (" + d.logical.name + ")"
	}
	if d.kind != kindUnion {
		return d.kind.String()
	}
	var names []string
	for _, branch := range d.branches[:min(len(d.branches), 10)] {
		names = append(names, branch.String())
	}
	if len(names) < len(d.branches) {
		names = append(names, "...")
	}
	return "union [" + strings.Join(names, ", ") + "]"
}
