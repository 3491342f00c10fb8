// Package pathcheck checks that the entries of a list of paths match files of the repository. Without such a check, a
// rule or a selection silently stops applying when its files move. Call the checks from a test of the package that owns
// the list. All paths are slash-separated and relative to the root of the repository.
package pathcheck

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"
)

// TB is the part of testing.TB that the checks use.
type TB interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Paths fails the test for each entry that names no file, and no directory with a file. An entry may have the
// wildcards of path.Match, and the "./" and "/..." of a Go package pattern. The failure names the list.
func Paths(t TB, list string, entries ...string) {
	t.Helper()
	all := readTree(t).filesAndDirs
	for _, entry := range entries {
		pattern := path.Clean(strings.TrimSuffix(entry, "/..."))
		matches := func(name string) bool {
			matched, _ := path.Match(pattern, name) // a malformed pattern matches nothing
			return matched
		}
		if _, found := slices.BinarySearch(all, pattern); !found && !slices.ContainsFunc(all, matches) {
			t.Errorf("%s: %s matches no file", list, entry)
		}
	}
}

// Pattern fails the test for each alternative of a regular expression that matches the path of no file. For example,
// ^core/(api|query)/ must match a file in each of the two directories.
func Pattern(t TB, list string, pattern *regexp.Regexp) {
	t.Helper()
	// The parser would convert the letters of an expression that ignores case, which makes a failure hard to read.
	source, ignoresCase := strings.CutPrefix(pattern.String(), "(?i)")
	flags := ""
	if ignoresCase {
		flags = "(?i)"
	}
	parsed, err := syntax.Parse(source, syntax.Perl)
	if err != nil {
		t.Fatalf("%s: %v", list, err)
	}
	files := readTree(t).files
	for _, parts := range alternatives(parsed) {
		alternative := (&syntax.Regexp{Op: syntax.OpConcat, Sub: parts}).String()
		if !slices.ContainsFunc(files, regexp.MustCompile(flags+alternative).MatchString) {
			t.Errorf("%s: %s matches no file", list, alternative)
		}
	}
}

// alternatives expands the alternations of an expression, except those within a repetition. Each result is a sequence
// of expressions.
func alternatives(re *syntax.Regexp) (all [][]*syntax.Regexp) {
	switch re.Op {
	case syntax.OpAlternate, syntax.OpCapture:
		for _, sub := range re.Sub {
			all = append(all, alternatives(sub)...)
		}
		return all
	case syntax.OpConcat:
		all = [][]*syntax.Regexp{nil}
		for _, sub := range re.Sub {
			var longer [][]*syntax.Regexp
			for _, suffix := range alternatives(sub) {
				for _, prefix := range all {
					longer = append(longer, slices.Concat(prefix, suffix))
				}
			}
			all = longer
		}
		return all
	default:
		return [][]*syntax.Regexp{{re}}
	}
}

// word matches a word of a text that could be a path. It includes the characters of shell variables and URLs, so that
// the end of $dir/core/x is not taken for a path.
var word = regexp.MustCompile(`[\w./*$~{}@-]+`)

// Mentions applies Paths to each word of a script, a command or another text that begins with a top-level directory
// and a slash, and to each import path of the module. It ignores words with a shell variable.
func Mentions(t TB, source, text string) {
	t.Helper()
	all := readTree(t).filesAndDirs
	for _, candidate := range word.FindAllString(text, -1) {
		candidate = strings.TrimPrefix(candidate, "odradek/")
		top, _, hasSlash := strings.Cut(strings.TrimPrefix(candidate, "./"), "/")
		if _, inTree := slices.BinarySearch(all, top); hasSlash && inTree && !strings.ContainsAny(candidate, "${}") {
			Paths(t, source, strings.TrimRight(candidate, ".")) // without the period of a sentence
		}
	}
}

// Functions fails the test for each function that the Go files of a directory do not declare. A name has the form that
// a stack trace has after the package, such as run or (*lane).write.
func Functions(t TB, list, dir string, names ...string) {
	t.Helper()
	tree := readTree(t)
	var source []byte
	for _, file := range tree.files {
		if path.Dir(file) != dir || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(tree.root, file)
		if err != nil {
			t.Fatalf("%s: %v", list, err)
		}
		source = append(source, text...)
	}
	for _, name := range names {
		declaration := regexp.QuoteMeta(name)
		if receiver, method, isMethod := strings.Cut(name, "."); isMethod {
			declaration = `\((\w+ )?` + regexp.QuoteMeta(strings.Trim(receiver, "()")+") "+method)
		}
		if !regexp.MustCompile(`(?m)^func ` + declaration + `[\[(]`).Match(source) {
			t.Errorf("%s: no file of %s declares %s", list, dir, name)
		}
	}
}

// tree holds the paths of the repository.
type tree struct {
	root         fs.FS
	files        []string
	filesAndDirs []string // sorted, without empty directories, which Git leaves behind after a move
}

func readTree(t TB) *tree {
	t.Helper()
	found, err := walkOnce()
	if err != nil {
		t.Fatalf("cannot list the files of the repository: %v", err)
	}
	return found
}

var walkOnce = sync.OnceValues(func() (*tree, error) {
	root, err := findRoot()
	if err != nil {
		return nil, err
	}
	found := &tree{root: os.DirFS(root)}
	// Builds and checks create these names in the root. A result must not depend on whether they have run.
	gitignore, err := fs.ReadFile(found.root, ".gitignore")
	if err != nil {
		return nil, err
	}
	ignored := append(strings.Fields(strings.ReplaceAll(string(gitignore), "/", "")), ".git")
	err = fs.WalkDir(found.root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(ignored, name):
			return fs.SkipDir
		case !d.IsDir() && !slices.Contains(ignored, name):
			found.files = append(found.files, name)
			for ; name != "."; name = path.Dir(name) {
				found.filesAndDirs = append(found.filesAndDirs, name)
			}
		}
		return nil
	})
	slices.Sort(found.filesAndDirs)
	found.filesAndDirs = slices.Compact(found.filesAndDirs)
	return found, err
})

// findRoot returns the nearest directory with a go.mod, starting at the working directory. For a test of the main
// module, that is the root of the repository.
func findRoot() (string, error) {
	dir, err := os.Getwd()
	for err == nil {
		_, statErr := os.Stat(filepath.Join(dir, "go.mod"))
		if statErr == nil || dir == filepath.Dir(dir) {
			return dir, statErr
		}
		dir = filepath.Dir(dir)
	}
	return "", err
}
