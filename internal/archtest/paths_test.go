package archtest

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/pathcheck"
)

// TestListedPathsExist checks the lists of the architecture rules. The lists in testdata have no check here, because
// their own tests compare each entry with the file.
func TestListedPathsExist(t *testing.T) {
	for list, paths := range map[string][]string{
		"utilities": utilities, "testUtilities": testUtilities, "coreBasePackages": coreBasePackages,
		"coreComponents": coreComponents, "coreDrivers": coreDrivers, "simLayers": simLayers, "simShared": simShared,
		"notPure": notPure, "deterministic": deterministic, "coreAllowedInClient": coreAllowedInClient,
		"developerTools": developerTools, "productGroups": productGroups, "e2eModule": {e2eModule},
	} {
		pathcheck.Paths(t, list, paths...)
	}
	for dir, imports := range allowedImports {
		pathcheck.Paths(t, "allowedImports", cmp.Or(dir, "main.go"))
		pathcheck.Paths(t, "allowedImports", imports...)
	}
	for dir, imports := range extraImports {
		pathcheck.Paths(t, "extraImports", dir)
		pathcheck.Paths(t, "extraImports", imports...)
	}
	for _, group := range purePackages {
		pathcheck.Paths(t, "purePackages", strings.Fields(group.dirs)...)
	}
}

// TestPathsInScriptsExist also covers the known findings of scripts/lint.
func TestPathsInScriptsExist(t *testing.T) {
	for _, pattern := range []string{"scripts/*", ".ci/*", "internal/lint.txt"} {
		pathcheck.Paths(t, "the list of scripts", pattern)
		files, _ := filepath.Glob("../../" + pattern)
		for _, file := range files {
			pathcheck.Mentions(t, strings.TrimPrefix(file, "../../"), readText(t, file))
		}
	}
}

var (
	// code matches a fenced block or a code span of Markdown.
	code = regexp.MustCompile("(?s)```.*?```|`[^`]*`")
	// exportedName matches the end of a qualified identifier, such as net/tcp.Turn.
	exportedName = regexp.MustCompile(`\.[A-Z][\w.]*`)
)

// TestPathsInDocsExist checks the paths that the documentation writes as code.
func TestPathsInDocsExist(t *testing.T) {
	out, err := command(".", "go", "list", "net/...") // the standard library has a directory net too
	if err != nil {
		t.Fatal(err)
	}
	standard := strings.Fields(string(out))
	for _, page := range allMarkdown(t) {
		if filepath.Base(page) == "CHANGELOG.md" {
			continue // it names packages that no longer exist
		}
		for _, text := range code.FindAllString(readText(t, page), -1) {
			text = exportedName.ReplaceAllString(strings.Trim(text, "`"), "")
			if !slices.Contains(standard, text) {
				pathcheck.Mentions(t, strings.TrimPrefix(page, "../../"), text)
			}
		}
	}
}
