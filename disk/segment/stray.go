package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// Left describes an entry of the log directory that looks like the node's data but that recovery did not use. Why is
// the reason.
type Left struct{ Name, Why string }

// unusedEntries collects the entries that recovery leaves for the operator.
type unusedEntries struct {
	mu   sync.Mutex // partitions are recovered concurrently
	list []Left
}

func (d *Dir) recordUnused(name, why string) {
	d.left.mu.Lock()
	defer d.left.mu.Unlock()
	d.left.list = append(d.left.list, Left{name, why})
}

// LeftAlone returns the entries to report to the operator, sorted by name. They belong to no log, and were either
// left untouched or renamed.
func (d *Dir) LeftAlone() []Left {
	d.left.mu.Lock()
	defer d.left.mu.Unlock()
	slices.SortFunc(d.left.list, func(a, b Left) int { return strings.Compare(a.Name, b.Name) })
	return d.left.list
}

// setAsideUnidentified renames a directory that has segments but no topic ID. It may be the only copy of that data.
func (d *Dir) setAsideUnidentified(dir Folder, why error) error {
	name, err := d.strayName(dir.topic, stream.ID{Partition: dir.partition})
	if err != nil {
		return err
	}
	d.recordUnused(name,
		fmt.Sprintf("the directory was renamed from %s, because it contains segments but their topic ID is "+
			"unknown (%v): restore %s and the original name, or delete the directory", dir.Name, why,
			formats.MetadataFile))
	return errors.Join(d.fs.Rename(dir.Name, name), d.fs.SyncDir(""))
}

// setAsideConflicting renames an unrelated entry that has the name of a new partition's directory.
func (d *dirFiles) setAsideConflicting(dir string, op *contract.DiskOp) error {
	name, err := d.strayName(op.Topic, op.Stream)
	if err != nil {
		return err
	}
	return errors.Join(d.fs.Rename(dir, name), d.fs.SyncDir(""))
}

// keepOtherTopic renames the directory that has the name of a missing log if it belongs to another topic, so that the
// deletion of the log does not delete it. An operator may have moved it here.
func (w *fileWriter) keepOtherTopic(l *logFiles) error {
	if !w.ownsName {
		return nil
	}
	id, err := w.streamIn(l.folder, l.id.Partition)
	if err != nil || id == l.id || id.Topic.IsZero() {
		return err
	}
	name, err := w.strayName(l.topic, id)
	if err != nil {
		return err
	}
	w.warn(Warning{Message: "a partition directory of another topic was renamed instead of deleted", Path: name,
		Hint: fmt.Sprintf("to use its records, stop the node, move any directory %s away, and give it that name",
			l.folder)})
	return errors.Join(w.fs.Rename(l.folder, name), w.fs.SyncDir(""))
}

// markStray removes a log but keeps its complete directory. It gives the directory Kafka's name for stray
// directories, which recovery does not open.
func (w *fileWriter) markStray(l *logFiles) error {
	name, err := w.strayName(l.topic, l.id)
	if err != nil {
		return err
	}
	if err := w.strike(l); err != nil {
		return err
	}
	if l.missing {
		if err = w.keepOtherTopic(l); err == nil {
			err = w.setAside(l, name)
		}
	} else if err = w.closeLog(l); err == nil {
		err = w.rename(l, name)
	}
	if err == nil {
		w.release(l)
	}
	return err
}

// closeLog finalizes a log that gets no more appends. It removes temporary files and deleted segments, trims
// preallocated space, writes the last index entries, and syncs.
func (w *fileWriter) closeLog(l *logFiles) error {
	names, err := w.fs.List(l.folder)
	if err != nil {
		return err
	}
	l.names = true // Earlier removals have relied on recovery to repeat them after a power loss.
	if _, err := w.removeLeftovers(l.folder, names); err != nil {
		return err
	}
	if err := l.trim(); err != nil {
		return err
	}
	if err := w.seal(l); err != nil {
		return err
	}
	if s := l.last(); s != nil {
		return w.closeIndex(l, s)
	}
	return nil
}

// strayName returns an unused name for a stray directory. A restored directory can become a stray again while its
// earlier copy still exists.
func (d *dirFiles) strayName(topic string, id stream.ID) (string, error) {
	names, err := d.fs.List("")
	if err != nil {
		return "", err
	}
	for {
		name := formats.AsideName(topic, id, formats.StraySuffix)
		if _, taken := slices.BinarySearch(names, name); !taken {
			return name, nil
		}
		id.Topic[len(id.Topic)-1]++
	}
}
