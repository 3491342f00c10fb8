package main

import (
	"bytes"
	"io/fs"
	"regexp"
	"strings"
)

var semantic = regexp.MustCompile(`^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$`)

// chartVersion returns the release version as a semantic version, which Helm requires. Any other version becomes a
// pre-release of 0.0.0.
func (r *release) chartVersion() string {
	if semantic.MatchString(r.version) {
		return r.version
	}
	return "0.0.0-v" + strings.NewReplacer(".", "-", "+", "-", "~", "-").Replace(r.version)
}

// chart builds the Helm chart as helm package would.
func (r *release) chart() ([]byte, error) {
	var entries []entry
	err := fs.WalkDir(files, "files/chart", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name := strings.TrimPrefix(path, "files/chart/")
		content := bytes.ReplaceAll(r.file("chart/"+name), []byte("SEMANTIC"), []byte(r.chartVersion()))
		entries = append(entries, entry{"odradek/" + name, 0o644, content, 0})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return compressed(r.at, entries)
}
