package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"odradek/internal/testkit/need"
)

// output summarizes what a command printed: events of go test -json, plain lines, or both.
type output struct {
	failures       excerpt // of the plain lines, and of the output of the tests and packages that did not succeed
	lastLine       string  // the last line that is not empty
	packages       int
	passed, failed int
	passedTests    map[string]bool // by name, and by PACKAGE.NAME
	skips          []skip

	started []testID
	running map[testID]*runningTest
}

// testID names a test, or a package if test is empty.
type testID struct{ pkg, test string }

type runningTest struct {
	printed    excerpt
	skipReason string // the reason that package need has logged, or else the last message
}

type skip struct{ test, reason string }

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
}

// maxLineBytes is the size of the pieces in which a longer line is read. Events of go test are much shorter.
const maxLineBytes = 1 << 20

// readOutput summarizes a command's output, and writes it to text with the events decoded. Its memory use depends on
// the number of tests, not on the size of the output.
func readOutput(raw io.Reader, text io.Writer) (*output, error) {
	o := &output{passedTests: map[string]bool{}, running: map[testID]*runningTest{}}
	reader, writer := bufio.NewReaderSize(raw, maxLineBytes), bufio.NewWriter(text)
	for {
		line, err := reader.ReadSlice('\n')
		var e event
		if len(line) == 0 || line[0] != '{' || json.Unmarshal(line, &e) != nil || e.Action == "" {
			e = event{Action: "build-output", Output: string(line)}
		}
		_, _ = writer.WriteString(e.Output) // Flush returns the error
		o.apply(e)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return o, err
		}
	}
	for _, id := range o.started { // a test that panics or times out has no final event
		if test := o.running[id]; test != nil {
			o.failures.addAll(&test.printed)
			delete(o.running, id)
		}
	}
	return o, writer.Flush()
}

func (o *output) apply(e event) {
	id, line := testID{e.Package, e.Test}, strings.TrimSuffix(e.Output, "\n")
	if strings.TrimSpace(line) != "" {
		o.lastLine = line[:min(len(line), excerptColumns)]
	}
	switch e.Action {
	case "build-output":
		if e.Output != "" {
			o.failures.add(line)
		}
		if strings.HasPrefix(line, need.MissingPrefix) { // a program has skipped a part of its work
			o.skips = append(o.skips, skip{"a step", o.lastLine})
		}
	case "run", "start":
		o.started = append(o.started, id)
	case "output":
		if !strings.HasPrefix(line, "=== ") {
			o.test(id).add(line)
		}
	case "pass", "fail", "skip":
		o.finish(e, o.test(id))
		delete(o.running, id)
	}
}

func (o *output) test(id testID) *runningTest {
	if o.running[id] == nil {
		o.running[id] = &runningTest{skipReason: "no reason given"}
	}
	return o.running[id]
}

func (t *runningTest) add(line string) {
	t.printed.add(line)
	// A cleanup function can log after the skip.
	declared := t.skipReason == need.LongReason || t.skipReason == need.SlowReason ||
		strings.HasPrefix(t.skipReason, need.MissingPrefix)
	if found := testMessage.FindStringSubmatch(line); found != nil && found[1] != "" && !declared {
		t.skipReason = found[1]
	}
}

func (o *output) finish(e event, test *runningTest) {
	if e.Action == "fail" {
		o.failures.addAll(&test.printed)
	}
	switch {
	case e.Test == "":
		o.packages++
	case e.Action == "pass":
		o.passed++
		o.passedTests[e.Test], o.passedTests[e.Package+"."+e.Test] = true, true
	case e.Action == "fail":
		o.failed++
	default:
		o.skips = append(o.skips, skip{e.Test, test.skipReason})
	}
}

func (s skip) lacksTool() bool { return strings.HasPrefix(s.reason, need.MissingPrefix) }

func (o *output) lacksTool() bool { return slices.ContainsFunc(o.skips, skip.lacksTool) }

// passedNoTest reports whether the command ran go test, but no test passed.
func (o *output) passedNoTest() bool { return o.packages > 0 && o.passed == 0 }

// missingTests returns the given tests that neither passed nor were skipped because of a missing tool.
func (o *output) missingTests(tests []string) []string {
	return slices.DeleteFunc(slices.Clone(tests), func(test string) bool {
		return o.passedTests[test] || slices.ContainsFunc(o.skips, func(s skip) bool {
			return s.test == test && s.lacksTool()
		})
	})
}
