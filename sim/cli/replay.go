package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/core/record"
	"odradek/core/recording"
	"odradek/disk/archive"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/input/textfile"
	"odradek/sim/replay/timeline"
)

type replayFlags struct {
	at, from, to string
	about        string
	page         string
	names        string
	slow         time.Duration
	all          bool
	node         int32
	event        int
}

// Replay returns the `odradek replay` command.
func Replay() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:   "replay FILE... [why [SUBJECT] [SYMPTOM]]",
		Short: "Replay flight recordings to show what happened and why",
		Long: `Replay the flight recordings of one or more nodes, and print a combined timeline of their events.
FILE is a file from "odradek recording save", or a node's recording directory.

With "why", trace an error or delay that a client saw back to its root cause. SUBJECT is a
partition, a topic, a group or a node (node-ID). SYMPTOM is one of:
  ` + timeline.SymptomWords + `

With --at and without "why" or --html, stop at that time and read debugger commands. To stop at
the position that a failed simulation has printed, use --node and --event.

The exit code is 23 if this binary makes a different decision than the recorded node did, or
cannot read its state snapshot.`,
		Example: `  odradek replay node-*.odr
  odradek replay node-*.odr why
  odradek replay node-*.odr why orders-5 refused --at 02:38:36
  odradek replay node-1.odr --at 02:38:36.517
  odradek replay seed-42/node-*.odr --node 2 --event 1375
  odradek replay node-*.odr --html story.html`,
		RunE: f.run,

		Annotations: cmdclass.Routine.Annotations(),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.at, "at", "", "with \"why\", explain the error or delay at this time, such as "+
		"02:38:36;\nwithout \"why\", replay up to this time and start the debugger")
	flags.Int32Var(&f.node, "node", 0, "with --at or --event, start the debugger on the node with this ID")
	flags.IntVar(&f.event, "event", 0, "with --node, replay that node's first N events and start the debugger")
	flags.StringVar(&f.from, "from", "", "show only events at or after this time, such as 02:38:36")
	flags.StringVar(&f.to, "to", "", "show only events at or before this time, such as 02:40:00")
	flags.StringVar(&f.about, "about", "", "show only events for this partition, topic, group or node (node-ID)")
	flags.StringVar(&f.page, "html", "", "write the timeline to this file as an HTML page")
	flags.StringVar(&f.names, "names", "shown",
		"how to print topic, group, client and host names: shown (unchanged)\nor hidden (replaced with pseudonyms)")
	flags.Var(quantity.DurationFlag(&f.slow, timeline.DefaultSlow), "slow",
		"report an acknowledgement or fsync as slow if it takes longer than this duration")
	flags.BoolVar(&f.all, "all", false, "also show minor events")
	return cmd
}

// divergedError is the result of a replay that only another release can complete.
type divergedError struct{}

func (divergedError) Error() string {
	return "the replay is incomplete: this binary makes a different decision than the recorded node did, or cannot " +
		"read its state snapshot"
}
func (divergedError) ExitCode() int { return 23 }

// openRecordings reads recording files. It uses the intact part of a truncated file.
func openRecordings(paths []string, errOut io.Writer) (all []archive.Piece, err error) {
	if len(paths) == 0 {
		return nil, UsageError{errors.New("no recording files specified; create them with odradek recording save")}
	}
	for _, path := range paths {
		pieces, err := archive.Open(path)
		var pathErr *fs.PathError
		switch {
		case errors.As(err, &pathErr):
			return nil, err
		case err != nil && len(pieces) == 0:
			return nil, fmt.Errorf("%s: %w", path, err)
		case err != nil:
			fmt.Fprintf(errOut, "%s: %v; replaying only the part before the error\n", path, err)
		}
		all = append(all, pieces...)
	}
	return all, checkSameCluster(all)
}

// checkSameCluster rejects recordings of nodes from different clusters. It compares only each node's newest chunk,
// because a ring may also hold chunks from an earlier cluster.
func checkSameCluster(pieces []archive.Piece) error {
	newest := map[record.NodeID]recording.Head{}
	for _, p := range pieces {
		if p.Head.Began.Wall >= newest[p.Head.Node].Began.Wall {
			newest[p.Head.Node] = p.Head
		}
	}
	first := newest[pieces[0].Head.Node]
	for _, p := range pieces {
		if other := newest[p.Head.Node]; other.Cluster != first.Cluster {
			return fmt.Errorf("nodes %d and %d belong to different clusters; replay each cluster separately",
				first.Node, other.Node)
		}
	}
	return nil
}

