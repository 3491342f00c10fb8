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
// of it. Before its first append to a tail, a log therefore gets a marker: an empty file whose name has the ID of the
// log directory. A graceful shutdown and the replay remove it. The node does not start with a marker whose journal it
// has not replayed.
//
// Markers are never synced. One that returns after a power loss names its own log directory, and is removed again.

const journalMarkerPrefix = "odradek-journal-in-"

// ErrJournalAbsent is the error of a recovery that would lose the records in the journal of another log directory.
var ErrJournalAbsent = errors.New("partition directories were moved or copied after a crash without their journal")

func isJournalMarker(name string) bool { return strings.HasPrefix(name, journalMarkerPrefix) }

// journalMarker returns the name of the markers that point to this log directory.
func (d *Dir) journalMarker() (string, error) {
	if d.marker == "" {
		p, err := d.ReadProperties()
		if errors.Is(err, vfs.ErrIO) {
			return "", err
		}
		d.marker = journalMarkerPrefix + p.DirectoryID.String()
	}
	return d.marker, nil
}

// markJournaled creates the marker of a log unless it exists.
func (d *Dir) markJournaled(l *Log) error {
	if l.marked {
		return nil
	}
	name, err := d.journalMarker()
	if err == nil {
		err = touch(d.fs, l.folder+"/"+name)
	}
	l.marked = err == nil
	return err
}

// unmarkLogs removes the markers that this process has created. No log may depend on the journal.
func (d *Dir) unmarkLogs() error {
	for _, id := range d.Streams() {
		if l := d.logs[id]; l.marked {
			if err := d.fs.Remove(l.folder + "/" + d.marker); err != nil && !errors.Is(err, vfs.ErrNotExist) {
				return err
			}
			l.marked = false
		}
	}
	return nil
}

// checkMarkers returns ErrJournalAbsent if a partition directory that is new to this log directory has a marker that
// points to none of dirs. Their journals must have been replayed.
func (d *Dir) checkMarkers(dirs []*Dir, folders []Folder) error {
	var incomplete, origins []string
	for _, f := range folders {
		if f.listed || f.doomed {
			continue
		}
		markers, err := d.markersIn(f.Name)
		if err != nil {
			return err
		}
		for _, marker := range markers {
			if replayed, err := d.hasOrigin(dirs, f.Name, marker); err != nil {
				return err
			} else if !replayed {
				incomplete = append(incomplete, f.Name)
				origins = append(origins, strings.TrimPrefix(marker, journalMarkerPrefix))
			}
		}
	}
	if len(incomplete) == 0 {
		return nil
	}
	slices.Sort(origins)
	return fmt.Errorf("%w: %s may lack acknowledged records. The log directory whose meta.properties has "+
		"directory.id=%s holds them. If that log directory has its own copy of a partition, run `odradek recover` "+
		"on it and copy the partition again. Otherwise, pass both log directories to one `odradek recover`. To "+
		"accept the loss instead, run `rm ./*/%s*` in this log directory", ErrJournalAbsent,
		abbreviateList(slices.Compact(incomplete)), strings.Join(slices.Compact(origins), " or "), journalMarkerPrefix)
}

func (d *Dir) markersIn(folder string) ([]string, error) {
	names, err := d.fs.List(folder)
	if errors.Is(err, vfs.ErrNotDir) {
		return nil, nil
	}
	return slices.DeleteFunc(names, func(name string) bool { return !isJournalMarker(name) }), err
}

// hasOrigin reports whether a partition directory has received the journal that its marker points to. It has not if the
// origin has its own copy of the partition, or if it only has the meta.properties of the real origin.
func (d *Dir) hasOrigin(dirs []*Dir, folder, marker string) (bool, error) {
	for _, origin := range dirs {
		if own, err := origin.journalMarker(); err != nil {
			return false, err
		} else if own != marker || !origin.list.known && !origin.replayed {
			continue
		}
		if _, err := origin.fs.List(folder); origin == d || errors.Is(err, vfs.ErrNotExist) {
			return true, nil
		}
	}
	return false, nil
}

// RemoveMarkers removes the markers from all partition directories, so that they can be moved by hand. Call it after
// Replay of each of dirs, if no recovery follows. It returns a DirError.
func RemoveMarkers(dirs []*Dir) error {
	for _, d := range dirs {
		_ = d.readList() // Without it, every partition directory counts as new.
	}
	for _, d := range dirs {
		if err := d.removeMarkers(dirs); err != nil {
			return &DirError{d.id, err}
		}
	}
	return nil
}

func (d *Dir) removeMarkers(dirs []*Dir) error {
	names, err := d.fs.List("")
	if err != nil {
		return err
	}
	var folders []Folder
	listed := d.listedFolders()
	for _, name := range names {
		if _, _, ok := formats.ParseFolder(name); ok {
			_, is := listed[name]
			folders = append(folders, Folder{Name: name, listed: is})
		}
	}
	if err := d.checkMarkers(dirs, folders); err != nil {
		return err
	}
	for _, f := range folders {
		markers, err := d.markersIn(f.Name)
		for i := 0; i < len(markers) && err == nil; i++ {
			err = d.fs.Remove(f.Name + "/" + markers[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}
