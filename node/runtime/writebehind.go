package runtime

import (
	"math/rand/v2"
	"runtime/debug"

	"odradek/core/config"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
)

const (
	// maxTailBudget is the memory budget of write-behind for all log directories, in bytes.
	maxTailBudget = 64 << 20
	// tailBudgetShare is the fraction of Go's memory limit to which the budget is reduced in a small container. The
	// tails are outside the Go heap, so they must fit into the part of the container's memory that Go does not use.
	tailBudgetShare = 16
)

// logOptions returns the options for the node's log directories.
func (o *Options) logOptions(cfg *config.Node) segment.Options {
	options := o.Index
	options.JournalStart = 1 + rand.Uint64N(1<<62) // Go seeds this generator from the operating system
	if cfg.WriteBehind && options.Tails == nil {
		budget := min(maxTailBudget, debug.SetMemoryLimit(-1)/tailBudgetShare)
		options.Tails = tail.NewPool(tail.Config{Budget: budget, Memory: o.Memory})
	}
	return options
}
