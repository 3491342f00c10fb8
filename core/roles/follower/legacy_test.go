package follower

import (
	"bytes"
	"encoding/binary"
	"os"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

func TestLegacyWrappersAreCopiedUnchanged(t *testing.T) {
	data, err := os.ReadFile("../../record/testdata/legacy/v1-gzip.segment")
	if err != nil {
		t.Fatal(err)
	}
	c, rep, _ := copier(t)
	start := rep.Ends.Log
	for it := record.StoredBatches(data); it.Next(); { // the CRC does not cover the offsets
		binary.BigEndian.PutUint64(it.Batch.Data, uint64(start+it.Batch.BaseOffset))
	}
	c.Effects.Disk = nil
	c.follower.copyBatches(rep, bytes.Clone(data), 0)
	var written []byte
	for _, op := range c.Effects.Disk {
		if op.Kind == contract.DiskAppend {
			op.Batch.Stamp()
			written = append(written, op.Batch.Data...)
		}
	}
	if rep.Ends.Log != start+12 || !bytes.Equal(written, data) {
		t.Errorf("the log grew from %d to %d with %x, want 12 offsets with %x", start, rep.Ends.Log, written, data)
	}
}
