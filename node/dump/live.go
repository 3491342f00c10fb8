package dump

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/disk/segment/formats"
	"odradek/internal/base/system"
)

// A running node changes files while --verify reads them. The command can see half of a write, or index entries whose
// batches are still in the node's memory. It therefore reads a file again, and reports only the problems that persist.
//
// The end of a busy file may look incomplete at every attempt. If the first problem of a file disappears, however, its
// position was the end of the written data. Later attempts therefore verify the file only up to that position.

const (
	// writeWait is how long a problem must persist. A node writes the batches in its memory within two seconds.
	writeWait = 5 * time.Second
	// recentChange is the age of a modification time up to which a file may have a write in progress. Stores to a
	// memory-mapped index update that time only after each write-back.
	recentChange = time.Minute
)

// attempt is one read of a file with --verify.
type attempt struct {
	output []func()
	first  map[string]int64 // by path, the lowest position of a problem
	limits map[string]int64 // by path, the last position to verify
}

// verifyFile verifies the current file, and prints the result of the last attempt.
func (j *job) verifyFile(read func()) {
	folder := filepath.Dir(j.path)
	previous, limits := j.folders[folder], map[string]int64{}
	var deadline time.Time
	for pause := time.Millisecond; ; pause = min(2*pause, time.Second) {
		if j.folders[folder] = nil; previous != nil {
			copied := *previous
			j.folders[folder] = &copied
		}
		last := !deadline.IsZero() && time.Now().After(deadline)
		if last { // The problem persists, so report all problems of the file.
			delete(limits, j.path)
		}
		j.problems, j.attempt = j.before, attempt{first: map[string]int64{}, limits: limits}
		if read(); j.problems == j.before || last || deadline.IsZero() && !mayBeWritten(j.path) {
			break
		}
		for path, position := range j.attempt.first { // any order: independent
			if _, limited := limits[path]; !limited {
				limits[path], deadline = position, time.Time{}
			}
		}
		if deadline.IsZero() {
			deadline = time.Now().Add(writeWait)
		}
		j.sleep(pause)
	}
	for _, print := range j.attempt.output {
		print()
	}
}

// emit prints now, or with --verify after the last attempt.
func (j *job) emit(print func()) {
	if j.attempt.first == nil {
		print()
	} else {
		j.attempt.output = append(j.attempt.output, print)
	}
}

// noteProblem records the position of a problem, if it has one.
func (a *attempt) noteProblem(path string, position int64) {
	if first, known := a.first[path]; a.first != nil && position >= 0 && (!known || position < first) {
		a.first[path] = position
	}
}

// isNew reports whether a position is after the end of the written data that an earlier attempt has found.
func (a *attempt) isNew(path string, position int64) bool {
	limit, limited := a.limits[path]
	return limited && position > limit
}

// mayBeWritten reports whether a node is running in the log directory of a file, and has recently changed the file, its
// segment or its directory.
func mayBeWritten(path string) bool {
	dir, log := filepath.Dir(path), strings.TrimSuffix(path, filepath.Ext(path))+formats.LogSuffix
	isRecent := func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && time.Since(info.ModTime()) < recentChange
	}
	// The second path is not cleaned, because dir may be a symbolic link.
	locks := []string{filepath.Join(dir, formats.LockFile), dir + "/../" + formats.LockFile}
	return slices.ContainsFunc([]string{path, log, dir}, isRecent) && slices.ContainsFunc(locks, system.IsLocked)
}
