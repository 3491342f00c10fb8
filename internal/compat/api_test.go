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

func TestOnlyChangesOfPublicPackagesCount(t *testing.T) {
	for change, want := range map[string]bool{
		"./clientlib.Limit: value changed from 1 to 2": true,
		"package odradek/clientlib: removed":           true,
		"./disk/vfs.Open: removed":                     false,
		"package odradek/disk/vfs: removed":            false,
		"a line in another format":                     true,
	} {
		if got := concernsPublic([]string{"clientlib"}, change); got != want {
			t.Errorf("%s: counts is %t, want %t", change, got, want)
		}
	}
}
