package segment

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// A power loss tears the first write over an old journal part. The part has an entry of a log in
// its first block, and the entry that voids it in a later block.
func TestTornReuseOfJournalPart(t *testing.T) {
	for seed := range uint64(40) {
		disk, options := memory.New(), Options{JournalPart: 64 << 10}
		d := OpenDirWith(disk.Mount(), 0, options)
		_, err := recoverAll(d)
		check(t, err)
		appendRound(d, 0, 1, "a", "b", "c")
		appendRound(d, 1, 1, "a", "b", "c")
		appendRound(d, 2, 300, "b", "c")
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: 1}})
		for offset := range record.Offset(5) {
			appendRound(d, 1+2*offset, 2, "a")
		}
		want, _ := disk.Data("a-0/" + formats.LogName(0))
		reused := false
		disk.Before = func(op memory.Op) error {
			if reused && op.Kind == memory.OpSyncData {
				disk.Before = nil
				disk.PowerLoss(rand.New(rand.NewPCG(seed, 38)).IntN)
			}
			reused = op.Kind == memory.OpWrite && op.Path == journalFile && op.Off == 0
			return nil
		}
		for next := record.Offset(302); d.Err() == nil; next += 600 {
			appendRound(d, next, 600, "b", "c")
		}
		_, err = recoverAll(OpenDirWith(disk.Mount(), 0, options))
		check(t, err)
		if got, _ := disk.Data("a-0/" + formats.LogName(0)); !bytes.Equal(trimmed(got), trimmed(want)) {
			t.Errorf("seed %d: the log has changed: %d bytes, want %d", seed, len(got), len(want))
		}
	}
}

func trimmed(p []byte) []byte { return p[:batchscan.TrimZeros(p)] }
