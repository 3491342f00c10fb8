package columns

// Extends reports whether s has all columns of an earlier schema, for the same source fields.
func (s Schema) Extends(earlier Schema) bool {
	sources := s.sources()
	for id, source := range earlier.sources() { // any order: all must match
		if current, ok := sources[id]; !ok || current != source {
			return false
		}
	}
	return true
}

// Dropped replaces the ID of a field in the result of [Schema.MarkDropped].
const Dropped = -1

// MarkDropped returns a copy of s in which the fields that the current schema lacks have the ID [Dropped].
func (s Schema) MarkDropped(current Schema) Schema {
	sources := current.sources()
	s.Fields = clone(s.Fields)
	walk(s.Fields, func(f *Field) {
		if _, ok := sources[f.ID]; !ok {
			f.ID = Dropped
		}
	})
	return s
}

// sources returns the Source of the fields at all levels, by ID.
func (s Schema) sources() map[int]string {
	sources := map[int]string{}
	walk(s.Fields, func(f *Field) { sources[f.ID] = f.Source() })
	return sources
}

func walk(fields []Field, visit func(*Field)) {
	for i := range fields {
		visit(&fields[i])
		walk(fields[i].Type.Fields, visit)
	}
}
