package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Releases returns the commits of the released versions, oldest first.
func (e *Env) Releases() (commits []string, err error) {
	list, err := os.ReadFile(e.Tree("internal/compat/released.txt"))
	for line := range strings.Lines(string(list)) {
		if fields := strings.Fields(line); len(fields) > 0 && !strings.HasPrefix(line, "#") {
			commits = append(commits, fields[0])
		}
	}
	if err == nil && len(commits) == 0 {
		err = fmt.Errorf("internal/compat/released.txt lists no release")
	}
	return commits, err
}

// Extract copies the source tree of a commit into the temporary directory, and returns its path.
func (e *Env) Extract(ctx context.Context, commit string) (string, error) {
	if e.Command(ctx, "git", "-C", e.program.Root, "cat-file", "-e", commit+"^{commit}").Run() != nil {
		return "", Missingf("release %s is not in this clone; get it with: git fetch --unshallow", commit)
	}
	dir := filepath.Join(e.Dir, commit)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	if err := e.Command(ctx, "git", "-C", e.program.Root, "archive", "-o", dir+".tar", commit).Run(); err != nil {
		return "", fmt.Errorf("git archive %s: %w", commit, err)
	}
	return dir, e.Command(ctx, "tar", "-xf", dir+".tar", "-C", dir).Run()
}
