package logdir

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// bootAfterCrash boots two directories with the given history files after a crash.
func bootAfterCrash(incarnation byte, files [2][]byte, metadataEnd record.Offset) *Dirs {
	l := New(&env.Env{Incarnation: record.UUID{incarnation}, Effects: &contract.Effects{}})
	l.Dirs = make([]DirState, len(files))
	l.BootHistories([]contract.Dir{{History: files[0]}, {History: files[1]}}, metadataEnd)
	return l
}

// flush completes the pending writes of history files, and returns how many there were.
func flush(l *Dirs, files *[2][]byte) int {
	stores := l.Effects.Stores
	for _, s := range stores {
		files[s.Slot.Dir] = s.Bytes
		l.HistoryStored(s.Slot.Dir, s.Version)
	}
	l.Effects.Stores = nil
	return len(stores)
}

func TestEachDirectoryTracksItsOwnMetadataOffset(t *testing.T) {
	var files [2][]byte
	l := bootAfterCrash(1, files, 0)
	l.UpdateHistories(10, true)
	flush(l, &files)
	snapshot := files[1]
	l.AdvanceHistories(40)
	flush(l, &files)

	for _, c := range []struct {
		name  string
		file  []byte
		since record.Offset
	}{{"crash", files[1], 40}, {"snapshot of the same run", snapshot, 10}, {"earlier release", nil, 50}} {
		l := bootAfterCrash(2, [2][]byte{files[0], c.file}, 50)
		for dir, want := range []record.Offset{50, c.since} {
			if since, unverified := l.Unverified(stream.DirID(dir)); !unverified || since != want {
				t.Errorf("%s: directory %d: unverified %t since %d, want since %d",
					c.name, dir, unverified, since, want)
			}
		}
	}
}

func TestHistoryHasOneWriteInFlight(t *testing.T) {
	var files [2][]byte
	l := bootAfterCrash(1, files, 0)
	if !l.AdvanceHistories(5) || l.AdvanceHistories(6) || l.AdvanceHistories(7) || flush(l, &files) != 1 {
		t.Fatal("a directory must finish one write before it starts the next")
	}
	if !l.AdvanceHistories(7) || flush(l, &files) != 1 || evidence.ParseHistory(files[1]).MetadataEnd != 7 {
		t.Fatalf("the history is %q, want offset 7", files[1])
	}
	if !l.AdvanceHistories(7) || flush(l, &files) != 0 {
		t.Fatal("an unchanged history was written again")
	}
}
