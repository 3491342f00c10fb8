// Package logpipe writes a process's log output asynchronously. Writers never block, so the node keeps serving even if
// the reader is slow, stopped or gone. Start with New.
package logpipe

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// maxBuffered is how many bytes are buffered for the reader. Lines that do not fit are dropped, and their count is
// logged when there is space again.
const maxBuffered = 1 << 20

// Pipe buffers log lines for a writer. Create one with New.
type Pipe struct {
	out io.Writer

	mu            sync.Mutex
	buffered      []byte
	dropped       int // the number of dropped lines
	writing       bool
	formatDropped func(int) string
	empty         sync.Cond // signaled when the buffer is empty and no write is in progress
}

// New returns a Pipe that writes to out.
func New(out io.Writer) *Pipe {
	p := &Pipe{out: out, formatDropped: droppedLinesMessage}
	p.empty.L = &p.mu
	return p
}

func droppedLinesMessage(n int) string {
	return fmt.Sprintf("%d lines of this log were left out because the reader of the log was too slow", n)
}

// TellLost sets the function that formats the line which replaces dropped lines.
func (p *Pipe) TellLost(line func(lines int) string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.formatDropped = line
}

// Outlive keeps the process running when the reader of its standard output or standard error has gone. Otherwise the
// next write would kill it with SIGPIPE.
func Outlive() {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // Child processes would inherit signal.Ignore.
}

// Write buffers one or more complete lines. It never blocks and never fails.
func (p *Pipe) Write(lines []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.buffered)+len(lines) > maxBuffered {
		p.dropped++
		return len(lines), nil
	}
	if p.dropped > 0 {
		p.buffered = append(append(p.buffered, p.formatDropped(p.dropped)...), '\n')
		p.dropped = 0
	}
	p.buffered = append(p.buffered, lines...)
	if !p.writing {
		p.writing = true
		go p.drain()
	}
	return len(lines), nil
}

// drain writes until the buffer is empty. It discards lines that cannot be written, but keeps trying, because another
// reader may attach later.
func (p *Pipe) drain() {
	var spare []byte
	p.mu.Lock()
	for len(p.buffered) > 0 {
		lines := p.buffered
		p.buffered = spare[:0]
		p.mu.Unlock()
		_, _ = p.out.Write(lines)
		spare = lines
		p.mu.Lock()
	}
	p.buffered, p.writing = nil, false
	p.empty.Broadcast()
	p.mu.Unlock()
}

// Close waits until all lines are written, or until wait has elapsed.
func (p *Pipe) Close(wait time.Duration) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.mu.Lock()
		defer p.mu.Unlock()
		for p.writing {
			p.empty.Wait()
		}
	}()
	select {
	case <-done:
	case <-time.After(wait):
	}
}
