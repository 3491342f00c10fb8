package store

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs/osfs"
)

func openTwo(t *testing.T, paths [2]string, k *sink) (*Store, []Recovered) {
	t.Helper()
	dirs := []*segment.Dir{segment.OpenDir(osfs.New(paths[0]), 0), segment.OpenDir(osfs.New(paths[1]), 1)}
	s, found, err := Open(Options{Dirs: dirs, Complete: k.complete})
	if err != nil {
		t.Fatal(err)
	}
	return s, found
}

// Appends queued after a DiskMove run in order in the destination directory, and a pinned old file stays readable.
func TestMoveThereAndBackUnderAppends(t *testing.T) {
	paths, k, id := [2]string{t.TempDir(), t.TempDir()}, newSink(t), sid(0)
	s, _ := openTwo(t, paths, k)
	s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, 1, true)}, nil, nil)
	k.durable(id, 0, 1)
	first := batch(t, 0, 1)
	first.Stamp()
	pin, err := s.Pin(stream.Extent{Stream: id, Len: first.Size})
	if err != nil {
		t.Fatal(err)
	}
	next, jobs := record.Offset(1), contract.JobID(0)
	step := func(m contract.Move, step contract.MoveStep) {
		m.Step, jobs = step, jobs+1
		s.Do(nil, nil, []contract.Job{{Kind: contract.JobMove, ID: jobs, Stream: id, Move: &m}})
		k.wait(step.String(), func(ev *contract.Event) bool { return ev.Kind == contract.EvMoved && ev.Job == jobs })
	}
	for round := range 5 {
		from := stream.DirID(round % 2)
		m := contract.Move{Future: contract.Future{Stream: id, Topic: "orders", Dir: 1 - from,
			Name: record.UUID{byte(round)}}, From: from, Bytes: 1 << 20}
		step(m, contract.MoveCopy)
		before := next + 10
		for i := range 40 {
			if i == 10 {
				s.Do([]contract.DiskOp{{Kind: contract.DiskMove, Stream: id, Move: &m}}, nil, nil)
			}
			s.Do([]contract.DiskOp{appendOp(t, id, next, 1, i%3 == 0)}, nil, nil)
			next++
		}
		k.wait("the swap", func(ev *contract.Event) bool {
			return ev.Kind == contract.EvMoved && ev.Moved.Swapped && ev.Moved.End == before
		})
		k.durable(id, 0, next)
		step(m, contract.MoveClear)
	}
	got := make([]byte, pin.Len)
	if _, err := pin.File.ReadAt(got, pin.Off); err != nil || !bytes.Equal(got, first.Data) {
		t.Errorf("the pin reads %q: %v", got, err)
	}
	pin.Release()
	closeStore(t, s)
	s, found := openTwo(t, paths, newSink(t))
	defer closeStore(t, s)
	if len(found) != 1 || found[0].Opened.Dir != 1 || found[0].Opened.LogEnd != next || len(s.Futures()) > 0 {
		t.Errorf("found %+v, want one log up to %d in the second directory", found[0].Opened, next)
	}
}

// TestStreamRecreatedInOtherDir checks that a log that is deleted and immediately recreated in another log directory
// is created only after its old directory is gone.
func TestStreamRecreatedInOtherDir(t *testing.T) {
	paths, k, id := [2]string{t.TempDir(), t.TempDir()}, newSink(t), sid(0)
	s, _ := openTwo(t, paths, k)
	again, last := createOp(id, "orders"), appendOp(t, id, 0, 2, true)
	again.Dir, last.Generation = 1, 1
	s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, 5, true),
		{Kind: contract.DiskDelete, Stream: id, All: true, Returns: true}, again, last}, nil, nil)
	k.durable(id, 1, 2)
	if _, err := os.Stat(filepath.Join(paths[0], "orders-0")); err == nil {
		t.Error("the old directory still exists")
	}
	closeStore(t, s)
	s, found := openTwo(t, paths, newSink(t))
	defer closeStore(t, s)
	if len(found) != 1 || found[0].Opened.Dir != 1 || found[0].Opened.LogEnd != 2 {
		t.Errorf("found %+v", found[0].Opened)
	}
}

// BenchmarkHandover measures the latency of an append that directly follows a DiskMove, as a multiple of the latency of
// a normal durable append.
func BenchmarkHandover(b *testing.B) {
	events := make(chan contract.Event, 1024)
	dirs := []*segment.Dir{segment.OpenDir(osfs.New(b.TempDir()), 0), segment.OpenDir(osfs.New(b.TempDir()), 1)}
	s, _, err := Open(Options{Dirs: dirs, Complete: func(completed []contract.Event) {
		for _, ev := range completed {
			events <- ev
		}
	}})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close(context.Background())
	id, next := sid(0), record.Offset(0)
	do := func(ops []contract.DiskOp, jobs []contract.Job, kinds ...contract.EventKind) (durable time.Duration) {
		began := time.Now()
		for s.Do(ops, nil, jobs); len(kinds) > 0; {
			ev := <-events
			kinds = slices.DeleteFunc(kinds, func(k contract.EventKind) bool { return k == ev.Kind })
			if ev.Kind == contract.EvDurable {
				durable = time.Since(began)
			}
		}
		return durable
	}
	one := func() contract.DiskOp {
		next++
		return contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: batch(b, next-1, 1), Sync: true}
	}
	do([]contract.DiskOp{createOp(id, "orders"), one()}, nil, contract.EvDurable)
	var plain, afterMove time.Duration
	for round := 0; b.Loop(); round++ {
		from := stream.DirID(round % 2)
		m := contract.Move{Future: contract.Future{Stream: id, Topic: "orders", Dir: 1 - from}, From: from,
			Step: contract.MoveCopy, Bytes: 1 << 30}
		job := []contract.Job{{Kind: contract.JobMove, Stream: id, Move: &m}}
		do(nil, job, contract.EvMoved)
		plain += do([]contract.DiskOp{one()}, nil, contract.EvDurable)
		afterMove += do([]contract.DiskOp{{Kind: contract.DiskMove, Stream: id, Move: &m}, one()}, nil,
			contract.EvDurable,
			contract.EvMoved)
		m.Step = contract.MoveClear
		do(nil, job, contract.EvMoved)
	}
	b.ReportMetric(float64(afterMove)/float64(plain), "appends")
	b.ReportMetric(afterMove.Seconds()*1000/float64(b.N), "ms-waited")
}
