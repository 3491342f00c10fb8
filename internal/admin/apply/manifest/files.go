package manifest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/base/input/textfile"
)

var extensions = []string{".yaml", ".yml", ".json"}

// Load reads files, directories and, for the path "-", standard input. It fails unless it can read all of them. With a
// partial input, --prune would delete the resources that the unread part defines.
func Load(paths []string, stdin io.Reader) (*Manifest, error) {
	l := loader{Manifest: newManifest(), stdin: stdin, visited: map[string]bool{}}
	for _, path := range paths {
		before := l.matched
		if err := l.load(path, true); err != nil {
			return nil, errors.Join(append(l.errs, err)...)
		}
		if l.matched == before && !l.limitReached() {
			l.errs = append(l.errs, fmt.Errorf("directory %s has no file that ends in %s", path,
				strings.Join(extensions, ", ")))
		}
	}
	if len(l.errs) == 0 && l.resources == 0 {
		return nil, errors.New("the input defines no topic, user, ACL or quota; check the paths given with -f")
	}
	return l.finish()
}

type loader struct {
	*Manifest
	stdin   io.Reader
	visited map[string]bool // by real path, so that overlapping arguments and link cycles are harmless
	matched int             // files and directories that were read or had been read before
	bytes   int
}

// load reads a path. explicit is true for a path on the command line, which may have any name.
func (l *loader) load(path string, explicit bool) error {
	if explicit && path == "-" {
		return l.loadStdin()
	}
	wanted := explicit || slices.Contains(extensions, strings.ToLower(filepath.Ext(path)))
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case !info.IsDir() && !wanted:
		return nil
	case !info.IsDir() && !explicit && !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file; remove it, or name it with -f", path)
	case !l.firstVisit(realPath(path)):
		return nil
	case info.IsDir():
		return l.loadDirectory(path)
	}
	text, err := textfile.ReadUnchecked(path, MaxFileBytes)
	if err != nil {
		return err
	}
	return l.add(path, filepath.Dir(path), text, explicit)
}

func realPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if target, err := filepath.EvalSymlinks(path); err == nil { // fails for a pipe
		return target
	}
	return path
}

func (l *loader) firstVisit(key string) bool {
	if l.visited[key] {
		l.matched++
		return false
	}
	l.visited[key] = true
	return true
}

func (l *loader) loadDirectory(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if err == nil && !strings.HasPrefix(entry.Name(), ".") && !l.limitReached() {
			err = l.load(filepath.Join(dir, entry.Name()), false)
		}
	}
	return err
}

func (l *loader) loadStdin() error {
	if !l.firstVisit("-") {
		return nil
	}
	limited := &io.LimitedReader{R: l.stdin, N: MaxFileBytes + 1}
	text, err := textfile.ReadArgumentUnchecked("-", limited)
	if limited.N == 0 {
		return fmt.Errorf("standard input is larger than the limit of %d bytes; split it into files", MaxFileBytes)
	} else if err != nil {
		return err
	}
	return l.add(textfile.ArgumentName("-"), ".", text, true)
}

func (l *loader) add(name, dir, text string, explicit bool) error {
	l.matched++
	if l.bytes += len(text); l.bytes > maxTotalBytes || len(l.visited) > maxFiles {
		return fmt.Errorf("%s: the input exceeds the limit of %d MiB in %d files and directories; apply it in parts",
			name, maxTotalBytes>>20, maxFiles)
	}
	// A command that failed to generate its part of the input leaves an empty file or pipe.
	if empty := strings.TrimSpace(text) == ""; empty && explicit {
		return fmt.Errorf("%s is empty; check the command that produces it", name)
	} else if empty {
		l.Warnings = append(l.Warnings, name+" is empty")
	}
	l.parse(name, dir, text)
	return nil
}
