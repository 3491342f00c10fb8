package avro

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	codec "github.com/twmb/avro"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// The attributes that are not custom properties.
var (
	typeAttributes  = strings.Fields("type name namespace doc aliases fields items values symbols size")
	enumAttributes  = slices.Concat(typeAttributes, []string{"default"})
	fieldAttributes = strings.Fields("name type doc default order aliases")
)

// parser builds the nodes of a schema and its references. It cannot use the schema model of the Avro codec library,
// because that model does not keep the order of properties.
type parser struct {
	lenient           bool
	documents         int
	named             map[name]*node
	all               []*node // the named types, in order of appearance
	primitives        [kindString + 1]*node
	forwardReferences bool
	tolerated         []string // the mistakes in the current document, except invalid defaults of fields
}

func (p *parser) document(text string) (*node, error) {
	tree, err := jsontree.Parse(jsontree.BlankComments(text), p.lenient)
	if err != nil {
		return nil, err
	}
	p.documents++
	p.tolerated = nil
	return p.parse(tree, "")
}

// finish runs the checks that need all definitions.
func (p *parser) finish() error {
	for _, n := range p.all {
		if n.kind == kindUndefined {
			return fmt.Errorf("unknown type %q; define it, or add a reference to the schema that defines it", n)
		}
	}
	if !p.lenient {
		for err := range invalidDefaults(p.all, p.documents) {
			return err
		}
	}
	return nil
}

// mistake returns an error that only a strict parser reports. A lenient parser records it, and returns nil.
func (p *parser) mistake(err error) error {
	if !p.lenient {
		return err
	}
	p.tolerated = append(p.tolerated, err.Error())
	return nil
}

func (p *parser) parse(v *jsontree.Value, space string) (*node, error) {
	switch {
	case v.Is(jsontree.String):
		return p.lookup(v.Text, space), nil
	case v.Is(jsontree.Array):
		return p.union(v, space)
	case !v.Is(jsontree.Object):
		return nil, fmt.Errorf("expected a type name, an object or a union, but found %s", v)
	}
	typeName := v.GetString("type")
	switch k := kindOf(typeName); {
	case typeName == "":
		return nil, fmt.Errorf(`"type" must be a type name such as "record", but found %s`, v.Get("type"))
	case typeName == "error":
		return p.define(kindRecord, v, space)
	case k == kindUndefined || k == kindUnion:
		return p.lookup(typeName, space), nil
	case k.named():
		return p.define(k, v, space)
	default:
		n := &node{kind: k, properties: properties(v, typeAttributes)}
		n.logical = logicalTypeOf(n, v)
		if !k.primitive() {
			var err error
			if n.element, err = p.parse(v.Get(n.elementKey()), space); err != nil {
				return nil, fmt.Errorf("%q of the %s: %w", n.elementKey(), k, err)
			}
		}
		return n, nil
	}
}

func (p *parser) lookup(text, space string) *node {
	if k := kindOf(text); k.primitive() {
		if p.primitives[k] == nil {
			p.primitives[k] = &node{kind: k}
		}
		return p.primitives[k]
	}
	if n := p.named[qualify(text, space)]; n != nil {
		return n
	}
	// Java also finds a type without a namespace, but only after the end of its definition.
	if n := p.named[qualify(text, "")]; n != nil && (n.complete || p.lenient && n.kind != kindUndefined) {
		return n
	}
	p.forwardReferences = true
	return p.declare(qualify(text, space))
}

func (p *parser) declare(full name) *node {
	n := &node{kind: kindUndefined, name: full}
	p.named[full], p.all = n, append(p.all, n)
	return n
}

func (p *parser) union(v *jsontree.Value, space string) (*node, error) {
	union, seen := &node{kind: kindUnion}, map[string]bool{}
	for _, child := range v.Children {
		branch, err := p.parse(child, space)
		switch {
		case err != nil:
			return nil, err
		case branch.kind == kindUnion:
			return nil, errors.New("a union cannot directly contain another union")
		case seen[branch.String()]:
			return nil, fmt.Errorf("the union contains %q twice", branch)
		}
		seen[branch.String()], union.branches = true, append(union.branches, branch)
	}
	return union, nil
}

func (p *parser) define(k kind, v *jsontree.Value, space string) (*node, error) {
	if namespace := v.Get("namespace"); namespace.Is(jsontree.String) {
		space = namespace.Text
	}
	full := qualify(v.GetString("name"), space)
	switch {
	case full.short == "":
		return nil, fmt.Errorf(`the %s has no "name"`, k)
	case len(full.space)+len(full.short) > walk.MaxName:
		return nil, walk.ErrName
	case kindOf(full.String()).primitive():
		return nil, fmt.Errorf("the %s cannot have the name of the primitive type %q", k, full)
	}
	n := p.named[full]
	if n != nil && n.document == p.documents {
		return nil, fmt.Errorf("the type %q is defined twice; refer to it by name after the first definition", full)
	}
	if n == nil || n.kind != kindUndefined { // clients may both reference a type and include it
		n = p.declare(full)
	}
	n.kind, n.document, n.doc, n.properties = k, p.documents, stringMember(v, "doc"), properties(v, typeAttributes)
	if err := p.fill(n, v); err != nil {
		return nil, fmt.Errorf("%s %q: %w", k, full, err)
	}
	n.complete = true
	return n, nil
}

