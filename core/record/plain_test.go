package record

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// Decompressing a batch gives the same bytes that a producer would have sent without compression.
func TestPlainEqualsUncompressedBatch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		records := genRecords().Draw(t, "records")
		spec := PlainSpec(0)
		want := encodeNaively(spec, records, fakeCodec{})
		spec.Attributes |= Attributes(rapid.SampledFrom([]CodecID{CodecNone, CodecGzip, CodecSnappy, CodecLZ4, CodecZstd}).Draw(t, "codec"))
		sent := encodeNaively(spec, records, fakeCodec{})
		b, err := ParseHeader(sent)
		if err != nil {
			t.Fatal(err)
		}
		b.Data = sent
		if got, err := Plain(&b, fakeCodec{}.Decompress); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%v, %d bytes, want %d", err, len(got), len(want))
		}
	})
}
