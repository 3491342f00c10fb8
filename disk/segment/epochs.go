package segment

import (
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// writeEpochs updates the leader epoch file of a log that ends at end.
//
// Every restart gives every partition a new epoch. While that epoch has no records, no batch depends on it, so the file
// is left as a crash would leave it. Replacing the file of every idle partition would dominate the shutdown time.
func (w *fileWriter) writeEpochs(l *logFiles, epochs []stream.EpochStart, end record.Offset) error {
	if slices.Equal(epochs, l.epochs) {
		return nil
	}
	file := l.epochs
	if file == nil && l.last() == nil { // Recovery does not read the file of a log without segments.
		text, err := readSmall(w.fs, l.folder+"/"+formats.EpochsFile, false)
		if err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		file, _ = formats.ParseEpochs(text) // Treat an invalid file as missing.
	}
	if lacksOnlyEmptyEpoch(file, epochs, end) {
		return nil
	}
	return w.replaceEpochs(l, epochs)
}

// lacksOnlyEmptyEpoch reports whether the file has all epochs except the last, and that epoch has no records. The file
// may have an earlier empty epoch in its place.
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
