package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// progress is the runner's output. It lists the running steps whenever nothing else has been printed for a while. It
// is safe for concurrent use.
type progress struct {
	mu      sync.Mutex
	out     io.Writer
	printed time.Time
	steps   []*step
}

// step is a running row, build or download.
type step struct {
	name     string
	start    time.Time
	output   string // the file to which the command writes, if any
	read     int64  // the number of its bytes that have been counted
	packages int    // the number of packages that go test has finished
}

func (p *progress) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.printed = time.Now()
	return p.out.Write(text)
}

// begin lists a step until end is called.
func (p *progress) begin(name, output string) (end func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &step{name: name, start: time.Now(), output: output}
	p.steps = append(p.steps, s)
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.steps = slices.DeleteFunc(p.steps, func(other *step) bool { return other == s })
	}
}

// start prints to out, and limits its pauses to about maxSilence until stop is called.
func (p *progress) start(out io.Writer, maxSilence time.Duration) (stop func()) {
	p.out, p.printed = out, time.Now()
	stopped := make(chan struct{})
	go func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(maxSilence / 10):
				p.printIfSilent(maxSilence)
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}

func (p *progress) printIfSilent(maxSilence time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.steps) == 0 || time.Since(p.printed) < maxSilence {
		return
	}
	var parts []string
	for _, s := range p.steps {
		s.countPackages()
		part := fmt.Sprint(s.name, " ", time.Since(s.start).Round(time.Second))
		if s.packages > 1 {
			part += fmt.Sprintf(" (%d packages done)", s.packages)
		}
		parts = append(parts, part)
	}
	p.printed = time.Now()
	fmt.Fprintln(p.out, "  running:", strings.Join(parts, ", "))
}

// countPackages reads the lines that the command has completed since the last call.
func (s *step) countPackages() {
	file, err := os.Open(s.output)
	if err != nil {
		return
	}
	defer file.Close()
	const maxBytes = 64 << 20 // limits the memory and the time of one call
	lines := bufio.NewReader(io.NewSectionReader(file, s.read, maxBytes))
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		s.read += int64(len(line))
		var e event
		if json.Unmarshal(line, &e) == nil && e.Test == "" && (e.Action == "pass" || e.Action == "fail") {
			s.packages++
		}
	}
}
