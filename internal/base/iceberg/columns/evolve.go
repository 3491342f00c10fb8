package columns

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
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
	Logical  Logical   // the conversion that the field's values need for this column
	Digits   Digits    // for a DecimalText
	Converts bool      // the field or a part of it needs a conversion
}

// Evolution is a schema to which columns are added. It never modifies a Schema that the caller has copied.
type Evolution struct {
	Schema  Schema
	LastID  int
	Changes int // counts the changes to Schema
	Kafka   [KafkaCount]Binding
	// PrefersPortable reverses the precedence of the two columns that a logical type can have. It finds the column of
	// the rows that were written before the table got the other one.
	PrefersPortable bool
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

// bindStruct assigns each field to a column that has its name as the source, and adds the columns that are missing.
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
		candidates := bySource[f.Source()]
		if c := e.choose(*columns, candidates, f.Type); c >= 0 {
			bindings[i] = e.bindColumn(*columns, candidates[c], f.Type)
			bySource[f.Source()] = slices.Delete(candidates, c, c+1)
			continue
		}
		column := Field{Name: sanitize(f.Name), Doc: f.Doc, Type: f.Type.portable()}
		if len(candidates) > 0 {
			column.Name = (*columns)[candidates[0]].Name + "__" + column.Type.Kind.String()
		}
		if column.Name == f.Name && !taken[fold(f.Name)] {
			taken.claim(f.Name, nil)
		} else {
			column.Name = taken.claim(column.Name, siblings)
		}
		if strings.ToLower(column.Name) != f.Name { // some catalogs return each name in lowercase
			column.Doc = cmp.Or(f.Doc, sourcePrefix+strconv.Quote(f.Name))
		}
		*columns = append(*columns, e.newColumn(column))
		bindings[i] = e.bindColumn(*columns, len(*columns)-1, f.Type)
	}
	return bindings
}

// choose returns the index of the first candidate that fits a type, or -1. A type that changes back therefore returns
// to its earlier column. For a logical type, a column of the field's own type takes precedence, because release 0.6.0
// uses no other.
func (e *Evolution) choose(columns []Field, candidates []int, t Type) int {
	own := slices.IndexFunc(candidates, func(c int) bool { return fits(columns[c].Type, t) })
	portable := slices.IndexFunc(candidates, func(c int) bool { return fits(columns[c].Type, t.portable()) })
	if own < 0 || e.PrefersPortable && portable >= 0 {
		return portable
	}
	return own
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
	if t.meaning() != Plain && !fits(*column, t) {
		b.Logical, b.Digits, t = t.meaning(), t.digits, t.portable()
	} else if t.logical == DecimalText || t.logical == DoubleText {
		b.Logical = DoubleText
	}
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
	b.Converts = b.Logical != Plain || AnyConverts(b.Fields)
	return b
}

// AnyConverts reports whether one of the fields needs a conversion.
func AnyConverts(bindings []Binding) bool {
	for i := range bindings {
		if bindings[i].Converts {
			return true
		}
	}
	return false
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
