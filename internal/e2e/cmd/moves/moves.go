// Package moves tests and measures partition reassignment, under load and with faults.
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
	{"latency", false, latencyPart}, {"kill", false, killPart}, {"beside", true, besidePart},
	{"floor", false, floorPart}, {"throttle", false, throttlePart}, {"copyrate", false, copyRatePart},
}

// run is one part that is running. What goes wrong in it ends it: see fail.
type run struct {
	ctx               context.Context
	binary, classpath string
	dir               string
	undo              []func()
}

// failure is what ends a part.
type failure struct{ error }

// fail ends the part. It is for the part's own goroutine.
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

// holds prints what was seen to hold.
func holds(format string, args ...any) { fmt.Printf("  ok  "+format+"\n", args...) }

// patience bounds every wait for a state: it only ends what hangs.
const patience = 2 * time.Minute

// await waits until nothing is missing.
func (r *run) await(what string, missing func() string) {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		why := missing()
		if why == "" {
			return
		}
		if check(r.ctx.Err()); time.Since(began) > patience {
			fail("%s: not after %v: %s", what, patience, why)
		}
	}
}

// atEnd has something done when the part ends, however it does.
func (r *run) atEnd(do func()) { r.undo = append(r.undo, do) }

func (r *run) play(p part, parent string) (err error) {
	defer func() {
		for _, do := range slices.Backward(r.undo) {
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
