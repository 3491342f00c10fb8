package codec

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/internal/testkit/frames"
)

// produceCodec decompresses with the stricter rules that a node applies to produced batches.
type produceCodec struct{ *Codec }

func (s produceCodec) Decompress(dst, src []byte, id record.CodecID, max int) ([]byte, error) {
	return s.DecompressSent(dst, src, id, max)
}

// TestForms decompresses every frame format that clients send, with every test content. Validation must reject batches
// in formats that Apache Kafka's clients cannot read.
func TestForms(t *testing.T) {
	var c Codec
	node := produceCodec{&c}
	const now = 1_750_000_000_000
	policy := record.DefaultPolicy()
	policy.MaxMessageBytes = 16 << 20 // Uncompressed batches must also fit.
	contents := frames.Contents()
	for i, form := range frames.Forms() {
		t.Run(form.Name, func(t *testing.T) {
			for j, content := range contents {
				// Test each long content with only half of the formats.
				if (i+j)%2 > 0 && len(content.Plain) > 1<<17+1 {
					continue
				}
				packed := form.Pack(content.Plain)
				if got, err := c.Decompress([]byte("kept"), packed, form.Codec, len(content.Plain)); err != nil || string(got[:4]) != "kept" || !bytes.Equal(got[4:], content.Plain) {
					t.Errorf("%s: %d bytes, %v", content.Name, len(got), err)
				}
				if got, err := c.Decompress(nil, packed, form.Codec, len(content.Plain)-1); len(content.Plain) > 1 && (!errors.Is(err, record.ErrTooLarge) || got != nil) {
					t.Errorf("%s: one byte below the size: %v", content.Name, err)
				}
				batch, rejection := record.Prepare(&policy, now, node, form.Batch(now, content.Plain), record.NoFrame)
				if (rejection != nil) != form.Refused {
					t.Errorf("%s as a batch: %v", content.Name, rejection)
				}
				if form.Refused || rejection != nil {
					continue
				}
				if it := batch.Records(&c, nil); !it.Next() || !bytes.Equal(it.Record.Value, content.Plain) {
					t.Errorf("%s is not read back: %v", content.Name, it.Err())
				}
			}
		})
	}
}

// TestStreamsOfLibzstd decompresses the frames that libzstd writes if it does not know the size in advance, as in
// librdkafka and the Java client.
func TestStreamsOfLibzstd(t *testing.T) {
	var c Codec
	line := "2026-01-31 12:00:00 GET /index.html 200\n"
	for _, frame := range []struct{ packed, letters string }{
		{"28b52ffd00584d000010616101001bce0eb0", strings.Repeat("a", 20_000)},
		{"28b52ffd04486d000030616161616161010017ce0e8acc5294e4", strings.Repeat("a", 20_000)},
		{"28b52ffd00589501008402323032362d30312d33312031323a30303a303020474554202f696e6465782e68746d6c203230300a0100a8a45eb92a03", strings.Repeat(line, 3000)},
		{"28b52ffd0488450000086101001cce0e84cc5294e4", strings.Repeat("a", 20_000)},
		{"28b52ffd04585400001061610100fbff39c00202001061020010610200106102001061020010610200106103120a6140dc4f9b", strings.Repeat("a", 1_000_000)},
	} {
		packed, err := hex.DecodeString(frame.packed)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := c.Decompress(nil, packed, record.CodecZstd, roomy); err != nil || string(got) != frame.letters {
			t.Errorf("%s: %d bytes of %d, %v", frame.packed, len(got), len(frame.letters), err)
		}
	}
}
