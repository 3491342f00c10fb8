package cli

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"regexp"
	"strconv"
	"strings"

	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/scenario"
)

// How much of a failing run is printed.
const (
	lastLines    = 40 // of the trace
	touchedLines = 25 // of what the invariant is about
)

// telling keeps of a running seed what is printed if it fails.
type telling struct {
	ring     [lastLines]string
	lines    int
	schedule []string // faults, when they struck
}

func (s *telling) keep(entry []byte) {
	for line := range traceLines(entry) {
		s.ring[s.lines%lastLines] = line
		s.lines++
		if strings.Contains(line, " fault ") {
			s.schedule = append(s.schedule, line)
		}
	}
}

// traceLines gives the lines of an entry of the trace. That of a step's effects has one for each effect: each gets the time and the node, so that what is grepped
// out of a trace can be read.
func traceLines(entry []byte) iter.Seq[string] {
	text := strings.TrimSuffix(string(entry), "\n")
	head, effects, _ := strings.Cut(text, "\n")
	return func(yield func(string) bool) {
		if !strings.HasSuffix(head, " ") { // an event, or a note: what it quotes may have several lines
			yield(strings.ReplaceAll(text, "\n", "; "))
			return
		}
		for effect := range strings.SplitSeq(effects, "\n") {
			if !yield(head + "< " + effect) {
				return
			}
		}
	}
}

// tell prints how a seed failed: the finding and what to do next, the faults, what last touched the partition that the finding names, the trace's end, and the options.
func (s *telling) tell(out io.Writer, f *flags, cfg *sim.Config, r *sim.Result) {
	f.conclude(out, r)
	fmt.Fprintf(out, "\ninjected faults:\n")
	for _, line := range s.schedule {
		fmt.Fprintln(out, timed(line))
	}
	if subject := partitionName.FindString(r.Found); subject != "" {
		fmt.Fprintf(out, "\nlast events that affected %s:\n", subject)
		for _, line := range touched(f, cfg.Edit, subject) {
			fmt.Fprintln(out, timed(line))
		}
	}
	fmt.Fprintf(out, "\nlast %d lines of the trace:\n", min(s.lines, lastLines))
	for i := max(0, s.lines-lastLines); i < s.lines; i++ {
		fmt.Fprintln(out, timed(s.ring[i%lastLines]))
	}
	fmt.Fprintf(out, "\noptions:\n")
	printOptions(out, &cfg.Options)
	fmt.Fprintln(out)
	if terminal(out) { // which shows the end of so much
		f.conclude(out, r)
	}
}

// conclude says what the oracle found, how to run the seed again, and what to type next.
func (f *flags) conclude(out io.Writer, r *sim.Result) {
	fmt.Fprintf(out, "oracle %s: %s\nreproduce: %s\n", r.Oracle, shrink.Named(r.Found), f.again(f.seed)+f.edited())
	if f.edit == "" {
		fmt.Fprintf(out, "next: %s\n", f.shrinkCommandLine(f.seed))
	}
	fmt.Fprintln(out, describeClass(r))
	f.printDebugCommands(out, r)
}

// timed is a line of the trace as people read it: its time in seconds, and records by their names.
func timed(line string) string {
	stamp, rest, _ := strings.Cut(line, " ")
	at, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return line
	}
	who, text, _ := strings.Cut(rest, " ")
	if who == "world" {
		text = shrink.Named(text)
	}
	return fmt.Sprintf("%8s  %-7s %s", shrink.Clock(sim.Time(at)), who, text)
}

func printOptions(out io.Writer, o *scenario.Options) {
	for _, line := range shrink.OptionLines(o) {
		fmt.Fprintln(out, line)
	}
}

var partitionName = regexp.MustCompile(`\b(t[0-9]+|churn)-[0-9]+\b`)

// edited is what the command that runs the seed again needs besides.
func (f *flags) edited() string {
	if f.edit == "" {
		return ""
	}
	return " --edit " + quoted(f.edit)
}

// touched runs the seed again and returns the last lines that name a partition, by its topic's name or id.
func touched(f *flags, edit *scenario.Edit, subject string) []string {
	topic, number, _ := strings.Cut(subject, "-")
	opened := regexp.MustCompile(`([A-Za-z0-9_-]{22})-[0-9]+ dir=[0-9]+ topic="?` + topic + `\b`)
	names := [][]byte{[]byte(subject)}
	var ring []string
	cfg := sim.Config{Options: scenario.Draw(f.seed, f.drawn.Of(f.seed)), BlackBox: f.blackBox, JudgesOnly: f.judges,
		Warn: f.failOn.warn(nil),
		Edit: edit}
	cfg.Trace = func(entry []byte) {
		for _, m := range opened.FindAllSubmatch(entry, -1) {
			if id := []byte(string(m[1]) + "-" + number); !contains(names, id) {
				names = append(names, id)
			}
		}
		if !contains(names, entry) {
			return
		}
		for line := range traceLines(entry) {
			if contains(names, []byte(line)) {
				ring = append(ring, line)
			}
		}
		ring = ring[max(0, len(ring)-touchedLines):]
	}
	sim.Run(cfg)
	return ring
}

// contains reports whether text names one of names.
func contains(names [][]byte, text []byte) bool {
	for _, name := range names {
		if i := bytes.Index(text, name); i >= 0 && (i+len(name) == len(text) || text[i+len(name)] < '0' || text[i+len(name)] > '9') {
			return true
		}
	}
	return false
}
