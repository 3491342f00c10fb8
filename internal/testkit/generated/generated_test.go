package generated

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"
)

func TestFind(t *testing.T) {
	const direct = "package p\nfunc TestDirect(t T) { rapid.Check(t, nil) }\n"
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod": "", "other/go.mod": "", "other/a_test.go": direct, "p/testdata/a_test.go": direct,
		".cache/a_test.go": direct, "p/a_test.go": direct,
		"p/b_test.go": `package p
			func TestMain(m M) { helper() }
			func TestIndirect(t T) { t.Run("a", helper) }
			func TestPlain(t T) { rapid.Int(); again(); other.Check() }
			func TestSeeded(t T) {}
			func TestExhaustiveVotes(t T) {}
			func again() { again() }
			func helper() { model{}.run() }
			func (model) run() { rapid.MakeCheck(nil) }`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	root := t.TempDir()
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	want := []Test{{"p", "TestDirect", Property}, {"p", "TestIndirect", Property}, {"p", "TestSeeded", Seeded},
		{"p", "TestExhaustiveVotes", Exhaustive}}
	if got, err := Find(root); err != nil || !slices.Equal(got, want) {
		t.Errorf("found %v with the error %v, want %v", got, err, want)
	}
}
