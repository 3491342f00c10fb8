package fetcher

import (
	"slices"

	"odradek/core/stream"
)

// withdraw removes a partition from the next fetch. A leader change withdraws thousands of partitions at once, so their
// entries stay in f.changed until dropWithdrawn removes all of them in one pass.
func (f *Fetcher) withdraw(id stream.ID) {
	if f.withdrawn == nil {
		f.withdrawn = map[stream.ID]int{}
	}
	f.withdrawn[id]++
}

// dropWithdrawn removes the withdrawn entries from f.changed, and must be called before every read of that list. If a
// partition was added again, its last entry remains.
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
