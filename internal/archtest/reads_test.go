package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const directReadsFile = "testdata/direct-reads.txt"

// readers are the library functions and variables that give access to the content of a file or of stdin.
var readers = []string{"os.Open", "os.OpenFile", "os.ReadFile", "os.OpenRoot", "os.OpenInRoot", "os.DirFS", "os.Stdin",
	"io/ioutil.ReadFile", "crypto/tls.LoadX509KeyPair", "fmt.Scan", "fmt.Scanf", "fmt.Scanln"}

// developerTools are not part of the odradek and bench commands.
var developerTools = []string{"internal/checks", "internal/e2e", "internal/archtest", "internal/limits",
	"internal/packages", "internal/compat", "internal/testkit", "sim/planted", "sim/releases", "bench/jetstream",
	"docs/examples"}

// TestTextIsReadThroughTextfile fails for a read that bypasses internal/base/input/textfile and is not a listed
// exception.
func TestTextIsReadThroughTextfile(t *testing.T) {
	found := map[string]int{}
	tree := os.DirFS("../..")
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains(developerTools, name) || name != "." && d.Name()[0] == '.'):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		if n := directReads(t, readText(t, "../../"+name)); n > 0 {
			found[name] = n
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	allowed := map[string]int{}
	for line := range strings.Lines(readText(t, directReadsFile)) {
		if words := strings.Fields(line); len(words) > 2 && words[0] != "#" { // The third word starts the reason.
			allowed[words[0]], _ = strconv.Atoi(words[1])
			found[words[0]] += 0
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if found[name] != allowed[name] {
			t.Errorf("%s has %d direct reads of a file or stdin, and %s allows %d: read text that users supply with "+
				"internal/base/input/textfile, or update the list", name, found[name], directReadsFile, allowed[name])
		}
	}
}

func TestDirectReadsAreDetected(t *testing.T) {
	for source, want := range map[string]int{
		`import "os"; var read = os.ReadFile`:                        1,
		`import system "os"; var a, b = system.Open(""), os.Args`:    1,
		`var in = bufio.NewScanner(cmd.InOrStdin())`:                 1,
		`import "os"; var in = textfile.NewReader(os.Stdin, nil)`:    0,
		`var in = textfile.NewReader(cmd.InOrStdin(), nil)`:          0,
		`import "os"; var _ = os.OpenFile("", os.O_RDWR, 0)`:         1,
		`import "os"; var _ = os.OpenFile("", os.O_WRONLY|other, 0)`: 0,
	} {
		if got := directReads(t, "package p; "+source); got != want {
			t.Errorf("%s: %d direct reads, want %d", source, got, want)
		}
	}
}

func directReads(t *testing.T, source string) (count int) {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	imports := map[string]string{}
	for _, spec := range file.Imports {
		path := strings.Trim(spec.Path.Value, `"`)
		name := path[strings.LastIndexByte(path, '/')+1:]
		if spec.Name != nil {
			name = spec.Name.Name
		}
		imports[name] = path
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.CallExpr:
			called := types.ExprString(n.Fun)
			writeOnly := called == "os.OpenFile" && strings.Contains(types.ExprString(n.Args[1]), "O_WRONLY")
			return !writeOnly && !strings.HasPrefix(called, "textfile.")
		case *ast.SelectorExpr:
			if n.Sel.Name == "InOrStdin" || slices.Contains(readers, imports[types.ExprString(n.X)]+"."+n.Sel.Name) {
				count++
			}
		}
		return true
	})
	return count
}
