package segment

import (
	"errors"
	"path/filepath"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/disk/vfs/osfs"
)

// runningDir returns an empty log directory whose process has its own markers.
func runningDir(t *testing.T, run uint64) *realDir {
	d := &realDir{t: t, root: t.TempDir(), options: withTails(Options{JournalPart: 10_000}, 1<<20)}
	d.options.JournalStart += run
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
	return opened[0].CheckReplayed()
}

func startNode(dirs ...*realDir) error {
	opened := reopenAll(dirs...)
	if _, err := AllFolders(opened); err != nil {
		return err
	}
	_, err := recoverAll(opened[0])
	return err
}

// Whichever way an operator takes a partition out of a log directory, it either has all records or is refused.
func TestPartitionMovedByHand(t *testing.T) {
	kill := func(*realDir) {}
	restart := func(d *realDir) { _, err := d.restart(); check(t, err) }
	copyAndRestart := func(d *realDir) { d.sh("cp -r a-0 copy"); restart(d) }
	moveAndRestart := func(d *realDir) { d.sh("mv a-0 copy"); restart(d) }
	emptyAndRestart := func(d *realDir) { d.sh("mv a-0 copy; mkdir a-0"); restart(d) }
	idleAndRestart := func(d *realDir) {
		for offset := range record.Offset(200) { // The journal reuses the parts with the entries of a.
			appendRound(d.Dir, offset, 1, "b")
		}
		moveAndRestart(d)
	}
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
		"with its list":         {kill, "cp -r a-0 odradek-streams $TO", false, 0},
		"without its list":      {kill, "cp -r . $TO; rm $TO/odradek-streams", false, 3},
		"original deleted":      {copyAndRestart, "rm -r a-0; mv copy $TO/a-0", true, 0},
		"after the next start":  {moveAndRestart, "mv copy $TO/a-0", true, 3},
		"idle, after a start":   {idleAndRestart, "mv copy $TO/a-0; [ $(cat *-kept-* | wc -c) -lt 70 ]", true, 3},
		"left empty":            {emptyAndRestart, "rm -rf a-0; mv copy $TO/a-0", true, 3},
		"without saved records": {moveAndRestart, "mv copy $TO/a-0", false, 0},
		"corrupt saved records": {moveAndRestart, "mv copy $TO/a-0; truncate -s 1300 *-kept-*-0", true, 0},
		"moved, with both":      {kill, "mv a-0 $TO", true, 3},
		"whole directory":       {kill, "cp -r . $TO", false, 3},
		"loss accepted":         {kill, "mv a-0 $TO; cd $TO; rm ./*/odradek-unreplayed-*", false, 1},
		"after a restart":       {restart, "mv a-0 $TO", false, 3},
		"after odradek recover": {recovered, "mv a-0 $TO", false, 3},
		"after a shutdown":      {shutDown, "mv a-0 $TO", false, 3},
	}
	for name, c := range cases {
		for program, open := range map[string]func(...*realDir) error{"serve": startNode, "recover": recoverCommand} {
			t.Run(name+"/"+program, func(t *testing.T) {
				from, to := runningDir(t, 1), runningDir(t, 2)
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
				left, _ := filepath.Glob(filepath.Join(to.root, "a-0", journal.MarkerPrefix+"*"))
				if end != c.end || err != nil || len(left) > 0 {
					t.Errorf("the log ends at %d, want %d; markers: %v; error: %v", end, c.end, left, err)
				}
			})
		}
	}
}

// After a power loss, a partition directory must have all acknowledged records, or a marker that prevents its use.
func TestMarkerSurvivesPowerLoss(t *testing.T) {
	for _, variant := range []string{"idle", "sync in flight", "no space for the marker"} {
		disk := memory.New()
		start := func() *Dir {
			var fs vfs.FS = disk.Mount()
			if variant == "no space for the marker" {
				fs = noInodesFS{fs}
			}
			d := OpenDirWith(fs, 0, withTails(Options{}, 1<<20))
			_, err := recoverAll(d)
			check(t, err)
			return d
		}
		appendRound(start(), 0, 1, "a")
		disk.Crash()
		d := start()
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskSync, Stream: sid("a")}})
		round := d.BeginSync()
		if round.Run(); variant != "sync in flight" {
			d.EndSync(round, nil)
		}
		appendRound(d, 1, 1, "a")
		d.EndSync(round, nil)
		appendRound(d, 2, 1, "a")
		appendRound(d, 3, 1, "a")
		acknowledged := int(d.logs[sid("a")].files.last().size)

		disk.PowerLoss(func(int) int { return 0 })
		data, _ := disk.Data("a-0/" + formats.LogName(0))
		names, _ := disk.Names("a-0")
		complete := len(data) >= acknowledged && journal.AreBatches(data[:acknowledged])
		if !complete && checkMarker("a-0", names) == nil {
			t.Errorf("%s: the segment lacks acknowledged records, and its directory has no marker", variant)
		} else if complete && variant != "no space for the marker" {
			t.Errorf("%s: later appends do not use the journal", variant)
		}
	}
}

// noInodesFS has no space for markers.
type noInodesFS struct{ vfs.FS }

func (fs noInodesFS) Create(path string) (vfs.File, error) {
	if IsMarker(filepath.Base(path)) {
		return nil, vfs.ErrNoSpace
	}
	return fs.FS.Create(path)
}

func TestAppendsBypassTheTailWithoutAMarker(t *testing.T) {
	d := newRealDirWith(t, func(fs *osfs.FS) vfs.FS { return noInodesFS{fs} }, withTails(Options{}, 1<<20))
	to := runningDir(t, 1)
	d.sh("mv a-0 " + to.root)
	if end, err := to.restart(); end != 3 || d.Err() != nil {
		t.Errorf("the log ends at %d, want 3: %v, %v", end, err, d.Err())
	}
}

func TestTopicNamedLikeAFileOfTheJournal(t *testing.T) {
	for _, prefix := range []string{journal.KeptPrefix, journal.SavedPrefix, journal.MarkerPrefix} {
		d, topic := runningDir(t, 1), prefix+"1"
		appendRound(d.Dir, 0, 1, topic)
		appendRound(d.Dir, 1, 1, topic)
		if _, err := d.restart(); err != nil || d.logs[sid(topic)].files.next != 2 {
			t.Errorf("the topic %s is not recovered: %v", topic, err)
		}
	}
}
