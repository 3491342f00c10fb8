package mirror

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/base/coder"
	"odradek/core/errcode"
	"odradek/core/record"
)

// ErrMalformed is wrapped by the errors of ReadFrom.
var ErrMalformed = errors.New("malformed message")

var format = coder.Format{Malformed: ErrMalformed, Unsupported: ErrMalformed, Lenient: true}

// message is implemented by types with a single method that both encodes and decodes them.
type message interface{ code(*coder.Coder) }

func write(dst []byte, m message) []byte {
	c := format.Writer(dst)
	m.code(c)
	return c.Written()
}

func read(b []byte, m message) error {
	c := format.Reader(b)
	m.code(c)
	return c.Finish()
}

func codeOffsets(c *coder.Coder, offsets ...*record.Offset) {
	for _, o := range offsets {
		coder.Int64(c, o)
	}
}

func codeError(c *coder.Coder, code *errcode.Code, message *string) {
	c.Int16((*int16)(code))
	c.String(message)
}

func codeConfigs(c *coder.Coder, configs *[]Config) {
	coder.Array(c, configs, 3, func(c *coder.Coder, v *Config) {
		c.String(&v.Name)
		c.String(&v.Value)
		c.End()
	})
}

func codeSpec(c *coder.Coder, s *Spec) {
	for _, patterns := range []*[]string{&s.Topics, &s.Exclude, &s.Groups, &s.ACLs} {
		c.Strings(patterns)
	}
	coder.Int64(c, &s.Throttle)
	c.Int16(&s.Replicas)
	codeConfigs(c, &s.Configs)
	c.Tags(1, func(uint32) bool {
		c.Strings(&s.Writes)
		c.OmitIf(len(s.Writes) == 0)
		return true
	})
}

// CodePoint reads or writes a Point.
func CodePoint(c *coder.Coder, p *Point) {
	coder.Int64(c, &p.Time)
	coder.Int64(c, &p.Covers)
	coder.Int64(c, &p.Sequence)
}

// CodeMirror reads or writes a Mirror.
func CodeMirror(c *coder.Coder, m *Mirror) {
	c.String(&m.Name)
	coder.Int64(c, &m.Generation)
	c.String(&m.Source)
	coder.Int64(c, &m.Created)
	codeSpec(c, &m.Spec)
	c.Bool(&m.Paused)
	c.Bool(&m.Closed)
	CodePoint(c, &m.Point)
	c.Strings(&m.Retired)
	c.Tags(1, func(uint32) bool {
		c.Bool(&m.KeepsLowestProducer)
		c.OmitIf(!m.KeepsLowestProducer)
		return true
	})
}

func codeSeal(c *coder.Coder, s *Seal) {
	codeOffsets(c, &s.Copied, &s.End)
	coder.Int32(c, &s.Epoch)
}

// CodeTopic reads or writes a Topic.
func CodeTopic(c *coder.Coder, t *Topic) {
	c.String(&t.Mirror)
	c.Int8((*int8)(&t.State))
	coder.Int64(c, &t.Generation)
	c.UUID(&t.SourceID)
	c.String(&t.Reason)
	c.Bool(&t.Held)
	coder.Int64(c, &t.Since)
	coder.Int64(c, &t.Point)
	coder.Array(c, &t.Partitions, 26, func(c *coder.Coder, p *Partition) {
		coder.Int32(c, &p.Fence)
		codeSeal(c, &p.Seal)
		coder.Array(c, &p.Cuts, 13, func(c *coder.Coder, cut *Cut) {
			coder.Int64(c, &cut.Offset)
			coder.Int32(c, &cut.Epoch)
			c.End()
		})
		c.End()
	})
	c.Tags(1, func(uint32) bool {
		coder.Int64(c, &t.PromotedAt)
		c.OmitIf(t.PromotedAt == 0)
		return true
	})
}

func (m *AlterRequest) code(c *coder.Coder) {
	c.Int8((*int8)(&m.Action))
	c.Bool(&m.ValidateOnly)
	c.Bool(&m.Close)
	c.String(&m.Name)
	coder.Int64(c, &m.Generation)
	c.String(&m.Source)
	codeSpec(c, &m.Spec)
	CodePoint(c, &m.Point)
	coder.Array(c, &m.Topics, 44, func(c *coder.Coder, t *TopicChange) {
		c.String(&t.Name)
		coder.Int64(c, &t.Generation)
		c.UUID(&t.SourceID)
		coder.Int64(c, &t.Since)
		coder.Int32(c, &t.Partitions)
		c.Int16(&t.Replicas)
		c.Bool(&t.Recreate)
		c.String(&t.Reason)
		codeConfigs(c, &t.Configs)
		coder.Array(c, &t.Offsets, 25, func(c *coder.Coder, p *PartitionChange) {
			coder.Int32(c, &p.Partition)
			codeSeal(c, &p.Seal)
			c.End()
		})
		c.End()
	})
	c.End()
}

func (m *AlterResponse) code(c *coder.Coder) { codeError(c, &m.ErrorCode, &m.Message); c.End() }

