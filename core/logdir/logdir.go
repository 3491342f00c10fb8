// Package logdir holds the log directories.
package logdir

import (
	"fmt"
	"slices"

	"odradek/core/checkpoint"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/stream"
)

// Dirs are the log directories of this node, with their checkpoint files.
type Dirs struct {
	*env.Env

	Dirs   []DirState
	Absent []string // paths of directories that were given up before this incarnation began
	Files  checkpoint.Files

	fullChanged bool      // see TakeFullChanged
	histories   []history // of Dirs
	ranKafka    bool      // see SetRanKafka
}

// New returns the directories of a node before its Boot.
func New(env *env.Env) *Dirs { return &Dirs{Env: env} }

// DirState is one log directory.
type DirState struct {
	ID     record.UUID
	Path   string
	Total  int64 // bytes of its file system
	Free   int64 // bytes; less with each append, and set right by Space
	Full   bool  // it fell below DiskReserve, and has not had twice as much since
	Failed bool
	marked bool  // the clean mark is stored: nothing follows
	clean  bool  // the last stop was clean
	left   int64 // the broker epoch that it was the stop of

	Replicas []stream.ID // each replica knows its place here
	coming   int         // partitions placed here and not made yet
	Pass     Pass
	appended int64 // bytes since a pass began
}

// Boot takes over what recovery found of the directories.
func (l *Dirs) Boot(dirs []contract.Dir, absent []string) {
	for _, d := range dirs {
		l.Dirs = append(l.Dirs, DirState{ID: d.ID, Path: d.Path, Total: d.Total, Free: d.Free,
			clean: d.Clean, left: d.Epoch})
		l.OnSpace(&l.Dirs[len(l.Dirs)-1], d.Free) // so that the first heartbeat reports a full one
	}
	l.Absent, l.Files = absent, checkpoint.New(len(l.Dirs))
}

// Fail gives a directory up.
func (l *Dirs) Fail(dir stream.DirID, id stream.ID, reason string) {
	l.Dirs[dir].Failed = true
	l.Effects.Halts = append(l.Effects.Halts, contract.Halt{Scope: contract.HaltDir, Stream: id, Dir: dir,
		Reason: reason})
}

// StoreMarks writes to each directory that it was left in order, by which broker epoch.
func (l *Dirs) StoreMarks(epoch int64) {
	for i := range l.Dirs {
		if l.Dirs[i].Failed {
			continue
		}
		slot := contract.Slot{Dir: stream.DirID(i), Name: contract.CleanMark}
		l.Effects.Stores = append(l.Effects.Stores, contract.Store{Slot: slot, Version: 1,
			Bytes: fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d}`, epoch)})
	}
}

// MarkStored is called when the mark of a directory is on the disk.
func (l *Dirs) MarkStored(dir stream.DirID) { l.Dirs[dir].marked = true }

// AllMarked reports whether every directory that works has its mark.
func (l *Dirs) AllMarked() bool {
	return !slices.ContainsFunc(l.Dirs, func(d DirState) bool { return !d.Failed && !d.marked })
}

// CleanEpoch is the broker epoch that every directory was left with in order; -1: one was not.
func (l *Dirs) CleanEpoch() int64 {
	dirs := l.ForPartitions() // Kafka marks no others
	differs := func(d DirState) bool { return !d.clean || d.left != dirs[0].left }
	if len(dirs) == 0 || slices.ContainsFunc(dirs, differs) {
		return -1
	}
	return dirs[0].left
}

// Standing lists the ids of the directories of log.dirs that work.
func (l *Dirs) Standing() (ids []record.UUID) {
	for i := range l.Dirs {
		if !l.Dirs[i].Failed && !l.MetadataOnly(stream.DirID(i)) {
			ids = append(ids, l.Dirs[i].ID)
		}
	}
	return ids
}

// Load is how many partitions a directory has, and will have.
func (d *DirState) Load() int { return len(d.Replicas) + d.coming }

// Expect counts a partition that is to be made in a directory.
func (d *DirState) Expect() { d.coming++ }

// Expected ends that: it is made, or will not be.
func (d *DirState) Expected() { d.coming-- }

// ExpectNone forgets what was to be made.
func (l *Dirs) ExpectNone() {
	for i := range l.Dirs {
		l.Dirs[i].coming = 0
	}
}

// Add enters a replica, and returns its place.
func (d *DirState) Add(id stream.ID) (place int) {
	d.Replicas = append(d.Replicas, id)
	return len(d.Replicas) - 1
}

// Remove takes out the replica at a place. The last one takes that, if it is another.
func (d *DirState) Remove(place int) (moved stream.ID, ok bool) {
	last := len(d.Replicas) - 1
	moved = d.Replicas[last]
	d.Replicas[place] = moved
	d.Replicas = d.Replicas[:last]
	return moved, place < last
}

// AllStand reports whether every directory works.
func (l *Dirs) AllStand() bool {
	return !slices.ContainsFunc(l.Dirs, func(d DirState) bool { return d.Failed })
}

// CheckDirectories refuses two directories with one id.
func CheckDirectories(dirs []contract.Dir) error {
	for i := range dirs {
		for j := range dirs[:i] {
			if dirs[i].ID == dirs[j].ID {
				return fmt.Errorf("log directories %s and %s have the same directory.id: one is a copy of the other, "+
					"remove it from log.dirs", dirs[j].Path, dirs[i].Path)
			}
		}
	}
	return nil
}
