package health

import (
	"fmt"
	"maps"
	"slices"

	"odradek/clientlib"
	"odradek/node/runtime/trouble"
)

// Awaited says for whom records wait that were sent to partitions with acks=all: for each broker whose
// replica has to have them and cannot, why. Nothing: nobody's trouble is known.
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
				needed = p.Replicas // records are refused until more are in sync
			}
			for _, id := range needed {
				if r.ails(id) == "" {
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
			trouble.Which(waits[id]), id, r.ails(id)))
	}
	return out
}

// Unread says why partitions cannot be read: they have no leader, or it does not answer. Nothing:
// nobody's trouble is known.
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
			lost.Add(&trouble.Partition{Topic: t.Name, Partition: p.Partition, Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR},
				func(id int32) bool { return r.away(id) || slices.Contains(p.Offline, id) })
		}
	}
	for _, t := range lost.Troubles() {
		out = append(out, t.Text)
	}
	for _, id := range slices.Sorted(maps.Keys(waits)) {
		if why := r.ails(id); why != "" {
			out = append(out, fmt.Sprintf("%s cannot be read: %s", trouble.Which(waits[id]), why))
		}
	}
	return out
}

// ails says what is wrong with a broker; nothing: nobody knows of anything.
func (r *Report) ails(id int32) string {
	for i := range r.Troubles {
		if t := &r.Troubles[i]; t.Broker == id && t.Urgency != Watch {
			return t.Text
		}
	}
	if r.away(id) {
		return fmt.Sprintf("broker %d is offline", id)
	}
	return ""
}