func (p *parser) fill(n *node, v *jsontree.Value) error {
	aliases, err := stringList(v, "aliases")
	if err = cmp.Or(err, p.checkNames(strings.Split(n.name.String(), ".")...)); err != nil {
		return err
	}
	for _, alias := range aliases {
		n.aliases = append(n.aliases, qualify(alias, n.name.space))
	}
	n.aliases = distinct(n.aliases)
	switch n.kind {
	case kindRecord:
		return p.record(n, v)
	case kindEnum:
		return p.enum(n, v)
	}
	size, ok := integer(v.Get("size"), 32)
	if !ok || size < 0 {
		return fmt.Errorf(`"size" must be a number of bytes, but found %s`, v.Get("size"))
	}
	n.size = int(size)
	n.logical = logicalTypeOf(n, v)
	return nil
}

func (p *parser) enum(n *node, v *jsontree.Value) (err error) {
	if v.Get("symbols") == nil {
		return errors.New(`"symbols" is missing`)
	}
	if n.symbols, err = stringList(v, "symbols"); err != nil {
		return err
	}
	n.positions = make(map[string]int, len(n.symbols))
	for i, symbol := range n.symbols {
		if n.positions[symbol] = i; len(n.positions) <= i {
			return fmt.Errorf("the symbol %.100q appears twice", symbol)
		}
	}
	n.properties, n.defaultSymbol = properties(v, enumAttributes), stringMember(v, "default")
	if n.defaultSymbol != nil && !n.has(n.defaultSymbol.Text) {
		if err := p.mistake(fmt.Errorf("the default %s is not one of the symbols", n.defaultSymbol)); err != nil {
			return err
		}
	}
	return p.checkNames(n.symbols...)
}

func (n *node) has(fieldOrSymbol string) bool {
	_, ok := n.positions[fieldOrSymbol]
	return ok
}

func (p *parser) record(n *node, v *jsontree.Value) error {
	fields := v.Get("fields")
	if !fields.Is(jsontree.Array) {
		return fmt.Errorf(`"fields" must be an array, but found %s`, fields)
	}
	n.isError, n.positions = v.GetString("type") == "error", make(map[string]int, len(fields.Children))
	for i, child := range fields.Children {
		fieldName := child.GetString("name")
		if fieldName == "" {
			return fmt.Errorf(`field %d has no "name"`, i+1)
		}
		if n.has(fieldName) {
			return fmt.Errorf("the field %.100q appears twice", fieldName)
		}
		f, err := p.field(child, n.name.space)
		if err != nil {
			return fmt.Errorf("field %.100q: %w", fieldName, err)
		}
		n.positions[fieldName], n.fields = i, append(n.fields, f)
	}
	return nil
}

func (p *parser) field(v *jsontree.Value, space string) (*field, error) {
	f := &field{
		name: v.GetString("name"), doc: stringMember(v, "doc"), properties: properties(v, fieldAttributes),
		order: cmp.Or(strings.ToLower(v.GetString("order")), "ascending"),
	}
	if f.order != "ascending" && f.order != "descending" && f.order != "ignore" {
		err := p.mistake(fmt.Errorf(`"order" must be ascending, descending or ignore, but found %s`, v.Get("order")))
		if err != nil {
			return nil, err
		}
	}
	aliases, err := stringList(v, "aliases")
	if err != nil {
		return nil, err
	}
	if f.node, err = p.parse(v.Get("type"), space); err != nil {
		return nil, err
	}
	f.aliases, f.defaultValue = distinct(aliases), unquoteFloat(f.node, v.Get("default"))
	return f, p.checkNames(f.name)
}

func (p *parser) checkNames(names ...string) error {
	for _, text := range names {
		if codec.JavaNaming(text) == nil {
			continue
		}
		err := fmt.Errorf("invalid name %.100q; use letters, digits and _, and do not start with a digit", text)
		if p.mistake(err) != nil {
			return err
		}
	}
	return nil
}

func properties(v *jsontree.Value, attributes []string) (custom []*jsontree.Value) {
	for _, member := range v.Children {
		if !slices.Contains(attributes, member.Key) {
			custom = append(custom, member)
		}
	}
	return custom
}

func stringMember(v *jsontree.Value, key string) *jsontree.Value {
	if member := v.Get(key); member.Is(jsontree.String) {
		return member
	}
	return nil
}

func stringList(v *jsontree.Value, key string) (list []string, err error) {
	member := v.Get(key)
	if member == nil {
		return nil, nil
	}
	for _, element := range member.Children {
		if element.Is(jsontree.String) {
			list = append(list, element.Text)
		}
	}
	if !member.Is(jsontree.Array) || len(list) < len(member.Children) {
		return nil, fmt.Errorf("%q must be an array of strings", key)
	}
	return list, nil
}

func integer(v *jsontree.Value, bits int) (int64, bool) {
	if !v.Is(jsontree.Number) || len(v.Text) > 20 {
		return 0, false
	}
	number, err := strconv.ParseInt(v.Text, 10, bits)
	return number, err == nil
}

func distinct[T comparable](values []T) (kept []T) {
	seen := map[T]bool{}
	for _, value := range values {
		if !seen[value] {
			seen[value], kept = true, append(kept, value)
		}
	}
	return kept
}
