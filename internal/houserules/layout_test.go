package houserules

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestLayout(t *testing.T) {
	found, err := CheckLayout(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		t.Error(f)
	}
	for old, moved := range forwarders {
		if !strings.Contains(readText(t, "../../"+old+"/"+forwarderFile), `"odradek/`+moved+`"`) {
			t.Errorf("%s does not forward to %s", old, moved)
		}
	}
}

func TestLayoutRulesCanBeBroken(t *testing.T) {
	const (
		forwarder  = "clientlib/cli/" + forwarderFile
		deprecated = "// Package cli has moved.\n//\n// Deprecated: Do not use it.\npackage cli\n"
		importer   = `package x; import _ "odradek/clientlib/cli"`
	)
	for _, c := range []struct{ file, source, want string }{
		{"main.go", "package main", ""},
		{"main_test.go", "package main", "the only Go file in the root"},
		{"sim/x_test.go", importer, ""},
		{"sim/x.go", importer, "only tests import the forwarder"},
		{"clientlib/cli/topic.go", deprecated, "a forwarder has only"},
		{forwarder, "// Package cli has moved.\npackage cli", "needs a paragraph"},
		{forwarder, deprecated + "type T = cli.T; const C = cli.C; func F(a, b int) int { return cli.F(a, b) }", ""},
		{forwarder, deprecated + "type T cli.T", "T must only forward"},
		{forwarder, deprecated + "const C = cli.D", "C must only forward"},
		{forwarder, deprecated + "var V int", "V must only forward"},
		{forwarder, deprecated + "func F() { cli.G() }", "F must only forward"},
		{forwarder, deprecated + "func F() { cli.F(); cli.F() }", "F must only forward"},
		{forwarder, deprecated + "func F(a, b int) { cli.F(b, a) }", "F must only forward"},
	} {
		found, err := CheckLayout(fstest.MapFS{c.file: {Data: []byte(c.source)}})
		if err != nil || (len(found) == 0) != (c.want == "") || !strings.Contains(fmt.Sprint(found), c.want) {
			t.Errorf("%s with %q: found %v, %v; want %q", c.file, c.source, found, err, c.want)
		}
	}
}
