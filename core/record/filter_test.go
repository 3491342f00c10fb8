package record

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// The records that a filter keeps retain their offsets, timestamps, keys, values and headers.
func TestFilterKeepsRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var build Builder
		spec := PlainSpec(0)
		spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence, spec.BaseOffset, spec.LeaderEpoch = 5, 1, 9, 100, 3
		build.Reset(spec)
		n := rapid.IntRange(1, 8).Draw(t, "n")
		keeps, values := make([]bool, n), make([]bool, n)
		for i := range n {
			keeps[i], values[i] = rapid.Bool().Draw(t, "keep"), rapid.Bool().Draw(t, "value")
			var value []byte
			if values[i] {
				value = bytes.Repeat([]byte{'v'}, rapid.IntRange(0, 300).Draw(t, "size"))
			}
			build.Append(UnixMillis(rapid.Int64Range(0, 1<<41).Draw(t, "at")), fmt.Append(nil, "k", i), value, []Header{{Key: []byte("h"), Value: nil}})
		}
		b, err := build.Build(nil)
		if err != nil {
			t.Fatal(err)
		}
		horizon := UnixMillis(rapid.Int64Range(0, 1<<42).Draw(t, "horizon"))
		for pass := range 2 { // the second pass finds an existing delete horizon
			var f Filter
			out, left, err := f.Append([]byte("before"), &b, horizon+UnixMillis(pass), func(it *KeyIter) bool { return keeps[it.OffsetDelta] })
			if err != nil {
				t.Fatal(err)
			}
			if left == 0 {
				if string(out) != "before" {
					t.Fatal("the filter wrote a batch without records")
				}
				return
			}
			got, err := ParseHeader(out[len("before"):])
			if err != nil || got.CheckCRC() != nil || got.Count != left || got.BaseOffset != 100 || got.LastOffset() != b.LastOffset() || got.LeaderEpoch != 3 || got.ProducerID != 5 || got.BaseSequence != 9 {
				t.Fatalf("%s, %v", got.Append(nil), err)
			}
			compareKept(t, &b, &got, keeps)
			tombstone := false
			for i := range n {
				tombstone = tombstone || keeps[i] && !values[i]
			}
			if at, ok := got.Horizon(); ok != tombstone || ok && at != horizon {
				t.Fatalf("horizon %d, %v; want %d, %v", at, ok, horizon, tombstone)
			}
			got.Data = bytes.Clone(got.Data)
			b = got
		}
	})
}

func compareKept(t *rapid.T, before, after *Batch, keeps []bool) {
	was, is := before.Records(nil, nil), after.Records(nil, nil)
	highest := NoTimestamp
	for was.Next() {
		if !keeps[was.Record.OffsetDelta] {
			continue
		}
		if !is.Next() {
			t.Fatalf("record %d is gone: %v", was.Record.OffsetDelta, is.Err())
		}
		w, g := &was.Record, &is.Record
		highest = max(highest, before.Timestamp(w))
		if g.OffsetDelta != w.OffsetDelta || before.Timestamp(w) != after.Timestamp(g) || !bytes.Equal(w.Key, g.Key) || !bytes.Equal(w.Value, g.Value) || (w.Value == nil) != (g.Value == nil) || len(g.Headers) != 1 {
			t.Fatalf("%+v, was %+v", g, w)
		}
	}
	if is.Next() || is.Err() != nil || after.MaxTimestamp != highest {
		t.Fatalf("extra records remain, or the maximum timestamp is %d and not %d: %v", after.MaxTimestamp, highest,
			is.Err())
	}
}

func TestMarkersGetADeleteHorizon(t *testing.T) {
	b := NewMarker(7, 2, Marker{Commit: true, CoordinatorEpoch: 4}, 1000)
	out, err := b.Marked(nil, 5000)
	if err != nil {
		t.Fatal(err)
	}
	got, err := ParseHeader(out)
	m, ok := got.Marker()
	if at, has := got.Horizon(); err != nil || got.CheckCRC() != nil || !has || at != 5000 || !ok || !m.Commit || m.CoordinatorEpoch != 4 || got.MaxTimestamp != 1000 {
		t.Errorf("%s, %+v, %v", got.Append(nil), m, err)
	}
}

func TestGapIsAnEmptyBatch(t *testing.T) {
	b := Gap(10, 15, 4)
	got, err := ParseHeader(b.Data)
	if err != nil || got.CheckCRC() != nil || got.Count != 0 || got.BaseOffset != 10 || got.NextOffset() != 15 || got.LeaderEpoch != 4 || got.Idempotent() {
		t.Errorf("%s, %v", got.Append(nil), err)
	}
}
