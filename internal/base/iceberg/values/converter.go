package values

import (
	"errors"

	"odradek/internal/base/iceberg/columns"
)

// Convertible is implemented by the parsed schemas of all formats.
type Convertible interface {
	// Converter returns the converter for a message index.
	Converter(index []int) (Converter, error)
}

// Converter decodes the payloads of one schema. It is not safe for concurrent use.
type Converter struct {
	// Type has no field IDs. Only at the top level can it be a struct without fields.
	Type columns.Type
	// Convert returns a value that can refer to the payload and to the arena.
	Convert func(payload []byte, a *Arena) (Value, error)
}

const (
	maxLevels     = 32
	maxNameLength = 1024
	// maxTypes ends the expansion of types that refer to each other, which can be exponential.
	maxTypes = 10 * columns.MaxColumns
)

var (
	errLevels = errors.New("the schema nests columns more than 32 levels deep")
	errName   = errors.New("the schema has a field name of more than 1,024 bytes")
)

// TypeBudget limits the type of a Converter while a format builds it.
type TypeBudget struct {
	// Err is set once a limit is exceeded.
	Err   error
	types int
}

// Visit counts a type, and reports whether to continue. Top-level columns have level 1.
func (b *TypeBudget) Visit(level int) bool {
	b.types++
	switch {
	case b.Err != nil:
	case level > maxLevels:
		b.Err = errLevels
	case b.types > maxTypes:
		b.Err = columns.ErrColumns
	}
	return b.Err == nil
}

// Field returns a field of a struct.
func (b *TypeBudget) Field(name string, t columns.Type) columns.Field {
	if len(name) > maxNameLength && b.Err == nil {
		b.Err = errName
	}
	return columns.Field{Name: name, Type: t}
}
