package schemacmd

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile"
)

type versionKey struct {
	subject string
	version int
}

func (k versionKey) String() string { return fmt.Sprintf("%s@%d", k.subject, k.version) }

func (v *archivedVersion) key() versionKey { return versionKey{v.Subject, v.Version} }

func (a *archive) index() map[versionKey]*archivedVersion {
	index := make(map[versionKey]*archivedVersion, len(a.Schemas))
	for i := range a.Schemas {
		index[a.Schemas[i].key()] = &a.Schemas[i]
	}
	return index
}

// readArchive reads and validates a whole export file, so that an error in the file is found before anything is
// imported.
func readArchive(cmd *cobra.Command, path string) (*archive, error) {
	text, err := textfile.ReadArgument(path, cmd.InOrStdin())
	if err != nil {
		return nil, exitError{err, exitUsage}
	}
	content := &archive{}
	root, err := jsonfile.Decode(text, content, jsonfile.RejectUnknown)
	index := content.index()
	for i := 0; err == nil && i < len(content.Schemas); i++ {
		v, position := &content.Schemas[i], &root.Member("schemas").Children[i]
		if v.Type = cmp.Or(v.Type, schema.Avro); v.Subject == "" || v.Version < 1 || v.ID < 1 {
			err = position.Errorf(`each schema needs a "subject", and a "version" and an "id" of at least 1`)
		} else if index[v.key()] != v {
			err = position.Errorf("%s appears twice", v.key())
		}
	}
	if err != nil {
		return nil, usagef("%s: %w; expected the output of odradek schema export", textfile.ArgumentName(path), err)
	}
	return content, nil
}

// ordered returns the versions, each after those that it references and after the earlier ones of its subject.
func (a *archive) ordered() (versions []*archivedVersion) {
	slices.SortFunc(a.Schemas, func(x, y archivedVersion) int {
		return cmp.Or(cmp.Compare(x.Subject, y.Subject), cmp.Compare(x.Version, y.Version))
	})
	pending := make(map[versionKey]int, len(a.Schemas))
	for i := range a.Schemas {
		pending[a.Schemas[i].key()] = i
	}
	var visit func(versionKey)
	visit = func(key versionKey) {
		i, ok := pending[key]
		if !ok {
			return
		}
		if delete(pending, key); i > 0 && a.Schemas[i-1].Subject == key.subject {
			visit(a.Schemas[i-1].key())
		}
		for _, ref := range a.Schemas[i].References {
			visit(versionKey{schemas.Qualify(ref.Subject, key.subject), ref.Version})
		}
		versions = append(versions, &a.Schemas[i])
	}
	for i := range a.Schemas {
		visit(a.Schemas[i].key())
	}
	return versions
}
