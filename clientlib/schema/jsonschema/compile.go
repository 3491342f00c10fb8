package jsonschema

import (
	"errors"
	"maps"
	"slices"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
	"odradek/internal/base/iceberg/columns"
)

// node is a compiled schema or subschema. The nil node accepts every value.
type node = lib.Schema

// The library identifies documents by URL, but loads them only through loader.Load. It does not check documents under
// json-schema.org against their metaschema, so lenient parsing uses a base URL there.
const (
	strictBase  = "https://registry.invalid/"
	lenientBase = "https://json-schema.org/registry.invalid/"
	rootName    = "(schema)"
)

type compiled struct {
	root *node
	// negated is {"not": root}. Below a "not", the library stops at the first error and collects no details.
	negated *node
	// dynamic holds the possible targets of $dynamicRef by anchor, and those of $recursiveRef under "".
	dynamic map[string][]*node
	// invalid is an error that fails every validation. An error in undecided fails only the validations that reach its
	// node.
	invalid   error
	undecided map[*node]error
	// formats holds the format keywords, which the nodes lack so that they are not validated.
	formats map[*node]string
	// decimals holds the digits of the numbers that Kafka Connect's converter has declared as decimals.
	decimals map[*node]*columns.Digits
}

func compile(tree *jsontree.Value, source schema.Source) (_ *compiled, err error) {
	defer walk.Recover(&err)
	l := newLoader(tree, source)
	patterns := patternCompiler{lenient: source.Lenient, known: map[string]pattern{}}
	compiler := lib.NewCompiler()
	compiler.DefaultDraft(lib.Draft7)
	compiler.UseLoader(l)
	compiler.UseRegexpEngine(patterns.compile)
	const negation = lenientBase + "(negation)"
	if err := compiler.AddResource(negation, map[string]any{"not": map[string]any{"$ref": l.rootURL}}); err != nil {
		return nil, err
	}
	negated, err := compiler.Compile(negation)
	if patterns.Err != nil {
		return nil, errPatterns
	}
	if err != nil {
		return nil, explainCompileError(err)
	}
	c := &compiled{root: negated.Not.Ref, negated: negated, dynamic: map[string][]*node{}, undecided: map[*node]error{}}
	roots := []*node{c.root}
	for _, location := range l.anchors {
		if anchored, err := compiler.Compile(location); err == nil { // otherwise, it is not a subschema
			roots = append(roots, anchored)
		}
	}
	nodes := reachable(roots)
	c.formats, c.decimals = map[*node]string{}, map[*node]*columns.Digits{}
	for _, n := range nodes {
		c.findUnusable(n, l.sources[n.Location])
		if format, ok := l.sources[n.Location].keywords["format"].(string); ok {
			c.formats[n] = format
		}
		if n.Title == connectDecimal {
			c.decimals[n] = connectDigits(l.sources[n.Location].keywords)
		}
	}
	c.prepare(nodes)
	return c, nil
}

func explainCompileError(err error) error {
	if failed, ok := errors.AsType[*lib.LoadURLError](err); ok {
		return failed.Err
	}
	if invalid, ok := errors.AsType[*lib.SchemaValidationError](err); ok {
		return explain(invalid.Err, "keyword")
	}
	return errors.New(withoutBase(err.Error()))
}

func withoutBase(text string) string {
	return walk.Clip(strings.NewReplacer(strictBase, "", lenientBase, "", rootName, "").Replace(text), 500)
}

// prepare disables the assertions that the registry does not make, and indexes the targets of dynamic references.
func (c *compiled) prepare(nodes []*node) {
	for _, n := range nodes {
		n.Format = nil
		if n.MultipleOf != nil && n.MultipleOf.Sign() <= 0 {
			n.MultipleOf = nil
		}
		for key, property := range n.PatternProperties {
			p := key.(*pattern)
			if p.property = property; p.regexp == nil {
				n.PatternProperties[key] = anything
			}
		}
		if n.DynamicAnchor != "" {
			c.dynamic[n.DynamicAnchor] = append(c.dynamic[n.DynamicAnchor], n)
		}
		if n.RecursiveAnchor { // the library continues at the subschema through which it entered the resource
			c.dynamic[""] = append(c.dynamic[""], n)
			for _, from := range nodes {
				if from.Ref != nil && inside(from.Ref, n) && from != n && !inside(from, n) {
					c.dynamic[""] = append(c.dynamic[""], from.Ref)
				}
			}
		}
	}
}

func inside(n, outer *node) bool {
	rest, ok := strings.CutPrefix(n.Location, outer.Location)
	return ok && strings.HasPrefix(rest, "/")
}

var (
	anything = &node{Bool: new(true)}
	nothing  = &node{Bool: new(false)}
)

// asNode converts the value of a keyword that is a boolean or a schema.
func asNode(value any) *node {
	if allowed, ok := value.(bool); ok && !allowed {
		return nothing
	}
	n, _ := value.(*node)
	return n
}

// itemsOf returns the schemas of an array's leading elements and of the other elements, for every draft.
func itemsOf(n *node) (prefix []*node, rest *node) {
	if tuple, ok := n.Items.([]*node); ok {
		return tuple, asNode(n.AdditionalItems)
	}
	if n.Items != nil {
		return nil, asNode(n.Items)
	}
	return n.PrefixItems, n.Items2020
}

// references returns the static targets of a node's references.
func references(n *node) (targets []*node) {
	if n.Ref != nil {
		targets = append(targets, n.Ref)
	}
	if n.RecursiveRef != nil {
		targets = append(targets, n.RecursiveRef)
	}
	if n.DynamicRef != nil {
		targets = append(targets, n.DynamicRef.Ref)
	}
	return targets
}

// sameValueSubschemas returns the subschemas, other than references, that can apply to the same value as their parent.
func sameValueSubschemas(n *node) []*node {
	children := slices.Concat(n.AllOf, n.AnyOf, n.OneOf)
	if n.Not != nil || n.If != nil {
		children = append(children, n.Not, n.If, n.Then, n.Else)
	}
	for _, dependency := range n.Dependencies {
		children = append(children, asNode(dependency))
	}
	for _, dependency := range n.DependentSchemas {
		children = append(children, dependency)
	}
	return children
}

func reachable(pending []*node) (nodes []*node) {
	seen := map[*node]bool{nil: true, nothing: true}
	for len(pending) > 0 {
		n := pending[len(pending)-1]
		if pending = pending[:len(pending)-1]; seen[n] {
			continue
		}
		seen[n], nodes = true, append(nodes, n)
		prefix, rest := itemsOf(n)
		pending = append(pending, slices.Concat(sameValueSubschemas(n), references(n), prefix)...)
		pending = append(pending, rest, n.Contains, n.UnevaluatedItems, n.PropertyNames, n.UnevaluatedProperties,
			asNode(n.AdditionalProperties))
		pending = slices.AppendSeq(pending, maps.Values(n.Properties))
		pending = slices.AppendSeq(pending, maps.Values(n.PatternProperties))
	}
	return nodes
}
