package segment

import (
	"errors"
	"fmt"

	"odradek/core/contract"
	"odradek/core/stream"
)

// LogRecovery is the recovery of one partition directory.
type LogRecovery struct {
	Dir    *Dir
	Folder Folder
	Found  // set by Run, unless the directory holds no log

	log *Log
	err error
}

// Run recovers the log, and reports whether that has succeeded. Any number may run at once, each with its own Scratch.
func (r *LogRecovery) Run(scratch *Scratch) bool {
	r.log, r.Opened, r.err = r.Dir.Recover(r.Folder, scratch)
	if r.log != nil {
		r.Stream = r.log.ID()
	}
	return r.err == nil
}

// Recovered is the result of RecoverAll. Its lists are in the order of the log directories.
type Recovered struct {
	Logs    []Found
	Missing []Found // listed logs without a partition directory
	Futures []contract.Future
}

// RecoverAll runs all steps of a start in the log directories of a node. run must call Run for each of its recoveries,
// but may stop after a failure.
func RecoverAll(dirs []*Dir, run func([]LogRecovery)) (r Recovered, _ error) {
	folders, err := AllFolders(dirs)
	if err != nil {
		return r, err
	}
	var recoveries []LogRecovery
	for i, d := range dirs {
		for _, f := range folders[i] {
			recoveries = append(recoveries, LogRecovery{Dir: d, Folder: f})
		}
	}
	run(recoveries)
	r.Logs, err = addLogs(recoveries)
	if err != nil {
		return r, err
	}
	Moved(dirs)
	r.Futures, err = Futures(dirs)
	for i := 0; i < len(dirs) && err == nil; i++ {
		var missing []Found
		missing, err = dirs[i].Enlist()
		r.Missing = append(r.Missing, missing...)
	}
	return r, err
}

// addLogs continues after an error, so that Dir.CloseFiles closes all logs.
func addLogs(recoveries []LogRecovery) (found []Found, _ error) {
	var errs []error
	seen := map[stream.ID]*contract.Opened{}
	for i := range recoveries {
		r := &recoveries[i]
		if r.err != nil {
			errs = append(errs, &DirError{Dir: r.Dir.id, Err: r.err})
		}
		if r.log == nil {
			continue
		}
		if other, ok := seen[r.Stream]; ok {
			errs = append(errs, fmt.Errorf("partition %s is stored in two directories, where it ends at the offsets "+
				"%d and %d in the order of log.dirs: move the outdated copy out of the log directories; after a "+
				"restore, that is the copy in the restored directory", r.Folder.Name, other.LogEnd, r.Opened.LogEnd))
		}
		seen[r.Stream] = r.Opened
		errs, found = append(errs, r.Dir.Add(r.log)), append(found, r.Found)
	}
	return found, errors.Join(errs...)
}