func (f *replayFlags) run(cmd *cobra.Command, args []string) error {
	files, whyArg := args, slices.IndexFunc(args, func(word string) bool { return strings.EqualFold(word, "why") })
	var q timeline.Question
	var err error
	if whyArg >= 0 {
		files = args[:whyArg]
		q, err = timeline.ParseQuestion(args[whyArg+1:])
	}
	hidden := strings.EqualFold(f.names, "hidden")
	switch {
	case err != nil:
		return UsageError{err}
	case !hidden && !strings.EqualFold(f.names, "shown"):
		return UsageError{fmt.Errorf("invalid --names %s: must be shown or hidden", f.names)}
	case f.slow <= 0:
		return UsageError{fmt.Errorf("invalid --slow %s: must be a positive duration, such as 100ms", f.slow)}
	case hidden && f.debugs(whyArg >= 0):
		return UsageError{errors.New("--names hidden cannot be used when stepping with --at or --event, because the " +
			"debugger prints raw events")}
	}
	if err := f.checkStart(cmd, whyArg >= 0); err != nil {
		return UsageError{err}
	}
	pieces, err := openRecordings(files, cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	s := timeline.BuildTimeline(pieces, timeline.Options{Slow: f.slow})
	filter := timeline.Filter{Subject: f.about, All: f.all}
	for flag, to := range map[*string]*time.Time{&f.at: &q.At, &f.from: &filter.From, &f.to: &filter.To} {
		if *flag != "" {
			if *to, err = s.ParseTime(*flag); err != nil {
				return UsageError{err}
			}
		}
	}
	if hidden {
		s.HideNames()
	}
	if err := f.print(cmd, s, filter, q, whyArg >= 0); err != nil || !s.NeedsOtherRelease() {
		return err
	}
	return divergedError{}
}

// debugs reports whether the command line starts the debugger.
func (f *replayFlags) debugs(whyArg bool) bool {
	return (f.at != "" || f.event != 0) && !whyArg && f.page == ""
}

// checkStart validates --node and --event as far as that is possible without the recordings.
func (f *replayFlags) checkStart(cmd *cobra.Command, whyArg bool) error {
	hasNode, hasEvent := cmd.Flags().Changed("node"), cmd.Flags().Changed("event")
	switch {
	case hasEvent && (!hasNode || f.at != "" || f.event < 1):
		return errors.New("--event counts the events of one node from 1, so it needs --node and replaces --at, as in " +
			"--node 2 --event 1375")
	case hasNode && !f.debugs(whyArg):
		return errors.New("--node starts the debugger, so it needs --at or --event, without \"why\" or --html; to " +
			"filter the timeline, use --about node-ID")
	}
	return nil
}

// debug runs the debugger.
func (f *replayFlags) debug(cmd *cobra.Command, s *timeline.Story, at time.Time) error {
	start := timeline.Start{At: at, Event: f.event}
	if cmd.Flags().Changed("node") {
		if start.Node = s.NodeOf(record.NodeID(f.node)); start.Node == nil {
			return UsageError{fmt.Errorf("--node %d: the files contain no recording of that node; add its file",
				f.node)}
		}
		if events := start.Node.Events(); f.event > events {
			return UsageError{fmt.Errorf("--event %d: the recording of node %d has only %d events; use a number from "+
				"the run that saved these files", f.event, f.node, events)}
		}
	}
	s.Step(textfile.NewReader(cmd.InOrStdin(), nil), cmd.OutOrStdout(), start)
	return nil
}

// maxExplanations is the number of distinct problems that "why" explains at once.
const maxExplanations = 8

func (f *replayFlags) print(
	cmd *cobra.Command, s *timeline.Story, filter timeline.Filter, q timeline.Question, whyArg bool,
) error {
	if f.debugs(whyArg) {
		return f.debug(cmd, s, q.At)
	}
	out := bufio.NewWriter(cmd.OutOrStdout())
	var err error
	switch {
	case f.page != "":
		err = writePage(f.page, s, filter, q)
	case whyArg:
		chains := s.Answer(q)
		for i, chain := range chains[:min(len(chains), maxExplanations)] {
			if i > 0 {
				fmt.Fprintln(out)
			}
			chain.Print(out)
		}
		if len(chains) > maxExplanations {
			fmt.Fprintf(out, "\n%d more not shown; to narrow the search, specify a partition, topic, group or node, "+
				"or a time with --at\n", len(chains)-maxExplanations)
		}
		if len(chains) == 0 && s.NeedsOtherRelease() {
			fmt.Fprintln(out, "the replayed part of the recordings has no matching errors or delays, but the rest may")
		} else if len(chains) == 0 {
			err = errors.New("the recordings contain no matching errors or delays; run odradek replay without " +
				"\"why\" to see all events")
		}
	default:
		s.Print(out, filter)
	}
	err = errors.Join(err, out.Flush())
	for _, line := range s.Summary() {
		fmt.Fprintln(cmd.ErrOrStderr(), line)
	}
	return err
}

func writePage(path string, s *timeline.Story, filter timeline.Filter, q timeline.Question) error {
	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("--html: %w", err)
	}
	w := bufio.NewWriter(file)
	return errors.Join(s.Page(w, filter, q), w.Flush(), file.Close())
}
