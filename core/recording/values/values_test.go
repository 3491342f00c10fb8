package values

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/base/mask"
)

type sample struct {
	Small  int8
	Large  uint64
	Yes    bool
	Name   string
	ID     [16]byte
	Few    [3]int16
	Bytes  []byte
	Maybe  *string
	Inner  inner
	List   []inner
	Nested [][]int32
	Tags   map[uint32][]byte
}

type inner struct {
	N    int32
	Text string
}

func randomSample(t *rapid.T) sample { return rapid.Make[sample]().Draw(t, "sample") }

var keepAll = []mask.Rule{mask.Keep[sample]()}

func TestValuesRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e, d, form := NewEncoder(keepAll), NewDecoder(nil), FormOf[sample]()
		var written []sample
		for range rapid.IntRange(1, 6).Draw(t, "values") {
			v := randomSample(t)
			if len(written) > 0 && rapid.Bool().Draw(t, "as before") {
				v.Inner, v.Name, v.ID = written[0].Inner, written[0].Name, written[0].ID
			}
			written = append(written, v)
			form.Write(e, rapid.IntRange(0, 1).Draw(t, "context"), &v)
		}
		d.Bytes = e.Bytes
		for _, want := range written {
			var got sample
			if err := form.Read(d, &got); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%v\nread    %+v\nwritten %+v", err, got, want)
			}
		}
		if len(d.Bytes) > 0 {
			t.Fatalf("%d bytes are left", len(d.Bytes))
		}
	})
}

func TestBytesWithoutARuleAreZeros(t *testing.T) {
	e, d, form := NewEncoder(nil), NewDecoder(nil), FormOf[sample]()
	form.Write(e, 0, &sample{Bytes: []byte("secret")})
	var got sample
	d.Bytes = e.Bytes
	if err := form.Read(d, &got); err != nil || string(got.Bytes) != "\x00\x00\x00\x00\x00\x00" ||
		strings.Contains(string(e.Bytes), "secret") {
		t.Errorf("%v: read %q of %q", err, got.Bytes, e.Bytes)
	}
}

// sampleV2 is the type sample as a later release might define it.
type sampleV2 struct {
	New   int
	List  []struct{ Text string }
	Large string // an integer in sample
	Name  string
}

func (l *sampleV2) Default() { l.New = -1 }

func TestDecodeIntoChangedStruct(t *testing.T) {
	e, d := NewEncoder(keepAll), NewDecoder(nil)
	for _, name := range []string{"one", "one", "other"} {
		FormOf[sample]().Write(e, 0, &sample{Large: 7, Name: name, Bytes: []byte{1}, List: []inner{{1, name}},
			Tags: map[uint32][]byte{1: {2}}})
	}
	d.Bytes = e.Bytes
	for _, name := range []string{"one", "one", "other"} {
		var got sampleV2
		want := sampleV2{New: -1, List: []struct{ Text string }{{name}}, Name: name}
		if err := FormOf[sampleV2]().Read(d, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%v: read %+v", err, got)
		}
	}
	if !d.Lacks("values.sample", "New") || d.Lacks("values.sample", "Name") {
		t.Error("the reader does not know which fields the writer had")
	}
}

func TestDiffer(t *testing.T) {
	one, other := sample{List: []inner{{1, "a"}}, Nested: [][]int32{}}, sample{List: []inner{{2, "a"}}}
	form := FormOf[sample]()
	if d := form.Differ(&one, &other, func(string, string) bool { return false }); d == nil ||
		*d != (Difference{".List[0].N", "1", "2"}) {
		t.Errorf("the difference is %+v", d)
	}
	if d := form.Differ(&one, &other, func(_, field string) bool { return field == "N" }); d != nil {
		t.Errorf("an ignored field was reported: %+v", d)
	}
}

// testGraph contains every kind of shared reference that occurs in the core's state.
type testGraph struct {
	self       *testGraph
	own        inner
	ownPointer *inner // points to own
	all        []inner
	tail       []inner // a subslice of all
	second     *inner  // points to an element of all
	byName     map[string]*inner
	aliasedMap map[string]*inner // the same map as byName
	boxed      any
	result     *int32 // points to a field of an element of all
	table      []inner
	secret     []byte
	callback   func()
	restored   bool
}

