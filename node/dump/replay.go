package dump

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/osfs"
	"odradek/internal/base/system"
	"odradek/node/internal/preview"
)

// verifyStart reports what a start would find wrong. It checks those paths that are log directories in which no node
// runs.
func (j *job) verifyStart(paths []string) {
	var roots []string
	for _, path := range paths {
		_, err := os.Stat(filepath.Join(path, formats.StreamsFile))
		if err == nil && !system.IsLocked(filepath.Join(path, formats.LockFile)) {
			roots = append(roots, path)
		}
	}
	before := j.problems
	j.verifyJournals(roots)
	losses, err := preview.Losses(roots)
	if err != nil && j.problems == before {
		fmt.Fprintf(j.said, "warning: the logs are not checked for missing records: %v\n", err)
	}
	for i, loss := range losses {
		j.path = loss.Path
		j.reportNow(loss.Text)
		if i == 0 || losses[i-1].Path != loss.Path {
			j.bad++
		}
	}
}

// reportNow reports a problem that job.problem would hold back for a retry.
func (j *job) reportNow(text string) {
	j.problems++
	j.printProblem(-1, text)
}

func (j *job) verifyJournals(roots []string) {
	var dirs []*segment.Dir
	for _, root := range roots {
		dirs = append(dirs, segment.OpenDir(osfs.New(root), 0))
	}
	for i, replay := range segment.PreviewReplay(dirs) {
		j.path, j.before = roots[i], j.problems
		if errors.Is(replay.Err, segment.ErrJournalRemoved) || errors.Is(replay.Err, segment.ErrJournalAbsent) {
			j.reportNow(replay.Err.Error())
		} else if replay.Err != nil && hasJournal(roots[i]) {
			fmt.Fprintf(j.said, "warning: the journal in %s is not verified: %v\n", roots[i], replay.Err)
		}
		for _, kept := range replay.Kept {
			j.reportNow("acknowledged records may be missing: " + kept.Why)
		}
		if j.problems > j.before {
			j.bad++
		}
	}
}

func hasJournal(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, segment.JournalPath))
	return err == nil
}
