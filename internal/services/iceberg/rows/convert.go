package rows

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"odradek/clientlib/schema"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// cachedColumns is the total size of the schemas at which a converter empties its cache.
const cachedColumns = 50_000

// converter turns records into rows. A row is valid until the next call of decode.
type converter struct {
	registry Registry
	table    *columns.Evolution
	arena    values.Arena
	schemas  map[schemaKey]*resolvedSchema
	cached   int
}

type schemaKey struct {
	id   int
	guid schema.GUID
}

type resolvedSchema struct {
	id     int32
	parsed schema.Parsed
	plans  map[string]*plan // by message index
}

// plan converts the payloads of one schema, or of one Protobuf message.
type plan struct {
	values.Converter
	fields   []columns.Field
	bindings []columns.Binding // nil until a payload has been decoded, so that a bad record adds no columns
	err      error
}

// decoded is the value of a record. It has no plan in raw mode, and for a tombstone.
type decoded struct {
	schemaID values.Value
	plan     *plan
	fields   []values.Value
	lossy    bool
	problem  error // makes a bad row
}

func newConverter(c Config) converter {
	return converter{registry: c.Registry, table: columns.Evolve(c.Schema, c.LastColumnID),
		schemas: map[schemaKey]*resolvedSchema{}}
}

// decode fails only if the registry is unavailable.
func (c *converter) decode(ctx context.Context, r *Record) (d decoded, err error) {
	c.arena.Reset()
	if c.registry == nil || r.Value == nil {
		return d, nil
	}
	frame, err := frameOf(r)
	if err != nil {
		return decoded{problem: err}, nil
	}
	s, err := c.resolve(ctx, frame)
	if errors.Is(err, ErrBadSchema) {
		return decoded{schemaID: values.Value{Valid: !frame.HasGUID, Int: int64(frame.ID)}, problem: err}, nil
	} else if err != nil {
		return d, err
	}
	d.schemaID = values.Int(int64(s.id))
	d.problem = c.decodePayload(s, frame, &d)
	return d, nil
}

func frameOf(r *Record) (schema.Frame, error) {
	var header []byte
	for _, h := range r.Headers {
		if h.Key == schema.ValueHeader {
			header = h.Value
		}
	}
	return schema.ParseFrame(r.Value, header)
}

func (c *converter) resolve(ctx context.Context, f schema.Frame) (*resolvedSchema, error) {
	if c.cached > cachedColumns {
		clear(c.schemas)
		c.cached = 0
	}
	key := schemaKey{f.ID, f.GUID}
	if s := c.schemas[key]; s != nil {
		return s, nil
	}
	id, parsed, err := c.registry.Resolve(ctx, f)
	if err != nil {
		return nil, err
	}
	c.schemas[key] = &resolvedSchema{id, parsed, map[string]*plan{}}
	return c.schemas[key], nil
}

func (c *converter) decodePayload(s *resolvedSchema, f schema.Frame, d *decoded) (err error) {
	defer func() { // a record that stopped the broker would do so again after each restart
		if cause := recover(); cause != nil {
			err = fmt.Errorf("internal error in the decoder: %v", cause)
		}
	}()
	payload, index, err := f.Payload(s.parsed.Type())
	if err != nil {
		return err
	}
	d.plan = c.planOf(s, index)
	if d.plan.err != nil {
		return d.plan.err
	}
	v, err := d.plan.Convert(payload, &c.arena)
	if err != nil {
		return err
	}
	d.fields, d.lossy = v.Items, c.arena.Lossy
	if d.plan.Type.Kind != columns.Struct {
		d.fields = append(c.arena.Extend(nil, 1)[:0], v)
	}
	return c.arena.Reserve(0)
}

func (c *converter) planOf(s *resolvedSchema, index []int) *plan {
	key := schema.AppendPrefix(make([]byte, 0, 16), schema.Protobuf, 0, index)
	p := s.plans[string(key)]
	if p != nil {
		return p
	}
	p = &plan{}
	p.Converter, p.err = s.parsed.(values.Convertible).Converter(index)
	p.fields = p.Type.Fields
	if p.Type.Kind != columns.Struct {
		p.fields = []columns.Field{{Name: "value", Type: p.Type}}
	}
	s.plans[string(key)] = p
	c.cached += 20 + columns.Leaves(p.fields)
	return p
}

// envelope returns a row of the given width with the position, timestamp, key and headers of a record.
func (c *converter) envelope(r *Record, width int) values.Value {
	row := values.Nested(c.arena.Extend(nil, width))
	c.set(&row, columns.KafkaPartition, values.Int(int64(r.Partition)))
	c.set(&row, columns.KafkaOffset, values.Int(r.Offset))
	if r.Timestamp != -1 {
		c.set(&row, columns.KafkaTimestamp, c.arena.Timestamp(r.Timestamp, 1e6))
	}
	c.set(&row, columns.KafkaKey, nullable(r.Key))
	headers, parts := c.arena.Extend(nil, len(r.Headers)), c.table.Kafka[columns.KafkaHeaders].Fields[0].Fields
	for i, h := range r.Headers {
		header := c.arena.Extend(nil, widthOf(parts))
		header[parts[0].Position], header[parts[1].Position] = c.text(h.Key), nullable(h.Value)
		headers[i] = values.Nested(header)
	}
	c.set(&row, columns.KafkaHeaders, values.Nested(headers))
	return row
}

func (c *converter) set(row *values.Value, kafkaColumn int, v values.Value) {
	row.Items[c.table.Kafka[kafkaColumn].Position] = v
}

func (c *converter) text(s string) values.Value {
	return c.arena.String(strings.ToValidUTF8(s, "\uFFFD"))
}

func nullable(data []byte) values.Value { return values.Value{Valid: data != nil, Bytes: data} }

func widthOf(bindings []columns.Binding) (width int) {
	for i := range bindings {
		width = max(width, bindings[i].Position+1)
	}
	return width
}

// arrange copies the fields of a struct to the positions of their columns in dst.
func (c *converter) arrange(dst, src []values.Value, fields []columns.Field, bindings []columns.Binding) error {
	for i := range src {
		if len(src[i].Items) > 0 {
			if err := c.arrangeNested(&src[i], &fields[i].Type, bindings[i].Fields); err != nil {
				return err
			}
		}
		dst[bindings[i].Position] = src[i]
	}
	return nil
}

func (c *converter) arrangeNested(v *values.Value, t *columns.Type, bindings []columns.Binding) (err error) {
	src := v.Items
	if t.Kind != columns.Struct {
		for ; len(src) > 0 && err == nil; src = src[len(bindings):] {
			err = c.arrange(src, src[:len(bindings)], t.Fields, bindings)
		}
		return err
	}
	for i := range bindings {
		if bindings[i].Position != i {
			width := widthOf(bindings)
			if err := c.arena.Reserve(int64(width)); err != nil {
				return err
			}
			v.Items = c.arena.Extend(nil, width)
			break
		}
	}
	return c.arrange(v.Items, src, t.Fields, bindings)
}