func (w *testGraph) Restored() { w.restored = true }

var table = []inner{{1, "fixed"}, {2, "fixed"}}

func newGraphCodec() *Graph[testGraph] {
	return &Graph[testGraph]{Fixed: []any{table}, Types: &Types{Examples: func() []any { return []any{&testGraph{}} }}}
}

func newTestGraph() *testGraph {
	w := &testGraph{own: inner{7, "own"}, all: []inner{{1, "a"}, {2, "b"}, {3, "c"}}, table: table[1:],
		secret: []byte("hidden")}
	w.self, w.ownPointer, w.tail, w.second = w, &w.own, w.all[1:], &w.all[1]
	w.all = w.all[:2] // all overlaps tail, but neither contains the other
	w.byName = map[string]*inner{"b": w.second}
	w.aliasedMap, w.boxed, w.result = w.byName, w.ownPointer, &w.all[1].N
	return w
}

func TestGraphPreservesSharedReferences(t *testing.T) {
	b, err := newGraphCodec().Append(nil, newTestGraph(), nil, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	w, err := newGraphCodec().Read(b)
	if err != nil {
		t.Fatal(err)
	}
	w.aliasedMap["new"] = nil
	for what, holds := range map[string]bool{
		"a pointer to the root":    w.self == w,
		"a pointer into a struct":  w.ownPointer == &w.own && w.own == inner{7, "own"},
		"lists that overlap":       &w.all[1] == &w.tail[0] && len(w.all) == 2 && w.tail[1].Text == "c",
		"a pointer into a list":    w.second == &w.all[1] && w.byName["b"] == w.second,
		"a pointer to a number":    w.result == &w.all[1].N,
		"one map":                  len(w.byName) == 2,
		"an interface":             w.boxed == any(w.ownPointer),
		"a table of the program":   &w.table[0] == &table[1],
		"bytes are zeros":          len(w.secret) == 6 && !strings.Contains(string(b), "hidden"),
		"it is put in order again": w.restored,
	} {
		if !holds {
			t.Errorf("not kept: %s", what)
		}
	}
}

func TestGraphRejectsUnsupportedValues(t *testing.T) {
	w := newTestGraph()
	w.all = make([]inner, 100_000)
	if _, err := newGraphCodec().Append(nil, w, nil, 10_000); !errors.Is(err, ErrTooLarge) {
		t.Errorf("an oversized graph: %v", err)
	}
	w = newTestGraph()
	w.callback = func() {}
	if _, err := newGraphCodec().Append(nil, w, nil, 10_000); err == nil || errors.Is(err, ErrTooLarge) {
		t.Errorf("a graph with a function: %v", err)
	}
	b, _ := newGraphCodec().Append(nil, newTestGraph(), nil, 10_000)
	renamed := strings.Replace(string(b), "second", "minute", 1)
	if _, err := newGraphCodec().Read([]byte(renamed)); !errors.Is(err, ErrOtherProgram) {
		t.Errorf("a graph with another field: %v", err)
	}
}

// FuzzRead checks that no input makes a reader panic.
func FuzzRead(f *testing.F) {
	graph, _ := newGraphCodec().Append(nil, newTestGraph(), nil, 1<<20)
	e, text := NewEncoder(keepAll), "text"
	FormOf[sample]().Write(e, 0, &sample{Maybe: &text, List: []inner{{1, "a"}}, Tags: map[uint32][]byte{1: {2}}})
	f.Add(graph)
	f.Add(e.Bytes)
	f.Fuzz(func(_ *testing.T, b []byte) {
		b = slices.Clone(b)
		for i := range min(len(b), 1000) {
			b[i] ^= 1 << (i % 7)
			_, _ = newGraphCodec().Read(b)
			d := NewDecoder(newGraphCodec().Types)
			d.Bytes = b
			_ = FormOf[sample]().Read(d, new(sample))
			b[i] ^= 1 << (i % 7)
		}
	})
}
