package manifest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"odradek/core/config"
	"odradek/internal/admin/apply/plan"
)

// reader converts the YAML nodes of one file. After an error its methods return zero values, so
// that one run reports all errors.
type reader struct {
	*Manifest
	file, dir string
}

func (r *reader) position(n *yaml.Node) Position { return Position{r.file, n.Line} }

func (r *reader) fail(n *yaml.Node, format string, args ...any) {
	if len(r.errs) < maxErrors {
		r.errs = append(r.errs, fmt.Errorf("%s: %s", r.position(n), fmt.Sprintf(format, args...)))
	}
}

func (r *reader) warn(n *yaml.Node, format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf("%s: %s", r.position(n), fmt.Sprintf(format, args...)))
}

// declare records the position of a resource, which must not have one yet.
func (r *reader) declare(n *yaml.Node, id plan.ID) {
	if first, exists := r.Positions[id]; exists && id.Name != "" {
		r.fail(n, "%s is already defined at %s; remove one of the definitions", id, first)
		return
	}
	r.Positions[id] = r.position(n)
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// object is a mapping with its merge keys resolved.
type object struct {
	*reader
	node        *yaml.Node
	description string // names the mapping in error messages
	keys        []*yaml.Node
	values      map[string]*yaml.Node
	invalid     bool // suppresses further errors about missing fields
}

// object reads a mapping. A null is an empty mapping.
func (r *reader) object(n *yaml.Node, what string) *object {
	o := &object{reader: r, node: resolve(n), description: what, values: map[string]*yaml.Node{}}
	if !isNull(o.node) {
		o.merge(o.node)
	}
	return o
}

// merge adds the fields of a mapping that the object does not have yet.
func (o *object) merge(n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		o.fail(n, "%s must be a mapping of field names to values", o.description)
		o.invalid = true
		return
	}
	var merged []*yaml.Node
	lines := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := resolve(pair[0]), resolve(pair[1])
		switch {
		case key.Kind != yaml.ScalarNode:
			o.fail(key, "a field name in %s is not text; render templates before you apply them", o.description)
		case key.ShortTag() == "!!merge" && value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		case key.ShortTag() == "!!merge":
			merged = append(merged, value)
		case lines[key.Value] > 0:
			o.fail(key, "field %.100q is already set at line %d; separate documents with a line of ---", key.Value,
				lines[key.Value])
		case o.values[key.Value] == nil:
			o.keys, o.values[key.Value] = append(o.keys, key), value
		}
		lines[key.Value] = key.Line
	}
	for _, source := range merged {
		o.merge(resolve(source))
	}
}

// allowOnly reports an error for each field that is not in the given list.
func (o *object) allowOnly(fields ...string) *object {
	for _, key := range o.keys {
		if slices.Contains(fields, key.Value) || o.limitReached() {
			continue
		}
		o.fail(key, "unknown field %.100q in %s; %s", key.Value, o.description, suggest(key.Value, fields))
		o.invalid = true
	}
	return o
}

// suggest returns a hint that names the closest valid word, or lists all valid words.
func suggest(given string, valid []string) string {
	if near := config.Near(given[:min(len(given), 100)], valid); near != "" {
		return "did you mean " + near + "?"
	}
	return "expected one of " + strings.Join(valid, ", ")
}

// has reports whether a field is set and not null.
func (o *object) has(field string) bool { return o.values[field] != nil && !isNull(o.values[field]) }

// require rejects an object that lacks one of the fields.
func (o *object) require(fields ...string) *object {
	for _, field := range fields {
		if !o.has(field) && !o.invalid {
			o.fail(o.node, "field %q is missing in %s", field, o.description)
		}
	}
	return o
}

// child returns the mapping in a field, or an empty one.
func (o *object) child(field string) *object {
	if !o.has(field) {
		return &object{reader: o.reader, node: o.node, description: field, invalid: true}
	}
	return o.object(o.values[field], field)
}

// list returns the items in a field. A single value is a list of one item.
func (o *object) list(field string) (items []*yaml.Node) {
	switch {
	case !o.has(field):
		return nil
	case o.values[field].Kind != yaml.SequenceNode:
		return []*yaml.Node{o.values[field]}
	}
	for _, item := range o.values[field].Content {
		items = append(items, resolve(item))
	}
	return items
}

// text returns the text of a field, or "" if the field is absent. An empty field is an error,
// because it usually results from an unset template variable and would change the meaning.
func (o *object) text(field string) string {
	n := o.values[field]
	if n == nil {
		return ""
	}
	text, ok := o.scalar(n, field)
	if ok && text == "" {
		o.fail(n, "%s is empty; set a value or remove the field", field)
	}
	return text
}

// scalar returns a value as it is written, so that YAML's types cannot change a name such as 007.
func (r *reader) scalar(n *yaml.Node, what string) (string, bool) {
	switch {
	case n.Kind != yaml.ScalarNode:
		r.fail(n, "%s must be a single value, not a list or a mapping", what)
	case isNull(n):
		r.fail(n, "%s has no value; set a value or remove the field", what)
	case !slices.Contains([]string{"!!str", "!!int", "!!float", "!!bool", "!!timestamp", "!!merge"}, n.ShortTag()):
		r.fail(n, "%s has a YAML tag, which is not supported; quote a value that starts with !", what)
	case len(n.Value) > maxTextBytes:
		r.fail(n, "%s is longer than the limit of %d bytes", what, maxTextBytes)
	default:
		return n.Value, true
	}
	return "", false
}

// positive returns the whole number in a field, or 0 if the field is absent.
func (o *object) positive(field string, bits int) int64 {
	text := o.text(field)
	if text == "" {
		return 0
	}
	n, err := strconv.ParseInt(wholeNumber(text), 10, bits)
	if err != nil || n < 1 {
		o.fail(o.values[field], "invalid %s %.100q: expected a whole number from 1 to %d; omit the field for the "+
			"broker's default", field, text, int64(1)<<(bits-1)-1)
	}
	return n
}

var withoutSeparators = strings.NewReplacer("_", "", "-", "")

// choice returns the index of a value in names, whose empty entries are not valid. It ignores case
// and separators, so that DESCRIBE_CONFIGS, describe-configs and DescribeConfigs are equal.
func (r *reader) choice(n *yaml.Node, what string, names []string) int8 {
	text, ok := r.scalar(n, what)
	var valid []string
	for i, name := range names {
		if name == "" {
			continue
		}
		if strings.EqualFold(withoutSeparators.Replace(name), withoutSeparators.Replace(text)) {
			return int8(i)
		}
		valid = append(valid, name)
	}
	if ok {
		r.fail(n, "invalid %s %.100q; %s", what, text, suggest(text, valid))
	}
	return 0
}

// option is like choice, but returns the value absent if the field is not set.
func (o *object) option(field string, names []string, absent int8) int8 {
	if o.values[field] == nil {
		return absent
	}
	return o.choice(o.values[field], field, names)
}
