package state

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestTreeMatchesASetAndKeepsSnapshots(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	current, model := tree[int]{compare: cmp.Compare[int]}, map[int]bool{}
	var snapshots []tree[int]
	var expected [][]int
	for generation := range uint64(40) {
		for range 1000 {
			if item := 1 + random.IntN(3000); random.Uint64N(20) > generation {
				current.put(generation, item)
				model[item] = true
			} else {
				current.remove(generation, item)
				delete(model, item)
			}
		}
		snapshots, expected = append(snapshots, current), append(expected, slices.Sorted(maps.Keys(model)))
	}
	for i, snapshot := range snapshots {
		for hundred := range 31 {
			position := func(item int) int { return item/100 - hundred }
			want := slices.DeleteFunc(slices.Clone(expected[i]), func(item int) bool { return position(item) != 0 })
			got := slices.Collect(snapshot.within(position))
			if !slices.Equal(got, want) || snapshot.first(position) != cmp.Or(want...) {
				t.Fatalf("snapshot %d: got %v starting with %d, want %v", i, got, snapshot.first(position), want)
			}
		}
	}
}

func drawRequest(t *rapid.T) Request {
	pick := func(label string, values ...string) string { return rapid.SampledFrom(values).Draw(t, label) }
	r := registration(pick("subject", "a", "b", ":.c:a", ""), pick("text", "x", "y", "x y", "y  x", "z"))
	r.Kind = rapid.SampledFrom([]Kind{Register, DeleteSubject, DeleteVersion, Register, DeleteSubject, Register,
		SetConfig, DeleteConfig, SetMode, DeleteMode}).Draw(t, "kind")
	r.Permanent, r.Force = rapid.Bool().Draw(t, "permanent"), true
	r.Mode, r.Config.Level = pick("mode", modeImport, modeReadWrite), pick("level", "NONE", "FULL")
	switch variant := pick("variant", "plain", "plain", "reference", "import"); {
	case variant == "import" || r.Kind == DeleteVersion:
		r.Version, r.ID = rapid.Int32Range(1, 4).Draw(t, "version"), rapid.Int32Range(1, 9).Draw(t, "id")
	case variant == "reference":
		r.Schema.References = []Reference{{"r", "b", Latest}}
	}
	return r
}

func TestAnyCompactionReplaysToTheSameState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(Options{Level: "NONE"})
		_ = l.append(foreignSchema("a", 1, 1, " x"), foreignSchema("a", 2, 2, "y "), foreignSchema("b", 1, 2, "rival"),
			Record{Key: []byte(`{"keytype":"CONFIG","magic":0}`), Value: []byte(`{"normalize":true}`)})
		first, firstDump, highest := l.View(), dump(l.View()), map[string]int32{".": 2}
		for _, request := range rapid.SliceOfN(rapid.Custom(drawRequest), 20, 60).Draw(t, "requests") {
			before := l.View()
			if v := l.do(request).Version; v != nil && request.Kind == Register {
				if request.ID == 0 && before.owner(v.context, v.ID) == nil && v.ID <= highest[v.context] {
					t.Fatalf("ID %d was assigned again", v.ID)
				}
				highest[v.context] = max(highest[v.context], v.ID)
			}
		}
		for _, drop := range []func() bool{always, func() bool { return rapid.Bool().Draw(t, "drop") }} {
			if got, want := dump(l.compacted(drop)), dump(l.View()); got != want {
				t.Fatalf("after compaction:\n%s\nbefore:\n%s", got, want)
			}
		}
		if dump(first) != firstDump {
			t.Fatal("later records changed an earlier view")
		}
	})
}

// FuzzSchemasRecord checks that every request works after any record, and writes only records that can be read back.
func FuzzSchemasRecord(f *testing.F) {
	seed := foreignSchema("s", 2, 1, "y")
	f.Add(seed.Key, seed.Value)
	f.Add(seed.Key, []byte(`{"id":2,"schema":"","metadata":{"tags":{"a":["b"]}},"ruleSet":{"domainRules":[{}]},`+
		`"references":[{"name":"n","subject":"s","version":2}]}`))
	for _, kind := range []string{keyConfig, keyMode, keyDeleteSubject, keyClearSubject, keyContext, keyNoop} {
		f.Add(recordKey{kind: kind, subject: "s"}.encode(),
			[]byte(`{"alias":"t","mode":"IMPORT","version":1,"maxIds":{".":9}}`))
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		l := newLog(Options{})
		l.do(registration("s", "x"))
		_ = l.append(Record{Key: key, Value: value})
		skipped := l.View().Stats().Skipped
		for kind := DeleteMode; kind >= Register; kind-- {
			l.do(Request{Kind: kind, Subject: "s", Version: Latest, Schema: Schema{Text: "x y"}, Mode: modeReadWrite,
				Config: Config{Level: "FULL"}})
		}
		stats := l.View().Stats()
		if stats.Skipped != skipped || stats.Versions != len(slices.Collect(l.View().byID.all())) {
			t.Fatalf("%+v after %q", stats, l.records)
		}
	})
}
