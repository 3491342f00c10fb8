package jsonschema

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"odradek/clientlib/schema/internal/walk"
)

func (k *keywordCheck) objects() {
	r, w := k.r, k.w
	if !k.Spend(len(r.names) + len(w.names) + len(r.Required) + len(r.patterns)*len(w.patterns)) {
		return
	}
	k.counts("Properties", r.MinProperties, r.MaxProperties, w.MinProperties, w.MaxProperties)
	for _, name := range r.Required {
		if k.writerPart(func(p *part) bool { return p.required[name] }) == nil && !hasDefault(r.Properties[name]) {
			k.report("REQUIRED_ATTRIBUTE_ADDED", "required",
				"the reader requires the property %q, but the writer does not; "+
					"make it optional or give it a default", name)
		}
	}
	for _, name := range r.names {
		k.readerProperty(name, k.at.Child("properties").Child(name))
	}
	k.writerProperties()
	k.patternProperties()
	if k.accepts(additional(r), additional(w), k.at.Child("additionalProperties")) != nil {
		k.additionalNarrowed()
	}
	k.found.Add(k.acceptsTypes(r.PropertyNames, w.PropertyNames, typeString, k.at.Child("propertyNames")))
	k.dependencies()
}

// writerPart returns a part of the writer for which match is true, or nil. It prefers the current part. Any part will
// do, because a value must satisfy all of the writer's parts.
func (k *keywordCheck) writerPart(match func(*part) bool) *part {
	if match(k.w) {
		return k.w
	}
	parts := k.partsOf(k.writer)
	if i := slices.IndexFunc(parts, match); i >= 0 {
		return parts[i]
	}
	return nil
}

func (k *keywordCheck) additionalNarrowed() {
	if read, written := additional(k.r), additional(k.w); written != nil && k.typesOf(read) != 0 {
		k.found.Add(k.accepts(read, written, k.at.Child("additionalProperties")))
		return
	}
	k.report("ADDITIONAL_PROPERTIES_NARROWED", "additionalProperties",
		"the writer allows additional properties that the reader rejects")
}

func hasDefault(n *node) bool {
	for hops := 0; n != nil && hops < walk.MaxNesting; n, hops = n.Ref, hops+1 {
		if n.Default != nil {
			return true
		}
	}
	return false
}

// additional returns the schema of the properties that a part does not declare.
func additional(p *part) *node {
	if p.AdditionalProperties == nil {
		return p.UnevaluatedProperties
	}
	return asNode(p.AdditionalProperties)
}

// schemasForProperty returns the schemas that a part applies to a property.
func (c *comparison) schemasForProperty(p *part, name string) (nodes []*node) {
	if declared := p.Properties[name]; declared != nil {
		nodes = append(nodes, declared)
	}
	for _, pattern := range p.patterns {
		if c.Spend(pattern.cost(name)) && pattern.regexp != nil && pattern.MatchString(name) {
			nodes = append(nodes, pattern.property)
		}
	}
	if nodes == nil {
		return []*node{additional(p)}
	}
	return nodes
}

// property checks that each of the reader's schemas for a property accepts all values of at least one of the writer's
// schemas for that property.
func (k *keywordCheck) property(name string, writer *part, at *walk.Path) (found walk.Findings) {
	written := k.schemasForProperty(writer, name)
	for _, read := range k.schemasForProperty(k.r, name) {
		if !slices.ContainsFunc(written, func(n *node) bool { return k.accepts(read, n, at) == nil }) {
			found.Add(k.accepts(read, written[0], at))
		}
	}
	return found
}

func (k *keywordCheck) readerProperty(name string, at *walk.Path) {
	switch declaring := k.writerPart(func(p *part) bool { return p.Properties[name] != nil }); {
	case declaring != nil:
		k.found.Add(k.property(name, declaring, at))
	case k.lenient || k.property(name, k.w, at) == nil:
	case len(k.partsOf(k.schemasForProperty(k.w, name)[0])) == 0:
		k.found.Add(walk.Found("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", at,
			"the reader adds the property %q, for which "+
				"the writer allows any value; use additionalProperties: false from the first version, "+
				"or set compatibilityPolicy=LENIENT", name))
	default:
		k.found.Add(walk.Found("PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", at, "the reader's new "+
			"property %q rejects values that the writer's additionalProperties or patternProperties allow", name))
	}
}

