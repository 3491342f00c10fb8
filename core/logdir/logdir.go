// Package logdir tracks the state of the log directories: their health, free space, replicas and checkpoint files.
// Start with Dirs.
package logdir

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// Dirs holds the log directories of this node and their checkpoint files.
type Dirs struct {
	*env.Env

	Dirs   []DirState
	Absent []string // the paths of the directories that were offline at startup
	Files  checkpoint.Files

	fullChanged bool      // see TakeFullChanged
	histories   []history // parallel to Dirs
	ranKafka    bool      // see SetRanKafka
}

// New returns an empty Dirs. Boot fills it.
func New(env *env.Env) *Dirs { return &Dirs{Env: env} }

// DirState is one log directory.
type DirState struct {
	ID                  record.UUID
	Path                string
	Total               int64 // the size of the file system in bytes
	Free                int64 // an estimate in bytes, which each Space event corrects
	Full                bool  // set below DiskReserve, and cleared at twice that amount
	Failed              bool
	markerStored        bool  // the clean shutdown marker is stored; nothing may be written now
	clean               bool  // the last shutdown was clean
	shutdownBrokerEpoch int64 // the broker epoch at that shutdown

	Replicas          []stream.ID // each replica stores its index in this list
	pendingPartitions int         // partitions that are placed here but not created yet
	Pass              Pass
	appended          int64 // bytes since the last checkpoint pass began

	intervalOver bool // see EndInterval
	meter        demotion.Meter
}

// Boot initializes the directories from the results of recovery.
func (l *Dirs) Boot(dirs []contract.Dir, absent []string) {
	for _, d := range dirs {
		l.Dirs = append(l.Dirs, DirState{ID: d.ID, Path: d.Path, Total: d.Total, Free: d.Free,
			clean: d.Clean, shutdownBrokerEpoch: d.Epoch})
		l.OnSpace(&l.Dirs[len(l.Dirs)-1], d.Free) // so that the first heartbeat reports a full one
	}
	l.Absent, l.Files = absent, checkpoint.New(len(l.Dirs))
}

// Fail takes a directory offline.
func (l *Dirs) Fail(dir stream.DirID, id stream.ID, reason string) {
	l.Dirs[dir].Failed = true
	l.Effects.Halts = append(l.Effects.Halts, contract.Halt{Scope: contract.HaltDir, Stream: id, Dir: dir,
		Reason: reason})
}

// StoreMarks writes the clean shutdown marker, with the broker epoch, to each online directory.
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

// MarkStored is called when the marker of a directory is on disk.
func (l *Dirs) MarkStored(dir stream.DirID) { l.Dirs[dir].markerStored = true }

// AllMarked reports whether every online directory has its marker.
func (l *Dirs) AllMarked() bool {
	return !slices.ContainsFunc(l.Dirs, func(d DirState) bool { return !d.Failed && !d.markerStored })
}

// CleanEpoch returns the broker epoch of the last clean shutdown, or -1 unless all directories have a marker with the
// same epoch.
func (l *Dirs) CleanEpoch() int64 {
	dirs := l.ForPartitions() // Kafka writes the marker only to these
	differs := func(d DirState) bool { return !d.clean || d.shutdownBrokerEpoch != dirs[0].shutdownBrokerEpoch }
	if len(dirs) == 0 || slices.ContainsFunc(dirs, differs) {
		return -1
	}
	return dirs[0].shutdownBrokerEpoch
}

// OnlineIDs returns the IDs of the online directories in log.dirs.
func (l *Dirs) OnlineIDs() (ids []record.UUID) {
	for i := range l.Dirs {
		if !l.Dirs[i].Failed && !l.MetadataOnly(stream.DirID(i)) {
			ids = append(ids, l.Dirs[i].ID)
		}
	}
	return ids
}

// Load returns the number of partitions in a directory, including those about to be created.
func (d *DirState) Load() int { return len(d.Replicas) + d.pendingPartitions }

// Expect counts a partition that is about to be created in the directory.
func (d *DirState) Expect() { d.pendingPartitions++ }

// CancelExpect reverts Expect, once the partition is created or canceled.
func (d *DirState) CancelExpect() { d.pendingPartitions-- }

// CancelAllExpects reverts all calls of Expect.
func (l *Dirs) CancelAllExpects() {
	for i := range l.Dirs {
		l.Dirs[i].pendingPartitions = 0
	}
}

// Add adds a replica and returns its index.
func (d *DirState) Add(id stream.ID) (place int) {
	d.Replicas = append(d.Replicas, id)
	return len(d.Replicas) - 1
}

// Remove removes the replica at an index. If another replica moves to that index, Remove returns it.
func (d *DirState) Remove(place int) (moved stream.ID, ok bool) {
	last := len(d.Replicas) - 1
	moved = d.Replicas[last]
	d.Replicas[place] = moved
	d.Replicas = d.Replicas[:last]
	return moved, place < last
}

// AllOnline reports whether all directories are online.
func (l *Dirs) AllOnline() bool {
	return !slices.ContainsFunc(l.Dirs, func(d DirState) bool { return d.Failed })
}

// CheckDirectories returns an error if two directories have the same ID.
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