// codeAppend encodes or decodes an AppendRequest. It calls batches to encode or decode the record batches of each
// partition.
func (m *AppendRequest) codeAppend(c *coder.Coder, batches func(*coder.Coder, *Append)) {
	coder.Int32(c, &m.TimeoutMs)
	coder.Array(c, &m.Partitions, 55, func(c *coder.Coder, p *Append) {
		c.UUID(&p.TopicID)
		coder.Int32(c, &p.Partition)
		coder.Int32(c, &p.LeaderEpoch)
		codeOffsets(c, &p.Generation, &p.End)
		coder.Int32(c, &p.SourceEpoch)
		coder.Int64(c, &p.SourceStart)
		c.Bool(&p.Skips)
		batches(c, p)
		c.End()
	})
	c.End()
}

// AppendTo implements kmsg.Request. It allocates once, because a request can have many megabytes.
func (m *AppendRequest) AppendTo(dst []byte) []byte {
	size := 16
	for i := range m.Partitions {
		size += 64
		for j := range m.Partitions[i].Batches {
			size += 5 + len(m.Partitions[i].Batches[j].Data)
		}
	}
	c := format.Writer(slices.Grow(dst, size))
	m.codeAppend(c, func(c *coder.Coder, p *Append) {
		coder.Array(c, &p.Batches, 1, func(c *coder.Coder, b *Batch) { c.Bytes(&b.Data) })
	})
	return c.Written()
}

// ReadFrom implements kmsg.Request. It validates the batches, which alias b.
func (m *AppendRequest) ReadFrom(b []byte) error {
	var invalid error
	c := format.Reader(b)
	m.codeAppend(c, func(c *coder.Coder, p *Append) {
		next := max(p.End, 0)
		coder.Array(c, &p.Batches, record.HeaderSize, func(c *coder.Coder, out *Batch) {
			var data []byte
			c.SharedBytes(&data)
			batch, err := record.ParseHeader(data)
			if err == nil && int(batch.Size) != len(data) {
				err = record.ErrLength
			}
			if err == nil {
				err = CheckBatch(&batch, next)
			}
			if *out, next = Batch(batch), batch.NextOffset(); err != nil && invalid == nil {
				invalid = fmt.Errorf("%w: invalid batch at offset %d: %w", ErrMalformed, batch.BaseOffset, err)
			}
		})
	})
	return errors.Join(c.Finish(), invalid)
}

func (m *AppendResponse) code(c *coder.Coder) {
	codeError(c, &m.ErrorCode, &m.Message)
	coder.Array(c, &m.Partitions, 55, func(c *coder.Coder, p *Appended) {
		c.Int16((*int16)(&p.ErrorCode))
		codeOffsets(c, &p.Start, &p.HighWatermark, &p.End)
		coder.Int64(c, &p.Skipped)
		codeSeal(c, &p.Seal)
		c.End()
	})
	c.End()
}

func (m *DescribeRequest) code(c *coder.Coder) {
	c.String(&m.Name)
	coder.Int64(c, &m.Probe)
	codeSpec(c, &m.Spec)
	c.End()
}

func (m *DescribeResponse) code(c *coder.Coder) {
	codeError(c, &m.ErrorCode, &m.Message)
	coder.Int32(c, &m.Broker)
	coder.Int64(c, &m.Now)
	coder.Int64(c, &m.Offset)
	coder.Array(c, &m.Mirrors, 60, func(c *coder.Coder, d *Description) {
		CodeMirror(c, &d.Mirror)
		coder.Array(c, &d.Topics, 60, codeTopicDescription)
		c.String(&d.Error)
		c.String(&d.Waiting)
		coder.Int64(c, &d.SourceChecked)
		c.Tags(2, func(tag uint32) bool {
			if tag == 0 {
				codeCoverage(c, &d.Coverage)
			} else {
				c.String(&d.Quota)
				c.OmitIf(d.Quota == "")
			}
			return true
		})
	})
	c.Bool(&m.Probed)
	codeError(c, &m.ProbeCode, &m.ProbeError)
	c.String(&m.Source)
	c.End()
}

func codeCoverage(c *coder.Coder, v *Coverage) {
	c.Bool(&v.Surveyed)
	c.Strings(&v.Gaps)
	c.Bool(&v.OffsetsHeld)
	c.String(&v.SchemasTopic)
	c.End()
}

func codeTopicDescription(c *coder.Coder, t *TopicDescription) {
	CodeTopic(c, &t.Topic)
	c.String(&t.Name)
	c.UUID(&t.ID)
	c.Bool(&t.Compacted)
	coder.Array(c, &t.Epochs, 4, coder.Int32[record.Epoch])
	coder.Array(c, &t.Logs, 58, func(c *coder.Coder, l *Log) {
		coder.Int32(c, &l.Partition)
		coder.Int32(c, &l.LeaderEpoch)
		codeOffsets(c, &l.Start, &l.Stable, &l.HighWatermark, &l.End, &l.Fixed)
		coder.Int32(c, &l.Transactions)
		c.Bool(&l.Checked)
		coder.Int32(c, &l.SourceEpoch)
		c.Tags(1, func(uint32) bool {
			c.Bool(&l.SeparateIDs)
			c.OmitIf(!l.SeparateIDs)
			return true
		})
	})
	coder.Array(c, &t.SourceEnds, 8, coder.Int64[record.Offset])
	c.End()
}
