package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"sync"

	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// --alone shows that an oracle is needed: with those silenced that a bug's file names, its seeds must
// pass. An oracle that is first with a bug may else be one that another would have stood in for.

// aloneMore is how many seeds are run beyond the one that caught the bug, at least.
const aloneMore = 100

// unaided is what the other oracles make of a bug.
type unaided struct {
	Seeds  int // that were run
	Missed int // of them those in which a silenced oracle found something, and no other
	// The lowest seed that failed all the same; Oracle is "" if none did.
	Seed         int
	Oracle, Text string
}

func (u *unaided) String() string {
	if u.Oracle != "" {
		return fmt.Sprintf("NOT ALONE: oracle %s also detects the bug in seed %d, after %d seeds in which only the "+
			"bug's own oracles did: %s", u.Oracle, u.Seed, u.Missed, u.Text)
	}
	return fmt.Sprintf("alone: %d seeds pass with the bug's oracles disabled; those oracles detect it in %d of "+
		"the seeds", u.Seeds, u.Missed)
}

// sweepSilenced has the simulator with a bug run seeds without the bug's oracles.
func (t *tree) sweepSilenced(ctx context.Context, v *verdict, f *flags) (*unaided, error) {
	ctx, cancel := context.WithTimeout(ctx, f.patience)
	defer cancel()
	seeds := max(v.caught.seed+1+max(aloneMore, v.caught.seed), f.seeds)
	args := append([]string{"silenced", v.bug.profile, strconv.Itoa(seeds), strconv.Itoa(f.jobs)}, v.bug.oracles...)
	cmd := exec.CommandContext(ctx, filepath.Join(t.root, simulator), args...)
	var said bytes.Buffer
	cmd.Env, cmd.Stderr = append(os.Environ(), t.env...), &said
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("sweep with the bug's oracles disabled: %w: %s", err, bytes.TrimSpace(said.Bytes()))
	}
	u := new(unaided)
	return u, json.Unmarshal(out, u)
}

// runSilenced is that simulator's part.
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
	debug.SetGCPercent(400) // as a sweep does
	return json.NewEncoder(os.Stdout).Encode(tallySeeds(seeds, jobs, func(seed int, codec *cluster.Codec) sim.Result {
		return sim.Run(sim.Config{Options: scenario.Draw(uint64(seed), profile), Codec: codec, Silenced: args[3:]})
	}))
}

// tallySeeds runs seeds from 0 on until one fails. They are handed out in order, and those under way are
// run to their end: so the one that is told is the lowest.
func tallySeeds(seeds, jobs int, run func(seed int, codec *cluster.Codec) sim.Result) (u unaided) {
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