// writerProperties checks the properties that only the writer declares.
func (k *keywordCheck) writerProperties() {
	readers, writers := []*part{k.r}, []*part{k.w}
	if k.r.AdditionalProperties == nil && k.r.UnevaluatedProperties != nil {
		readers = k.partsOf(k.r.node) // unevaluatedProperties sees the properties behind allOf and $ref
	}
	if k.w.AdditionalProperties == nil && k.w.UnevaluatedProperties != nil {
		writers = k.partsOf(k.w.node)
	}
	for _, w := range writers {
		for _, name := range w.names {
			if !k.Spend(len(readers)) || k.lenient && !w.required[name] ||
				slices.ContainsFunc(readers, func(r *part) bool { return r.Properties[name] != nil }) {
				continue
			}
			at := k.at.Child("properties").Child(name)
			rule := "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
			if k.typesOf(k.schemasForProperty(k.r, name)[0]) == 0 {
				rule = "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"
			}
			if k.property(name, w, at) != nil {
				k.found.Add(walk.Found(rule, at,
					"the reader does not declare the writer's property %q, and rejects it as an additional property",
					name))
			}
		}
	}
}

// patternProperties matches patterns by their text, and assumes that different patterns select different names.
func (k *keywordCheck) patternProperties() {
	selected := func(p *part, text string) *node {
		if i := slices.IndexFunc(p.patterns, func(other *pattern) bool { return other.text == text }); i >= 0 {
			return p.patterns[i].property
		}
		return additional(p)
	}
	at := k.at.Child("patternProperties")
	k.Spend(len(k.r.patterns) + len(k.w.patterns))
	for _, read := range k.r.patterns {
		k.found.Add(k.accepts(read.property, selected(k.w, read.text), at.Child(read.text)))
	}
	for _, written := range k.w.patterns {
		k.found.Add(k.accepts(selected(k.r, written.text), written.property, at.Child(written.text)))
	}
}

// requiredDependencies iterates over the properties whose presence requires other properties, for every draft.
func requiredDependencies(n *node) iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		for name, dependency := range n.Dependencies {
			if names, ok := dependency.([]string); ok && !yield(name, names) {
				return
			}
		}
		maps.All(n.DependentRequired)(yield)
	}
}

func (k *keywordCheck) dependencies() {
	names := slices.Concat(slices.Collect(maps.Keys(k.r.Dependencies)),
		slices.Collect(maps.Keys(k.r.DependentRequired)),
		slices.Collect(maps.Keys(k.r.DependentSchemas)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		readNames, readSchema := dependency(k.r.node, name)
		writtenNames, writtenSchema := dependency(k.w.node, name)
		if !k.Spend(1+len(readNames)+len(writtenNames)) || k.typesOf(k.schemasForProperty(k.w, name)[0]) == 0 {
			continue // the writer never has the property
		}
		guaranteed := setOf(writtenNames)
		for _, needed := range readNames {
			if !guaranteed[needed] && !k.w.required[needed] {
				k.report("DEPENDENCY_ARRAY_EXTENDED", "dependencies",
					"the reader requires %q whenever %q is present, but the writer does not", needed, name)
			}
		}
		k.found.Add(k.acceptsTypes(readSchema, writtenSchema, typeObject, k.at.Child("dependencies").Child(name)))
	}
}

func dependency(n *node, name string) ([]string, *node) {
	names, _ := n.Dependencies[name].([]string)
	return slices.Concat(names, n.DependentRequired[name]),
		cmp.Or(n.DependentSchemas[name], asNode(n.Dependencies[name]))
}
