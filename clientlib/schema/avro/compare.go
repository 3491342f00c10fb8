package avro

import (
	"slices"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Compare(writer schema.Parsed, _ schema.Policy) ([]schema.Difference, error) {
	other, ok := writer.(*parsed)
	if !ok {
		return walk.TypeChanged(s, writer)
	}
	c := comparison{results: map[[2]*node]walk.Findings{}, unions: map[*node]map[string][]*node{}}
	return c.Report(c.compare(s.root, other.root, nil))
}

// comparison applies the specification's schema resolution rules.
type comparison struct {
	walk.Budget
	results map[[2]*node]walk.Findings   // for named types; a pair in progress counts as compatible
	unions  map[*node]map[string][]*node // the branches by short name and alias; unnamed branches are under ""
}

// readable reports whether a reader of one kind can resolve a writer of another.
func readable(reader, writer kind) bool {
	return reader == writer || kindInt <= writer && writer < reader && reader <= kindDouble ||
		min(reader, writer) == kindBytes && max(reader, writer) == kindString
}

func (c *comparison) compare(reader, writer *node, at *walk.Path) (found walk.Findings) {
	switch {
	case !c.Visit(at.Depth()):
	case writer.kind == kindUnion:
		for _, branch := range writer.branches {
			found.Add(c.compare(reader, branch, at))
		}
	case reader.kind == kindUnion:
		return c.union(reader, writer, at)
	case !readable(reader.kind, writer.kind):
		return walk.Found("TYPE_MISMATCH", at, "the reader type %s cannot read the writer type %s",
			typeDescription{reader}, typeDescription{writer})
	case reader.logical.decimal() && writer.logical.decimal() && reader.logical.scale != writer.logical.scale:
		// Only the unscaled number is stored, so the reader would move the decimal point.
		return walk.Found("TYPE_MISMATCH", at, "the decimal has the scale %d in the reader and %d in the writer; "+
			"keep the scale, or add a field with another name", reader.logical.scale, writer.logical.scale)
	case reader.element != nil:
		return c.compare(reader.element, writer.element, at.Child(reader.elementKey()))
	case reader.kind.named():
		pair := [2]*node{reader, writer}
		if _, seen := c.results[pair]; !seen {
			c.results[pair] = nil
			c.results[pair] = c.named(reader, writer, at)
		}
		return c.results[pair]
	}
	return found
}

func (c *comparison) union(reader, writer *node, at *walk.Path) walk.Findings {
	index := c.unions[reader]
	if index == nil {
		index = map[string][]*node{}
		for _, branch := range reader.branches {
			c.Spend(1 + len(branch.aliases))
			index[branch.name.short] = append(index[branch.name.short], branch)
			for _, alias := range branch.aliases {
				index[alias.short] = append(index[alias.short], branch)
			}
		}
		c.unions[reader] = index
	}
	var closest walk.Findings
	for _, branch := range index[writer.name.short] {
		if c.Spend(1) && readable(branch.kind, writer.kind) {
			if closest = c.compare(branch, writer, at); closest == nil {
				return nil
			}
		}
	}
	if closest != nil {
		return closest
	}
	return walk.Found("MISSING_UNION_BRANCH", at, "the reader's %s has no branch for the writer type %s",
		typeDescription{reader}, typeDescription{writer})
}

func (c *comparison) named(reader, writer *node, at *walk.Path) (found walk.Findings) {
	c.Spend(len(reader.aliases) + len(writer.symbols))
	if reader.name.short != writer.name.short && !slices.Contains(reader.aliases, writer.name) {
		return walk.Found("NAME_MISMATCH", at, "the reader names the %s %q, but the writer names it %q; "+
			"keep the name, or add the writer's name to the reader's aliases", reader.kind, reader, writer)
	}
	if reader.size != writer.size {
		return walk.Found("FIXED_SIZE_MISMATCH", at, "%q has %d bytes in the reader and %d in the writer",
			reader, reader.size, writer.size)
	}
	if reader.defaultSymbol == nil || !reader.has(reader.defaultSymbol.Text) {
		if missing := slices.DeleteFunc(slices.Clone(writer.symbols), reader.has); len(missing) > 0 {
			return walk.Found("MISSING_ENUM_SYMBOLS", at,
				"the reader's enum %q has no default, and lacks the symbols %q",
				reader, missing)
		}
	}
	for _, f := range reader.fields {
		if !c.Spend(1 + len(f.aliases)) {
			break
		}
		found.Add(c.field(f, writer, at.Child(f.name)))
	}
	return found
}

func (c *comparison) field(f *field, writer *node, at *walk.Path) walk.Findings {
	var match *field
	for _, fieldName := range append([]string{f.name}, f.aliases...) {
		i, ok := writer.positions[fieldName]
		if ok && match != nil && match != writer.fields[i] {
			return walk.Found("AMBIGUOUS_FIELD_ALIAS", at,
				"the reader's field %q matches both %q and %q in the writer; "+
					"remove an alias", f.name, match.name, fieldName)
		}
		if ok {
			match = writer.fields[i]
		}
	}
	if match != nil {
		return c.compare(f.node, match.node, at)
	}
	if f.defaultValue == nil {
		return walk.Found("READER_FIELD_MISSING_DEFAULT_VALUE", at,
			"the reader's field %q is missing in the writer, and needs a default", f.name)
	}
	return nil
}
