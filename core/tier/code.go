package tier

import "odradek/core/base/coder"

// This file defines the encodings that metadata records and requests share. Each ends with tagged fields, for later
// additions.

// Sizes in bytes, without the tagged fields.
const (
	PointerBytes           = 106
	PackBytes              = 20
	RestoredPartitionBytes = 24
)

// CodePointer reads or writes a Pointer.
func CodePointer(c *coder.Coder, p *Pointer) {
	coder.Int64(c, &p.Sequence)
	coder.Int32(c, &p.Manifest.Epoch)
	coder.Int64(c, &p.Manifest.Sequence)
	c.Uint64(&p.Manifest.Random)
	c.Bool(&p.Tiered)
	coder.Int64(c, &p.LogStart)
	coder.Int64(c, &p.End)
	coder.Int32(c, &p.LastEpoch)
	coder.Int64(c, &p.Bytes)
	coder.Int64(c, &p.Borrowed)
	coder.Int64(c, &p.Damaged)
	coder.Int64(c, &p.MaxTimestamp)
	coder.Int64(c, &p.Oldest.End)
	coder.Int64(c, &p.Oldest.Bytes)
	coder.Int64(c, &p.Oldest.Time)
	c.Bool(&p.Leftovers)
	c.Tags(2, func(tag uint32) bool {
		if tag == 1 { // releases up to 0.6.0 skip it
			coder.Int64(c, &p.DeletedBelow)
			c.OmitIf(p.DeletedBelow == 0)
			return true
		}
		c.Uint64(&p.Review)
		coder.Int64(c, &p.Unknown)
		coder.Int32(c, &p.Fence)
		coder.Int64(c, &p.FenceFrom)
		coder.Int64(c, &p.Excluded)
		c.OmitIf(p.Evidence == Evidence{DeletedBelow: p.DeletedBelow})
		return true
	})
}

// Tagged ends a struct with one tagged field, which contains the fields that format version 2 lacks. Nodes that support
// only that version skip it.
func Tagged(c *coder.Coder, omit bool, fields func()) {
	c.Tags(1, func(uint32) bool {
		fields()
		c.OmitIf(omit)
		return true
	})
}

// CodeStore reads or writes a Store.
func CodeStore(c *coder.Coder, s *Store) {
	c.UUID(&s.ID)
	c.UUIDs(&s.Tokens)
	c.Bool(&s.Claimed)
	Tagged(c, s.Claim.IsZero() && s.Review == 0 && s.Scope == 0 && len(s.Keys) == 0, func() {
		c.UUID(&s.Claim)
		c.Uint64(&s.Review)
		CodeEnum(c, &s.Scope)
		coder.Array(c, &s.Keys, 8, (*coder.Coder).Uint64)
	})
}

// CodePack reads or writes a Pack.
func CodePack(c *coder.Coder, p *Pack) {
	coder.Int64(c, &p.Point)
	coder.Int32(c, &p.Broker)
	c.Uint64(&p.Random)
	c.End()
}

// CodeEnum reads or writes an enumerated value in one byte.
func CodeEnum[T ~uint8](c *coder.Coder, v *T) {
	b := int8(*v)
	if c.Int8(&b); c.Reading() {
		*v = T(b)
	}
}

// CodeBackup reads or writes a Backup.
func CodeBackup(c *coder.Coder, b *Backup) {
	coder.Int64(c, &b.Number)
	CodeEnum(c, &b.Phase)
	coder.Int64(c, &b.Time)
	c.Nodes(&b.Brokers)
	c.Nodes(&b.Reported)
	coder.Array(c, &b.Packs, PackBytes, CodePack)
	coder.Int64(c, &b.Oldest)
	coder.Array(c, &b.Sources, 8, coder.Int64)
	for _, s := range []*Stored{&b.Newest, &b.Complete} {
		coder.Int64(c, &s.Number)
		coder.Int64(c, &s.Time)
		c.Bool(&s.Partial)
	}
	Tagged(c, b.Fork == 0 && b.Damaged == 0 && b.Clock == 0 && len(b.Marks) == 0, func() {
		coder.Int64(c, &b.Fork)
		coder.Int64(c, &b.Damaged)
		coder.Int64(c, &b.Clock)
		coder.Array(c, &b.Marks, 16, func(c *coder.Coder, m *Mark) {
			coder.Int64(c, &m.Point)
			coder.Int64(c, &m.At)
		})
	})
}

// CodeSource reads or writes a Source.
func CodeSource(c *coder.Coder, s *Source) {
	c.String(&s.Prefix)
	c.UUID(&s.Store)
	coder.Int64(c, &s.Point)
	c.UUID(&s.Topic)
	c.End()
}

// CodeRestore reads or writes a Restore.
func CodeRestore(c *coder.Coder, r *Restore) {
	CodeSource(c, &r.Source)
	coder.Array(c, &r.Committed, 8, coder.Int64)
	coder.Array(c, &r.Partitions, RestoredPartitionBytes, func(c *coder.Coder, p *RestoredPartition) {
		coder.Int64(c, &p.LogStart)
		coder.Int64(c, &p.Start)
		coder.Int64(c, &p.End)
		c.End()
	})
	c.Tags(2, func(tag uint32) bool {
		if tag == 0 {
			c.OmitIf(!r.Salvage)
			c.Bool(&r.Salvage)
		} else {
			CodeLost(c, &r.Lost)
			c.OmitIf(len(r.Lost) == 0)
		}
		return true
	})
}
