package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"

	"odradek/internal/input/jsonfile"
	"odradek/internal/input/textfile"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// rehearsalMax bounds the file of a rehearsal: room for some 50 000 kinds of topics.
const rehearsalMax = 16 << 20

// readRehearsal reads what Rehearse has written of a cluster.
func readRehearsal(path string) (*scenario.Rehearsal, error) {
	text, err := textfile.Read(path, rehearsalMax)
	if err != nil {
		return nil, err
	}
	own := &scenario.Rehearsal{}
	if _, err := jsonfile.Decode(text, own, jsonfile.RejectUnknown); err != nil {
		return nil, fmt.Errorf("%s is not a valid rehearsal file (create one with odradek cluster features upgrade "+
			"--rehearse --save FILE): %w", path, err)
	}
	if err := own.Check(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return own, nil
}

func writeRehearsal(path string, own *scenario.Rehearsal) error {
	text, err := json.MarshalIndent(own, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

// defaultRehearsal is where the cluster of a failing seed is kept, if nobody has said where.
const defaultRehearsal = "rehearsal.json"

// Rehearsed is how the seeds of a rehearsal ended.
type Rehearsed struct {
	Seeds, Raised, WentBack int
	Failed                  []uint64
}

// Rehearse runs seeds, given as A-B, in worlds that are like a cluster. It writes the cluster to
// path, or without one where a seed fails, and tells of each such seed how it is run again.
func Rehearse(
	ctx context.Context, errOut io.Writer, own *scenario.Rehearsal, release scenario.Release, seeds, path string,
) (Rehearsed, error) {
	first, last, err := parseSeeds(seeds)
	if err != nil {
		return Rehearsed{}, UsageError{err}
	}
	f := &flags{jobs: runtime.GOMAXPROCS(0), rehearsal: path,
		drawn: scenario.Profile{Name: scenario.Rehearse, Rate: scenario.Usual, Own: own, Release: release}}
	if path == "" {
		f.rehearsal = defaultRehearsal
	} else if err := writeRehearsal(path, own); err != nil {
		return Rehearsed{}, fmt.Errorf("--save: %w", err)
	}
	s := runSeeds(ctx, errOut, errOut, f, first, last)
	r := Rehearsed{Seeds: s.seeds, Raised: s.marks[mark.LevelRaised], WentBack: s.marks[mark.WentBack]}
	summarize(errOut, f, s.failures)
	for _, failed := range s.failures {
		r.Failed = append(r.Failed, failed.seed)
	}
	if err = s.verdict(); s.failed > 0 && path == "" {
		err = errors.Join(err, writeRehearsal(defaultRehearsal, own))
	}
	return r, err
}
