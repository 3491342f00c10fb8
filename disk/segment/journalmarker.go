package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
)

// The guards (journalguard.go) protect a log directory, but an operator can also take single partition directories out
// of it. Before its first append to a tail, a log therefore gets a marker: an empty file whose name is unique to the
// process and the log directory. The log directory itself durably gets a file of that name first, the run file.
//
// A graceful shutdown and a replay durably remove the markers of the logs that have received the journal's records, and
// then the run file. Recovery rejects any marker that remains. Until a Round has synced a new marker, the log's appends
// become durable in its segment, and not through the journal.

// markerState is the progress of a log's marker. It never decreases.
type markerState uint8

const (
	markerUnneeded markerState = iota // no append has been eligible for write-behind
	markerMissing
	markerCreated
	markerDurable
)

func (l *logFiles) isMarked() bool { return l.marker >= markerCreated }

// awaitsMarker reports whether a power loss could leave the log's directory without the marker that it needs.
func (l *logFiles) awaitsMarker() bool { return l.marker == markerMissing || l.marker == markerCreated }

// ErrJournalAbsent is the error of a recovery that would lose the records in the journal of another log directory.
var ErrJournalAbsent = errors.New("a partition directory was moved or copied without its journal")

// IsMarker reports whether a file name is that of a marker or a run file.
func IsMarker(name string) bool {
	_, ok := journal.MarkerRun(name)
	return ok
}

// markJournaled creates the run file if necessary, and the marker of a log. The log stays unmarked if there is no space
// for that.
func (d *Dir) markJournaled(l *logFiles) error {
	if err := d.createRunFile(); errors.Is(err, vfs.ErrNoSpace) {
		return nil
	} else if err != nil {
		return err
	}
	return d.createMarker(l, d.marker)
}

// createMarker creates the marker of a log, whose run file must be durable. A lack of space is no error.
func (d *dirFiles) createMarker(l *logFiles, name string) error {
	err := touch(d.fs, l.folder+"/"+name)
	if err == nil {
		l.marker = markerCreated
	} else if errors.Is(err, vfs.ErrNoSpace) {
		return nil
	}
	return err
}

func (d *Dir) createRunFile() error {
	if d.marker != "" {
		return nil
	}
	name := journal.Run(fmt.Sprintf("%x-%d", d.options.JournalStart, d.id)).Marker()
	if err := touch(d.fs, name); err != nil {
		return err
	}
	if err := d.fs.SyncDir(""); err != nil {
		return notRetriable(err)
	}
	d.marker = name
	return nil
}

// endRun removes the markers of a run, and its run file. No log may depend on the journal.
func (d *Dir) endRun(marker string) error {
	names, err := d.fs.List("")
	if err != nil {
		return err
	}
	if err := d.removeMarkers(marker, names); err != nil {
		return err
	}
	if err := d.fs.Remove(marker); err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return d.fs.SyncDir("")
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
	run, _ := journal.MarkerRun(names[i])
	return fmt.Errorf("%w: %s may lack its last acknowledged records, because it was taken from a running or crashed "+
		"node. If the original still exists, run `odradek recover` on its log directory, delete this copy, and copy "+
		"the partition again. Otherwise, find the log directory that has the file %s or %s, and pass it to "+
		"`odradek recover` together with this one. To accept the loss for all such partitions instead, run "+
		"`rm ./*/%s*` in this log directory", ErrJournalAbsent, folder, names[i], run.List(), journal.MarkerPrefix)
}

// CheckReplayed reports the problems that a recovery would find with the journal: it warns of a removed journal, and
// returns ErrJournalAbsent for a marker. Call it after Replay of all log directories.
func (d *Dir) CheckReplayed() error {
	d.warnIfJournalLost()
	return checkMarkers(d.fs, func(string) bool { return false })
}

// checkMarkers calls checkMarker for each partition directory, without the paths for which ignore is true.
func checkMarkers(fs vfs.FS, ignore func(path string) bool) error {
	folders, err := fs.List("")
	for _, folder := range folders {
		if _, _, ok := formats.ParseFolder(folder); !ok || err != nil {
			continue
		}
		var names []string
		names, err = fs.List(folder)
		if err == nil || errors.Is(err, vfs.ErrNotDir) {
			isIgnored := func(name string) bool { return ignore(folder + "/" + name) }
			err = checkMarker(folder, slices.DeleteFunc(names, isIgnored))
		}
	}
	return err
}
