package main

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"odradek/internal/checks/need"
)

// output is what a command printed: events of go test -json, plain lines, or both.
type output struct {
	text           string // the full output, with the events decoded
	failures       string // the plain lines, and the output of the tests and packages that did not succeed
	passed, failed int
	passedTests    map[string]bool
	skips          []skip
}

type skip struct{ test, reason string }

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
}

// testMessage matches the first line of a message from t.Log, t.Error or t.Skip.
var testMessage = regexp.MustCompile(`(?m)^ +\w+\.go:\d+: (.*)$`)

func readOutput(raw string) *output {
	o := &output{passedTests: map[string]bool{}}
	var text, failures strings.Builder
	type key struct{ pkg, test string }
	var started []key
	open := map[key][]string{} // the output of the tests and packages that have not ended
	for line := range strings.Lines(raw) {
		var e event
		if !strings.HasPrefix(line, "{") || json.Unmarshal([]byte(line), &e) != nil || e.Action == "" {
			e = event{Action: "build-output", Output: line}
		}
		text.WriteString(e.Output)
		switch k := (key{e.Package, e.Test}); e.Action {
		case "build-output":
			failures.WriteString(e.Output)
		case "run", "start":
			started = append(started, k)
		case "output":
			if !strings.HasPrefix(e.Output, "=== ") {
				open[k] = append(open[k], e.Output)
			}
		case "pass", "fail", "skip":
			printed := strings.Join(open[k], "")
			if delete(open, k); e.Action == "fail" {
				failures.WriteString(printed)
			}
			o.count(e, printed)
		}
	}
	for _, k := range started { // a test that panics or times out has no final event
		failures.WriteString(strings.Join(open[k], ""))
		delete(open, k)
	}
	o.text, o.failures = text.String(), failures.String()
	return o
}

func (o *output) count(e event, printed string) {
	switch {
	case e.Test == "": // a package
	case e.Action == "pass":
		o.passed++
		o.passedTests[e.Test] = true
	case e.Action == "fail":
		o.failed++
	default:
		reason := "no reason given"
		if found := testMessage.FindAllStringSubmatch(printed, -1); len(found) > 0 && found[len(found)-1][1] != "" {
			reason = found[len(found)-1][1]
		}
		o.skips = append(o.skips, skip{e.Test, reason})
	}
}

func (s skip) lacksTool() bool { return strings.HasPrefix(s.reason, need.MissingPrefix) }

func (o *output) lacksTool() bool { return slices.ContainsFunc(o.skips, skip.lacksTool) }

// missingTests returns the given tests that neither passed nor were skipped because of a missing tool.
func (o *output) missingTests(tests []string) []string {
	return slices.DeleteFunc(slices.Clone(tests), func(test string) bool {
		return o.passedTests[test] || slices.ContainsFunc(o.skips, func(s skip) bool {
			return s.test == test && s.lacksTool()
		})
	})
}

// Limits of an excerpt.
const (
	excerptLines    = 60
	excerptMessages = 20
	excerptColumns  = 500
)

// excerpt returns the last lines of the failure output. It puts the first test messages before them, because long
// broker logs could otherwise hide those messages.
func (o *output) excerpt() string {
	lines := slices.Collect(strings.Lines(o.failures))
	if cut := len(lines) - excerptLines; cut > 0 {
		messages := slices.DeleteFunc(slices.Clone(lines[:cut]), func(line string) bool {
			return !testMessage.MatchString(line) && !strings.HasPrefix(line, "panic: ") &&
				!strings.Contains(line, "--- FAIL")
		})
		lines = slices.Concat(messages[:min(len(messages), excerptMessages)], []string{"..."}, lines[cut:])
	}
	var excerpt strings.Builder
	for _, line := range lines {
		line = strings.TrimSuffix(line, "\n")
		excerpt.WriteString("  " + strings.ToValidUTF8(line[:min(len(line), excerptColumns)], "") + "\n")
	}
	return excerpt.String()
}
