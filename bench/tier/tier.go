// Package tier measures the cost of tiered storage, backup and restore on real nodes. Start reading at Run.
package tier

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"time"

	"odradek/bench/measure"
	"odradek/disk/object/storetest"
)

// Plan selects what is measured.
type Plan struct {
	Binary, Dir string
	Rounds      int
	Only        string // one of Parts; empty: all
	Files       bool   // use file:// even if SeaweedFS is installed
}

// Result is one measurement.
type Result struct {
	Name    string
	Value   float64
	Limit   float64 // the highest value that meets the target; noTarget if there is none
	Details string
}

var noTarget = math.Inf(1)

// Missed reports whether the result, as printed, is above its target.
func (r *Result) Missed() bool { return math.Round(r.Value*100)/100 > r.Limit }

// Verdict formats the target, and whether the result has missed it.
func (r *Result) Verdict() string {
	switch {
	case r.Limit == noTarget:
		return "-"
	case r.Missed():
		return fmt.Sprintf("≤ %g, MISSED", r.Limit)
	}
	return fmt.Sprintf("≤ %g", r.Limit)
}

var parts = []struct {
	name    string
	measure func(*bench, context.Context) error
}{
	{"uploads", (*bench).uploads}, {"cpu", (*bench).cpu}, {"memory", (*bench).memory},
	{"points", (*bench).measureRestorePoints},
	{"restore", (*bench).restore}, {"produce", (*bench).produce},
}

// Parts returns the names of the benchmark's parts.
func Parts() (names []string) {
	for _, p := range parts {
		names = append(names, p.name)
	}
	return names
}

type bench struct {
	*Plan
	endpoint string // SeaweedFS endpoint; empty for file://
	clusters []*cluster
	started  int // number of clusters started so far
	results  []Result
}

// Run runs the benchmark. After an error, it also returns the results up to that point. It changes the AWS environment
// variables of the process.
func Run(ctx context.Context, p *Plan, progress io.Writer) ([]Result, error) {
	b := &bench{Plan: p}
	storetest.UseCredentials(func(name, value string) { _ = os.Setenv(name, value) }) // the names are valid
	if _, err := storetest.FindSeaweedFS(); err != nil && !p.Files {
		fmt.Fprintf(progress, "using file:// instead of S3: %v\n", err)
	} else if !p.Files {
		server, err := storetest.StartSeaweedFS(filepath.Join(p.Dir, "store"))
		if err != nil {
			return nil, err
		}
		defer server.Stop()
		if err := server.Ready(ctx); err != nil {
			return nil, err
		}
		b.endpoint = server.Endpoint
	}
	for _, part := range parts {
		if p.Only != "" && p.Only != part.name {
			continue
		}
		began := time.Now()
		if err := errors.Join(part.measure(b, ctx), b.removeClusters()); err != nil {
			return b.results, fmt.Errorf("%s: %w", part.name, err)
		}
		fmt.Fprintf(progress, "%s took %.1f s\n", part.name, time.Since(began).Seconds())
	}
	return b.results, nil
}

func (b *bench) url(prefix string) string {
	if b.endpoint == "" {
		return "file://" + filepath.Join(b.Dir, "store", prefix)
	}
	return storetest.URL(b.endpoint, prefix)
}

func (b *bench) add(name string, value, limit float64, details string, args ...any) {
	b.results = append(b.results, Result{name, value, limit, fmt.Sprintf(details, args...)})
}

// addRatio adds a result with the median ratio over all rounds. details is a format string for the medians of the
// numerators and of the denominators.
func (b *bench) addRatio(name string, numerators, denominators []float64, limit float64, details string) {
	var ratios []float64
	for i := range numerators {
		ratios = append(ratios, numerators[i]/denominators[i])
	}
	ratio := measure.Bootstrap(ratios)
	b.add(name, ratio.Median, limit, details+"; range %.2f to %.2f", measure.Bootstrap(numerators).Median,
		measure.Bootstrap(denominators).Median, ratio.Low, ratio.High)
}
