package recording

import (
	"bytes"
	"os"
	"testing"

	"odradek/core/record"
)

func TestLegacyMessagesAreRecordedWithoutPayload(t *testing.T) {
	data, err := os.ReadFile("../record/testdata/legacy/v1-none.segment")
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)-5] ^= 1 // in the last key
	packed, left := pack(nil, data, false), maxUnpacked
	replayed, err := unpack(packed, &left)
	if err != nil || bytes.Contains(packed, []byte("key")) || len(replayed) != len(data) {
		t.Fatalf("packed %q, unpacked %d of %d bytes: %v", packed, len(replayed), len(data), err)
	}
	for want, got := record.StoredBatches(data), record.StoredBatches(replayed); want.Next(); {
		if !got.Next() || !bytes.Equal(got.Batch.Append(nil), want.Batch.Append(nil)) ||
			(got.Batch.CheckCRC() == nil) != (want.Batch.CheckCRC() == nil) {
			t.Errorf("%s is replayed as %s", want.Batch.Append(nil), got.Batch.Append(nil))
		}
	}
}
