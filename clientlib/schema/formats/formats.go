// Package formats parses schemas of every supported type.
package formats

import (
	"cmp"
	"fmt"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/avro"
	"odradek/clientlib/schema/jsonschema"
	"odradek/clientlib/schema/protobuf"
)

var byType = map[schema.Type]schema.Format{
	schema.Avro: avro.Parse, schema.Protobuf: protobuf.Parse, schema.JSON: jsonschema.Parse,
}

// Parse is the [schema.Format] that selects the parser by the source's type.
func Parse(source schema.Source) (schema.Parsed, error) {
	parse, ok := byType[cmp.Or(source.Type, schema.Avro)]
	if !ok {
		return nil, fmt.Errorf("unknown schema type %q; use AVRO, PROTOBUF or JSON", source.Type)
	}
	return parse(source)
}
