package suite

import (
	"slices"
	"strings"
	"testing"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{
		{"A.b", "A.b", true}, {"A.b", "A.b[2]", true}, {"A.b", "A.bc", false}, {"A.b[1]", "A.b[12]", false},
		{"A.*", "A.b[1]", true}, {"A.*", "AB.c", false}, {"*.*Share*", "A.testShareFetch", true}, {"A.*c", "A.cd", false},
	} {
		if matches(c.pattern, c.name) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func TestReadList(t *testing.T) {
	if l, err := readList("not-passing.txt"); err != nil || len(l) == 0 {
		t.Errorf("%d entries, %v", len(l), err)
	}
	for _, text := range []string{"  A.b", "lacks\n  A.b", "maybe: so\n  A.b", "lacks: x\n  A", "lacks: x\n  A.b c"} {
		if _, err := parseList(text); err == nil {
			t.Errorf("the invalid list %q was accepted", text)
		}
	}
}

// Both unexpected failures and unexpected passes are reported, and results persist between runs.
func TestUnexpectedResults(t *testing.T) {
	dir, classes := t.TempDir(), []class{{component: "tools", version: "1", name: "A"}}
	first, err := openResults(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range [][2]string{{"good", passed}, {"known", failed}, {"new", failed}, {"mended", passed},
		{"unit", "no-server"}, {"again", failed}, {"again", forgotten}, {"", done}} {
		first.add(result{class: "A", test: r[0], outcome: r[1]})
	}
	results, err := openResults(dir)
	if err != nil {
		t.Fatal(err)
	}
	l, _ := parseList("lacks: wings\r\n  A.known\r\n  A.mended\r\n")
	var got []string
	for _, line := range slices.Concat(unexpectedResults(classes, l, results), unused(classes, l, results)) {
		output, _, _ := strings.Cut(line, ":")
		got = append(got, output)
	}
	if want := []string{"PASSES A.mended", "FAILS A.new", "UNUSED A.mended"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if got := table(classes, l, results); !strings.HasSuffix(got, "| all | 1 | 4 | 2 | 1 | 0 | 0 | 1 |\n") {
		t.Error(got)
	}
}

func TestShards(t *testing.T) {
	classes := []class{{name: "A"}, {name: "B"}, {name: "C"}}
	for _, c := range [][2]string{{"1/1", "ABC"}, {"1/2", "AC"}, {"2/2", "B"}, {"0/2", ""}, {"3/2", ""}, {"2", ""}} {
		chosen, err := shardOf(classes, c[0])
		got := ""
		for _, x := range chosen {
			got += x.name
		}
		if got != c[1] || (err != nil) != (c[1] == "") {
			t.Errorf("shard %s has %q and the error %v, want %q", c[0], got, err, c[1])
		}
	}
}
