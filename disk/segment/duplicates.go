package segment

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// A replica can leave a broker while its log directory is offline, and later return into another log directory. A
// startup with both directories then finds the log twice. To resolve this, a directory that is created later than
// its partition contains an empty marker file, whose name holds the partition epoch at creation. The newer directory
// wins.

const epochMarkerPrefix = "odradek-made-in-epoch-"

func isEpochMarker(name string) bool { return strings.HasPrefix(name, epochMarkerPrefix) }

// markCreationEpoch creates the marker file, unless the directory is created together with its partition. It does not
// sync.
func (d *dirFiles) markCreationEpoch(dir string, epoch int32) error {
	if epoch <= 0 {
		return nil
	}
	file, err := d.createNew(dir + "/" + epochMarkerPrefix + strconv.Itoa(int(epoch)))
	if err != nil {
		return err
	}
	return file.Close()
}

// creationEpoch returns the epoch of the marker file among names, or 0 if there is none.
func creationEpoch(names []string) int32 {
	i := slices.IndexFunc(names, isEpochMarker)
	if i < 0 {
		return 0
	}
	epoch, _ := strconv.ParseInt(strings.TrimPrefix(names[i], epochMarkerPrefix), 10, 32)
	return int32(epoch)
}

// duplicate is a partition directory whose name also exists in another log directory.
type duplicate struct {
	dir    *Dir
	folder *Folder
	id     stream.ID
	epoch  int32 // creation epoch, or -1 if the creation was interrupted
}

func (t *duplicate) read() error {
	var err error
	if t.id, err = t.dir.streamIn(t.folder.Name, t.folder.partition); err != nil || t.id.Topic.IsZero() {
		return err
	}
	names, err := t.dir.fs.List(t.folder.Name)
	t.epoch = creationEpoch(names)
	if !t.folder.listed && !slices.ContainsFunc(names,
		func(n string) bool { _, is := formats.ParseLog(n); return is }) {
		t.epoch = -1
	}
	return err
}

// dropDuplicates marks the older of two directories of one log for deletion. If their age is unknown, as after a
// manual copy, both remain and the startup reports the conflict.
func dropDuplicates(dirs []*Dir, all [][]Folder) error {
	first := map[string][]*duplicate{}
	for i, d := range dirs {
		for j := range all[i] {
			t := &duplicate{dir: d, folder: &all[i][j]}
			for _, other := range first[t.folder.Name] {
				if err := dropEarlier(t, other); err != nil {
					return err
				}
			}
			first[t.folder.Name] = append(first[t.folder.Name], t)
		}
	}
	return nil
}

func dropEarlier(a, b *duplicate) error {
	for _, t := range []*duplicate{a, b} {
		if t.folder.doomed {
			return nil
		}
		if err := t.read(); err != nil {
			return &DirError{t.dir.id, err}
		}
	}
	if a.id != b.id || a.id.Topic.IsZero() || a.epoch == b.epoch && a.epoch >= 0 {
		return nil
	}
	if a.epoch > b.epoch {
		a = b
	}
	name := formats.DeletedName(a.folder.topic, a.id)
	if err := a.dir.fs.Rename(a.folder.Name, name); err != nil { // Recover syncs the rename.
		return &DirError{a.dir.id, err}
	}
	*a.folder = Folder{Name: name, doomed: true}
	return nil
}
