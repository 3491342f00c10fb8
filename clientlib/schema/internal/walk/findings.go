package walk

import (
	"fmt"
	"slices"

	"odradek/clientlib/schema"
)

const maxFindings = 100

// Findings are the differences between two schemas. They are formatted only when reported, because a comparison
// discards most of them while it searches for the matching branch of a union.
type Findings []*finding

type finding struct {
	rule   string
	path   *Path
	format string
	args   []any
}

// Found returns one finding.
func Found(rule string, at *Path, format string, args ...any) Findings {
	return Findings{{rule, at, format, args}}
}

// Add appends the findings that f does not have yet, up to a limit.
func (f *Findings) Add(more Findings) {
	for _, next := range more {
		if len(*f) < maxFindings && !slices.Contains(*f, next) {
			*f = append(*f, next)
		}
	}
}

// Report returns the result of a comparison.
func (b *Budget) Report(findings Findings) ([]schema.Difference, error) {
	if b.Err != nil {
		return nil, b.Err
	}
	var differences []schema.Difference
	for _, f := range findings {
		differences = append(differences, schema.Difference{
			Rule: f.rule, Path: "/" + f.path.Join("/"), Message: Clip(fmt.Sprintf(f.format, f.args...), 1000),
		})
	}
	return differences, nil
}

// TypeChanged returns the result of comparing schemas of different types.
func TypeChanged(reader, writer schema.Parsed) ([]schema.Difference, error) {
	return new(Budget).Report(Found("SCHEMA_TYPE_CHANGED", nil,
		"the reader schema has the type %s, but the writer schema has the type %s", reader.Type(), writer.Type()))
}
