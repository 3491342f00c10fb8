package main

import (
	"cmp"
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

// passLog reads and updates a file in the format of passLogFile. file is relative to root, which is a repository.
type passLog struct{ root, file string }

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

// treeState ignores passLogFile, which the runner writes.
func (r passLog) treeState() treeState {
	changes, err := r.git("status", "--porcelain", "--untracked-files=normal", "--", ".", ":!"+passLogFile)
	if err == nil && changes != "" {
		err = errors.New("the tree has uncommitted changes")
	}
	if err != nil {
		return treeState{err: err}
	}
	commit, err := r.git("rev-parse", "--short=12", "HEAD")
	return treeState{commit, err}
}

// verifyUnchanged returns an error unless the working tree was clean before, and is still clean and at that commit.
func (r passLog) verifyUnchanged(before treeState) error {
	after := r.treeState()
	err := cmp.Or(before.err, after.err)
	if err == nil && after.commit != before.commit {
		err = errors.New("the commit has changed during the run")
	}
	return err
}

// passLine matches a line of passLogFile.
var passLine = regexp.MustCompile(`^([a-z0-9-]+)\t([0-9a-f]+)\t(\d+)$`)

// validLines omits malformed lines, such as the markers of a merge conflict.
func validLines(text []byte) []string {
	isLineEnd := func(c rune) bool { return c == '\n' || c == '\r' }
	lines := strings.FieldsFunc(strings.TrimPrefix(string(text), "\ufeff"), isLineEnd)
	return slices.DeleteFunc(lines, func(line string) bool { return !passLine.MatchString(line) })
}

// pass is the last successful run of a check.
type pass struct {
	commit string
	wall   time.Duration
}

// read returns the passes by the name of their check.
func (r passLog) read() map[string]pass {
	passes := map[string]pass{}
	text, _ := os.ReadFile(filepath.Join(r.root, r.file)) // without the file, no check has passed
	for _, line := range validLines(text) {
		fields := passLine.FindStringSubmatch(line)
		wall, _ := time.ParseDuration(fields[3] + "s") // the duration never decides whether a check has passed
		passes[fields[1]] = pass{fields[2], wall}
	}
	return passes
}

// commitsSincePass returns, for each check, the number of commits since its last recorded pass. It omits commits that
// are not ancestors of the current one, so those checks run first.
func (r passLog) commitsSincePass() map[string]int {
	ages := map[string]int{}
	for name, last := range r.read() {
		counts, _ := r.git("rev-list", "--count", "--left-right", last.commit+"...HEAD")
		var foreign, since int
		if _, err := fmt.Sscan(counts, &foreign, &since); err == nil && foreign == 0 {
			ages[name] = since
		}
	}
	return ages
}

// update replaces the line of one check. It locks the file, because another run may be changing other lines.
func (r passLog) update(name, commit string, wall time.Duration) error {
	file, err := os.OpenFile(filepath.Join(r.root, r.file), os.O_RDWR|os.O_CREATE, 0o644)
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
