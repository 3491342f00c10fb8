package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// The subcommand swarm runs seeds of the profile swarm, and fails if a seed fails or if something is never exercised: a
// setting, a pair of a feature and a fault, a scaled limit or a choice point. It builds a simulator in which package
// limit records its callers, so that production has no such code.

// recordingEdits make package limit call used whenever it reduces a limit or takes a choice.
var recordingEdits = []edit{
	{path: "core/base/limit/limit.go", old: "\t\tlimit >>= s % variantUnit\n",
		new: "\t\tlimit >>= s % variantUnit\n\t\tused(s%variantUnit > 0)\n"},
	{path: "core/base/limit/limit.go", old: "\treturn s.mix(0, c)%2 == 0 && s.mix(uint64(at)+1, c)%4 == 0\n",
		new: "\treturn used(s.mix(0, c)%2 == 0 && s.mix(uint64(at)+1, c)%4 == 0)\n"}}

// recordingFiles exist only in the copy of the tree.
var recordingFiles = map[string]string{
	"core/base/limit/used.go": `package limit

import (
	"runtime"
	"sync"
)

var Callers sync.Map

func used(so bool) bool {
	var pc [1]uintptr
	if so && runtime.Callers(4, pc[:]) > 0 {
		Callers.LoadOrStore(pc[0], true)
	}
	return so
}
`,
	"sim/planted/used.go": `package main

import (
	"fmt"
	"runtime"
	"strings"

	"odradek/core/base/limit"
)

func init() {
	usedLimits = func() (places []string) {
		for pc := range limit.Callers.Range {
			frame, _ := runtime.CallersFrames([]uintptr{pc.(uintptr)}).Next()
			places = append(places, fmt.Sprint(strings.TrimPrefix(frame.File, "odradek/"), ":", frame.Line))
		}
		return places
	}
}
`}

// usedLimits returns the files and lines at which a limit was reduced or a choice taken. A generated file replaces it.
var usedLimits = func() []string { return nil }

func swarmCommand(args []string) error {
	flags := flag.NewFlagSet("swarm", flag.ContinueOnError)
	seeds := flags.Int("seeds", 1500,
		"number of seeds to run, before a search for seeds that enable what is missing")
	if err := flags.Parse(args); err != nil {
		return err
	}
	root, err := findRoot()
	if err != nil {
		return err
	}
	t, err := copyTree(root)
	if err != nil {
		return err
	}
	return errors.Join(t.runSwarm(*seeds), t.remove())
}

func (t *tree) runSwarm(seeds int) error {
	if err := t.plant(&bug{name: "swarm", edits: recordingEdits}); err != nil {
		return err
	}
	for name, source := range recordingFiles { // any order: each file is written by itself
		if err := os.WriteFile(filepath.Join(t.root, name), []byte(source), 0o644); err != nil {
			return err
		}
	}
	if err := t.build(context.Background()); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(t.root, simulator), "exercised", strconv.Itoa(seeds))
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = t.from, os.Stdout, os.Stderr, append(os.Environ(), "GOGC=400")
	return cmd.Run()
}

// runExercised implements the subcommand that runSwarm starts. Its argument is the number of seeds.
func runExercised(args []string) error {
	seeds, err := strconv.ParseUint(strings.Join(args, " "), 10, 64)
	if err != nil {
		return err
	}
	missing, err := limitCalls("core", "disk")
	if err != nil {
		return err
	}
	s := &swarmSweep{missing: missing, limits: slices.Sorted(maps.Keys(missing))}
	for _, item := range scenario.SwarmTargets() {
		missing[item] = item
	}
	total := len(missing)
	var workers sync.WaitGroup
	const jobs, searched = 2, 30
	for first := range uint64(jobs) {
		workers.Go(func() {
			codec := cluster.NewCodec()
			for seed := first; seed < searched*seeds; seed += jobs {
				s.run(seed, seed < seeds, codec)
			}
		})
	}
	workers.Wait()
	s.searchLimits()
	for _, item := range slices.Sorted(maps.Values(missing)) {
		fmt.Println("never exercised:", item)
	}
	fmt.Printf("%d seeds, %d failed; %d of %d settings, pairs, limits and choice points exercised\n", s.ran, s.failed,
		total-len(missing), total)
	if s.failed > 0 || len(missing) > 0 {
		return errors.New("the swarm has failing seeds or gaps")
	}
	return nil
}

// swarmSweep is the progress of runExercised.
type swarmSweep struct {
	mu          sync.Mutex
	missing     map[string]string
	limits      []string // the places of all limits and choice points
	ran, failed int
}

// run runs a seed. Unless always is set, it skips a seed that enables nothing that is still missing.
func (s *swarmSweep) run(seed uint64, always bool, codec *cluster.Codec) {
	o := scenario.Draw(seed, scenario.Profile{Name: scenario.Swarm, Rate: scenario.Usual})
	s.mu.Lock()
	useful := always || slices.ContainsFunc(o.Enabled(), func(item string) bool { return s.missing[item] != "" })
	if s.mu.Unlock(); useful {
		s.simulate(o, codec)
	}
}

// maxLimitSearchRuns bounds the search for a limit that no run can reach.
const maxLimitSearchRuns = 500

// searchLimits runs seeds of all profiles with reduced limits until every limit has been used. Some limits apply only
// in a rare state, which the preset of its feature provokes but a swarm reaches only by chance.
func (s *swarmSweep) searchLimits() {
	all := scenario.Profile{Name: scenario.All, Rate: scenario.Usual}
	codec, end := cluster.NewCodec(), s.ran+maxLimitSearchRuns
	for seed := uint64(0); s.lacksLimit() && s.ran < end; seed++ {
		if o := scenario.Draw(seed, all.Of(seed)); o.Limits > 0 {
			s.simulate(o, codec)
		}
	}
}

// lacksLimit records the limits and choice points that the runs have used, and reports whether another is missing.
func (s *swarmSweep) lacksLimit() bool {
	for _, place := range usedLimits() {
		delete(s.missing, place)
	}
	return slices.ContainsFunc(s.limits, func(place string) bool { return s.missing[place] != "" })
}

// simulate runs a scenario, and records its result and what it has exercised.
func (s *swarmSweep) simulate(o scenario.Options, codec *cluster.Codec) {
	r := sim.Run(sim.Config{Options: o, Codec: codec})
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, item := range o.Exercised(r.Faults[:]) {
		delete(s.missing, item)
	}
	if s.ran++; r.Outcome != sim.OK {
		s.failed++
		fmt.Printf("FAILED seed %d of %s: %s: oracle %s: %s\n", o.Seed, o.Profile.Name, r.Outcome, r.Oracle, r.Found)
	}
}

// limitCalls returns a description of each call of package limit below the directories, keyed by its file and line.
func limitCalls(dirs ...string) (map[string]string, error) {
	calls, call := map[string]string{}, regexp.MustCompile(`Limits\.(Of|Bytes|Chooses)\([\w.]+`)
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for i, line := range strings.Split(string(source), "\n") {
			if text := call.FindString(line); text != "" {
				place := fmt.Sprint(filepath.ToSlash(path), ":", i+1)
				calls[place] = text + ") at " + place
			}
		}
		return err
	}
	var errs []error
	for _, dir := range dirs {
		errs = append(errs, filepath.WalkDir(dir, visit))
	}
	return calls, errors.Join(errs...)
}
