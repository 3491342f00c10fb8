package controller

import (
	"slices"
	"testing"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// The broker has the log directories a and b. Each run of the broker has a number: process 3 has the current
// registration, and process 4 is registering now.
func TestStaleDirectories(t *testing.T) {
	a, b := record.UUID{'a'}, record.UUID{'b'}
	history := func(dir record.UUID, processes ...byte) evidence.Directory {
		d := evidence.Directory{ID: dir}
		for _, p := range append(processes, 4) {
			d.Incarnations = append(d.Incarnations, record.UUID{p})
		}
		return d
	}
	type ids = []record.UUID
	for _, c := range []struct {
		name       string
		registered ids
		inA, inB   []byte
		want       ids
	}{
		{"a restart", ids{a, b}, []byte{1, 2, 3}, []byte{1, 2, 3}, nil},
		{"one is restored", ids{a, b}, []byte{1, 2, 3}, []byte{1, 2}, ids{b}},
		{"both are restored", ids{a, b}, []byte{1, 2}, []byte{1, 2}, ids{a, b}},
		{"b has failed and is back", ids{a}, []byte{1, 2, 3}, []byte{1, 2, 3}, nil},
		{"b has failed, and both are restored", ids{a}, []byte{1, 2}, []byte{1, 2}, ids{a, b}},
		{"b has failed, and only a is restored", ids{a}, []byte{1, 2}, []byte{1, 2, 3}, ids{a}},
		// In these cases, the broker sees that the histories differ, and reports the replicas of b as unverified.
		{"b was offline during a whole process", ids{a}, []byte{1, 2, 3}, []byte{1, 2}, nil},
		{"b was offline when a was copied", ids{a}, []byte{1, 2}, []byte{1}, ids{a}},
	} {
		old := new(image.Broker)
		old.Incarnation, old.LogDirs = record.UUID{3}, c.registered
		got := staleDirectories(old, record.UUID{4}, []evidence.Directory{history(a, c.inA...), history(b, c.inB...)})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: stale directories %v, want %v", c.name, got, c.want)
		}
	}
}
