// Package rowstest pins the column type and a stored value for each type of each schema format. Existing tables depend
// on this mapping, so add cases, but never change one. The unit tests and the tests with real readers share them.
package rowstest

import (
	"fmt"
	"strings"

	"odradek/clientlib/schema"
)

// Case is one field of a record.
type Case struct {
	Declaration string // in the schema's language; in Protobuf, a # stands for the name and the number
	Input       string // for schema.Parsed.Encode
	Column      string
	// Stored is JSON, with days and microseconds as integers, decimals as strings, binary values in hexadecimal, and
	// without the null fields of structs.
	Stored string
}

// Format holds the cases of a schema format. They all convert without loss.
type Format struct {
	Type    schema.Type
	Imports []schema.Import
	Cases   []Case
	outline string
}

// All returns the three formats.
func All() []Format { return []Format{Avro, Protobuf, JSON} }

// With returns the format with other cases.
func (f Format) With(cases ...Case) Format {
	f.Cases = cases
	return f
}

// Name returns the name of a case's field.
func Name(i int) string { return fmt.Sprint("f", i) }

func (f Format) join(separator string, text func(i int, c Case) string) string {
	var parts []string
	for i, c := range f.Cases {
		parts = append(parts, text(i, c))
	}
	return strings.Join(parts, separator)
}

// Source returns a schema with a field for each case.
func (f Format) Source() schema.Source {
	var fields string
	switch f.Type {
	case schema.Avro:
		fields = f.join(",", func(i int, c Case) string {
			return fmt.Sprintf(`{"name":%q,"type":%s}`, Name(i), c.Declaration)
		})
	case schema.Protobuf:
		fields = f.join("\n", func(i int, c Case) string {
			return strings.Replace(c.Declaration, "#", fmt.Sprintf("%s = %d", Name(i), i+1), 1) + ";"
		})
	default:
		fields = f.join(",", func(i int, c Case) string { return fmt.Sprintf("%q:%s", Name(i), c.Declaration) })
	}
	return schema.Source{Type: f.Type, Text: strings.Replace(f.outline, "FIELDS", fields, 1), Imports: f.Imports}
}

// Index returns the message index of the record, which is not the first message of the Protobuf schema.
func (f Format) Index() []int { return []int{1, 0} }

// Input returns a record with the inputs of all cases.
func (f Format) Input() []byte {
	return []byte("{" + f.join(",", func(i int, c Case) string { return fmt.Sprintf("%q:%s", Name(i), c.Input) }) + "}")
}
