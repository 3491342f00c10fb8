package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// The guards (journalguard.go) protect a log directory, but an operator can also take single partition directories out
// of it. Before its first append to a tail, a log therefore gets a marker: an empty file whose name is unique to the
// process and the log directory. The log directory itself durably gets a file of that name first, the run file.
//
// A graceful shutdown and a replay durably remove the markers of the logs that have received the journal's records, and
// then the run file. Recovery rejects any marker that remains. A new marker is not synced, so a power loss in the
// following seconds can remove it.

// markerPrefix begins the names of markers and run files.
const markerPrefix = "odradek-unreplayed-"

// markerSuffix keeps Apache Kafka from loading a marked partition, because it expects an offset before that suffix.
const markerSuffix = ".snapshot"

// ErrJournalAbsent is the error of a recovery that would lose the records in the journal of another log directory.
var ErrJournalAbsent = errors.New("a partition directory was moved or copied without its journal")

// IsMarker reports whether a file name is that of a marker or a run file.
func IsMarker(name string) bool { return strings.HasPrefix(name, markerPrefix) }

// markJournaled creates the marker of a log. The log stays unmarked if there is no space for that.
func (d *Dir) markJournaled(l *Log) error {
	err := d.createRunFile()
	if err == nil {
		err = touch(d.fs, l.folder+"/"+d.marker)
	}
	if l.marked = err == nil; errors.Is(err, vfs.ErrNoSpace) {
		return nil
	}
	return err
}

func (d *Dir) createRunFile() error {
	if d.marker != "" {
		return nil
	}
	name := fmt.Sprintf("%s%x-%d%s", markerPrefix, d.options.JournalStart, d.id, markerSuffix)
	if err := touch(d.fs, name); err != nil {
		return err
	}
	if err := d.fs.SyncDir(""); err != nil {
		return notRetriable(err)
	}
	d.marker = name
	return nil
}

// endRun removes the markers of a run, and its run file. No log may depend on the journal. others are the log
// directories to which partitions may have been moved.
func (d *Dir) endRun(marker string, others []*Dir) error {
	names, err := d.fs.List("")
	if err != nil {
		return err
	}
	if err := d.removeMarkers(marker, names); err != nil {
		return err
	}
	moved, err := d.missingFolders(names, others)
	for i := 0; i < len(others) && len(moved) > 0 && err == nil; i++ {
		err = others[i].removeMarkers(marker, moved)
	}
	if err != nil {
		return err
	}
	if err := d.fs.Remove(marker); err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return d.fs.SyncDir("")
}

// missingFolders returns the partition directories that StreamsFile lists, but that are not among names.
func (d *Dir) missingFolders(names []string, others []*Dir) (missing []string, _ error) {
	if len(others) == 0 {
		return nil, nil
	}
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return nil, err
	}
	listed, _, _, _ := formats.ParseStreamMap(text) // A corrupt list fails the startup later.
	for _, id := range formats.SortedStreams(listed) {
		folder := formats.FolderName(listed[id], id.Partition)
		if _, found := slices.BinarySearch(names, folder); !found {
			missing = append(missing, folder)
		}
	}
	return missing, nil
}

// removeMarkers durably removes a marker from each of the named directories that has it. It also syncs the others,
// because a process that crashed may have removed their marker only in the page cache.
func (d *Dir) removeMarkers(marker string, names []string) error {
	var folders []string
	for _, name := range names {
		if _, _, ok := formats.ParseFolder(name); !ok && !strings.HasSuffix(name, formats.StraySuffix) {
			continue
		}
		if err := d.fs.Remove(name + "/" + marker); err == nil || errors.Is(err, vfs.ErrNotExist) {
			folders = append(folders, name)
		} else if !errors.Is(err, vfs.ErrNotDir) {
			return err
		}
	}
	if len(folders) > d.options.SyncAllAbove && d.fs.SyncsAll() {
		return d.fs.SyncAll()
	}
	for _, folder := range folders {
		if err := d.fs.SyncDir(folder); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// checkMarker returns ErrJournalAbsent if the names in a partition directory include a marker. All journals must have
// been replayed.
func checkMarker(folder string, names []string) error {
	i := slices.IndexFunc(names, IsMarker)
	if i < 0 {
		return nil
	}
	return fmt.Errorf("%w: %s may lack its last acknowledged records, because it was taken from a running or crashed "+
		"node. If the original still exists, run `odradek recover` on its log directory, delete this copy, and copy "+
		"the partition again. Otherwise, find the log directory that has the file %s or %s, and pass it to "+
		"`odradek recover` together with this one. To accept the loss for all such partitions instead, run "+
		"`rm ./*/%s*` in this log directory", ErrJournalAbsent, folder, names[i], savedName(names[i]), markerPrefix)
}

// CheckReplayed reports the problems that a recovery would find with the journal: it warns of a removed journal and
// of saved records, and returns ErrJournalAbsent for a marker. Call it after Replay of all log directories.
func (d *Dir) CheckReplayed() error {
	names, err := d.fs.List("")
	if slices.Contains(names, journalSentinel) {
		d.warnIfJournalLost()
	}
	for i := 0; i < len(names) && err == nil; i++ {
		if strings.HasPrefix(names[i], savedPrefix) {
			d.warn(Warning{Message: "the journal has records that cannot be replayed", Path: names[i],
				Hint: savedReason})
		}
		if _, _, ok := formats.ParseFolder(names[i]); !ok {
			continue
		}
		var files []string
		if files, err = d.fs.List(names[i]); err == nil || errors.Is(err, vfs.ErrNotDir) {
			err = checkMarker(names[i], files)
		}
	}
	return err
}
