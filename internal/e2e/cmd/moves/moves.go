// Command moves moves partitions between real nodes, with Kafka's tools and with ours, under load
// and with faults: see scripts/moves.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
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

func (r *run) play(p part) (err error) {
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
	r.dir = must(filepath.EvalSymlinks(must(os.MkdirTemp("", "moves-"+p.name+"-"))))
	p.run(r)
	return nil
}

func usage(why string) {
	var names []string
	for _, p := range parts {
		names = append(names, p.name)
	}
	fmt.Fprintf(os.Stderr, "moves: %s\nusage: moves [-classpath FILE] BINARY PART...; parts: %s\n", why,
		strings.Join(names, " "))
	os.Exit(2)
}

func main() {
	file := flag.String("classpath", "", "the file with the class path of Kafka's jars")
	flag.Parse()
	if flag.NArg() < 2 {
		usage("want a binary and parts")
	}
	classpath, unread := os.ReadFile(*file)
	var chosen []part
	for _, name := range flag.Args()[1:] {
		i := slices.IndexFunc(parts, func(p part) bool { return p.name == name })
		if i < 0 {
			usage("there is no part " + name)
		}
		if parts[i].java && unread != nil {
			usage(fmt.Sprintf("%s needs Kafka's jars: %v", name, unread))
		}
		chosen = append(chosen, parts[i])
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	failed := false
	for _, p := range chosen {
		fmt.Println(p.name)
		began := time.Now()
		r := &run{ctx: ctx, binary: flag.Arg(0), classpath: strings.TrimSpace(string(classpath))}
		if err := r.play(p); err != nil {
			fmt.Printf("  FAILED: %v\n", err)
			failed = true
		}
		fmt.Printf("  %.0f s\n", time.Since(began).Seconds())
	}
	if stop(); failed {
		os.Exit(1)
	}
}
