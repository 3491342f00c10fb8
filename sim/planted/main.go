// Command planted verifies that the simulator detects each bug of bugs/. It tries the seed that results.md records, if
// any, and otherwise searches for one. It fails if no seed fails an oracle that the bug's file names.
//
//	go run ./sim/planted                        all
//	go run ./sim/planted --only lost-answer     one
//	go run ./sim/planted --class E              those of a class
//	go run ./sim/planted --sample 4             so many, in rotation
//	go run ./sim/planted --only X --alone       and no other oracle catches it than those that its file names
//	go run ./sim/planted --compile              each compiles; no sweep
//	go run ./sim/planted --only X --build FILE  the simulator with the bug, to run by hand: FILE sim --seed N
//	go run ./sim/planted --debug ./odradek      ten bugs can be debugged from their recordings, as the manual shows
//	go run ./sim/planted --oracles              no bug: the names of the oracles, and where each is
//	go run ./sim/planted --page                 all, and write sim/planted/results.md
//	go run ./sim/planted reach                  no bug: which blocks of the core and which changes of state few seeds reach
//	go run ./sim/planted swarm                  no bug: what the profile swarm never exercises
//	go run ./sim/planted mutants                no bugs by hand: 20 small changes that are drawn (docs/SIMULATION.md)
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/sim/cli"
)

// flags of the command line.
type flags struct {
	jobs     int
	only     string
	node     bool
	class    string
	sample   int
	profile  string // sweep this one, whatever the file says
	seeds    int    // at most; 0: as many as the class allows
	share    int    // seeds with which the share of detecting seeds is measured; 0: it is not
	from     int    // the first seed of a search
	keep     string // the directory in which simulators are kept; "": they are not
	compile  bool
	alone    bool
	debug    string // the odradek binary for debugAll; "": bugs are not debugged
	rewrite  bool
	build    string               // where the simulator with the bug goes; "": it is swept
	page     func(*verdict) error // writes a verdict down; nil: nothing is to be written
	patience time.Duration
}

// subcommands are those besides sim and the planting of bugs.
var subcommands = map[string]func([]string) error{"mutants": mutantsCommand, "reach": reachCommand,
	"reached": runReached, "silenced": runSilenced, "listed": runListedSeeds, "swarm": swarmCommand,
	"exercised": runExercised, "strategy": runStrategy}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "sim" {
		os.Exit(simulate(os.Stderr, os.Args[2:]))
	}
	if len(os.Args) > 1 && os.Args[1] == "replay" { // only a binary with the same bug can replay its recordings
		os.Exit(execute(cli.Replay(), os.Stderr, os.Args[2:]))
	}
	if len(os.Args) > 1 && subcommands[os.Args[1]] != nil {
		if err := subcommands[os.Args[1]](os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, "planted: "+err.Error())
			os.Exit(1)
		}
		return
	}
	var f flags
	flag.IntVar(&f.jobs, "jobs", 2, "number of seeds to run in parallel")
	flag.StringVar(&f.only, "only", "", "plant only these bugs (comma-separated names)")
	flag.StringVar(&f.class, "class", "", "plant only the bugs of this class: E, M, H or canary")
	flag.IntVar(&f.sample, "sample", 0,
		"plant the canaries and this many other bugs; the selection changes with every commit to core")
	flag.IntVar(&f.share, "share", 0, "measure which share of this many seeds detects each bug")
	flag.IntVar(&f.seeds, "seeds", 0,
		"number of seeds to search unless a recorded seed fails (default: the limit of the bug's class)")
	flag.IntVar(&f.from, "from", 0, "first seed of that search")
	flag.StringVar(&f.keep, "keep", "", "keep the simulator with all bugs in this directory, and reuse it")
	flag.StringVar(&f.profile, "profile", "", "simulator profile to use instead of the one in the bug's file")
	flag.StringVar(&f.build, "build", "",
		"build the simulator with the bug from --only into this file, and run no seeds")
	flag.BoolVar(&f.node, "node", false, "with --build: build the full odradek binary, to run a real node with the bug")
	flag.BoolVar(&f.compile, "compile", false, "check that each bug compiles, and run no seeds")
	flag.BoolVar(&f.alone, "alone", false,
		"disable the bug's own oracles and check that 100 more seeds (or --seeds) pass")
	flag.StringVar(&f.debug, "debug", "", "check that saved recordings show the wrong state of ten bugs, and run "+
		manualPage+"; the value is the path of the odradek binary")
	flag.BoolVar(&f.rewrite, "rewrite", false, "with --debug: update the seed and the outputs on that page")
	oracles := flag.Bool("oracles", false, "list every oracle with a file that defines it, and exit")
	page := flag.Bool("page", false, "record the seeds that are hard to find in sim/planted/results.md")
	flag.DurationVar(&f.patience, "patience", 30*time.Minute, "time limit of the search for the bugs of one profile")
	if flag.Parse(); flag.NArg() > 0 { // else a word that is no command would begin the sweep of all bugs
		fmt.Fprintf(os.Stderr, "planted: unknown command %q: expected sim, replay, mutants, reach, swarm, or flags\n",
			flag.Arg(0))
		os.Exit(2)
	}
	if *oracles {
		if err := printOracles(os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, "planted: "+err.Error())
			os.Exit(1)
		}
		return
	}
	if err := run(os.Stdout, &f, *page); err != nil {
		fmt.Fprintln(os.Stderr, "planted: "+err.Error())
		os.Exit(1)
	}
}

