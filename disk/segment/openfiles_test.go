package segment

import (
	"testing"

	"odradek/core/record"
	"odradek/disk/vfs"
	"odradek/disk/vfs/filecache"
	"odradek/disk/vfs/osfs"
)

// A segment keeps its descriptor until it is synced. Neither the journal nor its replay may leave too many unsynced.
func TestUnsyncedFilesAreLimited(t *testing.T) {
	const logs, limit, journalFiles = 12, 3, 2
	d := &realDir{t: t, root: t.TempDir(), options: withTails(Options{MaxUnsyncedFiles: limit}, 1<<20)}
	fs := filecache.New(osfs.New(d.root), filecache.Limits{Files: 1})
	_, err := d.open(fs)
	check(t, err)
	for i := range logs {
		for offset := range record.Offset(2) { // only the first append syncs the segment
			appendRound(d.Dir, offset, 1, string(rune('a'+i)))
		}
		d.AgeTails()
		for _, w := range d.TailWrites(nil) {
			check(t, w.Run())
		}
		if open := fs.Stats().Open; open > limit+journalFiles {
			t.Fatalf("%d files are open after appends to %d logs", open, i+1)
		}
	}

	fs = filecache.New(osfs.New(d.root), filecache.Limits{Files: 1})
	replay := &peakOpenFiles{FS: fs}
	if n, err := OpenDirWith(replay, 0, d.options).Replay(nil); n == 0 || err != nil || replay.peak > limit+1 {
		t.Errorf("the replay of %d bytes had %d open files: %v", n, replay.peak, err)
	}
}

// peakOpenFiles records the highest number of descriptors before a sync.
type peakOpenFiles struct {
	*filecache.FS
	peak int64
}

func (p *peakOpenFiles) SyncFiles(files []vfs.File) []error {
	p.peak = max(p.peak, p.Stats().Open, int64(len(files)))
	return p.FS.SyncFiles(files)
}
