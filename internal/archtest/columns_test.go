package archtest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestColumns(t *testing.T) {
	releases := strings.Split(strings.TrimSpace(readText(t, "../compat/released.txt")), "\n")
	commit, _, _ := strings.Cut(releases[len(releases)-1], "\t")
	if _, err := command("../..", "git", "cat-file", "-e", commit+"^{commit}"); err != nil {
		t.Skipf("the Git history lacks the release %s; get it with: git fetch --unshallow", commit)
	}
	released, err := command("../..", "git", "grep", "-h", "--no-line-number", "--no-color", "", commit, "--", "*.go")
	if err != nil {
		t.Fatal(err)
	}
	found, err := CheckColumns(os.DirFS("../.."), string(released))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		t.Error(f)
	}
}

func TestColumnLimitCanBeExceeded(t *testing.T) {
	old := "x := 1 // " + strings.Repeat("x", maxColumns)
	for _, c := range []struct{ line, want string }{
		{"\t//" + strings.Repeat("é", maxColumns-6), "[]"},
		{"\t//" + strings.Repeat("é", maxColumns-5), "[x.go:2: columns: the line has 121 columns"},
		{old, "[]"},
		{"\t" + strings.Replace(old, " //", "    //", 1), "[]"},
		{old + "y", "[x.go:2: columns"},
	} {
		found, err := CheckColumns(fstest.MapFS{"x.go": {Data: []byte("package x\n" + c.line + "\n")}}, old+"\n")
		if err != nil || !strings.HasPrefix(fmt.Sprint(found), c.want) {
			t.Errorf("%q: found %v, %v; want %s", c.line, found, err, c.want)
		}
	}
}
