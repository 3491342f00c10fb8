package writer

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/internal/services/iceberg/table"
)

func TestVerify(t *testing.T) {
	edit := func(change func([]table.Entry) []table.Entry) func(*fixture, *testPartition) {
		return func(f *fixture, _ *testPartition) { f.rewrite(change) }
	}
	for name, c := range map[string]struct {
		want   string
		change func(*fixture, *testPartition)
	}{
		"removed file":   {"missing 0/6", edit(func(e []table.Entry) []table.Entry { return slices.Delete(e, 2, 3) })},
		"repeated file":  {"repeated 0/10", edit(func(e []table.Entry) []table.Entry { return append(e, e[0]) })},
		"reversed files": {"", edit(unchanged)},
		"lost file":      {"missing 0/2", func(f *fixture, _ *testPartition) { f.objects.Remove(f.keys("/data/")[1]) }},
		"corrupt file": {"missing 0/2", func(f *fixture, _ *testPartition) {
			f.objects.Set(f.keys("/data/")[1], nil)
		}},
		"deleted row":    {"missing 0/10", func(f *fixture, _ *testPartition) { f.eraseRow() }},
		"other value":    {"altered 0/3", func(_ *fixture, p *testPartition) { p.slots[3].Value = []byte("other") }},
		"aborted record": {"unexpected 0/3", func(_ *fixture, p *testPartition) { p.slots[3] = nil }},
		"newer records":  {"", func(f *fixture, _ *testPartition) { f.produce(0, 3) }},
		"compaction": {"", func(f *fixture, p *testPartition) {
			f.log.compacted, p.slots[3], p.slots[11] = true, nil, nil
		}},
		"concurrent retention": {"", func(f *fixture, p *testPartition) {
			f.log.beforeRead = func() { p.start = min(p.start+3, 9) }
		}},
	} {
		f := newFixture(t, 1)
		f.Maintenance = false
		f.commits(New(f.Config), 6)
		c.change(f, f.log.partitions[0])
		if got := f.differences(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestVerifyReadsTheLogAboutOnce(t *testing.T) {
	f := newFixture(t, 2)
	f.Limits.CompareRows, f.Limits.BufferBytes = 500, 100<<10
	f.produce(0, 9000)
	f.produce(1, 1000)
	f.cycle(New(f.Config), Running, "")
	f.log.read = 0
	f.expectRows(10_000)
	if f.log.read > 11_000 {
		t.Errorf("Verify read %d offsets for 10,000 rows", f.log.read)
	}
}

func TestOffsetSet(t *testing.T) {
	const size = 3 * pageOffsets
	edges := rapid.SampledFrom([]int64{0, 1, 64, pageOffsets - 1, pageOffsets, pageOffsets + 1, 2 * pageOffsets, size})
	rapid.Check(t, func(t *rapid.T) {
		set, want := offsetSet{}, make([]bool, size+1)
		for range 4 {
			from, to, probe := edges.Draw(t, "from"), edges.Draw(t, "to"), edges.Draw(t, "probe")
			set.add(from, to)
			for i := from; i < to; i++ {
				want[i] = true
			}
			if got := set.firstAbsent(probe, size); got != probe+int64(slices.Index(want[probe:], false)) {
				t.Fatalf("the first absent offset from %d on is not %d", probe, got)
			}
		}
	})
}
