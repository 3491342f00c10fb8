package jsonschema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/jsontree"
)

// The library's compiler takes quadratic time in the number of subschemas, and more for each $id and for each $ref to
// a location that the draft does not define. It also stores the full path of every subschema.
const (
	maxSubschemas  = 10_000
	maxValues      = 60_000 // outside enums; each can cause an error that the library keeps
	resourceWeight = 20
	maxPathBytes   = 16 << 20
	storedFactor   = 10 // the limits are this many times higher for stored schemas
)

var (
	errTooComplex = fmt.Errorf("%w: the schema and its references are too complex to compile; "+
		"use fewer than 10,000 subschemas, and fewer $id and $ref keywords", schema.ErrLimit)
	errNumber = fmt.Errorf("%w: a number has more than 400 digits or an exponent beyond 400", schema.ErrLimit)
)

// loader provides the schema and its imports to the validation library. It never reads a URL or a file.
type loader struct {
	source  schema.Source
	root    *jsontree.Value
	rootURL string
	urls    map[string]string // by import name
	texts   map[string]string // by URL
	ids     map[string]string // the text of the imports by $id; built on demand
	anchors []string          // the locations of dynamic and recursive anchors
	sources map[string]subschema
	// hasDraft is set while the loader scans a document that has a known $schema.
	hasDraft bool

	subschemas, values, pathBytes int
	resources                     map[string]bool
}

// subschema is the source of a node.
type subschema struct {
	keywords map[string]any
	hasDraft bool
}

func newLoader(root *jsontree.Value, source schema.Source) *loader {
	l := &loader{source: source, root: root, rootURL: strictBase + rootName, sources: map[string]subschema{},
		urls: map[string]string{}, texts: map[string]string{}, resources: map[string]bool{}}
	if source.Lenient {
		l.rootURL = lenientBase + rootName
	}
	for i, imported := range source.Imports {
		if name, _, _ := strings.Cut(imported.Name, "#"); name != "" {
			l.urls[name] = lenientBase + "(reference-" + strconv.Itoa(i+1) + ")"
			l.texts[l.urls[name]] = imported.Text
		}
	}
	return l
}

// Load returns the document for a URL.
func (l *loader) Load(address string) (document any, err error) {
	tree := l.root
	if address != l.rootURL {
		text := l.find(address)
		if text == "" {
			return nil, fmt.Errorf("cannot resolve %q; the registry does not open URLs or files, so register that "+
				"schema and add a reference with this name", withoutBase(address))
		}
		if tree, err = jsontree.Parse([]byte(text), true); err != nil {
			return nil, fmt.Errorf("referenced schema: %w", err)
		}
	}
	if document, err = toNative(tree); err != nil {
		return nil, err
	}
	l.hasDraft = knownDraft(tree.GetString("$schema"))
	if object, ok := document.(map[string]any); ok && !l.hasDraft {
		delete(object, "$schema")
	}
	if !l.scan(document, address+"#") {
		return nil, errTooComplex
	}
	return document, nil
}

func knownDraft(address string) bool {
	_, draft, _ := strings.Cut(strings.TrimSuffix(address, "#"), "://json-schema.org/")
	return slices.Contains([]string{"draft-04/schema", "draft-06/schema", "draft-07/schema", "draft/2019-09/schema",
		"draft/2020-12/schema"}, draft)
}

// find returns the text of an import, or "". A $ref that is not exactly an import's name can still resolve to that
// name, or to the import's $id.
func (l *loader) find(address string) string {
	if text := cmp.Or(l.texts[address], l.texts[l.urls[address]]); text != "" {
		return text
	}
	if l.ids == nil {
		l.ids = map[string]string{}
		for _, imported := range l.source.Imports {
			if tree, err := jsontree.Parse([]byte(imported.Text), true); err == nil {
				l.ids[strings.TrimSuffix(cmp.Or(tree.GetString("$id"), tree.GetString("id")), "#")] = imported.Text
			}
		}
	}
	var longest schema.Import
	for _, imported := range l.source.Imports {
		if len(imported.Name) > len(longest.Name) && strings.HasSuffix(address, path.Clean("/"+imported.Name)) {
			longest = imported
		}
	}
	text := cmp.Or(l.ids[address], longest.Text)
	l.pathBytes += len(text) // many URLs can resolve to one import
	return text
}

// scan points each $ref that names an import to that import, and reports whether the document is within the limits.
func (l *loader) scan(value any, location string) bool {
	factor := 1
	if l.source.Lenient {
		factor = storedFactor
	}
	steps := int64(l.subschemas) * int64(l.subschemas+resourceWeight*len(l.resources)) / int64(factor)
	l.values, l.pathBytes = l.values+1, l.pathBytes+len(location)
	if l.values > maxValues*factor || l.pathBytes > maxPathBytes*factor || steps > maxSubschemas*maxSubschemas {
		return false
	}
	switch value := value.(type) {
	case bool:
		l.subschemas++
	case []any:
		if strings.HasSuffix(location, "/enum") {
			l.values -= len(value)
		}
		for i, element := range value {
			if !l.scan(element, location+"/"+strconv.Itoa(i)) {
				return false
			}
		}
	case map[string]any:
		l.subschemas++
		l.sources[location] = subschema{value, l.hasDraft}
		l.scanKeywords(value, location)
		for key, member := range value {
			token := url.PathEscape(strings.ReplaceAll(strings.ReplaceAll(key, "~", "~0"), "/", "~1"))
			if !l.scan(member, location+"/"+token) {
				return false
			}
		}
	}
	return true
}

func (l *loader) scanKeywords(object map[string]any, location string) {
	if object["$dynamicAnchor"] != nil || object["$recursiveAnchor"] != nil {
		l.anchors, l.resources[location] = append(l.anchors, location), true
	}
	for _, key := range []string{"$id", "id", "$dynamicRef", "$recursiveRef"} {
		if id, ok := object[key].(string); ok && (!strings.HasPrefix(id, "#") || strings.HasSuffix(key, "Ref")) {
			l.resources[location] = true
		}
	}
	if ref, ok := object["$ref"].(string); ok {
		name, fragment, _ := strings.Cut(ref, "#")
		if address, imported := l.urls[name]; imported {
			object["$ref"] = address + "#" + fragment
		}
		if path.Dir(fragment) != "/definitions" {
			l.resources[ref] = true
		}
	}
}

// toNative converts a value to the types that encoding/json uses.
func toNative(v *jsontree.Value) (_ any, err error) {
	switch v.Kind {
	case jsontree.Bool:
		return v.Text == "true", nil
	case jsontree.String:
		return v.Text, nil
	case jsontree.Number: // the library expands exponents to exact fractions
		digits, exponent, _ := strings.Cut(strings.ToLower(v.Text), "e")
		if power, _ := strconv.Atoi(cmp.Or(exponent, "0")); len(digits) > 400 || power > 400 || power < -400 {
			return nil, errNumber
		}
		return json.Number(v.Text), nil
	case jsontree.Array:
		elements := make([]any, len(v.Children))
		for i := 0; i < len(elements) && err == nil; i++ {
			elements[i], err = toNative(v.Children[i])
		}
		return elements, err
	case jsontree.Object:
		members := make(map[string]any, len(v.Children))
		for i := 0; i < len(v.Children) && err == nil; i++ {
			members[v.Children[i].Key], err = toNative(v.Children[i])
		}
		return members, err
	}
	return nil, nil
}
