package state

import (
	"cmp"
	"slices"
)

// Other registries accept some invalid schemas, such as Avro fields with invalid defaults. After an import, the
// producers of such a schema must still be able to use and change it.

// Tolerant is implemented by a Parsed schema that can list the mistakes that a lenient parse has accepted.
type Tolerant interface {
	// Mistakes returns nil if the schema's format cannot list them.
	Mistakes() []string
}

// rejection returns the reason why a candidate cannot become a new version outside IMPORT mode, or nil. An invalid
// candidate may inherit its mistakes from an equal schema, or else from the latest version of its subject.
func (d *decision) rejection(c *candidate) *Error {
	if c.rejected != nil || c.invalid == nil {
		return c.rejected
	}
	subject := d.request.Subject
	source := cmp.Or(d.view.findEqual(subject, c), last(d.view.history(subject, false)))
	if source == nil || source.Type != c.Type {
		return c.invalid
	}
	if _, err := d.view.options.Formats.Parse(d.view, source.Subject, &source.Schema, false); err == nil {
		return c.invalid
	}
	previous, err := d.view.parse(source)
	if err != nil {
		return c.invalid
	}
	// The texts differ after a field has been renamed or widened, so only the number of mistakes decides.
	inherited, mistakes := mistakesOf(previous), mistakesOf(c.parsed)
	if len(mistakes) <= len(inherited) {
		return nil
	}
	isInherited := map[string]bool{}
	for _, mistake := range inherited {
		isInherited[mistake] = true
	}
	added := slices.IndexFunc(mistakes, func(mistake string) bool { return !isInherited[mistake] })
	return invalidSchema("%s", mistakes[max(added, 0)])
}

func mistakesOf(p Parsed) []string {
	if tolerant, ok := p.(Tolerant); ok {
		return tolerant.Mistakes()
	}
	return nil
}
