package main

import (
	"fmt"
	"io"
	"slices"
	"time"

	"odradek/internal/testkit/need"
)

// whatAllAdds ends the report of the default tier.
const whatAllAdds = `scripts/test --all adds the slow tests, lint, the race detector, third-party clients, comparisons
with Apache Kafka and earlier releases, and power-loss and disk-fault tests. It needs the tools
that .ci/install installs.
`

// report prints the result of each check when it finishes, and then the totals.
type report struct {
	out        io.Writer
	results    []*result
	notStarted int
	nextTier   string        // describes what a larger run would add
	wall, cpu  time.Duration // of the whole run, with the build and the downloads
}

func (r *report) add(res *result) {
	r.results = append(r.results, res)
	r.printRow(res)
}

func (r *report) printRow(res *result) {
	fmt.Fprintf(r.out, "%-26s %-7s %4.0fs, %4.0fs CPU\n", res.check.Name, res.status, res.wall.Seconds(),
		res.cpu.Seconds())
	if res.status == statusFailed {
		fmt.Fprintf(r.out, "%s  %s\n", &res.output.failures, res.reason)
	}
}

// finish prints the skipped tests, the failures and the totals, and reports whether all checks succeeded. The totals
// count Go tests. A check without Go tests counts as one test.
func (r *report) finish() bool {
	var passed, failed, skipped int
	fmt.Fprintln(r.out)
	r.printSkips()
	for _, res := range r.results {
		skipped += len(r.skipsOf(res))
		switch res.status {
		case statusOK:
			passed += max(res.output.passed, 1)
		case statusNotRun:
			skipped++
		case statusFailed:
			passed, failed = passed+res.output.passed, failed+max(res.output.failed, 1)
			r.printFailure(res)
		}
	}
	if r.wall > 0 {
		fmt.Fprintf(r.out, "The run took %v, and %v of CPU time.\n", r.wall.Round(time.Second),
			r.cpu.Round(time.Second))
	}
	fmt.Fprint(r.out, r.nextTier)
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", passed, failed, skipped)
	return failed == 0
}

// interrupted prints the failures so far. It prints no totals, because they could be mistaken for a complete result.
func (r *report) interrupted() {
	for _, res := range r.results {
		if res.status == statusFailed {
			r.printFailure(res)
		}
	}
	fmt.Fprintln(r.out, "The run was interrupted.")
}

func (r *report) printFailure(res *result) {
	// CI systems often keep only the end of the output, so the summary repeats the cause.
	fmt.Fprintf(r.out, "FAILED: %s\n%s  %s\n", res.check.Name, &res.output.failures, res.reason)
	if res.check.Tier != "" { // the build step cannot be run by name
		fmt.Fprintf(r.out, "  repeat it with: scripts/test %s\n", res.check.Name)
	}
	if res.log != "" {
		fmt.Fprintf(r.out, "  whole output: %s\n", res.log)
	}
}

// skipsOf returns the tests that a row has skipped, except for the slow tests that have passed in another row.
func (r *report) skipsOf(res *result) []skip {
	return slices.DeleteFunc(slices.Clone(res.output.skips), func(s skip) bool {
		return s.reason == need.SlowReason && slices.ContainsFunc(r.results, func(other *result) bool {
			return other != res && other.output.passedTests[s.test]
		})
	})
}

func (r *report) printSkips() {
	var lines []string
	var slow, long int
	for _, res := range r.results {
		if res.status == statusNotRun {
			lines = append(lines, res.check.Name+" not run: "+res.reason)
		}
		for _, s := range r.skipsOf(res) {
			switch s.reason {
			case need.LongReason:
				long++
			case need.SlowReason:
				slow++
			default:
				lines = append(lines, s.test+" not run: "+s.reason)
			}
		}
	}
	slices.Sort(lines)
	for _, line := range slices.Compact(lines) {
		fmt.Fprintln(r.out, line)
	}
	if slow > 0 {
		fmt.Fprintf(r.out, "Slow tests, which scripts/test --all runs: %d\n", slow)
	}
	if long > 0 {
		fmt.Fprintf(r.out, "Long tests, which scripts/test --long runs: %d\n", long)
	}
	if r.notStarted > 0 {
		fmt.Fprintf(r.out, "Rows that did not start before the time was up: %d\n", r.notStarted)
	}
}
