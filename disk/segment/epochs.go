package segment

import (
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// writeEpochs brings the file of leader epochs up to date, for a log that ends at end.
//
// Each start gives every partition a new epoch. While that has no records no batch depends on it, and
// the file stays as a crash would leave it: to replace it for each idle partition is most of a stop.
func (d *Dir) writeEpochs(l *Log, epochs []stream.EpochStart, end record.Offset) error {
	if slices.Equal(epochs, l.epochs) {
		return nil
	}
	file := l.epochs
	if file == nil && l.last() == nil { // recovery does not read it for a log without segments
		text, err := readSmall(d.fs, l.folder+"/"+formats.EpochsFile, false)
		if err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		file, _ = formats.ParseEpochs(text) // as good as none
	}
	if lacksOnlyEmptyEpoch(file, epochs, end) {
		return nil
	}
	return d.replaceEpochs(l, epochs)
}

// lacksOnlyEmptyEpoch reports whether a file has all epochs but the last, which has no records. An
// earlier one without records may stand in its place.
func lacksOnlyEmptyEpoch(file, epochs []stream.EpochStart, end record.Offset) bool {
	last := len(epochs) - 1
	if len(file) == 0 || last < 0 || epochs[last].Start != end {
		return false
	}
	if was := file[len(file)-1]; was.Start == end && was.Epoch <= epochs[last].Epoch {
		file = file[:len(file)-1]
	}
	return slices.Equal(epochs[:last], file)
}
