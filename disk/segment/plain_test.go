package segment

import (
	"errors"
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
)

// doubling is a fake codec whose output is its input twice.
type doubling struct{ err error }

func (d doubling) Decompress(dst, src []byte, _ record.CodecID, _ int) ([]byte, error) {
	return append(append(dst, src...), src...), d.err
}

func TestPlainLoads(t *testing.T) {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(1, nil, []byte("value"), nil)
	whole, err := b.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	stored := append([]byte{}, whole.Data...)
	stored[22] |= byte(record.CodecGzip)
	both := append(append([]byte{}, whole.Data...), stored...)
	if got := plain(both, doubling{}); got.Err != errcode.None || len(got.Bytes) != 2*len(whole.Data)+len(whole.Data)-record.HeaderSize {
		t.Errorf("%v, %d bytes", got.Err, len(got.Bytes))
	}
	if got := plain(both, doubling{errors.New("not gzip")}); got.Err != errcode.CorruptMessage {
		t.Errorf("records that do not decompress: %v", got.Err)
	}
}
