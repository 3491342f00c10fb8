package rows

import (
	"fmt"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// convertLogical gives the values of logical types the types of their columns. The plan must have its bindings.
func (c *converter) convertLogical(d *decoded) {
	if d.plan.converts {
		c.convertItems(d.fields, d.plan.bindings)
		c.takeFlags(d)
	}
}

// convertItems takes the fields of a struct, or the elements of a list or a map, for which the bindings repeat.
func (c *converter) convertItems(items []values.Value, bindings []columns.Binding) {
	for i := range items {
		switch b := &bindings[i%len(bindings)]; {
		case !b.Converts || !items[i].Valid:
		case b.Logical != columns.Plain:
			items[i] = c.arena.Convert(b, items[i])
		default:
			c.convertItems(items[i].Items, b.Fields)
		}
	}
}

// lossError names the first field that could not be converted. Call it before arrange moves the fields.
func lossError(d *decoded) error {
	const problem = "the value is invalid, or out of range for its column"
	if path := lostPath(d.fields, d.plan.fields); path != "" {
		return fmt.Errorf("field %q: %s", path[1:], problem)
	}
	return fmt.Errorf("a repeated field: %s", problem) // a later occurrence has replaced it
}

// lostPath returns a path with a leading dot, or "".
func lostPath(items []values.Value, fields []columns.Field) string {
	for i := range items {
		f := &fields[i%len(fields)]
		if path := lostPath(items[i].Items, f.Type.Fields); path != "" || items[i].IsLost() {
			return "." + f.Name + path
		}
	}
	return ""
}
