package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"sync"

	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// The flag --alone shows that an oracle is necessary. It disables the oracles that a planted bug's file lists, and
// requires that all seeds then pass. If a seed still fails, another oracle detects the same bug, and the listed ones
// may be redundant.

// minExtraSeeds is the minimum number of seeds to run beyond the one that detected the bug.
const minExtraSeeds = 100

// silencedSweepResult is the result of a sweep with a bug's own oracles disabled.
type silencedSweepResult struct {
	Seeds  int // number of seeds run
	Missed int // seeds in which only a disabled oracle found something
	// These describe the lowest seed that still failed. Oracle is "" if none did.
	Seed         int
	Oracle, Text string
}

func (u *silencedSweepResult) String() string {
	if u.Oracle != "" {
		return fmt.Sprintf("NOT ALONE: oracle %s also detects the bug in seed %d, after %d seeds in which only the "+
			"bug's own oracles did: %s", u.Oracle, u.Seed, u.Missed, u.Text)
	}
	return fmt.Sprintf("alone: %d seeds pass with the bug's oracles disabled; those oracles detect it in %d of "+
		"the seeds", u.Seeds, u.Missed)
}

// sweepSilenced runs seeds on the simulator with the bug planted and the bug's oracles disabled.
func (r runner) sweepSilenced(ctx context.Context, v *verdict, f *flags) (*silencedSweepResult, error) {
	ctx, cancel := context.WithTimeout(ctx, f.patience)
	defer cancel()
	needed := min(v.caught.seed, seedsOf[v.bug.class]) // a recorded seed can have any number
	seeds := max(needed+1+max(minExtraSeeds, needed), f.seeds)
	args := append([]string{"silenced", v.bug.profile, strconv.Itoa(seeds), strconv.Itoa(f.jobs)}, v.bug.oracles...)
	if v.bug.allowed("model") { // the same checker reports both
		args = append(args, "response")
	}
	cmd := r.command(ctx, []*verdict{v}, args...)
	var output bytes.Buffer
	cmd.Stderr = &output
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("sweep with the bug's oracles disabled: %w: %s", err, bytes.TrimSpace(output.Bytes()))
	}
	u := new(silencedSweepResult)
	return u, json.Unmarshal(out, u)
}

// runSilenced implements the subcommand "silenced", which sweepSilenced runs in the simulator with the planted bug.
func runSilenced(args []string) error {
	if len(args) < 4 {
		return errors.New("silenced: expected a profile, a seed count, a job count and oracle names")
	}
	profile, err := scenario.ParseProfile(args[0], scenario.Usual)
	seeds, errSeeds := strconv.Atoi(args[1])
	jobs, errJobs := strconv.Atoi(args[2])
	if err := errors.Join(err, errSeeds, errJobs); err != nil {
		return err
	}
	debug.SetGCPercent(400) // Use the same setting as a normal sweep.
	return json.NewEncoder(os.Stdout).Encode(tallySeeds(seeds, jobs, func(seed int, codec *cluster.Codec) sim.Result {
		return sim.Run(sim.Config{Options: scenario.Draw(uint64(seed), profile), Codec: codec, Silenced: args[3:]})
	}))
}

// tallySeeds runs seeds from 0 until one fails. Seeds are started in order and always run to their end, so the reported
// failure is the lowest one.
func tallySeeds(seeds, jobs int, run func(seed int, codec *cluster.Codec) sim.Result) (u silencedSweepResult) {
	var mu sync.Mutex
	var workers sync.WaitGroup
	for range max(jobs, 1) {
		workers.Go(func() {
			codec := cluster.NewCodec()
			mu.Lock()
			defer mu.Unlock()
			for u.Seeds < seeds && u.Oracle == "" {
				seed := u.Seeds
				u.Seeds++
				mu.Unlock()
				r := run(seed, codec)
				mu.Lock()
				switch {
				case r.Outcome == sim.OK && r.Silenced:
					u.Missed++
				case r.Outcome != sim.OK && (u.Oracle == "" || seed < u.Seed):
					u.Seed, u.Oracle, u.Text = seed, r.Oracle, r.Found
				}
			}
		})
	}
	workers.Wait()
	return u
}
