package columns

import (
	"errors"
	"maps"
	"slices"
	"strconv"
)

// MaxColumns limits the primitive columns of a table, apart from the _kafka_ columns.
const MaxColumns = 2000

// ErrColumns means that a record needs more than [MaxColumns] columns.
var ErrColumns = errors.New("the table would have more than 2,000 columns")

// Binding assigns a field of a record to a column. It stays valid while the schema evolves.
type Binding struct {
	Position int // among the fields of the parent
	ID       int
	Fields   []Binding // in the order of the record's type
}

// Evolution is a schema to which columns are added. It never modifies a Schema that the caller has copied.
type Evolution struct {
	Schema  Schema
	LastID  int
	Changes int // counts the changes to Schema
	Kafka   [KafkaCount]Binding
}

// Evolve starts from a table's schema, and reverts the changes by other engines that would block the writer: it adds
// missing _kafka_ columns, and makes columns optional.
func Evolve(s Schema, lastID int) *Evolution {
	s.Fields = clone(s.Fields)
	e := &Evolution{Schema: s, LastID: max(lastID, s.MaxID())}
	positions := s.KafkaPositions()
	for i := range s.Fields {
		if !slices.Contains(positions[:KafkaOffset+1], i) { // these are never null
			e.makeOptional(&s.Fields[i])
		}
	}
	if e.Changes > 0 { // identifier fields must be required
		e.Schema.other = maps.Clone(s.other)
		delete(e.Schema.other, "identifier-field-ids")
	}
	for k, f := range kafkaFields() {
		if positions[k] < 0 {
			f.Name = namesOf(e.Schema.Fields).claim(f.Name, nil)
			positions[k] = len(e.Schema.Fields)
			e.Schema.Fields = append(e.Schema.Fields, e.newColumn(f))
		}
		e.Kafka[k] = e.bindColumn(e.Schema.Fields, positions[k], f.Type)
	}
	return e
}

func (e *Evolution) makeOptional(f *Field) {
	if f.Required {
		f.Required = false
		e.Changes++
	}
	for i := range f.Type.Fields {
		if f.Type.Kind != Map || i > 0 {
			e.makeOptional(&f.Type.Fields[i])
		}
	}
}

// Bind adds or widens the columns for the fields of a record. It changes nothing if it fails.
func (e *Evolution) Bind(fields []Field) ([]Binding, error) {
	if Leaves(fields) > MaxColumns { // spares the search for names, which can be quadratic
		return nil, ErrColumns
	}
	next, bindings := e.Preview(fields)
	if next.LastID > e.LastID && Leaves(next.Schema.Fields) > MaxColumns+Leaves(kafkaFields()) {
		return nil, ErrColumns
	}
	*e = next
	return bindings, nil
}

// Preview returns the result of Bind without applying it, and regardless of the limit.
func (e *Evolution) Preview(fields []Field) (Evolution, []Binding) {
	next := *e
	next.Schema.Fields = clone(e.Schema.Fields)
	reserved := namesOf(kafkaFields())
	for _, name := range metadataColumns {
		reserved[name] = true
	}
	bindings := next.bindStruct(&next.Schema.Fields, fields, reserved)
	return next, bindings
}

// bindStruct assigns each field to the first column that has its name as the source and a fitting type. A type that
// changes back therefore returns to its earlier column.
func (e *Evolution) bindStruct(columns *[]Field, fields []Field, reserved nameSet) []Binding {
	bySource := map[string][]int{}
	for i, c := range *columns {
		if !slices.ContainsFunc(e.Kafka[:], func(b Binding) bool { return b.ID == c.ID }) {
			bySource[c.Source()] = append(bySource[c.Source()], i)
		}
	}
	taken, siblings := namesOf(*columns), namesOf(fields)
	maps.Copy(taken, reserved)
	bindings := make([]Binding, len(fields))
	for i, f := range fields {
		candidates := bySource[f.Name]
		if c := slices.IndexFunc(candidates, func(c int) bool { return fits((*columns)[c].Type, f.Type) }); c >= 0 {
			bindings[i] = e.bindColumn(*columns, candidates[c], f.Type)
			bySource[f.Name] = slices.Delete(candidates, c, c+1)
			continue
		}
		name := sanitize(f.Name)
		if len(candidates) > 0 {
			name = (*columns)[candidates[0]].Name + "__" + f.Type.Kind.String()
		}
		if name == f.Name && !taken[fold(name)] {
			taken.claim(name, nil)
		} else {
			f.Name, f.Doc = taken.claim(name, siblings), sourcePrefix+strconv.Quote(f.Name)
		}
		*columns = append(*columns, e.newColumn(f))
		bindings[i] = e.bindColumn(*columns, len(*columns)-1, f.Type)
	}
	return bindings
}

// newColumn returns a column for a field. Its structs are empty until bindColumn fills them.
func (e *Evolution) newColumn(f Field) Field {
	e.LastID++
	e.Changes++
	parts := f.Type.Fields
	f.ID, f.Type.Fields = e.LastID, nil
	for i := 0; i < len(parts) && f.Type.Kind != Struct; i++ {
		f.Type.Fields = append(f.Type.Fields, e.newColumn(parts[i]))
	}
	return f
}

func (e *Evolution) bindColumn(columns []Field, position int, t Type) Binding {
	b, column := Binding{Position: position, ID: columns[position].ID}, &columns[position].Type
	switch {
	case t.Kind == Struct:
		b.Fields = e.bindStruct(&column.Fields, t.Fields, nil)
	case t.Kind.Nested():
		for i, part := range t.Fields {
			b.Fields = append(b.Fields, e.bindColumn(column.Fields, i, part.Type))
		}
	case column.Kind != t.Kind && t.Kind == widest(t.Kind), t.Precision > column.Precision:
		*column = t
		e.Changes++
	}
	return b
}

// fits reports whether a column can hold a type, if necessary after it is widened or gains fields.
func fits(column, t Type) bool {
	switch {
	case widest(column.Kind) != widest(t.Kind):
		return false
	case t.Kind == List:
		return fits(column.Fields[0].Type, t.Fields[0].Type)
	case t.Kind == Map: // Iceberg cannot widen a key
		return column.Fields[0].Type.Kind == t.Fields[0].Type.Kind && fits(column.Fields[1].Type, t.Fields[1].Type)
	}
	return column.Scale == t.Scale
}

func widest(k Kind) Kind {
	switch k {
	case Int:
		return Long
	case Float:
		return Double
	}
	return k
}

func (e *Evolution) assignIDs(fields []Field) {
	for i := range fields {
		e.LastID++
		fields[i].ID = e.LastID
	}
	for _, f := range fields {
		e.assignIDs(f.Type.Fields)
	}
}
