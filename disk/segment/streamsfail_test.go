package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// Several goroutines append to StreamsFile. After a failed write, no further line may be appended: it would make
// the list corrupt, and the next startup would reject the log directory.
func TestStreamListEndsAtAFailure(t *testing.T) {
	for name, fail := range map[string]func(*memory.Disk){
		"short write": func(disk *memory.Disk) { disk.FailWrite(formats.StreamsFile, 3) },
		"failed sync": func(disk *memory.Disk) { disk.FailSync(formats.StreamsFile) },
	} {
		disk := memory.New()
		d := OpenDir(disk.Mount(), 0)
		if _, err := d.Enlist(); err != nil {
			t.Fatal(err)
		}
		part := d.Part(stream.Metadata)
		fail(disk)
		for i, dir := range []*Dir{d, part, part} {
			id := stream.ID{Topic: record.UUID{15: 10}, Partition: int32(i)}
			dir.Write([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}}, nil)
		}
		disk.PowerLoss(memory.NothingReaches)
		if err := OpenDir(disk.Mount(), 0).CheckFormat(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
