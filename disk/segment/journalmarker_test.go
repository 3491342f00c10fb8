package segment

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/osfs"
)

// formattedDir returns a running log directory with a directory ID of its own.
func formattedDir(t *testing.T, id byte) *realDir {
	d := &realDir{t: t, root: t.TempDir(), options: withTails(Options{}, 1<<20)}
	props := formats.Properties{ClusterID: record.UUID{9}.String(), NodeID: 1, DirectoryID: record.UUID{id}}
	check(t, OpenDir(osfs.New(d.root), 0).WriteProperties(props))
	_, err := d.restart()
	check(t, err)
	return d
}

func reopenAll(dirs ...*realDir) (opened []*Dir) {
	for i, d := range dirs {
		opened = append(opened, OpenDirWith(osfs.New(d.root), stream.DirID(i), Options{KeepsUnappliedJournal: true}))
	}
	return opened
}

// recoverCommand does what odradek recover does.
func recoverCommand(dirs ...*realDir) error {
	opened := reopenAll(dirs...)
	for _, d := range opened {
		if _, err := d.Replay(opened); err != nil {
			return err
		}
	}
	return RemoveMarkers(opened)
}

func startNode(dirs ...*realDir) error {
	_, err := AllFolders(reopenAll(dirs...))
	return err
}

// Whichever way an operator takes a partition out of a log directory, it either has all records or is refused.
func TestPartitionMovedByHand(t *testing.T) {
	kill := func(*realDir) {}
	restart := func(d *realDir) { _, err := d.restart(); check(t, err) }
	recovered := func(d *realDir) { check(t, recoverCommand(d)) }
	shutDown := func(d *realDir) {
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a"), Close: true}})
		d.syncAll()
		check(t, d.CloseFiles())
	}
	cases := map[string]struct {
		before   func(*realDir)
		command  string
		withBoth bool
		end      record.Offset // 0: refused
	}{
		"moved":                 {kill, "mv a-0 $TO", false, 0},
		"copied":                {kill, "cp -r a-0 $TO", false, 0},
		"copied, with both":     {kill, "cp -r a-0 $TO", true, 0},
		"with meta.properties":  {kill, "cp -r a-0 meta.properties $TO; rm $TO/odradek-streams", false, 0},
		"moved, with both":      {kill, "mv a-0 $TO", true, 3},
		"whole directory":       {kill, "cp -r . $TO", false, 3},
		"loss accepted":         {kill, "mv a-0 $TO; cd $TO; rm ./*/odradek-journal-in-*", false, 1},
		"after a restart":       {restart, "mv a-0 $TO", false, 3},
		"after odradek recover": {recovered, "mv a-0 $TO", false, 3},
		"after a shutdown":      {shutDown, "mv a-0 $TO", false, 3},
	}
	for name, c := range cases {
		for program, open := range map[string]func(...*realDir) error{"serve": startNode, "recover": recoverCommand} {
			t.Run(name+"/"+program, func(t *testing.T) {
				from, to := formattedDir(t, 1), formattedDir(t, 2)
				for offset := range record.Offset(3) {
					appendRound(from.Dir, offset, 1, "a")
				}
				c.before(from)
				from.sh("TO=" + to.root + "; " + c.command)
				dirs := []*realDir{to}
				if c.withBoth {
					dirs = append(dirs, from)
				}
				if err := open(dirs...); errors.Is(err, ErrJournalAbsent) != (c.end == 0) {
					t.Fatalf("the error is %v, but the log should end at %d", err, c.end)
				} else if c.end == 0 {
					return
				}
				end, err := to.restart()
				left, _ := filepath.Glob(filepath.Join(to.root, "a-0", journalMarkerPrefix+"*"))
				if end != c.end || err != nil || len(left) > 0 {
					t.Errorf("the log ends at %d, want %d; markers: %v; error: %v", end, c.end, left, err)
				}
			})
		}
	}
}

// A marker must not stop a node from starting on its own log directory, whichever other file that has lost.
func TestMarkerInItsOwnDirectory(t *testing.T) {
	for _, command := range []string{"rm meta.properties", "rm odradek-streams"} {
		d := formattedDir(t, 1)
		appendRound(d.Dir, 0, 1, "a")
		appendRound(d.Dir, 1, 1, "a")
		names, err := d.fs.List("a-0")
		if check(t, err); !slices.ContainsFunc(names, isJournalMarker) {
			t.Fatalf("the partition directory has no marker: %v", names)
		}
		if d.sh(command); startNode(d) != nil {
			t.Errorf("the node does not start after %s", command)
		}
	}
}
