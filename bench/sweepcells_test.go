package main

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/bench/report"
	"odradek/bench/target"
	"odradek/internal/testkit/need"
)

func TestSweepWithAFileOfRecords(t *testing.T) {
	need.Slow(t)
	fake, err := target.NewFake(target.FakeOptions{Keep: true})
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "records.txt")
	var out bytes.Buffer
	sweepNewRecords := func() error {
		var text strings.Builder
		for range 400 {
			text.WriteString(rand.Text() + rand.Text() + "\r\nx\r\n") // x is shorter than a timestamp
		}
		if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := rootCommand()
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs(append(strings.Fields("sweep --reps 1 --warmup 20ms --length 200ms --latency-budget 1ns "+
			"--cells rate=50K --cells codec=zstd,rate=50K --cells batch=1M,codec=zstd "+
			"--cells mode=client,codec=zstd,linger=20ms,rate=10K"),
			"--bootstrap", fake.Address(), "--records", file, "--out", dir))
		return cmd.ExecuteContext(t.Context())
	}
	if err := sweepNewRecords(); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	results, ok := report.Before(dir)
	if !ok || len(results.Cells) != 3 {
		t.Fatalf("want the results of three cells:\n%s", &out)
	}
	for _, s := range results.Cells {
		if ratio := s.Metrics["ratio"].Median; ratio > 1.7 { // each random character has 5 bits
			t.Errorf("%s compresses random text by a factor of %v", s.ID, ratio)
		}
	}
	page, _ := os.ReadFile(filepath.Join(dir, "report.html"))
	for _, want := range []string{"skips such workloads (1)", "399 of the 800 records", "latency budget of 1ns"} {
		if !strings.Contains(out.String(), want) || !bytes.Contains(page, []byte(want)) {
			t.Errorf("the report or the output lacks %q:\n%s", want, &out)
		}
	}
	if err := sweepNewRecords(); exitCode(err) != exitUsage {
		t.Errorf("resuming with other records: %v", err)
	}
}
