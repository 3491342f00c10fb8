package columns

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// sourcePrefix starts the comment of a column whose name differs from that of its field, or would differ in
// lowercase. The comment is the only attribute of a column that all catalogs and engines preserve.
const sourcePrefix = "Source field: "

// metadataColumns are the names that Iceberg reserves at the top level.
var metadataColumns = []string{"_file", "_pos", "_deleted", "_spec_id", "_partition", "_row_id",
	"_last_updated_sequence_number", "_change_type", "_change_ordinal", "_commit_snapshot_id"}

// Source returns the name of the record field that the column holds.
func (f *Field) Source() string {
	if doc := f.keyDoc(); doc != "" {
		return "\xff" + doc // no field of a value has a name with invalid UTF-8
	}
	if rest, ok := strings.CutPrefix(f.Doc, sourcePrefix); ok {
		quoted, _ := strconv.QuotedPrefix(rest)
		if name, err := strconv.Unquote(quoted); err == nil {
			return name
		}
	}
	return f.Name
}

// Lowercased returns the schema with lowercase names for the columns whose comments identify their fields. It also
// reports whether a name has changed.
func (s Schema) Lowercased() (Schema, bool) {
	s.Fields = clone(s.Fields)
	return s, lowercase(s.Fields)
}

func lowercase(fields []Field) (changed bool) {
	for i := range fields {
		f, lower := &fields[i], strings.ToLower(fields[i].Name)
		hasName := func(other Field) bool { return other.Name == lower }
		if lower != f.Name && strings.HasPrefix(f.Doc, sourcePrefix) && !slices.ContainsFunc(fields, hasName) {
			f.Name, changed = lower, true
		}
		changed = lowercase(f.Type.Fields) || changed
	}
	return changed
}

// nameSet is a set of names that ignores case.
type nameSet map[string]bool

func fold(name string) string { return strings.ToLower(strings.ToUpper(name)) }

func namesOf(fields []Field) nameSet {
	names := nameSet{}
	for _, f := range fields {
		names[fold(f.Name)] = true
	}
	return names
}

// claim adds a name, with a numeric suffix if it is in this set or in avoid.
func (s nameSet) claim(name string, avoid nameSet) string {
	folded, suffix := fold(name), ""
	for i := 1; s[folded+suffix] || avoid[folded+suffix]; i++ {
		suffix = "_" + strconv.Itoa(i)
	}
	s[folded+suffix] = true
	return name + suffix
}

// sanitize replaces the characters that engines reject. Iceberg's Java library cannot load a schema in which a name
// with a dot equals the path of a nested field.
func sanitize(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '.' || unicode.IsControl(r) {
			return '_'
		}
		return r
	}, cmp.Or(name, "_"))
}
