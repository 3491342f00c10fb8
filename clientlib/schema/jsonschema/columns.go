package jsonschema

import (
	"cmp"
	"fmt"
	"maps"
	"math/bits"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// columnForm is the way in which a column stores JSON values.
type columnForm uint8

const (
	formText   columnForm = iota // any value, as JSON text
	formSingle                   // the values of one JSON type
	formUnion                    // a struct with a field for each branch
)

const typeNumber = typeInteger | typeFraction

// column is one use of a subschema in an Iceberg table.
type column struct {
	form      columnForm
	types     typeSet
	target    columns.Type
	parts     []*column       // the properties, the branches or the element
	positions map[string]int  // of the properties
	branch    *node           // the entry of oneOf or anyOf that this column stands for
	decimal   *columns.Digits // set for a decimal of Kafka Connect
}

// Converter implements [values.Convertible].
func (s *parsed) Converter([]int) (values.Converter, error) {
	c, err := s.compiled()
	if err != nil {
		return values.Converter{}, err
	}
	p := columnPlanner{compiled: c, document: s.tree}
	root := p.plan([]*node{c.root}, allTypes, 0)
	return values.Converter{Type: root.target, Convert: func(payload []byte, a *values.Arena) (values.Value, error) {
		return (&rowDecoder{arena: a, estimate: estimate{compiled: c}}).run(root, payload)
	}}, cmp.Or(p.Err, p.work.Err)
}

type columnPlanner struct {
	values.TypeBudget
	work      walk.Budget
	compiled  *compiled
	document  *jsontree.Value
	enclosing [][]*node
}

// flatten returns the subschemas together with those that $ref and allOf apply to the same value.
func (p *columnPlanner) flatten(pending []*node) (all []*node) {
	seen := map[*node]bool{nil: true}
	for pending = slices.Clone(pending); len(pending) > 0 && p.work.Spend(1); pending = pending[1:] {
		if n := pending[0]; !seen[n] {
			seen[n], all = true, append(all, n)
			pending = append(append(pending, references(n)...), n.AllOf...)
		}
	}
	return all
}

// plan returns the column for the values of some types that satisfy all the subschemas.
func (p *columnPlanner) plan(nodes []*node, types typeSet, level int) *column {
	all := p.flatten(nodes)
	var branches, containers []*node
	for _, n := range all {
		types &= declaredTypes(n)
		if len(branches) == 0 {
			branches = slices.Concat(n.OneOf, n.AnyOf)
		}
		if hasProperties(n) || elementOf(n) != nil || len(mapValuesOf(n))+len(n.OneOf)+len(n.AnyOf) > 0 {
			containers = append(containers, n)
		}
	}
	recursive := slices.ContainsFunc(p.enclosing, func(outer []*node) bool { return slices.Equal(outer, containers) })
	if !p.Visit(level) || !p.work.Visit(len(p.enclosing)) || recursive {
		return textColumn(types)
	}
	p.enclosing = append(p.enclosing, containers)
	defer func() { p.enclosing = p.enclosing[:len(p.enclosing)-1] }()
	if types == allTypes && slices.ContainsFunc(all, hasProperties) {
		types = typeObject
	}
	c := p.planTypes(all, types, level)
	if c.form != formText || len(branches) == 0 {
		return c
	}
	return p.planBranches(branches, types, level)
}

func textColumn(types typeSet) *column {
	return &column{form: formText, types: types, target: columns.Of(columns.String)}
}

func declaredTypes(n *node) (types typeSet) {
	switch {
	case n.Bool != nil && !*n.Bool:
	case n.Types != nil:
		for _, name := range n.Types.ToStrings() {
			types |= 1 << slices.Index(typeNames, name)
		}
	case n.Const != nil:
		types = typeOf(*n.Const)
	case n.Enum != nil:
		for _, value := range n.Enum.Values {
			types |= typeOf(value)
		}
	default:
		return allTypes
	}
	if types&typeFraction != 0 {
		types |= typeInteger
	}
	return types
}

func hasProperties(n *node) bool { return len(n.Properties) > 0 }

// elementOf returns the subschema of all elements of an array, or nil.
func elementOf(n *node) *node {
	if prefix, rest := itemsOf(n); len(prefix) == 0 {
		return rest
	}
	return nil
}

// mapValuesOf returns the subschema of all members of an object, if there is one.
func mapValuesOf(n *node) []*node {
	switch additional := asNode(n.AdditionalProperties); {
	case additional == nothing && len(n.PatternProperties) == 1:
		return slices.Collect(maps.Values(n.PatternProperties))
	case additional != nil && additional != nothing && len(n.PatternProperties) == 0:
		return []*node{additional}
	}
	return nil
}

func (p *columnPlanner) planTypes(all []*node, types typeSet, level int) *column {
	if types == allTypes {
		return textColumn(types)
	}
	var present []typeSet
	for _, t := range []typeSet{typeBoolean, typeNumber, typeString, typeArray, typeObject} {
		if types&t != 0 {
			present = append(present, types&t)
		}
	}
	if len(present) > 1 {
		level++
	}
	var parts []*column
	for _, t := range present {
		parts = append(parts, p.planSingle(all, t, level))
	}
	return p.union(parts)
}

func (p *columnPlanner) planBranches(branches []*node, types typeSet, level int) *column {
	branches = slices.DeleteFunc(branches, func(branch *node) bool {
		return slices.ContainsFunc(p.flatten([]*node{branch}), func(n *node) bool {
			return declaredTypes(n)&types&^typeNull == 0
		})
	})
	if len(branches) > 1 {
		level++
	}
	var parts []*column
	for _, branch := range branches {
		part := p.plan([]*node{branch}, types, level)
		part.branch = branch
		same := slices.IndexFunc(parts, func(c *column) bool {
			return !c.target.Kind.Nested() && c.target.Kind == part.target.Kind && c.types == part.types
		})
		if same < 0 {
			parts = append(parts, part)
		} else { // such as an enumeration of constants
			parts[same].branch = nil
		}
	}
	return p.union(parts)
}

func (p *columnPlanner) union(parts []*column) *column {
	switch len(parts) {
	case 0:
		return textColumn(typeNull)
	case 1:
		return parts[0]
	}
	c, uses := &column{form: formUnion, target: columns.StructOf(), parts: parts}, map[string]int{}
	for _, part := range parts {
		name := part.branchName()
		uses[name]++
		if uses[name] > 1 {
			name += "_" + strconv.Itoa(uses[name]-1)
		}
		c.types, c.target.Fields = c.types|part.types, append(c.target.Fields, p.Field(name, part.target))
	}
	return c
}

func (c *column) branchName() string {
	var name string
	if b := c.branch; b != nil && b.Ref != nil {
		_, pointer, _ := strings.Cut(b.Ref.Location, "#")
		_, token := path.Split(pointer)
		name = cmp.Or(b.Title, b.Ref.Title, unescapeToken(token))
	} else if b != nil {
		name = b.Title
	}
	return cmp.Or(name, typeNames[bits.Len8(uint8(c.types|typeNull))-1])
}

func unescapeToken(token string) string {
	token, _ = url.PathUnescape(token)
	return strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~")
}

func (p *columnPlanner) planSingle(all []*node, t typeSet, level int) *column {
	c := &column{form: formSingle, types: t}
	var elements, members []*node
	var format, title string
	var decimal *columns.Digits
	for _, n := range all {
		elements, members = append(elements, elementOf(n)), append(members, mapValuesOf(n)...)
		format, title = cmp.Or(format, p.compiled.formats[n]), cmp.Or(title, n.Title)
		decimal = cmp.Or(decimal, p.compiled.decimals[n])
	}
	switch {
	case t == typeBoolean:
		c.target.Kind = columns.Boolean
	case t == typeInteger:
		c.target.Kind = columns.Long
	case t == typeNumber && decimal != nil:
		c.target, c.decimal = columns.NumberText(decimal.Precision, decimal.Scale), decimal
	case t == typeNumber:
		c.target.Kind = columns.Double
	case t == typeString:
		kinds := map[string]columns.Kind{"date-time": columns.TimestampTZ, "date": columns.Date, "time": columns.Time}
		c.target.Kind = cmp.Or(kinds[format], columns.String)
	case t == typeArray && cmp.Or(elements...) != nil:
		c.parts = []*column{p.plan(elements, allTypes, level+1)}
		c.target = columns.ListOf(c.parts[0].target)
	case t == typeObject && slices.ContainsFunc(all, hasProperties):
		p.planProperties(c, all, level)
	case t == typeObject && len(members) > 0:
		c.parts = []*column{p.plan(members, allTypes, level+1)}
		c.target = columns.MapOf(columns.Of(columns.String), c.parts[0].target)
	default:
		return textColumn(t)
	}
	c.target = c.target.Named(title) // where Kafka Connect's converter stores the name of a type
	return c
}

// connectDecimal is the title of Kafka Connect's decimals. Its converter declares them as numbers, but by default
// writes the unscaled value as a base64 string.
const connectDecimal = "org.apache.kafka.connect.data.Decimal"

// connectDigits returns nil if the schema of a decimal lacks its scale.
func connectDigits(keywords map[string]any) *columns.Digits {
	parameters, _ := keywords["connect.parameters"].(map[string]any)
	scale, err := strconv.ParseInt(fmt.Sprint(parameters["scale"]), 10, 32)
	if err != nil {
		return nil
	}
	precision, _ := strconv.Atoi(fmt.Sprint(parameters["connect.decimal.precision"]))
	return &columns.Digits{Precision: cmp.Or(precision, columns.VariablePrecision), Scale: int(scale)}
}

func (p *columnPlanner) planProperties(c *column, all []*node, level int) {
	c.target, c.positions = columns.StructOf(), map[string]int{}
	var names []string
	schemas := map[string][]*node{}
	for _, n := range all {
		for _, name := range p.propertyNames(n) {
			if schemas[name] == nil {
				names = append(names, name)
			}
			schemas[name] = append(schemas[name], n.Properties[name])
		}
	}
	for i, name := range names {
		c.positions[name], c.parts = i, append(c.parts, p.plan(schemas[name], allTypes, level+1))
		c.target.Fields = append(c.target.Fields, p.Field(name, c.parts[i].target))
	}
}

// propertyNames returns the names in the order of the schema's text, or sorted for a referenced schema.
func (p *columnPlanner) propertyNames(n *node) []string {
	names, order := slices.Sorted(maps.Keys(n.Properties)), map[string]int{}
	if _, pointer, ok := strings.Cut(n.Location, rootName+"#"); ok && len(names) > 1 {
		at := p.document
		for _, token := range strings.Split(pointer+"/properties", "/")[1:] {
			if i, _ := strconv.Atoi(token); at.Is(jsontree.Array) && i < len(at.Children) {
				at = at.Children[i]
			} else {
				at = cmp.Or(at.Get(unescapeToken(token)), &jsontree.Value{})
			}
		}
		for i, member := range at.Children {
			order[member.Key] = i
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return order[a] - order[b] })
	return names
}
