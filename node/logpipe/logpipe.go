// Package logpipe carries what a process says to whoever reads it. Who writes never waits: the reader may be slow, stopped or gone, and the node serves on.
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

// roomMax is how many bytes wait for a reader. What does not fit is counted, and the count is told when there is room again.
const roomMax = 1 << 20

// Pipe is a log on its way out. Make one with New.
type Pipe struct {
	out io.Writer

	mu       sync.Mutex
	waits    []byte
	lost     int // lines that found no room
	writing  bool
	tellLost func(int) string
	empty    sync.Cond // signalled when nothing waits and nothing is being written
}

// New returns a Pipe to out.
func New(out io.Writer) *Pipe {
	p := &Pipe{out: out, tellLost: lostLines}
	p.empty.L = &p.mu
	return p
}

func lostLines(n int) string {
	return fmt.Sprintf("%d lines of this log were left out because the reader of the log was too slow", n)
}

// TellLost sets the line that stands for lines which found no room.
func (p *Pipe) TellLost(line func(lines int) string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tellLost = line
}

// Outlive has the process live on when the reader of its standard output or standard error is gone: the kernel would end it with the next line that it writes.
func Outlive() {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // not Ignore: processes that it starts would inherit that
}

// Write takes one or more whole lines. It never waits and never fails.
func (p *Pipe) Write(lines []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waits)+len(lines) > roomMax {
		p.lost++
		return len(lines), nil
	}
	if p.lost > 0 {
		p.waits = append(append(p.waits, p.tellLost(p.lost)...), '\n')
		p.lost = 0
	}
	p.waits = append(p.waits, lines...)
	if !p.writing {
		p.writing = true
		go p.carry()
	}
	return len(lines), nil
}

// carry writes until nothing waits. What cannot be written is gone: another reader may come later.
func (p *Pipe) carry() {
	var spare []byte
	p.mu.Lock()
	for len(p.waits) > 0 {
		lines := p.waits
		p.waits = spare[:0]
		p.mu.Unlock()
		_, _ = p.out.Write(lines)
		spare = lines
		p.mu.Lock()
	}
	p.waits, p.writing = nil, false
	p.empty.Broadcast()
	p.mu.Unlock()
}

// Close waits until everything is written, but no longer than wait.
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
