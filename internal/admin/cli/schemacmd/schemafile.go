package schemacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/jsonschema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/input/textfile"
)

// maxSchemaFile is far above what registries accept. It stops a command that was given the wrong file.
const maxSchemaFile = 16 << 20

var typeNames = []string{"avro", "protobuf", "json"}

// schemaFile holds the flags of the commands that send a schema.
type schemaFile struct {
	typeName   string
	references []string
	normalize  bool
}

func addSchemaFlags(cmd *cobra.Command) *schemaFile {
	f := &schemaFile{}
	cmd.Flags().StringVar(&f.typeName, "type", "",
		"schema type: avro, protobuf or json (default: detected from the extension or the content)")
	cmd.Flags().StringArrayVar(&f.references, "reference", nil, "schema that this schema uses, as "+
		"NAME=SUBJECT@VERSION (repeatable); NAME is the Avro full name, the Protobuf import or the $ref value")
	cmd.Flags().BoolVar(&f.normalize, "normalize", false, "sort the parts of the schema whose order has no meaning")
	complete(cmd, "type", typeNames)
	return f
}

// load reads the schema and connects. It replaces "latest" in references with a number, which every registry accepts.
func (f *schemaFile) load(
	ctx context.Context, s *Session, subject, path string,
) (*schema.Client, schema.Schema, error) {
	loaded, err := f.read(s.Command, path)
	if err != nil {
		return nil, loaded, exitError{err, exitUsage}
	}
	client, err := s.Connect(ctx)
	for i, ref := range loaded.References {
		if err == nil && ref.Version == schema.Latest {
			var latest schema.Schema
			latest, err = client.Version(ctx, schemas.Qualify(ref.Subject, subject), schema.Latest)
			loaded.References[i].Version = latest.Version
		}
	}
	return client, loaded, err
}

func (f *schemaFile) read(cmd *cobra.Command, path string) (s schema.Schema, err error) {
	for _, text := range f.references {
		equals := strings.LastIndexByte(text, '=') // a $ref value can have a query
		subject, version, err := schemas.SplitVersion(text[equals+1:])
		if err != nil || equals < 1 || version == 0 {
			return s, fmt.Errorf("invalid --reference %q: expected NAME=SUBJECT@VERSION, such as money.proto=money@1",
				text)
		}
		s.References = append(s.References, schema.Reference{Name: text[:equals], Subject: subject, Version: version})
	}
	if cmd.Flags().Changed("type") && !slices.Contains(typeNames, strings.ToLower(f.typeName)) {
		return s, fmt.Errorf("invalid --type %q: expected avro, protobuf or json", f.typeName)
	}
	if path == "-" {
		s.Text, err = textfile.ReadArgumentUnchecked(path, cmd.InOrStdin())
	} else {
		s.Text, err = textfile.ReadUnchecked(path, maxSchemaFile)
	}
	if err != nil {
		return s, err
	}
	s.Text = repairComments(s.Text)
	if err := textfile.Check(s.Text, 1); err != nil {
		return s, fmt.Errorf("%s: %w", textfile.ArgumentName(path), err)
	}
	if strings.TrimSpace(s.Text) == "" {
		return s, fmt.Errorf("%s is empty", textfile.ArgumentName(path))
	}
	if s.Type = schema.Type(strings.ToUpper(f.typeName)); s.Type == "" {
		s.Type = detectType(path, s.Text)
	}
	if s.Type == "" {
		if err := jsonSyntaxError(s.Text); err != nil {
			return s, fmt.Errorf("%s: %w", textfile.ArgumentName(path), err)
		}
		return s, fmt.Errorf("cannot detect the schema type of %s: specify --type avro, protobuf or json",
			textfile.ArgumentName(path))
	}
	return s, nil
}

// stringOrComment matches the strings and comments of Avro and Protobuf schemas.
var stringOrComment = lazyregexp.New(`(?s)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|//[^\n]*|/\*.*?\*/`)

// repairComments replaces the invalid bytes in a schema's comments with U+FFFD. Only the registry can parse the schema,
// because it has the referenced schemas.
func repairComments(text string) string {
	return stringOrComment().ReplaceAllStringFunc(text, func(token string) string {
		if token[0] == '/' {
			return strings.ToValidUTF8(token, "\ufffd")
		}
		return token
	})
}

// jsonSyntaxError returns the error in a text that starts as a JSON object. Such an error hides the schema's type.
func jsonSyntaxError(text string) error {
	if !strings.HasPrefix(strings.TrimSpace(text), "{") || json.Valid([]byte(text)) {
		return nil
	}
	_, err := jsonschema.Parse(schema.Source{Text: text, Lenient: true})
	return err
}

// detectType returns "" if the text could be of several types, as {"type":"string"} is.
func detectType(path, text string) schema.Type {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".avsc", ".avro":
		return schema.Avro
	case ".proto":
		return schema.Protobuf
	}
	var object map[string]any
	err := json.Unmarshal([]byte(text), &object)
	typeName, _ := object["type"].(string)
	switch first := strings.TrimSpace(text)[0]; {
	case first == '"' || first == '[' ||
		slices.Contains(strings.Fields("record enum fixed map int long float double bytes"), typeName):
		return schema.Avro
	case typeName == "object" || typeName == "integer" || typeName == "number" || object["$schema"] != nil ||
		err == nil && typeName == "" && object["fields"] == nil:
		return schema.JSON
	case first != '{' && strings.Contains(text, ";"):
		return schema.Protobuf
	}
	return ""
}
