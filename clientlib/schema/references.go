package schema

import "fmt"

// Reference points to a registered schema that another schema uses.
type Reference struct {
	// Name is the Avro full name, the Protobuf import path or the JSON Schema $ref value.
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

type referenceLimits struct{ direct, total, depth, bytes int }

var (
	newSchemaLimits = referenceLimits{direct: 100, total: 1000, depth: 32, bytes: 16 << 20}
	// Another registry may have stored schemas that exceed the limits for new schemas. These higher limits only protect
	// against a server that returns an endless chain of references.
	storedSchemaLimits = referenceLimits{direct: 100_000, total: 100_000, depth: 1000, bytes: 512 << 20}
)

// ResolveImports follows references and returns the imports for a [Source]. The lookup function returns the text and
// the references of a referenced schema. If several references have the same name, the first one is used.
//
// A schema may have 100 direct references and 1,000 in total, 32 levels deep, with 16 MiB of text. Set stored to lift
// those limits for a schema that a registry has already accepted.
func ResolveImports(
	references []Reference, stored bool, lookup func(Reference) (string, []Reference, error),
) ([]Import, error) {
	r := resolver{limits: newSchemaLimits, lookup: lookup, height: map[string]int{}}
	if stored {
		r.limits = storedSchemaLimits
	}
	if len(references) > r.limits.direct {
		return nil, fmt.Errorf("%w: the schema has %d direct references, and the maximum is %d",
			ErrLimit, len(references), r.limits.direct)
	}
	if _, err := r.follow(references, 1); err != nil {
		return nil, err
	}
	return r.imports, nil
}

type resolver struct {
	limits  referenceLimits
	lookup  func(Reference) (string, []Reference, error)
	height  map[string]int // for each visited name, the levels of references below it
	bytes   int
	imports []Import
}

// follow resolves references at the given depth, and returns the length of their longest chain.
func (r *resolver) follow(references []Reference, depth int) (int, error) {
	longest := 0
	for _, ref := range references {
		below, visited := r.height[ref.Name]
		if depth+below > r.limits.depth {
			return 0, fmt.Errorf("%w: references are nested more than %d levels deep at %q",
				ErrLimit, r.limits.depth, ref.Name)
		}
		if !visited {
			if err := r.load(ref, depth); err != nil {
				return 0, err
			}
		}
		longest = max(longest, r.height[ref.Name]+1)
	}
	return longest, nil
}

func (r *resolver) load(ref Reference, depth int) error {
	if r.height[ref.Name] = 0; len(r.height) > r.limits.total {
		return fmt.Errorf("%w: the schema has more than %d direct and indirect references", ErrLimit, r.limits.total)
	}
	text, nested, err := r.lookup(ref)
	if err != nil {
		return fmt.Errorf("reference %q (subject %q, version %d): %w", ref.Name, ref.Subject, ref.Version, err)
	}
	if r.bytes += len(text); r.bytes > r.limits.bytes {
		return fmt.Errorf("%w: the referenced schemas have more than %d MiB of text", ErrLimit, r.limits.bytes>>20)
	}
	if r.height[ref.Name], err = r.follow(nested, depth+1); err != nil {
		return err
	}
	r.imports = append(r.imports, Import{Name: ref.Name, Text: text})
	return nil
}
