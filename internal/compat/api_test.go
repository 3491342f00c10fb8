package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestGuidesImportOnlyPublicPackages(t *testing.T) {
	public, err := publicPackages("../..")
	if err != nil {
		t.Fatal(err)
	}
	isPackage := func(pkg string) bool {
		files, _ := filepath.Glob("../../" + pkg + "/*.go")
		return len(files) > 0
	}
	for _, pkg := range public {
		if !isPackage(pkg) {
			t.Errorf("%s lists %s, which does not exist", publicPage, pkg)
		}
	}
	imported := regexp.MustCompile("[\"`]odradek/([\\w/]+)[\"`]")
	err = filepath.WalkDir("../../docs", func(path string, _ fs.DirEntry, err error) error {
		if ext := filepath.Ext(path); err != nil || ext != ".go" && ext != ".md" {
			return err
		}
		text, err := os.ReadFile(path)
		for _, match := range imported.FindAllStringSubmatch(string(text), -1) {
			if pkg := match[1]; isPackage(pkg) && !strings.Contains(pkg, "internal/") && !slices.Contains(public, pkg) {
				t.Errorf("%s uses %s; add it to the public packages in %s", path, pkg, publicPage)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestForbiddenAPIChanges(t *testing.T) {
	rules := apiRules{public: []string{"clientlib"}, importable: []string{"clientlib", "disk/vfs", "sim", "sim/mark"}}
	for change, want := range map[string]bool{
		"./clientlib.Limit: value changed from 1 to 2":             true,
		"./disk/vfs.Limit: value changed from 1 to 2":              false,
		"./disk/vfs.Open: removed":                                 true,
		"./disk/vfs.(*Dir).Open: changed from func() to func(int)": true,
		"package odradek/disk/vfs: removed":                        true,
		"./sim.Run: removed":                                       false,
		"./sim/mark.Name: removed":                                 false,
		"./bench.Options: removed":                                 false,
		"a line in another format":                                 true,
	} {
		if got := rules.forbids(change); got != want {
			t.Errorf("%s: forbidden is %t, want %t", change, got, want)
		}
	}
}

func TestNoCorrectionHidesARemovedName(t *testing.T) {
	known, err := readCorrections("corrections.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, pattern := range known {
		change, _ := strings.CutPrefix(pattern, "packages: ")
		name, _, _ := strings.Cut(change, ": ")
		if covers(pattern, "packages: "+name+": removed") {
			t.Errorf("the correction %q also accepts the removal of the name; specify the change", pattern)
		}
	}
}
