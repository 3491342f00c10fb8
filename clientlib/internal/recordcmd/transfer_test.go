package recordcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"odradek/clientlib/internal/subcommand"
	"odradek/internal/checks/need"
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
	var r receipts
	for _, line := range []int64{2, 5, 6, 9, 10, 11} {
		r.expect(line)
	}
	r.withdraw()
	r.settle(0, nil)
	r.settle(3, errors.New("later"))
	r.settle(2, nil)
	r.settle(1, errors.New("earlier"))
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
	out, err := createOutput(path, true, nil)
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
