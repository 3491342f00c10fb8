package sharecoordinator

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// Totals holds the counters of a coordinator since it was created.
type Totals struct {
	Writes int64 // the number of records written
}

// Totals returns the coordinator's counters.
func (s *Shard) Totals() Totals { return s.totals }

// Len returns the number of share partitions.
func (s *Shard) Len() int { return len(s.order) }

// State returns the state of a share partition, including uncommitted writes. Do not modify its batches.
func (s *Shard) State(k Key) (State, bool) {
	if e := s.entries[k]; e != nil {
		return e.State, true
	}
	return State{}, false
}

// AppendStored describes the stored state, one sorted line for each share partition.
func (s *Shard) AppendStored(dst []byte) []byte {
	entries := slices.Clone(s.order)
	slices.SortFunc(entries, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.key.Group, b.key.Group), bytes.Compare(a.key.Topic[:], b.key.Topic[:]),
			cmp.Compare(a.key.Partition, b.key.Partition))
	})
	for _, e := range entries {
		dst = fmt.Appendf(dst, "share partition %q %s-%d: %+v\n", e.key.Group, e.key.Topic, e.key.Partition, e.State)
	}
	return dst
}
