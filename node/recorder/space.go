package recorder

import (
	"slices"
	"time"

	"odradek/core/logdir"
	"odradek/disk/archive"
)

// spaceInterval is how often the ringManager measures the free space of the recording's disk.
const spaceInterval = time.Second

func (k *ringManager) scarce() bool {
	free, err := k.fs.Free()
	return err == nil && free < logdir.ScarceSpace
}

// watchSpace frees space if it was scarce at two measurements in a row. So a short dip, such as a
// compaction that runs out of space, does not delete the recording.
func (k *ringManager) watchSpace() {
	was := k.wasLow
	if k.wasLow = k.scarce(); was && k.wasLow {
		k.freeSpace()
	}
}

// freeSpace deletes the recording's files, oldest first, until space is no longer scarce. The file
// that is being written goes last: the recorder hands it back, and continues in memory.
func (k *ringManager) freeSpace() {
	if k.lock == nil || !k.scarce() {
		return
	}
	select {
	case p := <-k.ready:
		k.release(p)
		_ = k.fs.Remove(p.file.Name())
		k.fail(errLowSpace)
	default:
	}
	files, _ := archive.List(k.dir)
	deleted := 0
	for _, f := range files {
		if !slices.Contains(k.inUse, f.Number) && k.scarce() && k.fs.Remove(f.Name()) == nil {
			deleted++
		}
	}
	if deleted > 0 {
		k.log.Warn("flight recordings were deleted to free disk space", "path", k.dir, "files", deleted,
			"hint", "to keep flight recordings when this disk is full, set recorder.path to another disk")
	}
	handBack := len(k.inUse) > 0 && k.scarce()
	if handBack { // an idle node may not ask for the next file until there is space again
		k.warn(errLowSpace)
	}
	k.handBack.Store(handBack)
}
