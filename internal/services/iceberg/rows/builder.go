package rows

import (
	"context"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
	"odradek/internal/services/iceberg/datafile"
)

const (
	// maxCells limits the values and nulls that one record stores.
	maxCells = 4 << 20
	// errorLength is the length at which _kafka_error is truncated.
	errorLength = 1000
)

// Builder converts records to data files. A change of the table's schema starts a new file.
type Builder struct {
	converter
	generation int32

	writer        *datafile.Writer // nil before the first row of a file
	writerChanges int              // the Changes of the writer's schema
	badRows       int64
	files         []File
	filesBytes    int64
}

// NewBuilder returns an empty builder.
func NewBuilder(c Config) (*Builder, error) {
	return &Builder{converter: newConverter(c), generation: c.Generation}, nil
}

// Add appends the row of a record, which it does not retain. If the registry is unavailable, Add fails and changes
// nothing.
func (b *Builder) Add(ctx context.Context, r *Record) error {
	d, err := b.decode(ctx, r)
	if err != nil {
		return err
	}
	if p := d.plan; d.problem == nil && p != nil && p.bindings == nil {
		p.bindings, p.err = b.table.Bind(p.fields)
		d.problem = p.err
	}
	if b.writer == nil || b.writerChanges != b.table.Changes {
		if err := b.endFile(); err != nil {
			return err
		}
		b.writer, b.writerChanges = datafile.NewWriter(b.table.Schema), b.table.Changes
	}
	row := b.envelope(r, len(b.table.Schema.Fields))
	if d.problem == nil && d.plan != nil {
		d.problem = b.addFields(&row, &d)
	}
	b.set(&row, columns.KafkaGeneration, values.Int(int64(b.generation)))
	b.set(&row, columns.KafkaSchemaID, d.schemaID)
	if d.plan == nil || d.lossy || d.problem != nil {
		b.set(&row, columns.KafkaValue, nullable(r.Value))
	}
	if d.problem != nil {
		text := d.problem.Error()
		b.set(&row, columns.KafkaError, b.text(text[:min(len(text), errorLength)]))
		b.badRows++
	}
	b.writer.Append(&row)
	return nil
}

// addFields adds all fields of a value to a row, or none.
func (b *Builder) addFields(row *values.Value, d *decoded) error {
	if b.arrange(row.Items, d.fields, d.plan.fields, d.plan.bindings) == nil && b.writer.Cells(row) <= maxCells {
		return nil
	}
	for _, binding := range d.plan.bindings {
		row.Items[binding.Position] = values.Value{}
	}
	return values.ErrTooLarge
}

func (b *Builder) endFile() error {
	if b.writer == nil {
		return nil
	}
	f, err := b.writer.Close()
	if err != nil {
		return err
	}
	f.BadRows = b.badRows
	b.files, b.filesBytes = append(b.files, f), b.filesBytes+f.Data.Size()
	b.writer, b.badRows = nil, 0
	return nil
}

// Size returns the memory that the rows since the last Flush occupy. All but the latest rows are compressed.
func (b *Builder) Size() int64 {
	if b.writer == nil {
		return b.filesBytes
	}
	return b.filesBytes + b.writer.Size()
}

// Flush returns the rows since the last Flush, in order. The builder stays usable.
func (b *Builder) Flush() ([]File, error) {
	if err := b.endFile(); err != nil {
		return nil, err
	}
	files := b.files
	b.files, b.filesBytes = nil, 0
	return files, nil
}

// Schema returns the schema to commit with the files, and whether it differs from Config.Schema, whose ID it keeps.
func (b *Builder) Schema() (s columns.Schema, lastColumnID int, changed bool) {
	return b.table.Schema, b.table.LastID, b.table.Changes > 0
}
