package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/checks/table"
)

const releasesFile = "internal/compat/released.txt"

// keepAffected returns the rows with a feature whose files have changed since a commit, by default the latest release.
// Uncommitted changes and untracked files count too.
func (r *runner) keepAffected(rows []table.Check, since string) ([]table.Check, error) {
	if since == "" {
		releases, err := os.ReadFile(filepath.Join(r.root, releasesFile))
		if err != nil {
			return nil, err
		}
		since, _, _ = strings.Cut(lastLine(string(releases)), "\t")
	}
	changed, err := r.record().git("diff", "-z", "--name-only", "--no-renames", "--merge-base", "--end-of-options",
		since, "--")
	if err != nil {
		return nil, fmt.Errorf("--affected needs a Git clone with the commit %s; "+
			"run git fetch --unshallow in a shallow clone, or name another commit with --since", since)
	}
	untracked, err := r.record().git("ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	paths := strings.FieldsFunc(changed+untracked, func(c rune) bool { return c == 0 })
	return slices.DeleteFunc(rows, func(c table.Check) bool { return !slices.ContainsFunc(paths, c.AffectedBy) }), nil
}
