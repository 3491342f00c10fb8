package main

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/internal/base/trouble"
	"odradek/internal/testkit/need"
)

// TestDocsAreShipped unpacks each archive and the Debian package, and checks the documentation in them.
func TestDocsAreShipped(t *testing.T) {
	docs, err := readDocs("../..")
	if err != nil {
		t.Fatal(err)
	}
	r := &release{version: "1.2.3", arch: "amd64", at: time.Unix(1_700_000_000, 0).UTC(), binary: []byte("program"),
		license: []byte("license"), docs: docs}
	for _, p := range platforms {
		t.Run(p.String(), func(t *testing.T) {
			name, content, err := r.archiveFor(p, r.binary)
			if err != nil {
				t.Fatal(err)
			}
			var unpacked fs.FS
			if strings.HasSuffix(name, ".zip") {
				if unpacked, err = zip.NewReader(bytes.NewReader(content), int64(len(content))); err != nil {
					t.Fatal(err)
				}
			} else {
				unpacked = unpack(t, content, "tar", "-xzf", "package")
			}
			checkDocs(t, unpacked, "odradek-1.2.3")
		})
	}
	t.Run("deb", func(t *testing.T) {
		content, err := r.deb()
		if err != nil {
			t.Fatal(err)
		}
		checkDocs(t, unpack(t, content, "dpkg-deb", "--extract", "package", "."), "usr/share/doc/odradek")
	})
}

// unpack writes content to the file "package" in a new directory, and runs a command there.
func unpack(t *testing.T, content []byte, program string, args ...string) fs.FS {
	t.Helper()
	need.Tool(t, program)
	cmd := exec.Command(program, args...)
	cmd.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(cmd.Dir, "package"), content, 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
	return os.DirFS(cmd.Dir)
}

// localLink captures the path of a relative Markdown link.
var localLink = regexp.MustCompile(`\]\(([^)\s#:]+)(?:#[^)]*)?\)`)

// codeBlock matches a fenced code block, in which brackets are not links.
var codeBlock = regexp.MustCompile("(?ms)^```.*?^```")

// checkDocs follows the links from the README and from the pages that messages name. Each target must be in the
// package. Design records may link to source files, so their links are not followed.
func checkDocs(t *testing.T, unpacked fs.FS, top string) {
	t.Helper()
	queue := []string{"README.md", trouble.Page}
	seen := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		if seen[name] {
			continue
		}
		seen[name] = true
		if _, err := fs.Stat(unpacked, path.Join(top, name)); err != nil {
			t.Errorf("%s is linked, but is not in the package", name)
			continue
		}
		if !strings.HasSuffix(name, ".md") || strings.HasPrefix(name, "docs/decisions/") {
			continue
		}
		text, err := fs.ReadFile(unpacked, path.Join(top, name))
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range localLink.FindAllSubmatch(codeBlock.ReplaceAll(text, nil), -1) {
			queue = append(queue, path.Join(path.Dir(name), string(m[1])))
		}
	}
	if len(seen) < 40 {
		t.Errorf("only %d files are reachable from the README", len(seen))
	}
	checkExamples(t, unpacked, top)
}

// checkExamples checks that the package has the examples that the manual runs, in every language, with their input.
func checkExamples(t *testing.T, unpacked fs.FS, top string) {
	t.Helper()
	for _, name := range []string{"app.py", "Invoices.java", "main.go", "orders.jsonl"} {
		if _, err := fs.Stat(unpacked, path.Join(top, "docs/examples/invoices", name)); err != nil {
			t.Errorf("the example %s is not in the package", name)
		}
	}
}

// TestDocsDirectoriesComeFirst checks the order that dpkg needs at installation; dpkg-deb --extract does not.
func TestDocsDirectoriesComeFirst(t *testing.T) {
	r := &release{docs: []entry{{name: "docs/a/b/one.md"}, {name: "docs/a/two.md"}, {name: "README.md"}}}
	var names []string
	for _, e := range r.docsIn("top/") {
		names = append(names, e.name)
	}
	want := "top/docs/ top/docs/a/ top/docs/a/b/ top/docs/a/b/one.md top/docs/a/two.md top/README.md"
	if got := strings.Join(names, " "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
