package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"odradek/internal/checks/table"
)

func TestConcurrentUpdatesKeepEveryLine(t *testing.T) {
	r := newRepository(t)
	var updates sync.WaitGroup
	for i := range 100 {
		updates.Go(func() {
			if err := r.record().update(fmt.Sprint("row-", i), "abc", 0); err != nil {
				t.Error(err)
			}
		})
	}
	updates.Wait()
	if got := r.sh("wc -l <" + passLogFile); got != "100" {
		t.Errorf("the file has %s lines, want 100", got)
	}
}

func TestEditedPassLog(t *testing.T) {
	r := newRepository(t, row("a", table.Long, "true"))
	old, current, descendant := r.commit(), r.commit(), r.commit()
	r.sh("git reset -q " + current)
	text := "\ufeffa\t" + old + "\t1\r\n<<<<<<< HEAD\nb\t" + current + "\t1\n=======\n" +
		"c\t" + descendant + "\t1\n>>>>>>> other\nd\t0123456789ab\t1"
	if err := os.WriteFile(filepath.Join(r.root, passLogFile), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if got, want := r.record().commitsSincePass(), (map[string]int{"a": 1, "b": 0}); !maps.Equal(got, want) {
		t.Errorf("the ages are %v, want %v", got, want)
	}
	r.expect("a", 0)
	want := "a\t" + current + "\nb\t" + current + "\nc\t" + descendant + "\nd\t0123456789ab"
	if got := r.recorded(); got != want {
		t.Errorf("recorded %q, want %q", got, want)
	}
}

func TestSourceArchiveIsNotRecorded(t *testing.T) {
	r := newRepository(t, row("a", table.Long, "true"))
	r.sh("rm -rf .git")
	t.Setenv("GIT_CEILING_DIRECTORIES", filepath.Dir(r.root))
	r.expect("a", 0, "a is not recorded: git status failed: ")
}
