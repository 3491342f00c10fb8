package table

import (
	"regexp"
	"slices"
)

// compile fills the build cache with packages and their dependencies, without linking them.
const compile = "go list -export >/dev/null "

// builds compile what rows would otherwise compile at the same time, and within their time limits.
var builds = []struct {
	name    string
	usedBy  string // matches the commands of the rows that need the build
	needs   []*Tool
	command string
}{
	{"tests", `^(ODRADEK_SHORT=1 go test|go vet|scripts/slow-tests)`, nil, compile + "-test ./..."},
	{"linter", `scripts/lint`, nil, "go tool -modfile=scripts/tools.mod -n staticcheck"},
	{"e2e", `scripts/e2e|\./safety`, nil, "cd internal/e2e && " + compile + "./cmd && " + compile + "-test ./safety"},
	{"e2e-cgo", `e2e (torture|history-check)|race-cluster`, needs(gcc),
		"cd internal/e2e && CGO_ENABLED=1 " + compile + "./cmd"},
	{"e2e-tests", withCgo, nil, withCgo + "cd internal/e2e && " + compile + "-test ./..."},
	{"race", `race-cluster`, needs(gcc), "CGO_ENABLED=1 " + compile + "-race ."},
	{"race-tests", `-race \./disk/store`, needs(gcc),
		"CGO_ENABLED=1 " + compile + "-race -test ./disk/store ./net/tcp"},
	{"release", `^scripts/compat$`, needs(releases), "scripts/compat -compile"},
	{"upgrade-simulator", `^scripts/releases`, needs(releases), "scripts/releases --build $SCRATCH/simulator"},
}

// Builds returns the steps that must run before the rows, one at a time. They have no tier.
func Builds(rows []Check) (steps []Check) {
	for _, b := range builds {
		usedBy := regexp.MustCompile(b.usedBy)
		if slices.ContainsFunc(rows, func(c Check) bool { return usedBy.MatchString(c.Command) }) {
			steps = append(steps, Check{Name: "build-" + b.name, Needs: b.needs, Command: b.command})
		}
	}
	return steps
}
