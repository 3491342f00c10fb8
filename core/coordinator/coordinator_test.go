package coordinator

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
)

// The expected values are those of Java's Utils.abs(name.hashCode()) % 50. The fourth name hashes to MinInt32, which
// has no absolute value.
func TestPartitionFor(t *testing.T) {
	for name, want := range map[string]int32{"": 0, "g": 3, "my-group": 12, "polygenelubricants": 0,
		"groupe d'été": 49, "🧵 thread": 13, "connect-cluster": 13} {
		if got := PartitionFor(name, 50); got != want {
			t.Errorf("%q belongs to partition %d, want %d", name, got, want)
		}
	}
}

// recorder records the calls to Replay. It implements no other method of Machine, because Write calls no other.
type recorder struct {
	Machine
	replayed []string
	err      error
}

func (r *recorder) Replay(at record.Offset, p Producer, key, value []byte) error {
	r.replayed = append(r.replayed, fmt.Sprintf("%d by %d: %s=%s", at, p.ID, key, value))
	return r.err
}

// Write replays each record immediately, with the offset that it will have in the log.
func TestWriteReplaysRecordsImmediately(t *testing.T) {
	r := &recorder{}
	out := NewOut(r, 7)
	out.Write(Write{Scope: 1, Producer: NoProducer, Pairs: []Pair{{[]byte("a"), []byte("1")}, {[]byte("b"), nil}}})
	out.Write(Write{Scope: 1, Producer: Producer{ID: 5}, Pairs: []Pair{{[]byte("c"), []byte("3")}}})
	if want := []string{"7 by -1: a=1", "8 by -1: b=", "9 by 5: c=3"}; !slices.Equal(r.replayed, want) ||
		out.Next() != 10 || len(out.Writes) != 2 {
		t.Fatalf("replayed %q, next %d, %d writes", r.replayed, out.Next(), len(out.Writes))
	}
	out.Reset(r, 20)
	if out.Next() != 20 || len(out.Writes)+len(out.Replies)+len(out.Calls)+len(out.Timers) != 0 {
		t.Fatalf("after a reset it holds %+v", out)
	}
}

func TestWritePanicsOnInvalidRecords(t *testing.T) {
	good := []Pair{{Key: []byte("k")}}
	for name, c := range map[string]struct {
		write Write
		err   error
	}{
		"no records":      {Write{Scope: 1}, nil},
		"no scope":        {Write{Pairs: good}, nil},
		"unreadable":      {Write{Scope: 1, Pairs: good}, fmt.Errorf("unreadable")},
		"scope of others": {Write{Scope: AllScopes, Pairs: good}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Fatal("Write did not panic")
				}
			}()
			NewOut(&recorder{err: c.err}, 0).Write(c.write)
		})
	}
}

// Size must never underestimate a batch, or the log would reject records that the coordinator has already replayed.
func TestSizeIsAnUpperBound(t *testing.T) {
	for _, n := range []int{1, 2, 63, 64, 8191, 20000} {
		pairs := make([]Pair, n)
		var b record.Builder
		b.Reset(record.Spec{})
		for i := range pairs {
			pairs[i] = Pair{Key: bytes.Repeat([]byte("k"), i%200), Value: bytes.Repeat([]byte("v"), i%300)}
			b.Append(0, pairs[i].Key, pairs[i].Value, nil)
		}
		batch, err := b.Build(nil)
		if err != nil {
			t.Fatal(err)
		}
		if size := int(batch.Size); Size(pairs) < size || Size(pairs) > size+n*recordOverhead {
			t.Errorf("%d records make a batch of %d bytes, estimated at most %d", n, size, Size(pairs))
		}
	}
}

func TestWriteErrorsMapToCoordinatorErrors(t *testing.T) {
	pair := Pair{Key: make([]byte, 10), Value: make([]byte, 100)}
	for _, c := range []struct {
		refused errcode.Code
		max     int32
		want    errcode.Code
	}{
		{errcode.None, 1000, errcode.None},
		{errcode.None, 100, errcode.UnknownServerError},
		{errcode.NotEnoughReplicas, 1000, errcode.CoordinatorNotAvailable},
		{errcode.NotLeaderOrFollower, 100, errcode.NotCoordinator},
		{errcode.KafkaStorageError, 1000, errcode.NotCoordinator},
		{errcode.CoordinatorNotAvailable, 1000, errcode.CoordinatorNotAvailable},
	} {
		in := In{Refused: c.refused, MaxBatch: c.max}
		if got := in.Refusal(pair); got != c.want {
			t.Errorf("rejected %v, at most %d bytes: the client got %v, want %v", c.refused, c.max, got, c.want)
		}
	}
}
