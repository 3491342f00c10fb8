package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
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
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("git %s failed: %s", args[0], strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}

// treeState is the commit that the working tree holds, or the reason why it holds none.
type treeState struct {
	commit string
	err    error
}

// treeState ignores the files that the checks write.
func (r passLog) treeState() treeState {
	changes, err := r.git("status", "--porcelain", "--", ".", ":!"+passLogFile, ":!"+plantedResults)
	if err == nil && changes != "" {
		err = errors.New("the tree has uncommitted changes")
	}
	if err != nil {
		return treeState{err: err}
	}
	commit, err := r.git("rev-parse", "--short=12", "HEAD")
	return treeState{commit, err}
}

// passLine matches a line of passLogFile.
var passLine = regexp.MustCompile(`^([a-z0-9-]+)\t([0-9a-f]+)\t\d+$`)

// validLines omits malformed lines, such as the markers of a merge conflict.
func validLines(text []byte) []string {
	isLineEnd := func(c rune) bool { return c == '\n' || c == '\r' }
	lines := strings.FieldsFunc(strings.TrimPrefix(string(text), "\ufeff"), isLineEnd)
	return slices.DeleteFunc(lines, func(line string) bool { return !passLine.MatchString(line) })
}

// commitsSincePass returns, for each check, the number of commits since its last recorded pass. It omits commits that
// are not ancestors of the current one, so those checks run first.
func (r passLog) commitsSincePass() map[string]int {
	ages := map[string]int{}
	text, _ := os.ReadFile(filepath.Join(r.root, passLogFile)) // without the file, no check has passed
	for _, line := range validLines(text) {
		fields := passLine.FindStringSubmatch(line)
		counts, _ := r.git("rev-list", "--count", "--left-right", fields[2]+"...HEAD")
		var foreign, since int
		if _, err := fmt.Sscan(counts, &foreign, &since); err == nil && foreign == 0 {
			ages[fields[1]] = since
		}
	}
	return ages
}

// update replaces the line of one check. It locks the file, because another run may be changing other lines.
func (r passLog) update(name, commit string, wall time.Duration) error {
	file, err := os.OpenFile(filepath.Join(r.root, passLogFile), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	old, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	lines := slices.DeleteFunc(validLines(old), func(line string) bool { return strings.HasPrefix(line, name+"\t") })
	lines = append(lines, fmt.Sprintf("%s\t%s\t%.0f", name, commit, wall.Seconds()))
	slices.Sort(lines)
	// Overwriting, unlike truncating first, keeps the other lines if the disk is full.
	size, err := file.WriteAt([]byte(strings.Join(lines, "\n")+"\n"), 0)
	if err != nil {
		return err
	}
	return file.Truncate(int64(size))
}
