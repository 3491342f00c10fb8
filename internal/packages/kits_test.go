package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"strings"
	"testing"
)

func TestKitsRequireTheTestedLanguages(t *testing.T) {
	python := readSource(t, ".python-version")
	t.Chdir("../..")
	r := &release{version: "1.2.3"}
	wheel, err := r.wheel(platforms[0], []byte("program"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := zip.NewReader(bytes.NewReader(wheel), int64(len(wheel)))
	if err != nil {
		t.Fatal(err)
	}
	metadata, err := fs.ReadFile(files, "odradek_test-1.2.3.dist-info/METADATA")
	if want := "Requires-Python: >=" + python; !strings.Contains(string(metadata), want) {
		t.Errorf("the wheel lacks %q: %v\n%s", want, err, metadata)
	}

	kit, err := r.npmKit()
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := fs.ReadFile(unpack(t, kit, "tar", "--strip-components=1", "-xzf", "package"),
		"package.json")
	if err != nil {
		t.Fatal(err)
	}
	var declared struct{ Engines struct{ Node string } }
	if err := json.Unmarshal(manifest, &declared); err != nil || declared.Engines.Node != ">=26" {
		t.Errorf("the npm package must require Node.js 26: %v\n%s", err, manifest)
	}
}
