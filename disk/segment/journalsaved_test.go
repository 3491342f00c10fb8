package segment

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

// The partitions return one at a time, and one of them takes the place of a new directory that depends on the journal.
func TestSavedRecordsReachOnlyTheirOwnDirectory(t *testing.T) {
	d := newRealDirWith(t, withFileCache, withTails(Options{}, 1<<20))
	restart := func(command string, wantA, wantB record.Offset, wantFiles int) {
		t.Helper()
		d.sh(command)
		d.options.JournalStart++
		a, err := d.restart()
		check(t, err)
		var b record.Offset
		if l := d.logs[sid("b")]; l != nil {
			b = l.next
		}
		files, _ := filepath.Glob(filepath.Join(d.root, savedPrefix+"*"))
		if a != wantA || b != wantB || len(files) != wantFiles {
			t.Fatalf("after %s, the logs end at %d and %d, want %d and %d; saved: %v",
				command, a, b, wantA, wantB, files)
		}
	}
	restart("mkdir out; mv a-0 b-0 out", 0, 0, 1)
	d.wantWarning("restores their last records from " + savedPrefix)
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid("a"), All: true, Returns: true}})
	d.syncAll()
	appendRound(d.Dir, 0, 5, "a")
	appendRound(d.Dir, 5, 5, "a")
	restart("mv out/b-0 .", 10, 3, 1)
	appendRound(d.Dir, 10, 2, "a")
	appendRound(d.Dir, 12, 3, "a")
	restart("mv a-0 out/new; mv out/a-0 .", 3, 3, 1)
	restart("rm -r a-0; mv out/new a-0", 15, 3, 0)
	appendRound(d.Dir, 15, 1, "a")
	appendRound(d.Dir, 16, 1, "a")
	restart("mv b-0 out", 17, 0, 1) // This run has not written to b, so that has no marker.
	restart("mv out/b-0 .", 17, 3, 0)
}

// A power loss before any file operation of the start that saves the records, or of the one that restores them.
func TestSavedRecordsSurviveAPowerLoss(t *testing.T) {
	for _, name := range []string{"save", "save, and no other start without the directory", "restore"} {
		interrupted, _, returnsAtOnce := strings.Cut(name, ",")
		for stop, reached := 1, true; reached; stop++ {
			for _, keep := range []func(int) int{func(int) int { return 0 }, func(n int) int { return n - 1 }} {
				disk, want := diskWithTails(t)
				start := func(step, from, to string) {
					fs := disk.Mount()
					check(t, fs.Rename(from, to))
					check(t, fs.SyncDir(""))
					if at := disk.Ops() + stop; step == interrupted {
						disk.Before = func(op memory.Op) error {
							if op.N == at {
								disk.PowerLoss(keep)
							}
							return nil
						}
						_, _ = OpenDir(fs, 0).Replay(nil) // It fails if the power loss has happened.
						reached, disk.Before = disk.Ops() >= at, nil
					}
					if step == interrupted && returnsAtOnce {
						return
					}
					_, err := OpenDir(disk.Mount(), 0).Replay(nil)
					check(t, err)
					disk.PowerLoss(keep)
				}
				start("save", "a-0", "out")
				start("restore", "out", "a-0")
				got, _ := disk.Data("a-0/" + formats.LogName(0))
				names, _ := disk.Names("a-0")
				if !bytes.Equal(got, want) || slices.ContainsFunc(names, IsMarker) {
					t.Fatalf("%s, operation %d: %d bytes, want %d; files: %v",
						name, stop, len(got), len(want), names)
				}
			}
		}
	}
}

// diskWithTails returns the disk of a killed node, and the acknowledged bytes of its log a, which the segment lacks.
func diskWithTails(t *testing.T) (*memory.Disk, []byte) {
	disk := memory.New()
	d := OpenDirWith(disk.Mount(), 0, withTails(Options{JournalPart: 10_000}, 1<<20))
	_, err := recoverAll(d)
	check(t, err)
	for offset := range record.Offset(20) { // These fill more than one part.
		appendRound(d, offset, 1, "a", "b")
	}
	path := "a-0/" + formats.LogName(0)
	written, _ := disk.Data(path)
	_, tail := d.TailOf(path)
	if len(tail) == 0 {
		t.Fatal("test setup: the segment has all records")
	}
	want := slices.Concat(written, tail)
	check(t, disk.Mount().SyncDir("a-0")) // as the kernel does within seconds
	disk.Crash()
	return disk, want
}

func TestSavedRecordsStayDoubtful(t *testing.T) {
	d := OpenDir(memory.New().Mount(), 0)
	file, err := d.fs.Create("saved")
	check(t, err)
	w, all := savedWriter{file: file}, func(*journalEntry) bool { return true }
	for _, part := range []string{"dd", "dc", "c"} {
		var entries []journalEntry
		for _, kind := range part {
			entries = append(entries, journalEntry{folder: string(kind), doubtful: kind == 'd'})
		}
		check(t, w.write(entries, all))
	}
	saved, _, err := d.readSaved("saved")
	check(t, err)
	var got strings.Builder
	check(t, saved.eachPart(func(entries []journalEntry) error {
		for _, e := range entries {
			got.WriteString(e.folder + map[bool]string{true: "?"}[e.doubtful])
		}
		return nil
	}))
	if got.String() != "d?d?d?cc" {
		t.Errorf("read %s", got.String())
	}
}
