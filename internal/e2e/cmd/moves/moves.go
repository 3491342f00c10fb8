// Package moves tests and measures partition reassignment, under load and with faults. Each entry of scenarios is one
// independent test, so start reading there.
package moves

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

type scenario struct {
	name      string
	needsJava bool
	run       func(*run)
}

var scenarios = []scenario{
	{"drain", false, testDrain}, {"manual", false, testManual}, {"faults", false, testKafkaControllerBugs},
	{"tool", true, testReassignTool}, {"cruise", true, testCruiseControl}, {"kafka", true, testAgainstKafka},
	{"racks", true, testRackAwareFetch},
	{"latency", false, measureDrainLatency}, {"kill", false, measureDrainWithKill}, {"beside", true, compareWithKafka},
	{"floor", false, measureBaseline}, {"throttle", false, measureThrottle}, {"copyrate", false, measureCopyRate},
}

// run is the state of a running scenario. Any error aborts the scenario through fail.
type run struct {
	ctx               context.Context
	binary, classpath string
	dir               string
	cleanups          []func()
}

// failure is the panic value that aborts a scenario.
type failure struct{ error }

// fail aborts the scenario. Only the scenario's own goroutine may call it.
func fail(format string, args ...any) { panic(failure{fmt.Errorf(format, args...)}) }

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// printPassed prints a check that has passed.
func printPassed(format string, args ...any) { fmt.Printf("  ok  "+format+"\n", args...) }

// waitTimeout limits every wait. It exists only to end a test that hangs.
const waitTimeout = 2 * time.Minute

// await polls until missing returns "".
func (r *run) await(what string, missing func() string) {
	for start := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		why := missing()
		if why == "" {
			return
		}
		if check(r.ctx.Err()); time.Since(start) > waitTimeout {
			fail("%s: timed out after %v: %s", what, waitTimeout, why)
		}
	}
}

// addCleanup registers a function that runs when the scenario ends, even if it fails.
func (r *run) addCleanup(do func()) { r.cleanups = append(r.cleanups, do) }

func (r *run) runScenario(p scenario, parent string) (err error) {
	defer func() {
		for _, do := range slices.Backward(r.cleanups) {
			do()
		}
		switch caught := recover().(type) {
		case nil:
			err = os.RemoveAll(r.dir)
		case failure:
			err = fmt.Errorf("%w\nkept: %s", caught.error, r.dir)
		default:
			panic(caught)
		}
	}()
	r.dir = must(filepath.EvalSymlinks(must(os.MkdirTemp(parent, p.name+"-"))))
	p.run(r)
	return nil
}
