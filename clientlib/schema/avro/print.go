package avro

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
)

// printer writes a schema byte for byte as Java's Schema.toString does, because GUIDs are hashes of that text.
type printer struct {
	json     jsontree.Printer
	document int
	resolve  bool // print the definitions of referenced types too
	printed  map[*node]bool
	out      []byte
}

func (s *parsed) print(normalize, resolve bool) string {
	p := printer{
		json: jsontree.Printer{SortKeys: normalize, Number: javaNumber}, document: s.document,
		resolve: resolve, printed: map[*node]bool{},
	}
	p.node(s.root, "")
	return string(p.out)
}

func (p *printer) raw(text string)    { p.out = append(p.out, text...) }
func (p *printer) quoted(text string) { p.out = jsontree.AppendString(p.out, text) }
func (p *printer) key(key string)     { p.out = jsontree.AppendKey(p.out, key) }

func (p *printer) attribute(key, text string) {
	p.key(key)
	p.quoted(text)
}

func (p *printer) optional(member *jsontree.Value) {
	if member != nil {
		p.key(member.Key)
		p.out = p.json.Append(p.out, member)
	}
}

func printList[T any](p *printer, elements []T, print func(T)) {
	p.raw("[")
	for _, element := range elements {
		p.out = jsontree.AppendComma(p.out)
		print(element)
	}
	p.raw("]")
}

func (p *printer) aliases(aliases []string) {
	if p.json.SortKeys {
		aliases = slices.Sorted(slices.Values(aliases))
	}
	if len(aliases) > 0 {
		p.key("aliases")
		printList(p, aliases, p.quoted)
	}
}

func (p *printer) node(n *node, space string) {
	switch {
	case n.kind == kindUnion:
		printList(p, n.branches, func(branch *node) { p.node(branch, space) })
	case n.kind.primitive() && len(n.properties) == 0:
		p.quoted(n.kind.String())
	case n.kind.named() && (p.printed[n] || n.document != p.document && !p.resolve):
		p.quoted(n.name.within(space))
	case n.kind.named():
		p.definition(n, space)
	default:
		p.raw("{")
		p.attribute("type", n.kind.String())
		if n.element != nil {
			p.key(n.elementKey())
			p.node(n.element, space)
		}
		p.out = append(p.json.AppendMembers(p.out, n.properties), '}')
	}
}

func (p *printer) definition(n *node, space string) {
	p.printed[n] = true
	p.raw("{")
	if n.isError {
		p.attribute("type", "error")
	} else {
		p.attribute("type", n.kind.String())
	}
	p.attribute("name", n.name.short)
	if n.name.space != space {
		p.attribute("namespace", n.name.space)
	}
	p.optional(n.doc)
	switch n.kind {
	case kindRecord:
		p.key("fields")
		printList(p, n.fields, func(f *field) { p.field(f, n.name.space) })
	case kindEnum:
		p.key("symbols")
		printList(p, n.symbols, p.quoted)
		p.optional(n.defaultSymbol)
	default:
		p.key("size")
		p.raw(strconv.Itoa(n.size))
	}
	p.out = p.json.AppendMembers(p.out, n.properties)
	var aliases []string
	for _, alias := range n.aliases {
		aliases = append(aliases, alias.within(n.name.space))
	}
	p.aliases(distinct(aliases))
	p.raw("}")
}

func (p *printer) field(f *field, space string) {
	p.raw("{")
	p.attribute("name", f.name)
	p.key("type")
	p.node(f.node, space)
	p.optional(f.doc)
	p.optional(f.defaultValue)
	if f.order != "ascending" {
		p.attribute("order", f.order)
	}
	p.aliases(f.aliases)
	p.out = append(p.json.AppendMembers(p.out, f.properties), '}')
}

// javaNumber prints a number that is not an integer as Java's Double.toString does.
func javaNumber(literal string) string {
	if literal == "-0" {
		return "0"
	}
	if !strings.ContainsAny(literal, ".eE") {
		return literal
	}
	f, _ := strconv.ParseFloat(literal, 64) // out of range is infinite
	if math.IsInf(f, 0) {
		return string(appendFloat(nil, f, 64))
	}
	digits, exponent := strconv.FormatFloat(f, 'f', -1, 64), ""
	if size := math.Abs(f); size != 0 && (size < 1e-3 || size >= 1e7) {
		digits, exponent, _ = strings.Cut(strconv.FormatFloat(f, 'e', -1, 64), "e")
		power, _ := strconv.Atoi(exponent)
		exponent = "E" + strconv.Itoa(power)
	}
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	return digits + exponent
}
