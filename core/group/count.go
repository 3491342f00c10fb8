package group

// Totals count what has happened in a shard since it was made, as Kafka counts it.
type Totals struct {
	Rebalances                  int64 // that ended with an assignment
	Committed, Expired, Deleted int64 // offsets; Deleted are those that an administrator deleted
	ShareRebalances             int64
}

// Add adds those of another shard.
func (t *Totals) Add(o Totals) {
	t.Rebalances += o.Rebalances
	t.Committed += o.Committed
	t.Expired += o.Expired
	t.Deleted += o.Deleted
	t.ShareRebalances += o.ShareRebalances
}

// Totals returns the shard's.
func (s *Shard) Totals() Totals { return s.totals }

// Tally counts what there is.
type Tally struct {
	States           [Dead]int64 // groups by State
	Consumers        int64       // of them those of the consumer protocol
	Members, Offsets int64

	ShareStates  [Dead]int64 // share groups by State, which is Empty or Stable
	ShareMembers int64
}

// Count adds groups to a tally, from a place on, while n lasts, which each of them lowers. It returns
// where to go on; more is false at the end. Groups that come or go between two calls may be missing
// or there twice.
func (s *Shard) Count(from int, n *int, t *Tally) (next int, more bool) {
	for ; from < len(s.order); from++ {
		if *n <= 0 {
			return from, true
		}
		*n--
		g := s.order[from]
		if g.elsewhere() != shareType {
			t.States[g.state()]++
		}
		if g.elsewhere() == streamsType {
			t.Members += int64(len(g.streams.members))
		}
		if g.elsewhere() == shareType {
			t.ShareStates[g.state()]++
			t.ShareMembers += int64(len(g.shared.members))
		}
		if g.members != nil {
			t.Members += int64(len(g.members.order))
		}
		if g.consumer != nil {
			t.Consumers++
			t.Members += int64(len(g.consumer.order))
		}
		for _, o := range g.topics {
			t.Offsets += int64(len(o.partitions))
		}
	}
	return 0, false
}
