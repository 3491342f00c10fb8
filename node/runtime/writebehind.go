package runtime

import (
	"math/rand/v2"

	"odradek/core/config"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
)

// logOptions returns the options for the node's log directories.
func (o *Options) logOptions(cfg *config.Node) segment.Options {
	options := o.Index
	options.JournalStart = 1 + rand.Uint64N(1<<62) // Go seeds this generator from the operating system
	if cfg.WriteBehind && options.Tails == nil {
		options.Tails = tail.NewPool(tail.Config{Budget: o.memoryBudget().Tails, Memory: o.Memory})
	}
	return options
}
