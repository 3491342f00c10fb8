package runtime

import (
	"runtime/debug"
	"slices"

	"odradek/core/config"
	"odradek/internal/base/membudget"
	"odradek/internal/base/system"
	"odradek/net/tcp"
)

// memoryBudget divides the memory limit that the node has at startup.
func (o *Options) memoryBudget() membudget.Budget {
	if o.MemoryLimit > 0 {
		return membudget.Divide(o.MemoryLimit)
	}
	return membudget.Divide(membudget.Limit(debug.SetMemoryLimit(-1), system.PhysicalMemory()))
}

// requestBudget returns the memory for requests. A configured queued.max.request.bytes overrides the share, and its
// default only caps it.
func (n *Node) requestBudget(given []config.Entry) int64 {
	switch {
	case n.cfg.QueuedMaxBytes <= 0:
		return n.budget.Requests
	case slices.ContainsFunc(given, func(e config.Entry) bool { return e.Key == "queued.max.request.bytes" }):
		return n.cfg.QueuedMaxBytes
	}
	return min(n.cfg.QueuedMaxBytes, n.budget.Requests)
}

// MemoryLimit returns the number of bytes from which the node has derived its memory budget.
func (n *Node) MemoryLimit() int64 { return n.budget.Limit }

// NetworkUsage returns the memory of requests and responses, and the clients that limits affect.
func (n *Node) NetworkUsage() tcp.Usage { return n.server.Usage() }

// WriteBehindMemory returns the bytes that write-behind uses, and its budget. Both are 0 if it is disabled.
func (n *Node) WriteBehindMemory() (used, budget int64) {
	if n.index.Tails == nil {
		return 0, 0
	}
	return n.index.Tails.Used(), n.index.Tails.Budget()
}
