package recorder

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/recording"
)

// produce records a Produce request with the given number of batches, which repeats the previous request. It waits for
// the next file if one has been requested.
func (f *eventFeeder) produce(batches int) {
	f.n++
	batch := api.ProducePartition{Topic: "orders", Batch: record.Batch{Size: 1, Data: []byte{0}}}
	ev := &contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Correlation: f.n, Key: api.Produce,
		Produce: &api.ProduceRequest{Partitions: slices.Repeat([]api.ProducePartition{batch}, batches)}}}
	f.Event(f.core, contract.Now{Mono: contract.Instant(f.n)}, ev)
	f.Outcome(ev, &contract.Effects{}, recording.Mark{})
	for f.ring.nextFileRequested.Load() && len(f.ring.ready) == 0 {
		runtime.Gosched()
	}
}

// wantRequests checks that the ring holds exactly the requests from first to last, in order.
func wantRequests(t *testing.T, dir string, first, last int32) {
	t.Helper()
	for _, s := range stepsOf(t, piecesOf(t, dir, 0)) {
		if s.Gap || s.Event.Request.Correlation != first || !s.Ended {
			t.Fatalf("got %s, want request %d", s.Event.Brief(nil), first)
		}
		first++
	}
	if first != last+1 {
		t.Errorf("the ring ends before request %d, want it to end with %d", first, last)
	}
}

// Small requests fill a piece until the recorder starts the next one. A large request does not fit into the rest of a
// piece. In both cases, no request may be lost.
func TestRepeatsContinueInTheNextPiece(t *testing.T) {
	for batches, requests := range map[int]int32{1: 30_000, 3000: 20} {
		dir := t.TempDir()
		f := newEventFeeder(Options{Dir: dir, MaxBytes: LeastMaxBytes, StateBytes: 1 << 20})
		for range requests {
			f.produce(batches)
		}
		if f.Close(); f.head.Piece < 2 {
			t.Errorf("%d batches each: only %d pieces were filled", batches, f.head.Piece)
		}
		wantRequests(t, dir, 1, requests)
	}
}

func TestRepeatSurvivesATruncatedFile(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot truncate a mapped file")
	}
	o := In(t.TempDir())
	f := newEventFeeder(o)
	for range 3 {
		f.produce(1)
	}
	f.ring.requestNextFile()
	f.produce(1)
	if err := os.Truncate(filepath.Join(o.Dir, f.piece.file.Name()), 0); err != nil {
		t.Fatal(err)
	}
	f.produce(1)
	f.produce(1)
	f.Close()
	wantRequests(t, o.Dir, 5, 6)
}
