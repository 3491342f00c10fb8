package main

import (
	"slices"
	"testing"
)

func TestDebugCasesNameBugs(t *testing.T) {
	bugs, err := readBugs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range debugCases {
		if !slices.ContainsFunc(bugs, func(b bug) bool { return b.name == c.bug }) {
			t.Errorf("debugCases names %s, which is not a planted bug", c.bug)
		}
	}
}

func TestManualFollowsThePrintedArguments(t *testing.T) {
	page := func(seed, position, shown string) string {
		return "Run:\n\n```sh\ngo build\n```\n\n```sh\n./broken sim --seed " + seed + "\n```\n\nThen:\n\n```sh\n" +
			"replay shrunk-" + seed + " " + position + "\n```\n\n```text\n" + shown + "\n```\n"
	}
	outputs := map[string]string{"./broken sim --seed 7\n": "use --node 2 --event 30\n",
		"replay shrunk-7 --node 2 --event 30\n": "new \nseed=7 wall=1s\n"}
	run := func(commands string) (string, error) { return outputs[commands], nil }
	got, err := renderManual(page("1", "--node 1 --event 5", "old"), 7, run)
	if want := page("7", "--node 2 --event 30", "new"); got != want || err != nil {
		t.Errorf("%v: got:\n%swant:\n%s", err, got, want)
	}
	if _, err := renderManual(got, 8, run); err == nil {
		t.Error("commands without output pass")
	}
}
