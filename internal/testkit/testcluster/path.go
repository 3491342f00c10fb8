package testcluster

import (
	"os"
	goruntime "runtime"

	"odradek/node/runtime"
)

// Path selects the I/O path of a node, which determines the goroutines that write responses and append to logs.
type Path int

const (
	// Parallel uses worker goroutines, as a node with four or more cores does.
	Parallel Path = iota
	// Inline uses the goroutine that runs the core, as a node with fewer cores does.
	Inline
	// ByCores lets the node choose, as in production. Use it for measurements.
	ByCores
)

// workers returns the value of runtime.Options.Workers.
func (p Path) workers() int {
	switch p {
	case Parallel:
		return 2
	case Inline:
		return runtime.Inline
	}
	return 0
}

// environment returns the environment variables that make a process use this I/O path. If you set GOMAXPROCS for a
// test, that value applies to all of its processes instead.
func (p Path) environment() []string {
	switch {
	case os.Getenv("GOMAXPROCS") != "":
	case p == Parallel && goruntime.GOMAXPROCS(0) < 4:
		return []string{"GOMAXPROCS=4"}
	case p == Inline:
		return []string{"GOMAXPROCS=2"}
	}
	return nil
}
