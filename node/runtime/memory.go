package runtime

import (
	"runtime/debug"

	"odradek/internal/membudget"
	"odradek/node/system"
)

// memoryBudget divides the memory limit that the node has at startup.
func (o *Options) memoryBudget() membudget.Budget {
	if o.MemoryLimit > 0 {
		return membudget.Divide(o.MemoryLimit)
	}
	return membudget.Divide(membudget.Limit(debug.SetMemoryLimit(-1), system.PhysicalMemory()))
}
