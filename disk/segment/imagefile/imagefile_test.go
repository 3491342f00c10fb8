package imagefile

import (
	"testing"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

func TestSettleReadsTheTimeOfAHeaderOfAnySize(t *testing.T) {
	for _, epochs := range []int{0, 142, 143, 1024} {
		header := &image.SnapshotHeader{LastContainedTimestamp: 5000,
			Lineage: &image.Lineage{Epochs: make([]image.EpochSpan, epochs)}}
		value, err := image.AppendControl(nil, header)
		if err != nil {
			t.Fatal(err)
		}
		var builder record.Builder
		builder.Reset(record.PlainSpec(record.AttrControl))
		builder.Append(1, record.AppendControlKey(nil, header.ControlType()), value, nil)
		batch, err := builder.Build(nil)
		if err != nil {
			t.Fatal(err)
		}
		fs := memory.New().Mount()
		file, err := fs.Create("snapshot")
		if err != nil {
			t.Fatal(err)
		}
		if notWritten, err := vfs.WriteDurable(file, batch.Data, 0); notWritten != nil || err != nil {
			t.Fatal(notWritten, err)
		}
		if _, last, err := Settle(fs, "snapshot"); last != 5000 || err != nil {
			t.Errorf("with %d epochs in the header, the time is %d: %v", epochs, last, err)
		}
	}
}
