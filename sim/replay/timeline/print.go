package timeline

import (
	"fmt"
	"io"
	"strings"
	"time"

	"odradek/core/recording"
	"odradek/sim/replay"
)

// Filter selects the events to print.
type Filter struct {
	From, To time.Time // zero means unbounded
	Subject  string
	All      bool // include minor events
}

func (f *Filter) within(from, to time.Time) bool {
	return !to.Before(f.From) && (f.To.IsZero() || !from.After(f.To))
}

// Matches reports whether the filter selects an event.
func (f *Filter) Matches(h *Happening) bool {
	return (f.All || !h.Quiet) && f.within(h.At, h.Until) && h.About(f.Subject)
}

// Summary returns one line for each process, which states what was recorded and how much of it was replayed.
func (s *Story) Summary() (lines []string) {
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			line := fmt.Sprintf("node %d: %s from %s to %s", n.ID, formatCount(r.Events, "event"),
				r.From.Format(time.DateTime), r.To.Format(time.DateTime+".000"))
			switch {
			case r.Differs:
				line += fmt.Sprintf("; the replay diverged after %d events; to replay the rest, use %s", r.Ran,
					replayingRelease(&r.Head))
			case r.Foreign:
				line += fmt.Sprintf("; %d of them could not be replayed, because only %s can read the state snapshot",
					r.Events-r.Ran, releaseOf(&r.Head))
			case r.Ran == 0 && r.Events > 0:
				line += "; none could be replayed"
			case r.Ran == r.Events:
				line += "; all replayed, no divergence"
			default:
				line += fmt.Sprintf("; %d of them were replayed, with no divergence from the recording", r.Ran)
			}
			lines = append(lines, line)
		}
		if wrong := n.MaxCorrection(); wrong.Abs() >= 10*time.Millisecond {
			way := map[bool]string{true: "behind", false: "ahead"}[wrong > 0]
			lines = append(lines, fmt.Sprintf("node %d: its clock was %s %s; the times shown are corrected",
				n.ID, formatDuration(wrong.Abs()), way))
		}
	}
	if lines = append(lines, s.Damage...); s.Dropped > 0 {
		lines = append(lines, fmt.Sprintf("%d timeline entries omitted; save a shorter recording with --last",
			s.Dropped))
	}
	return lines
}

// replayingRelease names a release that makes the same decisions as the one that wrote a recording.
func replayingRelease(h *recording.Head) string {
	if h.Release == "(devel)" { // a build of 0.5.0 or earlier without Git
		return "odradek 0.7.0, which also replays the unnumbered builds of earlier releases"
	}
	if h.Release == replay.Simulated {
		return "the binary that saved the run"
	}
	return "the release that wrote the recording, " + releaseOf(h)
}

// NeedsOtherRelease reports whether this binary could not replay a part of the recordings, because it decides
// differently or cannot read a state snapshot.
func (s *Story) NeedsOtherRelease() bool {
	for _, n := range s.Nodes {
		for _, r := range n.Runs {
			if r.Differs || r.Foreign {
				return true
			}
		}
	}
	return false
}

// NodeName returns the name of the event's node.
func (h *Happening) NodeName() string {
	if h.Node < 0 {
		return ""
	}
	return fmt.Sprint("node ", h.Node)
}

const dayLayout = "Monday, 2 January 2006 (MST)"

// indent is the column at which the text of a line starts.
const indent = len("15:04:05.000  node 10  ")

// Print writes one event.
func (h *Happening) Print(w io.Writer) {
	head := fmt.Sprintf("%s  %s", Clock(h.At), h.NodeName())
	if h.Node < 0 {
		head = ""
	}
	fmt.Fprintf(w, "%-*s %s\n", indent-1, head, h.Line())
	if h.Because != "" {
		fmt.Fprintf(w, "%*s%s\n", indent+2, "", h.Reason())
	}
	for i := 0; h.Kind == Replay && i < len(h.Lines); i++ {
		fmt.Fprintf(w, "%*s%s\n", indent+2, "", h.Lines[i])
	}
}

// Print writes the timeline and returns the number of events printed.
func (s *Story) Print(w io.Writer, f Filter) (count int) {
	day := ""
	for _, h := range s.Happenings {
		if !f.Matches(h) {
			continue
		}
		if d := h.At.Format(dayLayout); d != day {
			day = d
			fmt.Fprintln(w, d)
		}
		h.Print(w)
		count++
	}
	return count
}

// Print writes a causal chain.
func (c Chain) Print(w io.Writer) {
	for i, h := range c {
		if i > 0 {
			fmt.Fprintln(w, strings.Repeat(" ", 4)+"because")
		}
		h.Print(w)
	}
	if chapter := c.Chapter(); chapter != "" {
		fmt.Fprintln(w, "see "+chapter)
	}
}
