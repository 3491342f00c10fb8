package datafile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// Input is a Parquet file.
type Input struct {
	io.ReaderAt
	Size int64
}

// Read calls each for every row, as a struct of the schema's fields. It matches columns by field ID, and keeps one
// page of each in memory. A row is valid only during the call.
func Read(s columns.Schema, in Input, each func(row *values.Value) error) error {
	r := reader{input: in}
	for r.open(s); r.err == nil && r.remaining > 0; r.remaining-- {
		if r.next(); r.err != nil {
			break
		}
		if err := each(&r.row); err != nil {
			return err
		}
	}
	return r.err
}

type reader struct {
	input     Input
	file      *parquet.File
	root      *source
	remaining int64
	row       values.Value
	arena     values.Arena
	err       error
}

// source is a field of a file that is being read.
type source struct {
	kind                   columns.Kind
	definition, repetition int
	position               int // in the parent's Items
	width                  int // the Items of a struct, or of one entry of a list or map
	children               []*source
	cursors                []*cursor // at least one
}

// ReadAt records a failure of the input, which the library could mistake for the end of a column or for corruption.
func (r *reader) ReadAt(data []byte, offset int64) (int, error) {
	if offset < 0 || offset > r.input.Size-int64(len(data)) {
		return 0, io.ErrUnexpectedEOF
	}
	n, err := r.input.ReadAt(data, offset)
	if n == len(data) {
		return n, nil
	}
	if err == io.EOF { // a wrapped one is a lost connection
		r.fail("the file is truncated")
	}
	r.err = cmp.Or(r.err, err)
	return n, err
}

func (r *reader) fail(cause any) { r.err = cmp.Or(r.err, fmt.Errorf("%w: %v", ErrUnsupported, cause)) }

// recoverPanic, when deferred, reports a panic of the library on a corrupt file as an error.
func (r *reader) recoverPanic() {
	if cause := recover(); cause != nil {
		r.fail(cause)
	}
}

func (r *reader) openFooter() {
	defer r.recoverPanic()
	if err := r.checkFooter(); err != nil {
		r.fail(err)
		return
	}
	file, err := parquet.OpenFile(r, r.input.Size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		r.fail(err)
		return
	}
	r.file = file
}

func (r *reader) open(s columns.Schema) {
	defer r.recoverPanic()
	if r.openFooter(); r.err != nil {
		return
	}
	r.root, r.remaining = r.match(r.file.Root(), columns.StructOf(s.Fields...)), r.file.NumRows()
	for _, c := range r.root.cursors {
		r.fill(c)
	}
}

func (r *reader) reject(c *parquet.Column, reason string) {
	r.fail("the column " + strings.Join(c.Path(), ".") + " " + reason)
}

func (r *reader) match(c *parquet.Column, t columns.Type) *source {
	s := &source{kind: t.Kind, definition: c.MaxDefinitionLevel(), repetition: c.MaxRepetitionLevel()}
	add := func(part *parquet.Column, position int) {
		child := r.match(part, t.Fields[position].Type)
		child.position, s.width = position, max(s.width, position+1)
		s.children, s.cursors = append(s.children, child), append(s.cursors, child.cursors...)
	}
	switch {
	case !holds(c, t):
		r.reject(c, "is not stored as "+t.String())
	case t.Kind == columns.Struct:
		for _, part := range c.Columns() {
			if i := slices.IndexFunc(t.Fields, func(f columns.Field) bool { return f.ID == part.ID() }); i >= 0 {
				add(part, i)
			} else if part.ID() == 0 {
				r.reject(part, "has no field ID")
			}
		}
	case t.Kind.Nested():
		for i, part := range c.Columns()[0].Columns() {
			add(part, i)
		}
	}
	if len(s.cursors) == 0 { // even a dropped column tells whether its struct is null
		for !c.Leaf() {
			c = c.Columns()[0]
		}
		s.cursors = []*cursor{{column: c.Index(), buffer: make([]parquet.Value, 128)}}
	}
	return s
}

// holds reports whether a Parquet column has a type, or one that widens to it.
func holds(c *parquet.Column, t columns.Type) bool {
	switch parts := c.Columns(); {
	case t.Kind == columns.Unknown, c.Leaf() == t.Kind.Nested(), c.Repeated() && c.Depth() > 0:
		return false
	case t.Kind == columns.Struct:
		return true
	case t.Kind.Nested():
		return len(parts) == 1 && parts[0].Repeated() && len(parts[0].Columns()) == len(t.Fields)
	}
	if logical := c.Type().LogicalType(); logical != nil {
		switch l := logical.Value.(type) {
		case *format.DecimalType:
			return t.Kind == columns.Decimal && int(l.Scale) == t.Scale && int(l.Precision) <= t.Precision
		case *format.TimestampType:
			return isMicros(l.Unit) && (t.Kind == columns.Timestamp || t.Kind == columns.TimestampTZ)
		case *format.TimeType:
			return isMicros(l.Unit) && t.Kind == columns.Time
		case *format.IntType:
			return l.IsSigned && (t.Kind == columns.Long || t.Kind == columns.Int && l.BitWidth <= 32)
		}
	}
	stored := format.Type(c.Type().Kind())
	want, length := physicalType(t)
	return stored == want && (length == 0 || length == c.Type().Length()) ||
		stored == format.Int32 && t.Kind == columns.Long || stored == format.Float && t.Kind == columns.Double
}

