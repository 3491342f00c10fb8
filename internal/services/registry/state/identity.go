package state

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
)

const (
	maxDirectReferences = 100
	maxRuleFields       = 20_000 // checked before decoding, because an empty rule takes 60 times its size in memory
)

// candidate is the schema of a request, with canonical or normalized text.
type candidate struct {
	Schema
	parsed     Parsed
	digest     [sha256.Size]byte
	normalized bool
	keys       [][sha256.Size]byte // see lookupKeys; computed on first use
	// rejected is a reason why the schema cannot become a new version outside IMPORT mode. The schema may still match
	// a version that an older registry accepted.
	rejected *Error
	// invalid is the error of the strict parser, if only the lenient one accepts the schema. See decision.rejection.
	invalid *Error
}

// parseCandidate validates and parses the request's schema.
func (d *decision) parseCandidate() (*candidate, *Error) {
	r := &d.request
	c := &candidate{Schema: r.Schema, normalized: r.Normalize || d.view.effectiveConfig(r.Subject).normalizes()}
	c.Type = cmp.Or(c.Type, defaultType)
	if c.rejected = d.checkSize(&c.Schema); c.rejected != nil && !d.hasOversizedVersion() {
		return nil, c.rejected
	}
	if strings.TrimSpace(c.Text) == "" {
		return nil, invalidSchema(`the schema is empty; send its text in the field "schema"`)
	}
	if strings.Count(c.RuleSet, ",") > maxRuleFields {
		return nil, invalidSchema("the rule set has more than %d fields", maxRuleFields)
	}
	if err := c.canonicalizeContract(); err != nil {
		return nil, invalidSchema("%v", err)
	}
	if err := d.resolveReferences(c); err != nil {
		return nil, err
	}
	var err error
	if c.parsed, err = d.view.options.Formats.Parse(d.view, r.Subject, &c.Schema, false); err != nil {
		c.invalid = invalidSchema("%v", err)
		if final, ok := errors.AsType[*Error](err); ok && !d.hasVersionWith(c.References) {
			return nil, final
		} else if ok {
			c.rejected = c.invalid // a new version must be within the limits
		}
		if c.parsed, err = d.view.options.Formats.Parse(d.view, r.Subject, &c.Schema, true); err != nil {
			return nil, c.invalid
		}
	}
	if c.normalized = c.normalized && (!r.KeepIndexes || keepsIndexes(c.parsed)); c.normalized {
		c.Text, c.References = c.parsed.Normalized(), sortedReferences(c.References)
	} else {
		c.Text = c.parsed.Canonical()
	}
	c.digest = digestOf(c.Text)
	return c, nil
}

func (d *decision) checkSize(s *Schema) *Error {
	if limit := d.view.options.MaxSchemaBytes; s.size() > limit {
		return Errorf(TooLarge, "The schema has %d bytes; the limit is %d. Split it with references, or raise "+
			"schema.registry.max.schema.bytes.", s.size(), limit)
	}
	return nil
}

func (d *decision) hasOversizedVersion() bool {
	return slices.ContainsFunc(d.view.history(d.request.Subject, true), func(v *Version) bool {
		return v.size() > d.view.options.MaxSchemaBytes
	})
}

// hasVersionWith reports whether the subject already has a version with these references. Such a version may exceed the
// current limits.
func (d *decision) hasVersionWith(references []Reference) bool {
	return len(references) > 0 && slices.ContainsFunc(d.view.history(d.request.Subject, true), func(v *Version) bool {
		return slices.Equal(v.References, references)
	})
}

// resolveReferences checks the direct references, and replaces Latest with the version's number.
func (d *decision) resolveReferences(c *candidate) *Error {
	if len(c.References) > maxDirectReferences && !d.hasVersionWith(c.References) {
		return invalidSchema("it has %d references; the limit is %d", len(c.References), maxDirectReferences)
	}
	c.References = slices.Clone(c.References)
	for i, r := range c.References {
		if r.Name == "" || r.Subject == "" {
			return invalidSchema("reference %d needs a name, a subject and a version", i+1)
		}
		subject := Qualify(d.request.Subject, r.Subject)
		target := d.view.Version(subject, r.Version)
		if target == nil || !d.readable(target) { // otherwise, adding a reference would grant access to its target
			return cmp.Or(d.require(Describe, subject), invalidSchema("the reference %q names version %d of subject "+
				"'%s', which does not exist; register that schema first", r.Name, r.Version, subject))
		}
		if c.References[i].Version = target.Number; target.Deleted {
			c.rejected = invalidSchema("the reference %q names version %d of subject '%s', which is deleted", r.Name,
				r.Version, subject)
		}
	}
	return nil
}

func sortedReferences(references []Reference) []Reference {
	return slices.Compact(slices.SortedFunc(slices.Values(references), func(a, b Reference) int {
		return cmp.Or(strings.Compare(a.Subject, b.Subject), cmp.Compare(a.Version, b.Version),
			strings.Compare(a.Name, b.Name))
	}))
}

func (v *View) parse(version *Version) (Parsed, error) {
	return v.options.Formats.Parse(v, version.Subject, &version.Schema, true)
}

// sameDefinition reports whether a stored version and a candidate have the same type, references and text. It parses
// the stored text only if a direct comparison is inconclusive.
func (v *View) sameDefinition(stored *Version, c *candidate, normalize bool) bool {
	references := stored.References
	if normalize {
		references = sortedReferences(references)
	}
	return stored.Type == c.Type && slices.Equal(references, c.References) && v.sameText(stored, c, normalize)
}

func (v *View) sameText(stored *Version, c *candidate, normalize bool) bool {
	switch {
	case stored.Text == c.Text:
		return true
	case stored.canonical && !normalize:
		return false
	}
	cached, text := &stored.digests.canonical, Parsed.Canonical
	if normalize {
		cached, text = &stored.digests.normalized, Parsed.Normalized
	}
	if cached.Load() == nil {
		var digest [sha256.Size]byte // an invalid schema matches only its exact text
		if parsed, err := v.parse(stored); err == nil && (!normalize || keepsIndexes(parsed)) {
			digest = digestOf(text(parsed))
		}
		cached.Store(&digest)
	}
	return *cached.Load() == c.digest
}

// findEqual returns a version in the subject's context that has the same schema as the candidate, so that its ID can be
// reused. It returns nil if there is none.
func (v *View) findEqual(subject string, c *candidate) *Version {
	context := contextOf(subject)
	equal := func(stored *Version, normalize bool) bool {
		return stored.context == context && stored.sameContract(&c.Schema) && v.sameDefinition(stored, c, normalize) &&
			v.owner(context, stored.ID).equal(&stored.Schema)
	}
	for _, stored := range slices.Backward(v.history(subject, true)) {
		if equal(stored, c.normalized) {
			return stored
		}
	}
	for stored := range v.withGUID(c.guid()) {
		if equal(stored, false) {
			return stored
		}
	}
	for stored := range v.unverified.all() {
		if equal(stored, false) {
			return stored
		}
	}
	return nil
}
