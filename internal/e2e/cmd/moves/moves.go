// Package moves tests and measures partition reassignment, under load and with faults. Each entry of parts is one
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

type part struct {
	name string
	java bool
	run  func(*run)
}

var parts = []part{
	{"drain", false, drainPart}, {"manual", false, manualPart}, {"faults", false, faultsPart},
	{"tool", true, toolPart}, {"cruise", true, cruisePart}, {"kafka", true, kafkaPart}, {"racks", true, racksPart},
	{"latency", false, latencyPart}, {"kill", false, killPart}, {"beside", true, comparePart},
	{"floor", false, floorPart}, {"throttle", false, throttlePart}, {"copyrate", false, copyRatePart},
}

// run is the state of a running part. Any error ends the part through fail.
type run struct {
	ctx               context.Context
	binary, classpath string
	dir               string
	cleanups          []func()
}

// failure is the panic value that ends a part.
type failure struct{ error }

// fail ends the part. Only the part's own goroutine may call it.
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

// passed prints a check that has passed.
func passed(format string, args ...any) { fmt.Printf("  ok  "+format+"\n", args...) }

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

// atEnd registers a cleanup function, which runs however the part ends.
func (r *run) atEnd(do func()) { r.cleanups = append(r.cleanups, do) }

func (r *run) runPart(p part, parent string) (err error) {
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
