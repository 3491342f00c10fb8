package registry

import (
	"net/http"
	"strings"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/protobuf"
	"odradek/internal/services/registry/state"
)

// This file converts between the stored text of a schema and the forms that clients send and request.

// The Confluent clients that count Protobuf messages differently from Java.
const (
	javaScriptClient = "javascript" // skips map entries
	pythonClient     = "python"     // counts map entries, even with normalize.schemas
)

func clientLanguage(r *http.Request) string {
	language, _, _ := strings.Cut(r.Header.Get("Confluent-Client-Version"), "/")
	return language
}

// translateRequest adapts a Protobuf schema to the client's language, so that each message has the index that the
// client will write in records. It does not change a schema that is being imported.
func (c *call) translateRequest() {
	r := &c.request
	if schema.Type(r.Schema.Type) != schema.Protobuf || r.ID > 0 {
		return
	}
	r.KeepIndexes = c.language == pythonClient
	if c.language == javaScriptClient && len(r.Schema.Text) <= c.store.cfg.MaxSchemaBytes {
		r.Schema.Text = protobuf.FromJavaScript(r.Schema.Text)
	}
}

// formatText returns a version's text in the requested format. It ignores a format that the schema type does not
// support. After an error, it returns the stored text.
func (c *call) formatText(v *state.Version) (string, *state.Error) {
	format, isProtobuf := strings.ToLower(c.query.Get("format")), schema.Type(v.Type) == schema.Protobuf
	converts := isProtobuf && (format == "serialized" || format == "ignore_extensions") ||
		schema.Type(v.Type) == schema.Avro && format == "resolved"
	if storedAsDescriptor := isProtobuf && !strings.ContainsAny(v.Text, ";{"); !converts && !storedAsDescriptor {
		return v.Text, nil
	}
	parsed, err := c.store.Parsed(c.store.View(), v)
	switch {
	case err != nil && converts:
		return v.Text, state.Errorf(state.InvalidSchema, "Invalid schema: cannot convert schema %d to %s: %v",
			v.ID, format, err)
	case err != nil:
		return v.Text, nil
	case !converts:
		return parsed.Canonical(), nil
	case format != "serialized":
		text, _ := parsed.(schema.Formatter).Formatted(format)
		return text, nil
	case c.language == javaScriptClient && protobuf.RenumberedByNormalizing(parsed) && parsed.Canonical() == v.Text:
		// Only canonical text is translated. Text that another registry stored may come from a JavaScript producer,
		// whose message indexes need no translation.
		return protobuf.ForJavaScript(parsed.Serialized()), nil
	}
	return parsed.Serialized(), nil
}
