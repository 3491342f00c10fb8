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

// passLogFile records the last successful run of each long check. Each line has the name, the commit and the duration
// in seconds, separated by tabs.
const passLogFile = "internal/checks/passed.tsv"

// plantedResults is written by the check named "planted", which runs the mutation tests.
const plantedResults = "sim/planted/results.md"

// passLog reads and updates the passLogFile of a repository.
type passLog struct{ root string }

func (r passLog) git(args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir = r.root
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// cleanCommit returns the current commit, or "" if the working tree has changes. It ignores the files that the checks
// write.
func (r passLog) cleanCommit() string {
	changes, err := r.git("status", "--porcelain", "--", ".", ":!"+passLogFile, ":!"+plantedResults)
	if err != nil || changes != "" {
		return ""
	}
	commit, err := r.git("rev-parse", "--short=12", "HEAD")
	if err != nil {
		return ""
	}
	return commit
}

func (r passLog) lines() ([]string, error) {
	text, err := os.ReadFile(filepath.Join(r.root, passLogFile))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return strings.FieldsFunc(string(text), func(c rune) bool { return c == '\n' }), err
}

// commitsSincePass returns, for each check, the number of commits since its last recorded pass. It omits malformed
// lines and commits that are not in this clone, so those checks run first.
func (r passLog) commitsSincePass() map[string]int {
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

// update replaces the line of one check. It reads the file again, because another run may have changed other lines.
func (r passLog) update(name, commit string, wall time.Duration) error {
	lines, err := r.lines()
	if err != nil {
		return err
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, name+"\t") })
	lines = append(lines, fmt.Sprintf("%s\t%s\t%.0f", name, commit, wall.Seconds()))
	slices.Sort(lines)
	return os.WriteFile(filepath.Join(r.root, passLogFile), []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}
