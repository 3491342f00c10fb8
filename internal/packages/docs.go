package main

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// alertsFile holds the Prometheus alerting rules. It is in the chart, because Helm reads no file outside of a chart.
const alertsFile = "internal/packages/files/chart/files/alerts.yml"

// readDocs reads the documentation of the source tree at root. The entries keep their paths, so that relative links
// and the page names in the program's messages are valid in a package too.
func readDocs(root string) ([]entry, error) {
	docs, err := tree(filepath.Join(root, "docs"), "docs/", ".md", ".png", ".svg", ".yaml", ".yml", ".json", ".jsonl",
		".go", ".java", ".py")
	if err != nil {
		return nil, err
	}
	docs = slices.DeleteFunc(docs, func(e entry) bool { return strings.HasSuffix(e.name, "_test.go") })
	for _, name := range []string{"CHANGELOG.md", "CONTRIBUTING.md", "README.md", "SECURITY.md", "sim/README.md",
		"sim/oracle/README.md", "sim/workload/README.md", "sim/planted/missed.md", "internal/e2e/cmd/suite/README.md",
		alertsFile} {
		content, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		docs = append(docs, entry{name, 0o644, content, 0})
	}
	return docs, nil
}

// docsIn returns the documentation below the directory top, which ends with a slash. Each subdirectory precedes its
// files, because dpkg does not create missing directories.
func (r *release) docsIn(top string) (entries []entry) {
	added := map[string]bool{".": true}
	var addDirectory func(dir string)
	addDirectory = func(dir string) {
		if !added[dir] {
			added[dir] = true
			addDirectory(path.Dir(dir))
			entries = append(entries, entry{top + dir + "/", 0o755, nil, 0})
		}
	}
	for _, e := range r.docs {
		addDirectory(path.Dir(e.name))
		entries = append(entries, entry{top + e.name, e.mode, e.content, 0})
	}
	return entries
}
