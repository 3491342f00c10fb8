package archtest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// undescribedDirs returns the directories that need a package comment and have none. Each package needs one, and so
// does each top-level directory and each directory of internal that has Go code below it. A comment in a test file does
// not count, because go doc does not print it.
func undescribedDirs(t *testing.T, tree fs.FS) []string {
	t.Helper()
	needed, described := map[string]bool{}, map[string]bool{}
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && ignoredByGo(d.Name()):
			return fs.SkipDir
		case path.Ext(name) != ".go":
			return nil
		}
		dir := path.Dir(name)
		top, _, _ := strings.Cut(dir, "/")
		needed[top] = true
		needed[layerOf(dir)] = true
		if strings.HasSuffix(name, "_test.go") {
			return nil
		}
		needed[dir] = true
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.PackageClauseOnly|parser.ParseComments)
		if err == nil && file.Doc.Text() != "" {
			described[dir] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(needed)), func(dir string) bool { return described[dir] })
}

func ignoredByGo(dir string) bool { return dir == "testdata" || dir[0] == '.' || dir[0] == '_' }

func TestPackageComments(t *testing.T) {
	for _, dir := range undescribedDirs(t, os.DirFS("../..")) {
		t.Errorf("%s has no package comment; add one in doc.go", dir)
	}
}

func TestMissingPackageCommentsAreDetected(t *testing.T) {
	described := &fstest.MapFile{Data: []byte("// Package x is described.\npackage x")}
	bare := &fstest.MapFile{Data: []byte("//go:build linux\npackage x")}
	found := undescribedDirs(t, fstest.MapFS{
		"core/doc.go": described, "core/other.go": bare, "core/testdata/x.go": bare,
		"core/bare/x.go": bare, "core/bare/x_test.go": described,
		"internal/group/x/x.go": described, "scripts/test": bare,
	})
	if want := []string{"core/bare", "internal", "internal/group"}; !slices.Equal(found, want) {
		t.Errorf("got %q, want %q", found, want)
	}
}
