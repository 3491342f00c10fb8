// Package table lists every check of the project. Each row of the table is a Check, and scripts/test runs them. You do
// not need to add a row for a Go test: the rows that test whole packages include it, and the test selects its tier with
// package need.
package table

import (
	"regexp"
	"slices"
	"time"
)

// Tier decides when a row runs.
type Tier string

// The tiers.
const (
	Default Tier = "default" // needs only Go
	Full    Tier = "all"     // scripts/test --all and CI add these rows
	Long    Tier = "long"    // runs in the gate or in rotation, with the long forms of the tests
	Manual  Tier = "manual"  // runs only when you select it by name
)

// Load specifies what may run at the same time as a row.
type Load int

// The kinds of load.
const (
	Waits    Load = iota // mostly waits for nodes and clients
	Computes             // keeps a core busy
	Heavy                // runs many processes, which fail if they get too little CPU time
	Alone                // measures time, so no other row may run
)

// Check is one row.
type Check struct {
	Name     string
	Tier     Tier
	Quick    bool     // scripts/test --quick runs it too
	Gate     bool     // scripts/test --gate runs it; see gateRows
	Features []string // what the row tests; see featurePaths
	Needs    []*Tool
	// Command is a Bash command that runs in the root of the repository. $ODRADEK is the binary of this tree, $SCRATCH
	// is an empty directory, and $CORES is the number of cores. Exit code 3 means that a prerequisite is missing. Pass
	// -json to go test, so that the runner can count the tests. A program that skips a step prints a line that begins
	// with need.MissingPrefix.
	Command string
	// Tests lists Go tests that the command must run. If one of them is renamed or becomes a long test, the check fails
	// instead of silently losing coverage. Write PACKAGE.NAME if several packages have a test of that name.
	Tests []string
	Load  Load
	// Takes is the approximate duration on two idle cores. It is used only to order the checks.
	Takes  time.Duration
	Reason string // why a manual row cannot run unattended
}

// All returns every row.
func All() []Check {
	return slices.Concat(
		inTier(Default, defaultRows),
		inTier(Full, featureRows, safetyRows),
		inTier(Long, longCodeRows, longPortableRows(), longSimulatorRows, longClientRows(), longClusterRows,
			longAvailabilityRows, longKafkaRows(), longReleaseRows),
		inTier(Manual, manualRows))
}

// Runs reports whether the command of some row contains these whole words.
func Runs(words string) bool {
	pattern := regexp.MustCompile(regexp.QuoteMeta(words) + `($|[ ;])`)
	return slices.ContainsFunc(All(), func(c Check) bool { return pattern.MatchString(c.Command) })
}

func inTier(tier Tier, groups ...[]Check) []Check {
	rows := slices.Concat(groups...)
	for i := range rows {
		rows[i].Tier, rows[i].Gate = tier, slices.Contains(gateRows, rows[i].Name)
	}
	return rows
}

// Parts of commands.
const (
	goTest  = "go test -json -vet=off -timeout 40m "
	e2eTest = "go -C internal/e2e test -json -vet=off -timeout 40m -count=1 "
	// withCgo lets Go use cgo if there is a C compiler. The tests with librdkafka need it.
	withCgo = "unset CGO_ENABLED; "
	race    = "CGO_ENABLED=1 " + goTest + "-race "
)

const (
	second = time.Second
	minute = time.Minute
)

func features(names ...string) []string { return names }
func needs(tools ...*Tool) []*Tool      { return tools }
