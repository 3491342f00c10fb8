package jsonschema

import (
	"cmp"
	"slices"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Compare(writer schema.Parsed, policy schema.Policy) (_ []schema.Difference, err error) {
	defer walk.Recover(&err)
	other, ok := writer.(*parsed)
	if !ok {
		return walk.TypeChanged(s, writer)
	}
	read, readErr := s.compiled()
	written, writtenErr := other.compiled()
	if err := cmp.Or(readErr, writtenErr); err != nil {
		return nil, err
	}
	c := comparison{lenient: policy == schema.Lenient, results: map[pair]walk.Findings{}, parts: map[*node][]*part{}}
	return c.Report(c.accepts(read.root, written.root, nil))
}

// comparison decides, keyword by keyword, whether a reader accepts every value that a writer allows.
type comparison struct {
	walk.Budget
	lenient bool
	depth   int
	parts   map[*node][]*part
	results map[pair]walk.Findings // a pair that is being compared is assumed to be compatible
	assumed []pair                 // the compatible pairs, which may depend on a pair in progress
}

// pair is one comparison of a part of the reader schema with a writer schema. It considers only the writer's values
// that have one of the given types.
type pair struct {
	reader   *part
	writer   *node
	types    typeSet
	inBranch bool // the writer is a branch of a oneOf
}

func (c *comparison) accepts(reader, writer *node, at *walk.Path) walk.Findings {
	return c.acceptsTypes(reader, writer, allTypes, at)
}

func (c *comparison) acceptsTypes(reader, writer *node, types typeSet, at *walk.Path) (found walk.Findings) {
	for _, r := range c.partsOf(reader) {
		found.Add(c.compareCached(pair{r, writer, types, false}, at))
	}
	return found
}

func (c *comparison) compareCached(p pair, at *walk.Path) walk.Findings {
	// Charge several nodes for each cached result, so that the budget also limits memory.
	if found, seen := c.results[p]; !c.Visit(c.depth) || seen || !c.Spend(3) {
		return found
	}
	mark := len(c.assumed)
	c.results[p], c.assumed = nil, append(c.assumed, p)
	c.depth++
	found := c.compareParts(p, at)
	c.depth--
	if found != nil {
		for _, dependent := range c.assumed[mark:] {
			delete(c.results, dependent)
		}
		c.results[p], c.assumed = found, c.assumed[:mark]
	}
	return found
}

// compareParts checks that at least one part of the writer is at least as strict as the reader's part. If none is, it
// returns the findings of the first attempt.
func (c *comparison) compareParts(p pair, at *walk.Path) (first walk.Findings) {
	if p.types &= c.typesOf(p.writer); p.types == 0 {
		return nil
	}
	succeeded := func(found walk.Findings) bool {
		if first == nil {
			first = found
		}
		return found == nil
	}
	for _, w := range c.candidates(p.reader, c.partsOf(p.writer)) {
		if p.reader.keyword == "oneOf" && w.keyword == "anyOf" && c.anyOfBecameOneOf(p, w) {
			return walk.Found("COMBINED_TYPE_CHANGED", at,
				"the reader's oneOf rejects values that match several branches of the writer's anyOf")
		}
		if w.branches != nil && succeeded(c.everyBranch(p, w, at)) ||
			w.branches == nil && p.reader.branches == nil && succeeded(c.keywords(p, w, at)) {
			return nil
		}
	}
	if p.reader.branches != nil && succeeded(c.someBranch(p, at)) {
		return nil
	}
	return first
}

// candidates returns the parts of the writer to compare with a part of the reader. It prefers those that declare the
// same properties, so that an unrelated part of an allOf cannot hide a change.
func (c *comparison) candidates(r *part, parts []*part) (related []*part) {
	if len(parts) == 0 {
		return []*part{{node: anything, types: allTypes}}
	}
	for _, w := range parts {
		if len(parts) > 1 && c.Spend(1+len(r.names)/8) && w.branches == nil &&
			slices.ContainsFunc(r.names, func(name string) bool { return w.Properties[name] != nil }) {
			related = append(related, w)
		}
	}
	if related == nil {
		return parts
	}
	return related
}

func (c *comparison) everyBranch(p pair, w *part, at *walk.Path) (found walk.Findings) {
	for _, branch := range w.branches {
		found.Add(c.compareCached(pair{p.reader, branch, p.types, p.inBranch || w.keyword == "oneOf"}, at))
	}
	return found
}

// anyOfBecameOneOf reports whether a value might match several branches, which only the writer allows.
func (c *comparison) anyOfBecameOneOf(p pair, w *part) bool {
	return !p.inBranch && c.overlap(w.branches) && c.overlap(p.reader.branches) &&
		!slices.ContainsFunc(c.partsOf(p.writer), func(other *part) bool { return other.keyword == "oneOf" })
}

func (c *comparison) overlap(branches []*node) bool {
	var seen typeSet
	return slices.ContainsFunc(branches, func(branch *node) bool {
		before := seen
		seen |= c.typesOf(branch)
		return before&c.typesOf(branch) != 0
	})
}

// someBranch checks that, for each type that the writer allows, one branch of the reader accepts all values of that
// type. The search starts at the last match, so that it takes linear time if the branches have kept their order.
func (c *comparison) someBranch(p pair, at *walk.Path) walk.Findings {
	r, missing, start := p.reader, p.types, p.reader.lastMatch
	var details []walk.Findings
	for offset := 0; offset < len(r.branches) && missing != 0 && c.Err == nil; offset++ {
		i := (start + offset) % len(r.branches)
		if types := missing & c.typesOf(r.branches[i]); types != 0 {
			if found := c.acceptsTypes(r.branches[i], p.writer, types, at); found != nil {
				details = append(details, found)
			} else {
				missing, r.lastMatch = missing&^types, i
			}
		}
	}
	if missing == 0 {
		return nil
	}
	if len(details) == 1 {
		return details[0]
	}
	return walk.Found("SUM_TYPE_NARROWED", at,
		"no branch of the reader's %s accepts all of the writer's values of type %s",
		r.keyword, missing)
}
