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
	"odradek/disk/segment/internal/journal"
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
			b = l.files.next
		}
		files, _ := filepath.Glob(filepath.Join(d.root, journal.KeptPrefix+"*.list"))
		if a != wantA || b != wantB || len(files) != wantFiles {
			t.Fatalf("after %s, the logs end at %d and %d, want %d and %d; saved: %v",
				command, a, b, wantA, wantB, files)
		}
	}
	restart("mkdir out; mv a-0 b-0 out", 0, 0, 1)
	d.wantWarning("restores their last records from the kept journal")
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

// savedRecord returns a record as the release f3086921 saves it.
func savedRecord(seq uint64, folder string, base record.Offset, pos int, data []byte) []byte {
	r := make([]byte, journal.RecordHeader)
	r = append(journal.AppendEntryHeader(r, sid(folder[:1]), base, int64(pos), uint32(len(data)), folder), data...)
	journal.Finish(r, seq)
	return r
}

func TestSavedRecordsStayDoubtful(t *testing.T) {
	d := OpenDir(memory.New().Mount(), 0)
	check(t, d.writeMetadata("saved", slices.Concat(savedRecord(1, "d", 0, 0, nil), savedRecord(2, "d", 0, 0, nil),
		savedRecord(4, "c", 0, 0, nil), savedRecord(5, "c", 0, 0, nil))))
	saved, err := journal.ReadSaved(d.fs, "saved", testPart)
	check(t, err)
	var got strings.Builder
	check(t, saved.EachPart(func(entries []journal.Entry) error {
		for _, e := range entries {
			got.WriteString(e.Folder + map[journal.Trust]string{journal.Doubtful: "?"}[e.Trust])
		}
		return nil
	}))
	if got.String() != "d?d?cc" {
		t.Errorf("read %s", got.String())
	}
}

func TestSavedRecordsOfAnEarlierReleaseAreRestored(t *testing.T) {
	const run, placeholder = journal.Run("7-0"), -1
	d := runningDir(t, 1)
	appendRound(d.Dir, 0, 1, "a", "b")
	check(t, d.CloseFiles())
	batch := stamped(spec{base: 1, n: 1, pid: -1})
	check(t, d.writeMetadata(run.Saved(), slices.Concat(savedRecord(1, "a-0", 0, len(batch), batch),
		savedRecord(2, "b-0", placeholder, 0, nil))))
	for _, command := range []string{"touch a-0/$M b-0/$M; mv b-0 out", "mv out b-0"} {
		d.sh("M=" + run.Marker() + "; " + command)
		if end, err := d.restart(); end != 2 || len(d.KeptJournals()) > 0 {
			t.Fatalf("after %s, the log ends at %d, want 2: %v, %v", command, end, err, d.KeptJournals())
		}
	}
	d.sh("test -z \"$(ls | grep -e saved -e kept)\"")
}
