package recorder

import (
	"slices"
	"time"

	"odradek/core/logdir"
	"odradek/disk/archive"
)

// spaceInterval is how often the ringManager measures the free space of the recording's disk.
const spaceInterval = time.Second

func (k *ringManager) spaceIsLow() bool {
	free, err := k.fs.Free()
	return err == nil && free < logdir.ScarceSpace
}

// watchSpace frees disk space if it was low at two consecutive measurements. A short shortage, such as during a
// compaction that runs out of space, therefore does not delete the recording.
func (k *ringManager) watchSpace() {
	was := k.wasLow
	if k.wasLow = k.spaceIsLow(); was && k.wasLow {
		k.freeSpace()
	}
}

// freeSpace deletes the recording's files, oldest first, until free space is no longer low. The file that is being
// written is deleted last: the recorder releases it, and continues to record in memory.
func (k *ringManager) freeSpace() {
	if k.lock == nil || !k.spaceIsLow() {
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
		if !slices.Contains(k.inUse, f.Number) && k.spaceIsLow() && k.fs.Remove(f.Name()) == nil {
			deleted++
		}
	}
	if deleted > 0 {
		k.log.Warn("flight recordings were deleted to free disk space", "path", k.dir, "files", deleted,
			"hint", "to keep flight recordings when this disk is full, set recorder.path to another disk")
	}
	mustRelease := len(k.inUse) > 0 && k.spaceIsLow()
	if mustRelease { // log now, because an idle node may not request the next file until there is space again
		k.warn(errLowSpace)
	}
	k.releaseRequested.Store(mustRelease)
}
