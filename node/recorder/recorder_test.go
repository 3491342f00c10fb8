package recorder

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/disk/archive"
)

// eventFeeder sends synthetic events to a recorder, one second apart. No core processes them.
type eventFeeder struct {
	*Recorder
	core *core.Core
	n    int32
	logs bytes.Buffer
}

func newEventFeeder(o Options) *eventFeeder {
	f := &eventFeeder{core: core.New()}
	f.Recorder = Open(o, slog.New(slog.NewTextHandler(&f.logs, nil)))
	return f
}

func (f *eventFeeder) request(size int) {
	f.n++
	ev := &contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Correlation: f.n, Key: api.ListGroups,
		Body: &kmsg.ListGroupsRequest{StatesFilter: []string{incompressibleString(f.n, size)}}}}
	f.Event(f.core, contract.Now{Mono: contract.Instant(f.n) * 1e9, Wall: record.UnixMillis(f.n) * 1000}, ev)
	f.Outcome(ev, &contract.Effects{}, recording.Mark{})
}

// incompressibleString returns an incompressible string.
func incompressibleString(seed int32, size int) string {
	b, x := make([]byte, size), uint64(seed)
	for i := range b {
		x = x*6364136223846793005 + 1442695040888963407
		b[i] = byte(x >> 56)
	}
	return string(b)
}

// requestSlowly sends requests, and waits for the next file whenever one has been requested.
func (f *eventFeeder) requestSlowly(events, size int) {
	for range events {
		for f.request(size); f.ring.nextFileRequested.Load() && len(f.ring.ready) == 0; {
			runtime.Gosched()
		}
	}
}

func stepsOf(t *testing.T, pieces []archive.Piece) (steps []recording.Step) {
	t.Helper()
	for _, p := range pieces {
		b, err := p.Bytes()
		if err != nil {
			t.Fatal(err)
		}
		steps = append(steps, lastSteps(b, 1<<20)...)
	}
	return steps
}

func piecesOf(t *testing.T, dir string, last time.Duration) []archive.Piece {
	t.Helper()
	var saved bytes.Buffer
	if err := archive.Save(&saved, dir, last); err != nil {
		t.Fatal(err)
	}
	pieces, err := archive.Split(saved.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return pieces
}

func TestRingWraps(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ring")
	f := newEventFeeder(Options{Dir: dir, MaxBytes: 2 << 20, StateBytes: 1 << 20})
	f.requestSlowly(5000, 1000)
	f.Close()
	files, _ := archive.List(dir)
	size := int64(0)
	for _, file := range files {
		info, _ := os.Stat(filepath.Join(dir, file.Name()))
		if size += file.Size; file.Open || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("%s is uncompressed or has the wrong mode %v", file.Name(), info.Mode())
		}
	}
	if size > 2<<20 || size < 1<<20 {
		t.Errorf("a ring of 2 MiB has %d bytes", size)
	}
	steps := stepsOf(t, piecesOf(t, dir, 0))
	for i, s := range steps {
		if want := 5000 - int32(len(steps)-1-i); s.Event.Request.Correlation != want || !s.Ended {
			t.Fatalf("got event %d, want %d", s.Event.Request.Correlation, want)
		}
	}
	last := piecesOf(t, dir, 200*time.Second)
	if got := len(stepsOf(t, last)); got < 200 || got >= len(steps) || !last[0].Head.Stands {
		t.Errorf("the last 200 s have %d of %d events, and start with %+v", got, len(steps), last[0].Head)
	}
	if f.logs.Len() > 0 {
		t.Errorf("unexpected log output: %s", &f.logs)
	}
}

func TestEventLargerThanAPiece(t *testing.T) {
	dir := t.TempDir()
	f := newEventFeeder(Options{Dir: dir, MaxBytes: LeastMaxBytes, StateBytes: 1 << 20})
	f.requestSlowly(70, 1000) // The next file is ready afterwards.
	f.requestSlowly(1, 4<<20)
	f.requestSlowly(5, 10)
	f.Close()
	pieces := piecesOf(t, dir, 0)
	steps := stepsOf(t, pieces)
	if len(steps) != 76 || !steps[70].Gap || !pieces[len(pieces)-1].Head.Stands {
		t.Errorf("%d steps; the last piece: %+v", len(steps), pieces[len(pieces)-1].Head)
	}
}

func TestSecondNodeCannotUseTheRing(t *testing.T) {
	o := In(t.TempDir())
	first, second := newEventFeeder(o), newEventFeeder(o)
	first.request(1)
	second.request(2)
	second.Close()
	first.request(1)
	first.Close()
	if steps := stepsOf(t, piecesOf(t, o.Dir, 0)); len(steps) != 2 ||
		!strings.Contains(second.logs.String(), "another node") {
		t.Errorf("%d steps; the second recorder logged %s", len(steps), &second.logs)
	}
}

func TestTruncatedFileDoesNotCrash(t *testing.T) {
	o := In(t.TempDir())
	f := newEventFeeder(o)
	f.request(1)
	if err := os.Truncate(filepath.Join(o.Dir, f.piece.file.Name()), 0); err != nil {
		if runtime.GOOS == "windows" {
			t.Skip("Windows cannot truncate a mapped file")
		}
		t.Fatal(err)
	}
	f.requestSlowly(3, 1)
	f.Close()
	if steps := stepsOf(t, piecesOf(t, o.Dir, 0)); len(steps) == 0 || steps[len(steps)-1].Event.Request.Correlation != 4 {
		t.Errorf("%d steps were recorded afterwards", len(steps))
	}
}

func TestRecorderPanicDoesNotCrash(t *testing.T) {
	f := newEventFeeder(Options{MaxBytes: LeastMaxBytes})
	f.Event(f.core, contract.Now{}, &contract.Event{Kind: contract.EvRequest}) // The missing request causes a panic.
	if f.request(1); strings.Count(f.logs.String(), "nothing more is recorded") != 1 {
		t.Errorf("the recorder logged %s", &f.logs)
	}
}

func TestHistory(t *testing.T) {
	for name, o := range map[string]Options{"in memory": {MaxBytes: LeastMaxBytes},
		"in a ring": {Dir: t.TempDir(), MaxBytes: 16 << 20}} {
		f := newEventFeeder(o)
		events := 0
		for ; f.head.Piece < 2 || f.piece.used < 1000; events++ { // Some of the history is in the previous piece.
			if f.ring == nil {
				f.request(50)
			} else {
				f.requestSlowly(1, 50)
			}
		}
		lines := strings.Split(strings.TrimSpace(string(f.History()())), "\n")
		f.Close()
		if len(lines) != historyEvents || !strings.Contains(lines[len(lines)-1], fmt.Sprintf(" corr=%d ListGroups", events)) {
			t.Errorf("%s: %d lines, the last of them %q", name, len(lines), lines[len(lines)-1])
		}
	}
}
