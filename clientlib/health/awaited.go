package health

import (
	"fmt"
	"maps"
	"slices"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
)

// Awaited explains why writes with acks=all to the given partitions are not acknowledged. It returns one line for each
// broker that has a known problem and whose replica the writes need.
func (r *Report) Awaited(parts ...clientlib.TopicPartition) (out []string) {
	waits := map[int32][]string{}
	var order []int32
	for i := range r.Topics {
		t := &r.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if !slices.Contains(parts, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition}) {
				continue
			}
			needed := p.ISR
			if len(p.ISR) < min(r.MinInSync[t.Name], len(p.Replicas)) {
				needed = p.Replicas // writes are rejected until more replicas are in sync
			}
			for _, id := range needed {
				if r.brokerProblem(id) == "" {
					continue
				}
				if waits[id] == nil {
					order = append(order, id)
				}
				waits[id] = append(waits[id], fmt.Sprintf("%s-%d", t.Name, p.Partition))
			}
		}
	}
	slices.Sort(order)
	for _, id := range order {
		out = append(out, fmt.Sprintf("writes to %s are waiting for the replica on broker %d: %s",
			trouble.Which(waits[id]), id, r.brokerProblem(id)))
	}
	return out
}

// Unread explains why the given partitions cannot be read: they have no leader, or the leader does not respond. It
// returns nil if no problem is known.
func (r *Report) Unread(parts ...clientlib.TopicPartition) (out []string) {
	var lost trouble.Partitions
	waits := map[int32][]string{}
	for i := range r.Topics {
		t := &r.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if !slices.Contains(parts, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition}) {
				continue
			}
			if p.Leader >= 0 && r.Silent[p.Leader] != nil {
				waits[p.Leader] = append(waits[p.Leader], fmt.Sprintf("%s-%d", t.Name, p.Partition))
			}
			lost.Add(&trouble.Partition{Topic: t.Name, Partition: p.Partition, Leader: p.Leader, Replicas: p.Replicas,
				ISR: p.ISR, OfflineReplicas: p.Offline}, r.offline)
		}
	}
	for _, t := range lost.Troubles() {
		out = append(out, t.Text)
	}
	for _, id := range slices.Sorted(maps.Keys(waits)) {
		if why := r.brokerProblem(id); why != "" {
			out = append(out, fmt.Sprintf("%s cannot be read: %s", trouble.Which(waits[id]), why))
		}
	}
	return out
}

// brokerProblem describes the problem of a broker, or returns "" if none is known.
func (r *Report) brokerProblem(id int32) string {
	for i := range r.Troubles {
		if t := &r.Troubles[i]; t.Broker == id && t.Urgency != Watch {
			return t.Text
		}
	}
	if r.offline(id) {
		return fmt.Sprintf("broker %d is offline", id)
	}
	return ""
}
