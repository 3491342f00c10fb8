package console

import (
	"context"
	"slices"

	"odradek/clientlib"
)

// measureRemote adds the tiered partitions to the rows of a page. A cluster without an object store has none.
func (s *session) measureRemote(ctx context.Context, rows map[string]*topicRow) {
	names := make([]string, 0, len(rows))
	for name := range rows { // any order: the brokers sort their responses
		names = append(names, name)
	}
	brokers, _ := s.admin().TierStatus(ctx, names...)
	for _, p := range clientlib.TierPartitions(brokers) {
		if row := rows[p.Topic]; row != nil && p.Tiered {
			row.Remote, row.tiered = row.Remote+p.StoredBytes, append(row.tiered, p)
		}
	}
}

// addTier gives the partitions of a tiered topic their local and remote sizes.
func (p *topicPage) addTier(row *topicRow) {
	p.Tiered, p.Remote = len(row.tiered) > 0, row.Remote
	for i := range p.Partitions {
		at, found := slices.BinarySearchFunc(row.tiered, p.Partitions[i].Partition.Partition,
			func(t clientlib.TierPartition, number int32) int { return int(t.Partition - number) })
		if found {
			p.Partitions[i].Tier = &row.tiered[at]
		}
	}
}
