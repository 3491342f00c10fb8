package object

import (
	"context"
	"encoding/binary"
	"io"

	"odradek/core/record"
	"odradek/core/stream"
)

const (
	posLinked = 7
	// summarySizeBytes is the length of the field before the tail of a linked pack that holds the stored size of the
	// summary.
	summarySizeBytes = 4
)

// Linked reports whether a pack has links.
func (h *Header) Linked() bool { return h[posLinked] == 1 }

// PackBody lays out the chunks and blocks of a linked pack.
type PackBody struct {
	keys   Keyring
	pieces [][]byte
	size   int64
}

// NewPackBody returns an empty body.
func (k Keyring) NewPackBody() *PackBody { return &PackBody{keys: k, size: HeaderSize} }

// Add appends a chunk or a block, and returns its position and size. Finish may overwrite plain.
func (b *PackBody) Add(plain []byte) Span {
	s := Span{b.size, int64(len(plain)) + b.keys.Overhead()}
	b.pieces, b.size = append(b.pieces, plain), b.size+s.Size
	return s
}

// Finish returns the bytes of the pack. It fills in the summary's TailSize.
func (b *PackBody) Finish(summary *PackSummary, index *Pack, random io.Reader) ([]byte, error) {
	footer := Encode(index)
	summary.TailSize = HeaderSize + int64(len(footer)) + b.keys.Overhead() + crcSize
	last := b.Add(Block(stream.ID{}, summary))
	e, err := b.keys.NewEnvelope(KindPack, b.size+summarySizeBytes, random)
	if err != nil {
		return nil, err
	}
	e.Header[posLinked] = 1
	binary.BigEndian.PutUint32(e.Header[posHeaderCRC:], record.Checksum(e.Header[:posHeaderCRC]))
	data := append(make([]byte, 0, e.Header.Tail()+summary.TailSize), e.Header[:]...)
	for _, plain := range b.pieces {
		data = append(data, e.Seal(plain, int64(len(data)))...)
	}
	return e.AppendTail(binary.BigEndian.AppendUint32(data, uint32(last.Size)), footer), nil
}

// Header downloads only the header of an object, which shows that the object exists and that its key is configured.
func (b *Bucket) Header(ctx context.Context, key string, kind Kind, lost Range) (e *Envelope, err error) {
	err = retryIfCorrupt(key, lost, func() error {
		data, err := b.Store.Get(ctx, key, 0, HeaderSize, nil)
		if err != nil {
			return err
		}
		h, err := ParseHeader(data, kind)
		if err == nil {
			e, err = b.Keys.Envelope(h)
		}
		return wrapReadError(key, err)
	})
	return e, err
}

// PackSummary downloads the summary of a linked pack.
func (b *Bucket) PackSummary(ctx context.Context, key string, e *Envelope) (s *PackSummary, err error) {
	const typicalSize = 56 // enough for a pack without parts
	end := e.Header.Tail() - summarySizeBytes
	err = retryIfCorrupt(key, Range{}, func() error {
		pos := max(end-typicalSize, 0)
		data, err := b.Store.Get(ctx, key, pos, end-pos+summarySizeBytes, nil)
		if err != nil {
			return err
		}
		if end < HeaderSize || int64(len(data)) != end-pos+summarySizeBytes {
			return Corrupt("it ends before its summary")
		}
		size := int64(binary.BigEndian.Uint32(data[end-pos:]))
		switch {
		case size > end-HeaderSize:
			return Corrupt("its summary has an invalid size")
		case size <= end-pos:
			data = data[end-pos-size : end-pos]
		default:
			if data, err = b.Store.Get(ctx, key, end-size, size, nil); err != nil {
				return err
			}
		}
		s = new(PackSummary)
		return e.openBlock(data, end-size, stream.ID{}, s)
	})
	return s, err
}

// ReadBlock downloads the Link of the partition given by owner, or a Directory if owner is zero.
func ReadBlock[T any, P content[T]](ctx context.Context, b *Bucket, key string, e *Envelope, at Span,
	owner stream.ID) (v P, err error) {
	err = retryIfCorrupt(key, Range{}, func() error {
		data, err := b.Store.Get(ctx, key, at.Pos, at.Size, nil)
		if err != nil {
			return err
		}
		v = new(T)
		return e.openBlock(data, at.Pos, owner, v)
	})
	return v, err
}

// PackIndex downloads the index of a pack whose header is known, and returns it with the size of the pack. It does not
// use the cache.
func (b *Bucket) PackIndex(ctx context.Context, key string, e *Envelope) (index *Pack, size int64, err error) {
	err = retryIfCorrupt(key, Range{}, func() error {
		data, err := b.Store.Get(ctx, key, e.Header.Tail(), -1, nil)
		if err != nil {
			return err
		}
		index, size = new(Pack), e.Header.Tail()+int64(len(data))
		tail, err := b.Keys.OpenTail(data, index)
		if err == nil && tail.Header != e.Header {
			err = Corrupt("its two headers differ")
		}
		return wrapReadError(key, err)
	})
	return index, size, err
}
