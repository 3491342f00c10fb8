package dump

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/internal/base/system"
)

// tailDelay is how long a running node may keep acknowledged records in memory: two seconds, and time for the write.
const tailDelay = 3 * time.Second

// warnOfJournals prints one warning for each log directory whose segments may lack acknowledged records. The metadata
// log never uses the journal. It returns the time until running nodes have written the records that they have now.
func warnOfJournals(stderr io.Writer, files []string) (wait time.Duration) {
	checked := map[string]bool{}
	for _, file := range files {
		path, err := filepath.Abs(file)
		partition := filepath.Dir(path)
		dir := filepath.Dir(partition)
		if err != nil || filepath.Ext(path) != ".log" || filepath.Base(partition) == "__cluster_metadata-0" ||
			checked[dir] || checked[partition] {
			continue
		}
		checked[partition] = true
		if _, err := os.Stat(filepath.Join(dir, segment.JournalGuard)); err == nil || hasMarker(partition) {
			checked[dir] = true
			fmt.Fprintf(stderr, "warning: the newest acknowledged records in %s may exist only in its journal, "+
				"which dump does not print; if the node is not running, first run odradek recover on its log "+
				"directories\n", dir)
			wait = max(wait, timeUntilWritten(dir))
		}
	}
	return wait
}

func timeUntilWritten(dir string) time.Duration {
	info, err := os.Stat(filepath.Join(dir, segment.JournalPath))
	if err != nil || !system.IsLocked(filepath.Join(dir, formats.LockFile)) {
		return 0
	}
	return min(tailDelay-time.Since(info.ModTime()), tailDelay)
}

// hasMarker reports whether a partition directory depends on a journal, possibly that of another log directory.
func hasMarker(partition string) bool {
	files, _ := os.ReadDir(partition)
	return slices.ContainsFunc(files, func(f os.DirEntry) bool { return segment.IsMarker(f.Name()) })
}
