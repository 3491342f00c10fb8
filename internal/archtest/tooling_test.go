package archtest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTooling(t *testing.T) {
	found, err := CheckTooling(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		t.Error(f)
	}
}

// TestToolingRulesCanBeBroken adds one file to a tree that follows the rules.
func TestToolingRulesCanBeBroken(t *testing.T) {
	for _, c := range []struct{ file, source, want string }{
		{"README.md", "", ""},
		{"node/cli/go.mod", "", "must not contain a module"},
		{"node/helpers/helpers.go", "package helpers", "node/helpers: tooling: the product does not import it"},
	} {
		tree := fstest.MapFS{}
		add := func(file, source string) { tree[file] = &fstest.MapFile{Data: []byte(source)} }
		add("main.go", `package main; import _ "odradek/node/cli"`)
		add("main_test.go", `package main; import _ "odradek/node/helpers"`)
		add("node/cli/cli.go", "package cli")
		add(c.file, c.source)
		found, err := CheckTooling(tree)
		if err != nil || (len(found) == 0) != (c.want == "") || !strings.Contains(fmt.Sprint(found), c.want) {
			t.Errorf("with %s: found %v, %v; want %q", c.file, found, err, c.want)
		}
	}
}
