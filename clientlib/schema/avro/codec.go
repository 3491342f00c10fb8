package avro

import (
	"encoding/json"
	"strconv"

	codec "github.com/twmb/avro"
)

// compile builds the codec from a schema that has only the attributes that affect the binary encoding. That schema
// includes the referenced types, and has none of the invalid defaults and type names that lenient parsing accepts.
func compile(root *node) (*codec.Schema, error) {
	text, err := json.Marshal(layout(root, map[*node]bool{}))
	if err != nil {
		return nil, err
	}
	return codec.Parse(string(text), codec.WithLaxNames(func(string) error { return nil }))
}

// codecName returns the name of the type in the codec's schema.
func (n *node) codecName() string {
	if n.kind.named() {
		return "T" + strconv.Itoa(n.serial)
	}
	return n.kind.String()
}

func layout(n *node, defined map[*node]bool) any {
	if defined[n] || n.kind.primitive() && n.logical.name == "" {
		return n.codecName()
	}
	object, list := map[string]any{"type": n.kind.String()}, []any{}
	if n.kind.named() {
		defined[n], object["name"] = true, n.codecName()
	}
	if n.logical.name != "" {
		object["logicalType"] = n.logical.name
	}
	if n.logical.decimal() {
		object["precision"], object["scale"] = n.logical.precision, n.logical.scale
	}
	switch n.kind {
	case kindUnion:
		for _, branch := range n.branches {
			list = append(list, layout(branch, defined))
		}
		return list
	case kindRecord:
		for _, f := range n.fields {
			list = append(list, map[string]any{"name": f.name, "type": layout(f.node, defined)})
		}
		object["fields"] = list
	case kindEnum:
		object["symbols"] = append([]string{}, n.symbols...)
	case kindFixed:
		object["size"] = n.size
	case kindArray, kindMap:
		object[n.elementKey()] = layout(n.element, defined)
	}
	return object
}
