package checkpoint

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Build is a checkpoint file under construction. With many partitions, building it takes several Steps.
type Build struct {
	Dir   stream.DirID
	Kind  Kind
	Begun bool        // Left is set
	Left  []stream.ID // the partitions that are not processed yet
	lines []byte
	count int
}

// Add adds the offset of a partition to the file.
func (b *Build) Add(topic string, partition int32, at record.Offset) {
	b.lines = (&contract.CheckpointEntry{Topic: topic, Partition: partition, Offset: at}).Append(b.lines)
	b.count++
}

// Due reports whether a file needs to be built.
func (s *Files) Due() bool { return s.due }

// Builds starts the builds that are due and yields all unfinished ones. A build that is not passed to Finish is yielded
// again by the next call.
func (s *Files) Builds(yield func(*Build) bool) {
	s.due = false
	for i := range s.dirs {
		d := &s.dirs[i]
		for k := range Kinds {
			f := &d.files[k]
			if d.failed {
				continue
			}
			if f.writeScheduled && f.stored == f.version {
				f.writeScheduled, f.stale, f.building = false, false, true
				f.version++
				f.build = Build{Dir: stream.DirID(i), Kind: k}
			}
			if f.building {
				if !yield(&f.build) {
					s.due = true
					return
				}
				s.due = s.due || f.building
			}
		}
	}
}

// Finish completes a build and returns the file to store.
func (s *Files) Finish(b *Build) contract.Store {
	f := &s.dirs[b.Dir].files[b.Kind]
	file := contract.Store{
		Slot:    contract.Slot{Dir: b.Dir, Name: names[b.Kind]},
		Version: f.version, Bytes: contract.CheckpointText(b.count, b.lines),
	}
	f.building, f.build = false, Build{}
	return file
}

// Stored records that a version of a file is on disk, and returns the kind of the file.
func (s *Files) Stored(slot contract.Slot, version uint64) Kind {
	d := &s.dirs[slot.Dir]
	k := Kind(slices.Index(names[:], slot.Name))
	d.files[k].stored = version
	s.due = s.due || d.files[k].writeScheduled
	for topic, needs := range d.versionsWithoutTopic { // any order: the entries are independent
		if s.AreStored(slot.Dir, needs) {
			delete(d.versionsWithoutTopic, topic)
		}
	}
	return k
}
