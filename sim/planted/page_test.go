package main

import (
	"reflect"
	"strings"
	"testing"
)

func TestRenderPage(t *testing.T) {
	all := []bug{{name: "a", row: "own", class: easy}, {name: "b", row: "62", class: medium}, {name: "c", row: "9", class: easy}, {name: "d", row: "own", class: harmless}}
	before := "# Page\n\n| old | head |\n|---|---|\n| [b](x) | 62 | M | R9 | duel | 7 |\n" +
		"| [gone](x) | 1 | E | R9 | duel | 7 |\n\n" + silentHead + "S1.\nend\n"
	got := renderPage(before, all, []verdict{
		{bug: &all[0], caught: &finding{seed: 3, oracle: "P1"}},
		{bug: &all[2]}, {bug: &all[3]}},
		map[string]string{"R9": "", "P1": "", "log start": "", "S5": ""})
	want := []pageRow{{"c", "9", "E", missed, "", ""}, {"b", "62", "M", "R9", "duel", "7"},
		{"a", "own", "E", "P1", "", "3"}, {"d", "own", "canary", none, "", ""}}
	if rows := parsePage(got); !reflect.DeepEqual(rows, want) {
		t.Errorf("%+v; want %+v", rows, want)
	}
	if !strings.HasPrefix(got, "# Page\n\n"+strings.Join(pageHead, "\n")+"\n| [c](") || !strings.HasSuffix(got, " |\n\n"+silentHead+"S5, log start.\nend\n") {
		t.Errorf("page:\n%s", got)
	}
}
