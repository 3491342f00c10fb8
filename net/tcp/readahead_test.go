package tcp

import (
	"bytes"
	"encoding/binary"
	"testing"

	"odradek/core/api"
	"odradek/core/record"
	"odradek/net/wire"
)

// A pooled buffer is larger than requested, so one read can include a large part of a request that does not fit in the
// rest of the buffer. The new buffer for that request must hold all the bytes that were already read.
func TestReadAheadLosesNoBytes(t *testing.T) {
	frame := func(key api.Key, size int) []byte {
		b := binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(nil, uint32(size)), uint16(key))
		for i := range size - 2 {
			b = append(b, byte(i%251))
		}
		return b
	}
	for _, small := range []int{100, 333, 1000} {
		sent := append(frame(api.Produce, 70_000), bytes.Repeat(frame(api.Fetch, small), 170_000/small)...)
		sent = append(sent, frame(api.Fetch, 120_000)...)
		frames := NewFrames(0, true)
		in := wire.NewFrameReader(frames, wire.DefaultFrameMax)
		var got []byte
		for rest := sent; len(rest) > 0; {
			n := copy(in.Buffer(), rest)
			in.Filled(n)
			rest = rest[n:]
			for f, ok, _ := in.Next(); ok; f, ok, _ = in.Next() {
				got = append(binary.BigEndian.AppendUint32(got, uint32(len(f.Data))), f.Data...)
				if f.ID != record.NoFrame {
					frames.Release(f.ID)
				}
			}
		}
		if !bytes.Equal(got, sent) {
			t.Errorf("behind requests of %d bytes: read %d bytes, sent %d", small, len(got), len(sent))
		}
	}
}
