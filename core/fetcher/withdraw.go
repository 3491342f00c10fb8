package fetcher

import (
	"slices"

	"odradek/core/stream"
)

// withdraw takes a partition out of the next fetch. A leader change withdraws thousands of partitions
// in a row, so their entries stay in changed until dropWithdrawn removes all of them in one pass.
func (f *Fetcher) withdraw(id stream.ID) {
	if f.withdrawn == nil {
		f.withdrawn = map[stream.ID]int{}
	}
	f.withdrawn[id]++
}

// dropWithdrawn must precede every read of changed. If a partition has returned, its last entry remains.
func (f *Fetcher) dropWithdrawn() {
	if f.withdrawn == nil {
		return
	}
	f.changed = slices.DeleteFunc(f.changed, func(id stream.ID) bool {
		if f.withdrawn[id] == 0 {
			return false
		}
		f.withdrawn[id]--
		return true
	})
	f.withdrawn = nil
}