// simulate is `odradek sim`.
func simulate(errOut io.Writer, args []string) int { return execute(cli.Command(), errOut, args) }

// execute runs a command of odradek, and returns its exit code.
func execute(cmd *cobra.Command, errOut io.Writer, args []string) int {
	cmd.SetArgs(args)
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	err := cmd.Execute()
	if err == nil {
		return 0
	}
	fmt.Fprintln(errOut, err)
	var coded interface{ ExitCode() int }
	if errors.As(err, &coded) {
		return coded.ExitCode()
	}
	return 1
}

func run(out io.Writer, f *flags, page bool) error {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt)
	defer cancel()
	root, err := findRoot()
	if err != nil {
		return err
	}
	all, err := readBugs(root)
	if err != nil {
		return err
	}
	bugs, err := choose(all, f, root)
	if err != nil {
		return err
	}
	if page {
		f.page = func(v *verdict) error { return writePage(root, all, v) }
	}
	t, err := copyTree(root)
	if err != nil {
		return err
	}
	switch {
	case f.build != "":
		err = buildOne(ctx, t, bugs, f.build, f.node)
	case f.debug != "":
		err = debugAll(ctx, out, t, all, bugs, f)
	case f.compile:
		err = compileAll(ctx, out, t, bugs)
	default:
		err = verifyAll(ctx, out, t, all, bugs, f)
	}
	return errors.Join(err, t.remove())
}

// findRoot returns the folder of go.mod, here or above.
func findRoot() (string, error) {
	dir, err := os.Getwd()
	for err == nil {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		up := filepath.Dir(dir)
		if up == dir {
			return "",
				errors.New("no go.mod found in this directory or its parents: run the command inside the repository")
		}
		dir = up
	}
	return "", err
}

// bugsFolder is where the bugs lie, one a file.
const bugsFolder = "sim/planted/bugs"

func readBugs(root string) (bugs []bug, err error) {
	files, err := filepath.Glob(filepath.Join(root, bugsFolder, "*.txt"))
	if err != nil {
		return nil, err
	}
	for _, path := range files { // sorted
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		b, err := parseBug(strings.TrimSuffix(filepath.Base(path), ".txt"), string(text))
		if err != nil {
			return nil, err
		}
		bugs = append(bugs, b)
	}
	return bugs, nil
}

// choose returns the bugs that the flags ask for.
func choose(all []bug, f *flags, root string) ([]bug, error) {
	keep := all
	if f.only != "" {
		names := strings.Split(f.only, ",")
		keep = slices.DeleteFunc(slices.Clone(keep), func(b bug) bool { return !slices.Contains(names, b.name) })
		if len(keep) != len(names) {
			return nil, fmt.Errorf("--only %s: at least one name is not a bug in %s", f.only, bugsFolder)
		}
	}
	if f.class != "" {
		keep = slices.DeleteFunc(slices.Clone(keep), func(b bug) bool { return string(b.class) != f.class })
	}
	if f.sample > 0 {
		turn, err := rotationSeed(root)
		if err != nil {
			return nil, err
		}
		keep = sample(keep, f.sample, turn)
	}
	if len(keep) == 0 {
		return nil, errors.New("no bug matches the given flags")
	}
	if f.profile != "" {
		keep = slices.Clone(keep)
		for i := range keep {
			keep[i].profile = f.profile
		}
	}
	return keep, nil
}

// buildOne builds the simulator with one bug.
func buildOne(ctx context.Context, t *tree, bugs []bug, path string, node bool) error {
	if len(bugs) != 1 {
		return fmt.Errorf("--build requires exactly one bug, but %d are selected: select one with --only", len(bugs))
	}
	if err := t.plant(&bugs[0]); err != nil {
		return err
	}
	build := func(ctx context.Context) error { return t.buildFor(ctx, &bugs[0]) }
	if node {
		build = func(ctx context.Context) error { return t.run(ctx, "build", "-trimpath", "-o", simulator, ".") }
	}
	if err := build(ctx); err != nil {
		return err
	}
	return t.saveSimulator(path)
}

// line is the verdict as it is printed.
func (v *verdict) line() string {
	head := fmt.Sprintf("%-4s %-36s %-6s", v.bug.row, v.bug.name, v.bug.class)
	also := ""
	if len(v.others) > 0 {
		o := &v.others[0]
		also = fmt.Sprintf(" (other oracles failed in %d earlier seeds; %s in seed %d: %s)", len(v.others), o.oracle,
			o.seed, o.text)
	}
	if v.share.total > 0 {
		also += "  detected in " + v.share.String() + " seeds"
	}
	if v.alone != nil {
		also += "  " + v.alone.String()
	}
	switch {
	case v.bug.class == harmless && v.fine():
		return fmt.Sprintf("%s not detected, as expected, below seed %d", head, v.next)
	case v.bug.class == harmless && len(v.others) > 0:
		return head + " FIRED   although the change is harmless" + also
	case v.caught == nil:
		return fmt.Sprintf("%s MISSED  below seed %d of %s%s", head, v.next, v.bug.profile, also)
	}
	return fmt.Sprintf("%s %-12s seed %d of %s%s", head, v.caught.oracle, v.caught.seed, v.bug.profile, also)
}
