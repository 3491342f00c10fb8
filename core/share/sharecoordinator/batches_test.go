package sharecoordinator

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

const modelOffsets = 48

func randomBatches(rng *rand.Rand) (list []Batch) {
	for range rng.IntN(6) {
		first := rng.Int64N(modelOffsets - 8)
		list = append(list, Batch{first, first + rng.Int64N(8), int8(rng.IntN(5)), int16(1 + rng.IntN(3))})
	}
	return list
}

// byOffset is the reference implementation of merging. It computes the state of each offset separately.
func byOffset(written []Batch, start int64) (list []Batch) {
	previous := 0
	for offset := max(start, 0); offset < modelOffsets; offset++ {
		rank := 0
		for _, b := range written {
			if b.First <= offset && offset <= b.Last {
				rank = max(rank, int(b.Count)*10+int(b.State))
			}
		}
		if rank != 0 && rank == previous {
			list[len(list)-1].Last = offset
		} else if rank != 0 {
			list = append(list, Batch{offset, offset, int8(rank % 10), int16(rank / 10)})
		}
		previous = rank
	}
	return list
}

func TestMergeMatchesTheReference(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		a, b, start := randomBatches(rng), randomBatches(rng), rng.Int64N(20)-1
		got := merge(normalize(a, 0), normalize(b, 0), start)
		if want := byOffset(slices.Concat(a, b), start); !slices.Equal(got, want) {
			t.Fatalf("%v and %v from %d: got %v, want %v", a, b, start, got, want)
		}
	}
}

func FuzzShareStateRecord(f *testing.F) {
	s := State{Start: 3, Completed: 2, Batches: []Batch{{4, 9, 2, 1}, {2, 5, 0, 2}}, Fence: fenceAt(1)}
	for _, recordType := range []int16{TypeSnapshot, TypeUpdate} {
		p := s.pair(recordType, Key{"g", topic, 1})
		f.Add(p.Key, p.Value)
		f.Add(p.Key, p.Value[:len(p.Value)/2])
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		shard := New(Config{})
		if shard.Replay(0, noProducer, key, value) != nil || shard.Len() == 0 {
			return
		}
		e := shard.order[0]
		for i, b := range e.Batches {
			if !b.valid() || b.First < e.Start || i > 0 && b.First <= e.Batches[i-1].Last {
				t.Fatalf("invalid state %+v", e.State)
			}
		}
		again, err := ParseValue(TypeSnapshot, e.pair(TypeSnapshot, e.key).Value)
		if err != nil || !reflect.DeepEqual(again, e.State) {
			t.Fatalf("%+v reads back as %+v, %v", e.State, again, err)
		}
	})
}
