package cli

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"
)

const (
	barSteps = 1000
	// checkpointInterval is the time after which a sweep saves its plan, and prints a progress line if it has no bar.
	checkpointInterval = time.Minute
)

// sweepProgress shows a progress bar on a terminal, and otherwise prints a line at each checkpoint.
type sweepProgress struct {
	out, errOut io.Writer
	start       time.Time
	lines       *mpb.Progress // nil if errOut is not a terminal
	bar         *mpb.Bar
	text        atomic.Pointer[string]
}

func newSweepProgress(out, errOut io.Writer) *sweepProgress {
	p := &sweepProgress{out: out, errOut: errOut, start: time.Now()}
	p.text.Store(new(""))
	if terminal(errOut) {
		p.lines = mpb.New(mpb.WithOutput(errOut), mpb.WithWidth(32))
		p.bar = p.lines.AddBar(barSteps,
			mpb.AppendDecorators(decor.Any(func(decor.Statistics) string { return *p.text.Load() })))
	}
	return p
}

// Write prints to the sweep's output, above the bar if they share a terminal.
func (p *sweepProgress) Write(text []byte) (int, error) {
	if p.lines != nil && terminal(p.out) {
		return p.lines.Write(text)
	}
	return p.out.Write(text)
}

func (p *sweepProgress) update(done float64, seeds, failed int) {
	const longest = 1000 * time.Hour
	left := time.Duration(min(float64(time.Since(p.start))*(1-done)/done, float64(longest)))
	p.text.Store(new(fmt.Sprintf("%.0f%%: %d run, %d failed, %s left", 100*done, seeds, failed,
		left.Round(time.Second))))
	if p.bar != nil {
		p.bar.SetCurrent(int64(done * (barSteps - 1))) // a complete bar would no longer be updated
	}
}

func (p *sweepProgress) checkpoint() {
	if p.bar == nil {
		fmt.Fprintln(p.errOut, *p.text.Load())
	}
}

func (p *sweepProgress) end() {
	if p.bar != nil {
		p.bar.Abort(false)
		p.lines.Wait()
	}
}
