package object

import (
	"encoding/binary"
	"math"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
)

// Chunk describes whole batches that are downloaded and verified together. They end at offsets from Base up to, but
// not including, Next. Compaction may have removed any of these offsets.
type Chunk struct {
	Base, Next   record.Offset
	Pos          int64 // position in the object
	Bytes        int64 // size without the overhead of encryption
	MaxTimestamp record.UnixMillis
	CRC          uint32 // checksum of the batches
}

// fixedWidth encodes or decodes a number as eight bytes, so that an upload knows the size of its footer before it reads
// the batches.
func fixedWidth[T ~int64](c *coder, v *T) {
	var p [8]byte
	binary.BigEndian.PutUint64(p[:], uint64(*v))
	if c.fixed(p[:]); c.decoding {
		*v = T(binary.BigEndian.Uint64(p[:]))
	}
}

// chunks encodes or decodes a chunk table that covers the offsets from base to end.
func (c *coder) chunks(v *[]Chunk, base, end record.Offset) {
	list(c, v, func(k *Chunk) {
		fixedWidth(c, &k.Next)
		fixedWidth(c, &k.Pos)
		fixedWidth(c, &k.Bytes)
		fixedWidth(c, &k.MaxTimestamp)
		c.checksum(&k.CRC)
		c.require(k.Next >= base && k.Pos >= HeaderSize && k.Pos <= math.MaxInt64/2 && k.Bytes >= 0 &&
			k.Bytes <= math.MaxUint32)
		if c.decoding {
			k.Base = base
		}
		base = k.Next
	})
	c.require(base == end)
}

// FindChunk returns the index of the first chunk that ends after an offset.
func FindChunk(chunks []Chunk, offset record.Offset) int {
	return sort.Search(len(chunks), func(i int) bool { return chunks[i].Next > offset })
}

// Footer describes a segment object.
type Footer struct {
	Stream    stream.ID // the log from which the object was uploaded; a copy keeps the ID of the original
	Sequence  int64     // sequence number of the pointer for which it was uploaded
	Uploaded  record.UnixMillis
	Base, End record.Offset
	Chunks    []Chunk
	Aborted   []stream.AbortedTxn // the aborted transactions that overlap the object, sorted by first offset
	Epochs    []stream.EpochStart // leader epochs of its offsets
	Producers []byte              // Kafka's producer snapshot at End
}

func (*Footer) kind() Kind { return KindSegment }

func (f *Footer) code(c *coder) {
	c.stream(&f.Stream)
	number(c, &f.Sequence)
	number(c, &f.Uploaded)
	c.span(&f.Base, &f.End, new(record.Offset))
	c.chunks(&f.Chunks, f.Base, f.End)
	list(c, &f.Aborted, func(a *stream.AbortedTxn) {
		number(c, &a.Producer)
		number(c, &a.First)
		number(c, &a.Last)
		number(c, &a.Stable)
	})
	c.epochs(&f.Epochs)
	c.bytes(&f.Producers)
	c.require(f.Base < f.End)
}

// Entry returns the manifest entry for the object.
func (f *Footer) Entry(name Name, tail, size int64) Entry {
	e := Entry{Base: f.Base, End: f.End, Epoch: name.Epoch, Random: name.Random, Tail: tail, Size: size,
		MaxTimestamp: record.NoTimestamp, Time: f.Uploaded}
	for i := range f.Chunks {
		e.Bytes += f.Chunks[i].Bytes
		e.MaxTimestamp = max(e.MaxTimestamp, f.Chunks[i].MaxTimestamp)
	}
	if e.Bytes = max(e.Bytes, 1); e.MaxTimestamp >= 0 {
		e.Time = e.MaxTimestamp
	}
	return e
}

// AbortedIn returns the aborted transactions that overlap a chunk.
func (f *Footer) AbortedIn(c *Chunk) (aborted []stream.AbortedTxn) {
	for _, a := range f.Aborted {
		if a.First < c.Next && a.Last >= c.Base {
			aborted = append(aborted, a)
		}
	}
	return aborted
}

// AppendGap appends batches without records that cover a range, if it is not empty.
func AppendGap(dst []byte, r Range, epoch record.Epoch) []byte {
	for r.From < r.To {
		gap := record.Gap(r.From, r.To, epoch)
		dst, r.From = append(dst, gap.Data...), gap.NextOffset()
	}
	return dst
}