func isMicros(unit format.TimeUnit) bool {
	_, ok := unit.Value.(*format.MicroSeconds)
	return ok
}

// cursor iterates over the cells of a primitive column.
type cursor struct {
	column        int
	nextGroup     int
	pages         parquet.Pages
	page          parquet.ValueReader
	buffer, ahead []parquet.Value // ahead is empty only at the end, or after an error
}

// fill never releases pages to the library's pool, because the current row can still refer to them.
func (r *reader) fill(c *cursor) {
	for len(c.ahead) == 0 && r.err == nil {
		switch {
		case c.page != nil:
			n, err := c.page.ReadValues(c.buffer)
			c.ahead = c.buffer[:n]
			if r.ended(err) || n == 0 {
				c.page = nil
			}
		case c.pages != nil:
			if page, err := c.pages.ReadPage(); r.ended(err) {
				r.err, c.pages = cmp.Or(r.err, c.pages.Close()), nil
			} else {
				c.page = page.Values()
			}
		case c.nextGroup < len(r.file.RowGroups()):
			if err := r.checkChunk(&r.file.Metadata().RowGroups[c.nextGroup].Columns[c.column].MetaData); err != nil {
				r.fail(err)
			}
			c.pages = r.file.RowGroups()[c.nextGroup].ColumnChunks()[c.column].Pages()
			c.nextGroup++
		default:
			return
		}
	}
}

func (r *reader) ended(err error) bool {
	if err != nil && !errors.Is(err, io.EOF) {
		r.fail(err)
	}
	return err != nil
}

func (r *reader) advance(c *cursor) {
	c.ahead = c.ahead[1:]
	if len(c.ahead) == 0 {
		r.fill(c)
	}
}

// continues reports whether the next cell belongs to the same value of a source.
func (c *cursor) continues(s *source) bool {
	return len(c.ahead) > 0 && c.ahead[0].RepetitionLevel() > s.repetition
}

func (r *reader) next() {
	defer r.recoverPanic()
	r.arena.Reset()
	r.assemble(r.root, &r.row)
	unread := func(c *cursor) bool { return len(c.ahead) > 0 }
	if r.arena.Lossy || r.remaining == 1 && slices.ContainsFunc(r.root.cursors, unread) {
		r.fail("the values do not agree with the footer")
	}
}

func (r *reader) assemble(s *source, v *values.Value) {
	first := s.cursors[0]
	switch definition := first.ahead[0].DefinitionLevel(); {
	case definition < s.definition:
		r.skip(s)
	case !s.kind.Nested():
		*v = r.primitive(s.kind, &first.ahead[0])
		r.advance(first)
	case len(s.children) == 0, s.kind != columns.Struct && definition == s.definition:
		*v = values.Nested(nil)
		r.skip(s)
	default:
		*v = values.Nested(nil)
		for more := true; more; more = s.kind != columns.Struct && first.continues(s) {
			start := len(v.Items)
			v.Items = r.arena.Extend(v.Items, s.width)
			for _, child := range s.children {
				r.assemble(child, &v.Items[start+child.position])
			}
		}
	}
}

func (r *reader) skip(s *source) {
	for _, c := range s.cursors {
		for r.advance(c); c.continues(s); {
			r.advance(c)
		}
	}
}

func (r *reader) primitive(k columns.Kind, cell *parquet.Value) values.Value {
	var number int64
	switch cell.Kind() {
	case parquet.Boolean:
		return values.Bool(cell.Boolean())
	case parquet.Float:
		return values.Float(float64(cell.Float()))
	case parquet.Double:
		return values.Float(cell.Double())
	case parquet.Int32:
		number = int64(cell.Int32())
	case parquet.Int64:
		number = cell.Int64()
	default:
		if k == columns.Decimal {
			return r.arena.Decimal(cell.ByteArray(), 38)
		}
		return values.Bytes(cell.ByteArray())
	}
	if k == columns.Decimal {
		return r.arena.Int128(uint64(number>>63), uint64(number))
	}
	return values.Int(number)
}
