package cli

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"odradek/sim/cli/shrink"
)

// rarely is how much of a search's time lies between two lines that nobody waits for at a terminal.
const rarely = 10 * time.Second

// progress tells how far a search has come: on a terminal in one line that is renewed, elsewhere in a line now and then.
type progress struct {
	out   io.Writer
	whole shrink.Size
	said  bool
	left  time.Duration // when the last line was written
	lines *mpb.Progress // nil: no terminal
	line  *mpb.Bar
	text  atomic.Value
}

func newProgress(out io.Writer) *progress {
	p := &progress{out: out}
	if terminal(out) {
		p.lines = mpb.New(mpb.WithOutput(out))
	}
	return p
}

// tell is given the size of the least run so far, and how long the search may still take.
func (p *progress) tell(now shrink.Size, left time.Duration) {
	if !p.said {
		p.whole = now
	}
	text := fmt.Sprintf("shrinking the failing run: faults %s, clients %s, batches %s, at most %.0f s remaining",
		fell(p.whole.Faults, now.Faults), fell(p.whole.Clients, now.Clients),
		fell(p.whole.Batches, now.Batches), left.Seconds())
	p.text.Store(text)
	switch {
	case p.lines == nil && (!p.said || p.left-left >= rarely):
		p.left = left
		fmt.Fprintln(p.out, text)
	case p.lines != nil && p.line == nil:
		p.line = p.lines.New(0, mpb.NopStyle(), mpb.BarRemoveOnComplete(),
			mpb.PrependDecorators(decor.Any(func(decor.Statistics) string { return p.text.Load().(string) })))
	}
	p.said = true
}

// fell writes what there was and what there is, or one number if they are the same.
func fell(whole, now int) string {
	if whole == now {
		return fmt.Sprint(now)
	}
	return fmt.Sprintf("%d → %d", whole, now)
}

// end takes the line away.
func (p *progress) end() {
	if p.line != nil {
		p.line.Abort(true)
		p.lines.Wait()
	}
}
