package recordcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/clientlib/proto"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/testkit/need"
)

func TestPacer(t *testing.T) {
	p, start := pacer{rate: 100}, time.Unix(1, 0)
	for i := range 5 {
		if got := p.delay(start); got != time.Duration(i)*10*time.Millisecond {
			t.Errorf("record %d waits for %v", i, got)
		}
	}
	burst := 0
	for p.delay(start.Add(time.Hour)) <= 0 {
		burst++
	}
	if burst != 11 {
		t.Errorf("after a long delay, %d records are sent at once", burst)
	}
}

func TestResumePoint(t *testing.T) {
	var r ackTracker
	for _, line := range []int64{2, 5, 6, 9, 10, 11} {
		r.register(line)
	}
	r.unregisterLast()
	r.complete(0, nil)
	r.complete(3, errors.New("later"))
	r.complete(2, nil)
	r.complete(1, errors.New("earlier"))
	o := r.outcome(10)
	got := fmt.Sprint(o.stored, o.resumeAfter, o.storedLater, o.unconfirmed, o.failure)
	if got != "2 4 1 3 line 5: earlier" {
		t.Errorf("got %s", got)
	}
}

func TestProgress(t *testing.T) {
	defer func(usual time.Duration) { progressInterval = usual }(progressInterval)
	progressInterval = time.Millisecond
	var latest atomic.Value
	p := startProgress(&subcommand.Session{Log: func(format string, args ...any) {
		latest.Store(fmt.Sprintf(format, args...))
	}}, "exported", 200)
	defer p.finish()
	p.records.Store(7)
	p.done.Store(50)
	need.Eventually(t, "a report", func() bool {
		return strings.HasPrefix(fmt.Sprint(latest.Load()), "exported 7 records so far, 0 per second, 25% done, about ")
	})
}

func TestAbandonedOutputKeepsTheOldFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "records")
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := createOutput(t.Context(), path, true, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := out.Write(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	out.abandon()
	content, _ := os.ReadFile(path)
	if files, _ := os.ReadDir(dir); len(files) != 1 || string(content) != "old" {
		t.Errorf("the directory has %v, and the file has %d bytes", files, len(content))
	}
}

func TestOutputKeepsAFileThatAppearsDuringTheExport(t *testing.T) {
	path := filepath.Join(t.TempDir(), "records")
	out, err := createOutput(t.Context(), path, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("other"), 0o600); err != nil {
		t.Fatal(err)
	}
	err = out.commit()
	if content, _ := os.ReadFile(path); err == nil || string(content) != "other" {
		t.Errorf("the file has %q, and the error is %v", content, err)
	}
}

// The range to export includes an offset that the broker never returns, so the export must time out.
func TestStalledExport(t *testing.T) {
	client := odradektest.Start(t, odradektest.Topic("orders", 1)).Client()
	consumer, err := client.NewConsumer(clientlib.ConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	e := &exporter{s: &subcommand.Session{Client: client, StallTimeout: 2 * pollInterval}, consumer: consumer,
		progress: &progress{}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	start := time.Now()
	err = e.exportRange(ctx, offsetRange{clientlib.TopicPartition{Topic: "orders"}, 0, 1})
	if !errors.Is(err, proto.ErrTimeout) || !strings.Contains(err.Error(), "no records from offset 0 for 100ms") ||
		time.Since(start) < e.s.StallTimeout {
		t.Errorf("after %v: %v", time.Since(start), err)
	}
}

func TestInterruptEndsABlockedWrite(t *testing.T) {
	defer func(usual time.Duration) { writeGrace = usual }(writeGrace)
	writeGrace = time.Millisecond
	unread, pipe := io.Pipe()
	defer time.AfterFunc(10*time.Second, func() { unread.Close() }).Stop()
	defer unread.Close()
	ctx, interrupt := context.WithCancel(t.Context())
	out, err := createOutput(ctx, "-", false, pipe)
	if err != nil {
		t.Fatal(err)
	}
	interrupt()
	if _, err := out.Write(make([]byte, 1<<20)); !errors.Is(err, context.Canceled) {
		t.Errorf("the write returned %v", err)
	}
}
