package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The flag --debug verifies that a user can debug a failing seed with the commands that it prints. For each of
// debugCases, it searches for a seed, saves the run, replays all recordings, and looks at the state in the debugger. It
// then runs the manual's page on that subject.

// debugSession is a shell in a directory in which ./broken is the simulator with one bug.
type debugSession struct {
	dir string
	env []string
}

// newDebugSession creates a directory below parent. odradek is a binary without bugs.
func newDebugSession(parent, simulator, odradek string, b *bug) (*debugSession, error) {
	dir, err := os.MkdirTemp(parent, "debug")
	if err != nil {
		return nil, err
	}
	env := append(os.Environ(), mutantVariable+"="+b.name+","+b.isolation().name, "TZ=UTC", "GOMAXPROCS=1",
		"PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	return &debugSession{dir, env}, errors.Join(os.Symlink(simulator, filepath.Join(dir, "broken")),
		os.Symlink(odradek, filepath.Join(dir, "odradek")))
}

// run runs a shell command, which must succeed or end with the exit code of a failed seed.
func (s *debugSession) run(ctx context.Context, command, input string) (stdout, stderr string, err error) {
	var out, errOut bytes.Buffer
	cmd := exec.CommandContext(ctx, "bash", "-c", command)
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = s.dir, s.env, strings.NewReader(input), &out, &errOut
	if err := cmd.Run(); err != nil && !slices.Contains([]int{20, 21, 22}, cmd.ProcessState.ExitCode()) {
		return "", "", fmt.Errorf("%s: %w\n%s", command, err, errOut.Bytes())
	}
	return out.String(), errOut.String(), nil
}

// search returns the first seed that fails as a case expects, and its output.
func (s *debugSession) search(ctx context.Context, c *debugCase) (seed int, output string, err error) {
	for seed := range shortSearch {
		output, _, err := s.run(ctx, fmt.Sprintf("./broken sim --seed %d --profile %s --shadow=false", seed,
			c.profile), "")
		if err != nil || c.match(output) != nil {
			return seed, output, err
		}
	}
	return 0, "", fmt.Errorf("no seed below %d fails with %s", shortSearch, c.finding)
}

var (
	// printedCommands matches the commands that save a run, print its timeline, start the debugger and dump a disk.
	printedCommands = regexp.MustCompile(`(?m)^debug: .*\n  (.*)\n  (.*)\n  (.* --event \d+)\n  (odradek dump .*)\n`)
	digestField     = regexp.MustCompile(` digest=\w+`)
	processSummary  = regexp.MustCompile(`(?m)^node \d+: \d+ events? from .*`)
	debuggerPrompt  = regexp.MustCompile(`node \d+ at \S+> `)
)

// verify runs the commands that a failing seed prints, and returns a line for the report.
func (s *debugSession) verify(ctx context.Context, c *debugCase) (string, error) {
	seed, failure, err := s.search(ctx, c)
	if err != nil {
		return "", err
	}
	commands := printedCommands.FindStringSubmatch(failure)
	if commands == nil {
		return "", fmt.Errorf("seed %d prints no commands with a position:\n%.2000s", seed, failure)
	}
	saved, _, err := s.run(ctx, commands[1]+c.saveFlags, "")
	if err != nil {
		return "", err
	}
	if c.saveFlags == "" && digestField.FindString(saved) != digestField.FindString(failure) {
		return "", fmt.Errorf("%s changes the digest", commands[1])
	}
	_, summary, err := s.run(ctx, commands[2], "")
	if err != nil {
		return "", err
	}
	processes := processSummary.FindAllString(summary, -1)
	if len(processes) == 0 || strings.Count(summary, "all replayed, no divergence") != len(processes) {
		return "", fmt.Errorf("%s does not replay everything:\n%s", commands[2], summary)
	}
	found := c.match(failure)
	shown, _, err := s.run(ctx, commands[3], strings.ReplaceAll(cmp.Or(c.script, showTwice), "NAME", found["name"]))
	if err != nil {
		return "", err
	}
	states := slices.DeleteFunc(debuggerPrompt.Split(shown, -1)[1:], func(answer string) bool {
		return !strings.HasPrefix(answer, "= ") && !strings.Contains(answer, "\n= ")
	})
	if len(states) == 0 || !c.isWrong(found, states) {
		return "", fmt.Errorf("%s does not show that %s; the finding is %s\n%s", commands[3], c.shows,
			found[""], shown)
	}
	dump := commands[4] + " || [ $? = 1 ]" // it reports the writes that a power loss has torn
	if dumped, _, err := s.run(ctx, dump, ""); err != nil || !strings.Contains(dumped, "meta.properties") {
		return "", errors.Join(fmt.Errorf("%s does not print the disk", commands[4]), err)
	}
	return fmt.Sprintf("seed %d of %s, processes replayed: %d; %s", seed, c.profile, len(processes), c.shows), nil
}

// debugAll verifies the cases of the selected bugs, and the manual if its bug is among them.
func debugAll(ctx context.Context, out io.Writer, t *tree, all, selected []bug, f *flags) error {
	odradek, err := filepath.Abs(f.debug)
	if _, errStat := os.Stat(odradek); err != nil || errStat != nil {
		return fmt.Errorf("--debug needs the path of the odradek binary: %w", errors.Join(err, errStat))
	}
	named := func(list []bug, name string) int {
		return slices.IndexFunc(list, func(b bug) bool { return b.name == name })
	}
	var cases []*debugCase
	var bugs []bug
	for i := range debugCases {
		if c := &debugCases[i]; named(all, c.bug) < 0 {
			return fmt.Errorf("%s is not a bug in %s: replace it in debugCases", c.bug, bugsFolder)
		} else if at := named(selected, c.bug); at >= 0 {
			cases, bugs = append(cases, c), append(bugs, selected[at])
		}
	}
	if len(cases) == 0 {
		return errors.New("--debug has no case for the selected bugs: see debugCases")
	}
	if f.keep == "" {
		all = bugs
	}
	sims, err := newSimulators(t, all, cmp.Or(f.keep, t.root))
	if err != nil {
		return err
	}
	binary, err := sims.binaryFor(ctx, &bugs[0])
	if err != nil {
		return err
	}
	var failures []error
	for i, c := range cases {
		s, err := newDebugSession(t.root, binary, odradek, &bugs[i])
		if err != nil {
			return err
		}
		line, err := s.verify(ctx, c)
		if err == nil && c.bug == manualBug {
			err, line = s.runManual(ctx, c, filepath.Join(t.from, manualPage), f.rewrite), line+"; the manual agrees"
		}
		if err != nil {
			line, failures = "FAILED", append(failures, fmt.Errorf("%s: %w", c.bug, err))
		}
		fmt.Fprintf(out, "%-34s %s\n", c.bug, line)
	}
	return errors.Join(failures...)
}
