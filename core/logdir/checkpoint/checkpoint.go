// Package checkpoint schedules the writes of the checkpoint files in each log directory, and tracks which versions are
// on disk. The caller supplies the contents. Start with Files.Want and Files.Builds.
//
// Each file has at most one build or write in progress. Changes in the meantime wait for the next build, so that many
// changes need few writes.
//
// As in Kafka, the files identify partitions by topic name and number. An entry could therefore outlive its topic and
// be applied to a later topic of the same name. To prevent this, a new partition waits until every file of its
// directory has been stored without the old entry (see MayHaveOldEntry). Recovered logs keep their entries until they
// are assigned or removed as strays, so no partition is created before then (see WantFirst).
package checkpoint

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
)

// Kind identifies one of the checkpoint files of a directory.
type Kind uint8

// The files of a directory.
const (
	LogStarts Kind = iota
	RecoveryPoints
	HighWatermarks
	Cleaned
	Kinds // the number of kinds
)

var names = [Kinds]string{contract.LogStartCheckpoint, contract.RecoveryPointCheckpoint, contract.HighWatermarkCheckpoint, contract.CleanerCheckpoint}

// Set is a set of checkpoint files.
type Set uint8

// All is every file of a directory.
const All Set = 1<<Kinds - 1

// Add adds a file to the set.
func (s *Set) Add(k Kind) { *s |= 1 << k }

// Has reports whether a file is in the set.
func (s Set) Has(k Kind) bool { return s&(1<<k) != 0 }

// Versions holds a version for each file of a directory.
type Versions [Kinds]uint64

// file is the state of one checkpoint file.
//
// Invariant: stored <= version, and stored < version while a build or write is in progress. A file is only guaranteed
// to contain the state at the start of its build, so a later change needs version+1.
type file struct {
	stale             bool   // the contents are outdated and can be rewritten lazily
	writeScheduled    bool   // a build starts as soon as none is in progress
	version           uint64 // the version of the last build, or 0 before the first build
	firstCleanVersion uint64 // the first version without stray entries, or 0 during recovery
	stored            uint64 // the last version that is known to be on disk
	building          bool
	build             Build
}

type directory struct {
	failed               bool
	files                [Kinds]file
	versionsWithoutTopic map[string]Versions // for each deleted topic, the versions without its entries
	deferred             []stream.ID         // new partitions that wait for a file
}

// Files tracks the checkpoint files of all log directories.
type Files struct {
	dirs []directory
	due  bool // a file needs to be built
}

// New returns the Files for the given number of log directories.
func New(dirs int) Files { return Files{dirs: make([]directory, dirs)} }

// Outdated marks a file as outdated. WantOutdated schedules the write.
func (s *Files) Outdated(dir stream.DirID, k Kind) { s.dirs[dir].files[k].stale = true }

// WantOutdated schedules a write of a file if it is outdated.
func (s *Files) WantOutdated(dir stream.DirID, k Kind) {
	if d := &s.dirs[dir]; d.files[k].stale && !d.failed {
		s.Want(dir, k)
	}
}

// Want schedules a write of a file, and returns the version that will contain the current state.
func (s *Files) Want(dir stream.DirID, k Kind) uint64 {
	f := &s.dirs[dir].files[k]
	f.writeScheduled, s.due = true, true
	return f.version + 1
}

// WantAll schedules a write of every file.
func (s *Files) WantAll() {
	for i := range s.dirs {
		for k := range Kinds {
			s.Want(stream.DirID(i), k)
		}
	}
}

// WantFirst schedules a write of every file after the stray logs were removed. The new versions have no entries of
// earlier topics.
func (s *Files) WantFirst() {
	for i := range s.dirs {
		for k := range Kinds {
			s.dirs[i].files[k].firstCleanVersion = s.Want(stream.DirID(i), k)
		}
	}
}

// IsStored reports whether a version of a file, or a later one, is on disk.
func (s *Files) IsStored(dir stream.DirID, k Kind, version uint64) bool {
	return s.dirs[dir].files[k].stored >= version
}

// AreStored reports whether these versions of a directory's files are on disk.
func (s *Files) AreStored(dir stream.DirID, versions Versions) bool {
	for k := range Kinds {
		if !s.IsStored(dir, k, versions[k]) {
			return false
		}
	}
	return true
}

// AllStored reports whether all scheduled writes in the online directories have completed.
func (s *Files) AllStored() bool {
	return !slices.ContainsFunc(s.dirs, func(d directory) bool {
		return !d.failed &&
			slices.ContainsFunc(d.files[:], func(f file) bool { return f.writeScheduled || f.stored < f.version })
	})
}

// Removed records that a partition was deleted and that the listed files may have an entry for it. A new partition of
// that topic name waits until the entries are gone.
func (s *Files) Removed(dir stream.DirID, topic string, listed Set) {
	if listed == 0 {
		return
	}
	d := &s.dirs[dir]
	required := d.versionsWithoutTopic[topic]
	for k := range Kinds {
		if listed.Has(k) {
			required[k] = d.files[k].version + 1
			d.files[k].stale = true
		}
	}
	if d.versionsWithoutTopic == nil {
		d.versionsWithoutTopic = map[string]Versions{}
	}
	d.versionsWithoutTopic[topic] = required
}

// MayHaveOldEntry reports whether a file on disk may still have an entry of an earlier topic with this name. It
// schedules a write of each such file.
func (s *Files) MayHaveOldEntry(dir stream.DirID, topic string) (mayHaveEntry bool) {
	d := &s.dirs[dir]
	required := d.versionsWithoutTopic[topic]
	for k := range Kinds {
		f := &d.files[k]
		mayHaveEntry = mayHaveEntry || f.firstCleanVersion == 0 || f.stored < max(required[k], f.firstCleanVersion)
		if required[k] > f.version {
			s.Want(dir, k)
		}
	}
	return mayHaveEntry
}

// Defer makes a new partition wait for the checkpoint files of its directory.
func (s *Files) Defer(dir stream.DirID, id stream.ID) {
	d := &s.dirs[dir]
	d.deferred = append(d.deferred, id)
}

// TakeDeferred returns and clears the list of waiting partitions.
func (s *Files) TakeDeferred(dir stream.DirID) []stream.ID {
	d := &s.dirs[dir]
	ids := d.deferred
	d.deferred = nil
	return ids
}

// FailDirectory discards the pending writes of a failed directory.
func (s *Files) FailDirectory(dir stream.DirID) { s.dirs[dir] = directory{failed: true} }
