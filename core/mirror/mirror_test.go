package mirror

import (
	"strings"
	"testing"

	"odradek/core/record"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		topics, exclude, name string
		want                  bool
	}{
		{"*", "", "orders", true},
		{"*", "ord*", "orders", false},
		{"order", "", "orders", false},
		{"*", "", "_schemas", false},
		{"* _schemas", "", "_schemas", true},
		{"_*", "", "_schemas", true},
		{"_* __consumer_offsets", "", "__consumer_offsets", false},
	} {
		s := Spec{Topics: strings.Fields(c.topics), Exclude: strings.Fields(c.exclude)}
		if err := s.Check(); err != nil || s.Selects(c.name) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
	for _, p := range []string{"", ".*", "a,b", "*a", "a**", "a\n", "ä"} {
		if s := (Spec{Topics: []string{p}}); s.Check() == nil {
			t.Errorf("the pattern %q is accepted", p)
		}
	}
	for _, name := range []string{"", "..", "a/b", `a\b`, "A", "-a", strings.Repeat("a", 64)} {
		if CheckName(name) == nil {
			t.Errorf("the name %q is accepted", name)
		}
	}
}

func TestLateReplicaAppliesTheLowestMissedCut(t *testing.T) {
	cuts := WithCut(WithCut(WithCut(nil, Cut{50, 2}), Cut{10, 4}), Cut{30, 6})
	for _, c := range []struct {
		end  record.Offset
		last record.Epoch
		want record.Offset // 0: no truncation
	}{{100, 1, 10}, {100, 3, 10}, {10, 3, 0}, {100, 4, 30}, {30, 5, 0}, {100, 6, 0}} {
		if to, missed := MissedTruncation(cuts, c.end, c.last); to != c.want || missed != (c.want > 0) {
			t.Errorf("%+v: got %d, %t", c, to, missed)
		}
	}
}

func TestCheckBatch(t *testing.T) {
	for want, damage := range map[string]func(*record.Batch){
		"out of order":      func(b *record.Batch) { b.BaseOffset = maxOffset + 1 },
		"at most":           func(b *record.Batch) { b.Size = MaxBatchBytes + 1 },
		"last offset delta": func(b *record.Batch) { b.Count = 2 },
		"no producer ID":    func(b *record.Batch) { b.ProducerID = record.NoProducer },
		"checksum":          func(b *record.Batch) { b.Data[30]++ },
	} {
		b := record.NewMarker(1, 0, record.Marker{}, 1)
		if err := CheckBatch(&b, 0); err != nil {
			t.Fatal(err)
		}
		damage(&b)
		if err := CheckBatch(&b, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
