package segment

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// A replica may leave a broker while its directory is down, and come back into another one. A start
// with both directories then finds the stream twice. So a folder that is made later than its
// partition has an empty file whose name says in which partition epoch: the later folder stays.

const madePrefix = "odradek-made-in-epoch-"

func isMade(name string) bool { return strings.HasPrefix(name, madePrefix) }

// markMade gives a folder that file, unless it is made with its partition. Nothing is synced.
func (d *Dir) markMade(folder string, epoch int32) error {
	if epoch <= 0 {
		return nil
	}
	file, err := d.createNew(folder + "/" + madePrefix + strconv.Itoa(int(epoch)))
	if err != nil {
		return err
	}
	return file.Close()
}

// madeIn returns the epoch that the names in a folder tell; 0: none.
func madeIn(names []string) int32 {
	i := slices.IndexFunc(names, isMade)
	if i < 0 {
		return 0
	}
	epoch, _ := strconv.ParseInt(strings.TrimPrefix(names[i], madePrefix), 10, 32)
	return int32(epoch)
}

// twin is a folder of which another directory has one of the same name.
type twin struct {
	dir    *Dir
	folder *Folder
	id     stream.ID
	made   int32 // -1: its making was interrupted
}

func (t *twin) read() error {
	var err error
	if t.id, err = t.dir.streamIn(t.folder.Name, t.folder.partition); err != nil || t.id.Topic.IsZero() {
		return err
	}
	names, err := t.dir.fs.List(t.folder.Name)
	t.made = madeIn(names)
	if !t.folder.listed && !slices.ContainsFunc(names,
		func(n string) bool { _, is := formats.ParseLog(n); return is }) {
		t.made = -1
	}
	return err
}

// dropTwins dooms the earlier of two folders of one stream. Where nothing tells which that is, as
// of one that somebody has copied, both stay, and the start says so.
func dropTwins(dirs []*Dir, all [][]Folder) error {
	first := map[string][]*twin{}
	for i, d := range dirs {
		for j := range all[i] {
			t := &twin{dir: d, folder: &all[i][j]}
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

func dropEarlier(a, b *twin) error {
	for _, t := range []*twin{a, b} {
		if t.folder.doomed {
			return nil
		}
		if err := t.read(); err != nil {
			return &DirError{t.dir.id, err}
		}
	}
	if a.id != b.id || a.id.Topic.IsZero() || a.made == b.made && a.made >= 0 {
		return nil
	}
	if a.made > b.made {
		a = b
	}
	name := formats.DeletedName(a.folder.topic, a.id)
	if err := a.dir.fs.Rename(a.folder.Name, name); err != nil { // Recover syncs that
		return &DirError{a.dir.id, err}
	}
	*a.folder = Folder{Name: name, doomed: true}
	return nil
}
