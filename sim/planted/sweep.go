package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// finding is one failing seed of a sweep.
type finding struct {
	seed   int
	oracle string
	text   string
}

// verdict is what became of a planted bug.
type verdict struct {
	bug    *bug
	caught *finding             // a seed that fails one of the bug's oracles, and passes without the bug
	others []finding            // seeds that have failed another oracle
	alone  *silencedSweepResult // nil: not asked
	share  detectionRate

	next, limit int // the next seed of the search, and the one before which it ends
}

// fine reports whether it is as the file says: caught, or, of a canary, not.
func (v *verdict) fine() bool {
	if v.bug.class == harmless {
		return v.next >= v.limit && len(v.others) == 0
	}
	return v.caught != nil && (v.alone == nil || v.alone.Oracle == "")
}

// runner runs seeds for a group of bugs.
type runner struct {
	binary string
	like   *bug // any bug of the group
}

// A bug can make the simulator hang or exhaust the memory.
const (
	runTimeout = 3 * time.Minute
	runMemory  = 2 << 30
)

// command returns a command of the simulator with some active bugs. Without any, all oracles run.
func (r runner) command(ctx context.Context, active []*verdict, args ...string) *exec.Cmd {
	var names []string
	for _, v := range active {
		names = append(names, v.bug.name)
	}
	if len(active) > 0 {
		names = append(names, r.like.isolation().name)
	}
	cmd := exec.CommandContext(ctx, r.binary, args...)
	cmd.Env = append(os.Environ(), mutantVariable+"="+strings.Join(names, ","))
	return cmd
}

// firstFailure runs the seeds from first to last until one fails. If the simulator hangs or crashes, the finding has
// the oracle "crash", which no bug can name.
func (r runner) firstFailure(ctx context.Context, active []*verdict, first, last int) (*finding, error) {
	running, stop := context.WithTimeout(ctx, runTimeout)
	defer stop()
	cmd := r.command(running, active, "sim", "--seeds", fmt.Sprintf("%d-%d", first, last), "--jobs", "1",
		"--profile", r.like.profile, "--shadow="+strconv.FormatBool(r.like.needsShadow()))
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = append(cmd.Env, "GOMAXPROCS=1"), &stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	defer watchMemory(cmd.Process, runMemory)()
	found, err := findings(out, func(finding) { stop() })
	switch exit := cmd.Wait(); {
	case len(found) > 0:
		return &found[0], nil
	case err != nil || exit == nil || ctx.Err() != nil:
		return nil, errors.Join(err, ctx.Err())
	case len(active) == 0:
		return nil, fmt.Errorf("the simulator failed without a bug: %w: %s", exit, bytes.TrimSpace(stderr.Bytes()))
	default:
		return &finding{first, "crash", fmt.Sprintf("%v: %.200q", exit, stderr.String())}, nil
	}
}

// detectedBy reports whether a finding of an oracle counts for a bug. The reference model always counts, because it
// often fails before the oracles that the bug names.
func (b *bug) detectedBy(oracle string) bool {
	return b.allowed(oracle) || (oracle == "model" || oracle == "response") && b.class != harmless
}

var failedSeed = regexp.MustCompile(`^FAILED seed (\d+): [a-z-]+: oracle (.+?): (.*)$`)

// findings reads what a sweep prints, and tells each failing seed as it comes.
func findings(out io.Reader, tell func(finding)) (all []finding, err error) {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		m := failedSeed.FindStringSubmatch(lines.Text())
		if m == nil {
			continue
		}
		seed, err := strconv.Atoi(m[1])
		if err != nil {
			return all, err
		}
		f := finding{seed: seed, oracle: m[2], text: m[3]}
		all = append(all, f)
		tell(f)
	}
	return all, lines.Err()
}
