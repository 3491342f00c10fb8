package group

// Totals holds a coordinator's cumulative counters, which are defined as in Kafka.
type Totals struct {
	Rebalances                  int64 // completed rebalances
	Committed, Expired, Deleted int64 // offsets; Deleted counts deletions by administrators
	ShareRebalances             int64
}

// Add adds the counters of another coordinator.
func (t *Totals) Add(o Totals) {
	t.Rebalances += o.Rebalances
	t.Committed += o.Committed
	t.Expired += o.Expired
	t.Deleted += o.Deleted
	t.ShareRebalances += o.ShareRebalances
}

// Totals returns the coordinator's counters.
func (s *Shard) Totals() Totals { return s.totals }

// Tally holds the current numbers of groups, members and offsets.
type Tally struct {
	States           [Dead]int64 // groups by State
	Consumers        int64       // groups that use the consumer protocol
	Members, Offsets int64

	ShareStates  [Dead]int64 // share groups by State, which is Empty or Stable
	ShareMembers int64
}

// Count adds groups to a tally, starting at index from. It decrements *n for each group and stops at zero. It returns
// the index at which to continue, and whether any groups remain. Groups that are created or deleted between calls may
// be missed or counted twice.
func (s *Shard) Count(from int, n *int, t *Tally) (next int, more bool) {
	for ; from < len(s.order); from++ {
		if *n <= 0 {
			return from, true
		}
		*n--
		g := s.order[from]
		if g.shareOrStreamsType() != shareType {
			t.States[g.state()]++
		}
		if g.shareOrStreamsType() == streamsType {
			t.Members += int64(len(g.streams.members))
		}
		if g.shareOrStreamsType() == shareType {
			t.ShareStates[g.state()]++
			t.ShareMembers += int64(len(g.share.members))
		}
		if g.members != nil {
			t.Members += int64(len(g.members.joinOrder))
		}
		if g.consumer != nil {
			t.Consumers++
			t.Members += int64(len(g.consumer.members))
		}
		for _, o := range g.topics {
			t.Offsets += int64(len(o.partitions))
		}
	}
	return 0, false
}
