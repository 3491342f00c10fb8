package logpipe

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// TestReaderStops checks that a stalled reader blocks no writer, and that the number of dropped lines is reported
// later.
func TestReaderStops(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	p := New(writer)
	line := []byte(strings.Repeat("x", 1023) + "\n")
	const lines = 2000 // The kernel buffers 64 KiB, and the Pipe 1 MiB.
	for range lines {
		if n, err := p.Write(line); n != len(line) || err != nil {
			t.Fatalf("%d, %v", n, err)
		}
	}
	seen := make(chan [2]int, 1) // the lines read, and the lines reported as dropped
	go func() {
		read, lost := 0, 0
		for in := bufio.NewScanner(reader); in.Scan() && in.Text() != "the last"; {
			if n, _ := fmt.Sscanf(in.Text(), "%d lines of this log were left out", &lost); n == 0 {
				read++
			}
		}
		seen <- [2]int{read, lost}
	}()
	for {
		_, _ = p.Write([]byte("the last\n")) // This line is dropped too until the reader has caught up.
		select {
		case got := <-seen:
			if got[0] == lines || got[0]+got[1] < lines {
				t.Errorf("%d lines were read and %d reported as dropped, of %d", got[0], got[1], lines)
			}
			return
		case <-time.After(time.Millisecond):
		}
	}
}

// TestReaderExits checks that a process survives when the reader of its standard error has gone.
func TestReaderExits(t *testing.T) {
	if os.Getenv("LOGPIPE_SPEAKS") != "" {
		Outlive()
		p := New(os.Stderr)
		for range 3 {
			_, _ = p.Write([]byte("a line\n"))
			p.Close(time.Minute)
		}
		os.Exit(7)
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestReaderExits$")
	cmd.Env, cmd.Stderr = append(os.Environ(), "LOGPIPE_SPEAKS=1"), writer
	reader.Close()
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("the process exited with %v", err)
	}
}
