package archtest

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const fixedDeadlinesFile = "testdata/fixed-deadlines.txt"

var fixedDeadline = regexp.MustCompile(`\bcontext\.With(Timeout|Deadline)(Cause)?\(`)

// TestEmbeddedClientsFollowProgress finds every package of the odradek command that uses the Go client. It fails for a
// fixed deadline in them that is not a listed exception.
func TestEmbeddedClientsFollowProgress(t *testing.T) {
	out, err := command("../..", "go", "list", "-buildvcs=false", "-deps", "-f",
		`{{.ImportPath}} {{join .Imports " "}}`, ".")
	if err != nil {
		t.Fatal(err)
	}
	found, allowed := map[string]int{}, map[string]int{}
	for line := range strings.Lines(string(out)) {
		packages := strings.Fields(line)
		if !slices.Contains(packages, "odradek/clientlib") {
			continue
		}
		dir := "." + strings.TrimPrefix(packages[0], "odradek")
		files, _ := filepath.Glob(path.Join("../..", dir, "*.go"))
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				found[path.Join(dir, filepath.Base(file))] = len(fixedDeadline.FindAllString(readText(t, file), -1))
			}
		}
	}
	for line := range strings.Lines(readText(t, fixedDeadlinesFile)) {
		if words := strings.Fields(line); len(words) > 2 && words[0] != "#" {
			allowed[words[0]], _ = strconv.Atoi(words[1])
			found[words[0]] += 0
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if found[name] != allowed[name] {
			t.Errorf("%s has %d fixed deadlines, and %s allows %d: use WithTimeout of the client, which a slow link "+
				"or a quota extends, or update the list", name, found[name], fixedDeadlinesFile, allowed[name])
		}
	}
}
