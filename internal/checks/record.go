package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// recordFile has a line for the last pass of each long row: name, commit and seconds, separated by tabs.
const recordFile = "internal/checks/passed.tsv"

// plantedResults is written by the row planted.
const plantedResults = "sim/planted/results.md"

// record is the record file of a repository.
type record struct{ root string }

func (r record) git(args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir = r.root
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// cleanCommit returns the current commit, or "" if a file differs from it that the checks do not write.
func (r record) cleanCommit() string {
	changes, err := r.git("status", "--porcelain", "--", ".", ":!"+recordFile, ":!"+plantedResults)
	if err != nil || changes != "" {
		return ""
	}
	commit, err := r.git("rev-parse", "--short=12", "HEAD")
	if err != nil {
		return ""
	}
	return commit
}

func (r record) lines() ([]string, error) {
	text, err := os.ReadFile(filepath.Join(r.root, recordFile))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return strings.FieldsFunc(string(text), func(c rune) bool { return c == '\n' }), err
}

// ages returns the number of commits since each recorded pass. It omits malformed lines and commits that the clone
// lacks, so those rows run first.
func (r record) ages() map[string]int {
	ages := map[string]int{}
	lines, _ := r.lines()
	for _, line := range lines {
		if fields := strings.Split(line, "\t"); len(fields) == 3 {
			count, _ := r.git("rev-list", "--count", "--end-of-options", fields[1]+"..HEAD")
			if n, err := strconv.Atoi(count); err == nil {
				ages[fields[0]] = n
			}
		}
	}
	return ages
}

// update replaces the line of one row. It reads the file again, because another run may have changed other lines.
func (r record) update(name, commit string, wall time.Duration) error {
	lines, err := r.lines()
	if err != nil {
		return err
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, name+"\t") })
	lines = append(lines, fmt.Sprintf("%s\t%s\t%.0f", name, commit, wall.Seconds()))
	slices.Sort(lines)
	return os.WriteFile(filepath.Join(r.root, recordFile), []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}
