package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// seedRun is one seed of a mutation test. The simulator that contains the mutants fills in the result.
type seedRun struct {
	Profile string
	Seed    int

	Digest        string
	Oracle, Found string  // the oracle that failed and its message, if any
	Reached       []int   // the mutants whose statements the run executed
	Elapsed       float64 // CPU seconds of a compared strategy at the end of this run
}

func (r *seedRun) String() string { return fmt.Sprint(r.Profile, " ", r.Seed) }

// takeReached returns the mutants that were reached since the last call. A generated file replaces it in the
// simulator of a batch.
var takeReached = func() []int { return nil }

// shadowEvery is the share of the seeds that also record and replay each node, which doubles their time.
const shadowEvery = 8

// seedRunner runs seeds with the same GC setting and heap ballast as a sweep.
type seedRunner struct {
	codec   *cluster.Codec
	ballast []byte
}

func newSeedRunner() *seedRunner {
	debug.SetGCPercent(400)
	return &seedRunner{cluster.NewCodec(), make([]byte, 24<<20)}
}

// run runs a seed, and fills in its result.
func (s *seedRunner) run(r *seedRun) (*scenario.Options, *sim.Result) {
	defer runtime.KeepAlive(s.ballast)
	defer exitIfLooping()()
	o := scenario.Draw(uint64(r.Seed), scenario.Profile{Name: r.Profile, Rate: scenario.Usual})
	result := sim.Run(sim.Config{Options: o, Codec: s.codec, Shadow: r.Seed%shadowEvery == 0})
	r.Digest, r.Oracle, r.Found, r.Reached = result.Digest.String(), result.Oracle, result.Found, takeReached()
	return &o, &result
}

// loopSeconds is the CPU time after which a seed counts as an endless loop. It lets a busy machine use a high
// --patience.
const loopSeconds = 60

// exitIfLooping ends the process if it uses loopSeconds before stop is called.
func exitIfLooping() (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for start := cpuSeconds(); ctx.Err() == nil; time.Sleep(time.Second) {
			if cpuSeconds()-start > loopSeconds {
				fmt.Fprintln(os.Stderr, "the seed does not end")
				os.Exit(1)
			}
		}
	}()
	return stop
}

// runListedSeeds implements the subcommand that runSeeds starts in the simulator. Each argument is a profile and a
// seed.
func runListedSeeds(args []string) error {
	runner, out := newSeedRunner(), json.NewEncoder(os.Stdout)
	for _, arg := range args {
		var r seedRun
		_, errArg := fmt.Sscan(arg, &r.Profile, &r.Seed)
		_, err := scenario.ParseProfile(r.Profile, scenario.Usual)
		if err := errors.Join(errArg, err); err != nil {
			return fmt.Errorf("%q is not a profile and a seed: %w", arg, err)
		}
		runner.run(&r)
		if err := out.Encode(&r); err != nil {
			return err
		}
	}
	return nil
}

// runSeeds runs seeds in order, and passes each result to onResult until that returns false. It also stops after a seed
// that hangs the simulator, crashes it or exhausts its memory. The result of such a seed has "time", "crash" or
// "memory" as its oracle.
func (t *tree) runSeeds(ctx context.Context, seeds []seedRun, limit time.Duration, onResult func(seedRun) bool) error {
	running, stop := context.WithCancel(ctx)
	defer stop()
	cmd := exec.CommandContext(running, filepath.Join(t.root, simulator), "listed")
	for i := range seeds {
		cmd.Args = append(cmd.Args, seeds[i].String())
	}
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = append(append(os.Environ(), "GOMAXPROCS=1"), t.env...), &stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	if t.memory > 0 {
		defer watchMemory(cmd.Process, t.memory)()
	}
	hung, results := time.AfterFunc(limit, stop), json.NewDecoder(out)
	defer hung.Stop()
	for _, seed := range seeds {
		r := seedRun{Profile: seed.Profile, Seed: seed.Seed}
		if results.Decode(&r) != nil {
			switch exit := fmt.Sprint(cmd.Wait()); {
			case running.Err() != nil:
				r.Oracle = "time"
			case exit == "signal: killed":
				r.Oracle = "memory"
			default:
				r.Oracle, r.Found = "crash", stderr.String()
			}
			onResult(r)
			return ctx.Err()
		}
		if hung.Reset(limit); !onResult(r) {
			break
		}
	}
	stop()
	_ = cmd.Wait() // the process has delivered every result that is needed
	return ctx.Err()
}
