package record

import "bytes"

// Plain returns a batch with its records decompressed and a new CRC, for callers without a codec. It returns an
// uncompressed batch unchanged.
func Plain(b *Batch, decompress func(dst, src []byte, id CodecID, max int) ([]byte, error)) ([]byte, error) {
	if b.Legacy { // converted to format 2, compressed or not
		return b.toFormat2(decompress)
	}
	id := b.Attributes.Codec()
	if id == CodecNone {
		return b.Data, nil
	}
	data, err := decompress(bytes.Clone(b.Data[:HeaderSize]), b.Data[HeaderSize:], id, MaxDecompressed)
	if err != nil {
		return nil, err
	}
	plain := *b
	plain.Data = data
	plain.Attributes &^= 7
	plain.seal()
	return data, nil
}
