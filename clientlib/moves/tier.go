package moves

import (
	"fmt"

	"odradek/clientlib"
	"odradek/internal/base/units"
)

// indexTier indexes the tiered partitions that the brokers lead.
func (s *Survey) indexTier() {
	s.tiered = map[partition]*clientlib.TierPartition{}
	for i := range s.Brokers {
		for j := range s.Brokers[i].tier.Partitions {
			if p := &s.Brokers[i].tier.Partitions[j]; p.Tiered {
				s.tiered[p.TopicPartition] = p
			}
		}
	}
}

// toCopy returns how many bytes a new replica copies from the leader. For a tiered partition, the copy starts at the
// first offset that is not in the object store.
func (s *Survey) toCopy(tp partition) int64 {
	if p := s.tiered[tp]; p != nil {
		return min(p.CopyBytes, s.size(tp))
	}
	return s.size(tp)
}

// remoteBytes returns the size of a tiered partition's objects, and 0 for any other partition.
func (s *Survey) remoteBytes(tp partition) int64 {
	if p := s.tiered[tp]; p != nil {
		return p.StoredBytes
	}
	return 0
}

// storeObstacle returns the reason why a new replica cannot load its initial state from the object store, or "" if it
// can.
func (s *Survey) storeObstacle(r replica) string {
	b := s.Broker(r.broker)
	if s.remoteBytes(r.partition) == 0 || s.current[r].bytes > 0 || b.tier.StoreError == "" {
		return ""
	}
	return fmt.Sprintf("cannot use the object store, for %s: %s", units.Seconds(b.tier.FailingFor.Seconds()),
		b.tier.StoreError)
}
