package main

import (
	"slices"
	"testing"
)

func TestPageRecordsOnlyHighSeeds(t *testing.T) {
	const head, other = "# Page\n\n| bug | seed |\n|---|---|\n", "| [b](bugs/b.txt) | 700 |\n"
	all := []bug{{name: "a"}, {name: "b"}}
	before := head + "| [a](bugs/a.txt) | 500 |\n" + other + "| [deleted](bugs/deleted.txt) | 300 |\n"
	for _, c := range []struct {
		caught *finding
		row    string
	}{
		{&finding{seed: 100}, "| [a](bugs/a.txt) | 100 |\n"},
		{&finding{seed: 99}, ""},
		{nil, ""},
	} {
		if got := renderPage(before, all, &verdict{bug: &all[0], caught: c.caught}); got != head+c.row+other {
			t.Errorf("with the finding %+v, the page is:\n%s", c.caught, got)
		}
	}
}

func TestEveryClassSearchesTheSeedsThatAreNotRecorded(t *testing.T) {
	for class, limit := range seedsOf {
		if class != harmless && limit < shortSearch {
			t.Errorf("class %s searches only %d seeds", class, limit)
		}
	}
}

func TestRecordedSeedsFitTheBugs(t *testing.T) {
	bugs, err := readBugs("../..")
	if err != nil {
		t.Fatal(err)
	}
	seeds, err := readPage("../..")
	if err != nil || len(seeds) == 0 {
		t.Fatalf("%s has no seeds: %v", pagePath, err)
	}
	for name, seed := range seeds {
		if seed < shortSearch || !slices.ContainsFunc(bugs, func(b bug) bool { return b.name == name }) {
			t.Errorf("delete %s from %s: the bug does not exist, or a short search finds it", name, pagePath)
		}
	}
}
