package avro

import (
	"encoding/binary"
	"math"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// rowDecoder decodes a payload to the values of Iceberg columns.
type rowDecoder struct {
	decoder
	arena *values.Arena
}

func (c *column) convert(payload []byte, a *values.Arena) (values.Value, error) {
	d := rowDecoder{decoder{rest: payload, printing: true, maxOutput: maxExpansion}, a}
	v := d.read(c)
	return v, d.finish()
}

// extend appends null values, and reports whether decoding may continue.
func (d *rowDecoder) extend(items *[]values.Value, count int64) bool {
	d.fail(d.arena.Reserve(count))
	if d.Err == nil {
		*items = d.arena.Extend(*items, int(count))
	}
	return d.Err == nil
}

func (d *rowDecoder) read(c *column) values.Value {
	if c.asJSON {
		start := len(d.out)
		d.value(c.node, 0)
		return d.arena.Text(d.out[start:])
	}
	switch c.kind {
	case kindBoolean:
		return values.Bool(d.boolean())
	case kindInt, kindLong:
		return d.convertInteger(c, d.integer(c.node))
	case kindFloat:
		if data := d.take(4); d.Err == nil {
			return values.Float(float64(math.Float32frombits(binary.LittleEndian.Uint32(data))))
		}
	case kindDouble:
		if data := d.take(8); d.Err == nil {
			return values.Float(math.Float64frombits(binary.LittleEndian.Uint64(data)))
		}
	case kindString:
		return values.Bytes(d.text())
	case kindBytes:
		return d.convertBytes(c, d.take(d.long()))
	case kindFixed:
		return d.convertBytes(c, d.take(int64(c.size)))
	case kindEnum:
		if i, ok := d.choice(c.node, len(c.symbols)); ok {
			return d.arena.String(c.symbols[i])
		}
	case kindUnion:
		if i, ok := d.choice(c.node, len(c.branches)); ok {
			return d.readBranch(c, c.parts[i])
		}
	case kindArray, kindMap:
		return d.readBlocks(c)
	case kindRecord:
		return d.readRecord(c)
	}
	return values.Value{}
}

func (d *rowDecoder) convertInteger(c *column, number int64) values.Value {
	switch c.target.Kind {
	case columns.Time:
		return d.arena.TimeOfDay(d.arena.Timestamp(number, c.unit))
	case columns.Timestamp, columns.TimestampTZ:
		return d.arena.Timestamp(number, c.unit)
	}
	return values.Int(number)
}

func (d *rowDecoder) convertBytes(c *column, data []byte) values.Value {
	switch {
	case c.target.Kind == columns.Decimal:
		return d.arena.Decimal(data, c.target.Precision)
	case c.target.Kind == columns.String && d.Err == nil:
		return d.arena.String(schema.GUID(data).String())
	}
	return values.Bytes(data)
}

func (d *rowDecoder) readBranch(union, branch *column) values.Value {
	if union.width == 1 || branch.kind == kindNull {
		return d.read(branch)
	}
	var items []values.Value
	if d.extend(&items, int64(branch.slot+1)) {
		items[branch.slot] = d.read(branch)
	}
	return values.Nested(items)
}

func (d *rowDecoder) readRecord(c *column) values.Value {
	var items []values.Value
	d.extend(&items, int64(len(c.parts)))
	for i := range items {
		items[i] = d.read(c.parts[i])
		if d.Err != nil {
			d.failedIn = walk.Clip("."+c.fields[i].name+d.failedIn, 200)
			break
		}
	}
	return values.Nested(items)
}

func (d *rowDecoder) readBlocks(c *column) values.Value {
	var items []values.Value
	for count := d.blockCount(); count != 0 && d.Err == nil; count = d.blockCount() {
		// Allocate in steps, because the count of a corrupt payload is arbitrary.
		for ; count != 0 && d.extend(&items, int64(len(c.target.Fields))); count-- {
			if c.kind == kindMap {
				items[len(items)-2] = values.Bytes(d.text())
			}
			items[len(items)-1] = d.read(c.parts[0])
		}
	}
	if c.kind == kindMap {
		return d.arena.Map(items)
	}
	return values.Nested(items)
}
