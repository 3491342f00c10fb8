package segment

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/internal/journal"
)

// If the journal's file or hard link is removed or replaced, the logs must be synced, and later records must go into a
// journal that recovery finds.
func TestJournalDisplacedWhileRunning(t *testing.T) {
	for _, command := range append([]string{
		"rm " + journal.Link,
		"rm -r odradek-journal*",
		"mv " + journal.Folder + " elsewhere",
		"cp " + journal.File + " copy; mv copy " + journal.File,
		": > " + journal.File,
	}, cleanupCommands...) {
		onBothPaths(t, command, func(t *testing.T, o Options) {
			d := newRealDirWith(t, withFileCache, o)
			if d.CheckJournal(nil); len(d.warnings) > 0 || !d.journal.hasLiveEntries() {
				t.Fatalf("an intact journal is dropped: %+v", d.warnings)
			}
			d.sh(command)
			if events := d.CheckJournal(nil); len(events) > 0 || d.journal.hasLiveEntries() {
				t.Fatalf("logs still depend on the journal: %+v", events)
			}
			d.wantWarning("removed or replaced the journal")
			d.sh("cp $A synced")
			appendRound(d.Dir, 3, 1, "a", "b")
			d.sh("cp synced $A") // a power loss
			if end, err := d.restart(); end != 4 || err != nil {
				t.Errorf("the log ends at %d: %v", end, err)
			}
		})
	}
}

// Each kind of check restores a displaced active segment if the partition directory still exists. It takes the log
// directory offline unless the segment was merely removed.
func TestSegmentDisplacedWhileRunning(t *testing.T) {
	op := func(kind contract.DiskKind) func(*Dir) []contract.Event {
		return func(d *Dir) []contract.Event {
			return d.writeAll([]contract.DiskOp{{Kind: kind, Stream: sid("a"), Base: 4}})
		}
	}
	checks := map[string]func(*Dir) []contract.Event{
		"periodic":   func(d *Dir) []contract.Event { return d.CheckSegments(d.AppendStreams(nil), nil) },
		"roll":       op(contract.DiskRoll),
		"checkpoint": op(contract.DiskCheckpoint),
	}
	for command, want := range map[string]record.Offset{ // any order: independent
		"rm $A":                               4,
		"rm ./*/*.log":                        4,
		"mv $A elsewhere":                     4,
		"cp $A copy; mv copy $A":              4,
		"mv a-0 old.dir; cp -r old.dir a-0":   4,
		"rm -r a-0":                           0,
		"mv a-0 old.dir":                      0,
		"rm -r a-0; mkdir a-0; cp b-0/* a-0/": 0,
	} {
		for name, run := range checks { // any order: independent
			onBothPaths(t, command+"/"+name, func(t *testing.T, o Options) {
				d := newRealDirWith(t, withFileCache, o)
				if events := checks["periodic"](d.Dir); len(events) > 0 {
					t.Fatalf("intact segments: %+v", events)
				}
				d.sh(command)
				appendRound(d.Dir, 3, 1, "a", "b") // acknowledged before the check
				events := run(d.Dir)
				want := want
				if onlyRemoved := want > 0 && !strings.Contains(command, "cp"); onlyRemoved {
					d.wantWarning("removed or replaced an active segment")
					appendRound(d.Dir, 4, 1, "a")
					d.CheckSegments(d.AppendStreams(nil), nil)
					d.sh("rm -rf odradek-journal*") // The restored file itself must get the records.
					d.CheckJournal(nil)
					check(t, d.Err())
					want++
				} else if len(events) != 1 || events[0].Kind != contract.EvIOFailed ||
					strings.Contains(events[0].Reason, "restored the segment") != (want > 0) {
					t.Fatalf("the check returns %+v", events)
				}
				end, err := d.restart()
				check(t, err)
				if end != want || d.logs[sid("a")].files.missing != (want == 0) || d.logs[sid("b")].files.next != 4 {
					t.Errorf("a ends at %d, want %d; b ends at %d", end, want, d.logs[sid("b")].files.next)
				}
			})
		}
	}
}
