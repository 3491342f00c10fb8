package state

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strings"
)

// This file finds the version of a subject that matches the schema in a request. The matching rules are listed in
// docs/reference/schema-registry-api.md.

func (d *decision) lookup() *Error {
	err := d.inAnyContext((*decision).lookupInSubject)
	if err != nil && err.Code == SchemaNotFound && d.request.KeepIndexes {
		// Retry with normalization enabled. Most producers write top-level Protobuf messages, and normalization does
		// not change the indexes of those messages.
		d.request.KeepIndexes = false
		return d.inAnyContext((*decision).lookupInSubject)
	}
	return err
}

func (d *decision) lookupInSubject() *Error {
	r := &d.request
	if err := d.require(Describe, r.Subject); err != nil {
		return err
	}
	history := d.view.history(r.Subject, r.Deleted)
	var rejected *Error
	if strings.TrimSpace(r.Schema.Text) != "" {
		c, err := d.parseCandidate()
		if err != nil {
			return err
		}
		d.response.Version = d.view.match(history, c)
		if d.response.Version == nil {
			rejected = d.rejection(c)
		}
	}
	switch {
	case len(history) == 0:
		return subjectNotFound(r.Subject)
	case d.response.Version == nil:
		return cmp.Or(rejected, schemaNotFound(r.Subject))
	}
	return nil
}

// reuseLatestText copies the schema of the subject's latest version into a registration request that contains only
// metadata or a rule set.
func (d *decision) reuseLatestText() {
	s := &d.request.Schema
	if strings.TrimSpace(s.Text) != "" || s.Metadata == "" && s.RuleSet == "" || d.request.ID > 0 {
		return
	}
	if latest := d.view.Version(d.request.Subject, Latest); latest != nil {
		s.Type, s.Text, s.References = latest.Type, latest.Text, latest.References
	}
}

// requestedVersions returns the live versions that match the ID and the version number of a registration request. If
// one of them has the same schema, the registry returns it instead of adding a version.
func (d *decision) requestedVersions() []*Version {
	r := &d.request
	live := d.view.history(r.Subject, false)
	if r.Version == Latest {
		live = live[max(len(live)-1, 0):]
	}
	return slices.DeleteFunc(live, func(v *Version) bool {
		return r.ID > 0 && v.ID != r.ID || r.Version > 0 && v.Number != r.Version
	})
}

// match returns the version in history that matches the candidate, or nil. If no version has the candidate's data
// contract (metadata and rule set), match tries again with the contract that a new version would inherit from the
// latest version.
func (v *View) match(history []*Version, c *candidate) *Version {
	found := v.matchContract(history, c, &c.Schema)
	if found != nil || len(history) == 0 {
		return found
	}
	latest := v.Version(history[0].Subject, Latest)
	if latest == nil {
		return nil
	}
	inherited := Schema{Metadata: cmp.Or(c.Metadata, latest.Metadata), RuleSet: cmp.Or(c.RuleSet, latest.RuleSet)}
	if inherited.sameContract(&c.Schema) {
		return nil
	}
	return v.matchContract(history, c, &inherited)
}

// matchContract returns the version in history that has the candidate's schema and the given metadata and rule set, or
// nil. It prefers an identical version to an equivalent one, and a later version to an earlier one.
func (v *View) matchContract(history []*Version, c *candidate, contract *Schema) *Version {
	for _, stored := range slices.Backward(history) {
		if stored.sameContract(contract) && v.sameDefinition(stored, c, c.normalized) {
			return stored
		}
	}
	for _, stored := range slices.Backward(history) {
		if stored.RuleSet == contract.RuleSet && v.equivalent(stored, c) && stored.hasMetadata(contract.Metadata) {
			return stored
		}
	}
	return nil
}

// hasMetadata reports whether the version has the given metadata. If only one of the two has a versionProperty, that
// property is ignored, unless it contradicts the version's number.
func (v *Version) hasMetadata(text string) bool {
	if v.Metadata == text {
		return true
	}
	own, _, ownHasNumber := cutVersion(v.Metadata)
	other, number, otherHasNumber := cutVersion(text)
	return own == other && ownHasNumber != otherHasNumber && (ownHasNumber || number == int(v.Number))
}

// equivalent reports whether a candidate defines the same schema as a stored version, even if their texts differ. For
// example, a candidate without references can define the referenced types inline.
func (v *View) equivalent(stored *Version, c *candidate) bool {
	references := stored.References
	if c.normalized {
		references = sortedReferences(references)
	}
	// For JSON Schema, only a strict parse detects unresolved references, so the candidate must have passed it.
	inline := len(c.References) == 0 && (c.Type != jsonType || cmp.Or(c.rejected, c.invalid) == nil)
	if stored.Type != c.Type || !inline && !slices.Equal(references, c.References) {
		return false
	}
	matcher, ok := c.parsed.(Matcher)
	if !ok || !needsLookupKeys(stored, c) {
		return v.sameText(stored, c, c.normalized)
	}
	if c.keys == nil {
		c.keys = lookupKeys(matcher, c.normalized)
	}
	cached := &stored.digests.keys
	if c.normalized {
		cached = &stored.digests.normalizedKeys
	}
	if cached.Load() == nil {
		var keys [][sha256.Size]byte // stays empty for an invalid schema
		if parsed, err := v.parse(stored); err == nil && (!c.normalized || keepsIndexes(parsed)) {
			keys = lookupKeys(parsed.(Matcher), c.normalized)
		}
		cached.Store(&keys)
	}
	return slices.ContainsFunc(*cached.Load(), func(key [sha256.Size]byte) bool { return slices.Contains(c.keys, key) })
}

// needsLookupKeys reports whether the two schemas can be equivalent although their canonical texts differ. If they
// cannot, the caller compares only the texts and avoids parsing every version of the subject.
func needsLookupKeys(stored *Version, c *candidate) bool {
	return c.Type == defaultType || c.Type == protobufType &&
		(!stored.canonical || strings.Contains(stored.Text, "group") || strings.Contains(c.Text, "group"))
}

// keepsIndexes reports whether normalization preserves the Protobuf message indexes of a schema. If it does not, a
// producer that normalizes must not use the stored version, because the producer would write different indexes.
func keepsIndexes(parsed Parsed) bool {
	matcher, ok := parsed.(Matcher)
	return !ok || matcher.KeepsIndexes()
}

func lookupKeys(matcher Matcher, normalize bool) (keys [][sha256.Size]byte) {
	for _, key := range matcher.LookupKeys(normalize) {
		keys = append(keys, digestOf(key))
	}
	return keys
}
