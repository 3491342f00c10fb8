package health

import (
	"fmt"
	"slices"

	"odradek/internal/base/trouble"
)

// partitions reports partitions that cannot be read or written, and counts the missing replicas of each broker.
func (a *assessment) partitions() {
	if a.TopicsErr != nil {
		a.add(Trouble{Urgency: Now, Broker: -1, Key: "topics", Text: fmt.Sprintf("cannot describe the topics: %v",
			a.TopicsErr)})
	}
	if a.Unseen > 0 {
		a.add(Trouble{Urgency: Soon, Broker: -1, Key: unseenKey,
			Text: fmt.Sprintf("%s could not be checked: this user needs the DESCRIBE permission on all topics",
				trouble.Plural(a.Unseen, "topic")),
			Next: "odradek acl add --allow USER --operation describe --topic '*'"})
	}
	var lost trouble.Partitions
	for i := range a.Topics {
		t := &a.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			a.report.Partitions++
			if a.silent(p.Leader) {
				a.unresponsiveLeaders[p.Leader]++
			} else if p.Leader >= 0 {
				a.report.Led++
			}
			seen := trouble.Partition{Topic: t.Name, Partition: p.Partition, Leader: p.Leader, Replicas: p.Settled(), ISR: p.ISR,
				Least: a.MinInSync[t.Name], OfflineReplicas: p.Offline}
			if len(p.ISR) < len(seen.Replicas) {
				a.report.UnderReplicated++
			}
			for _, id := range seen.Missing() {
				// Without a leader, a running broker has nothing to catch up with.
				if p.Leader >= 0 && !a.silent(p.Leader) || a.offline(id) || a.brokerTrouble(id) != nil {
					a.outOfSync[id]++
				}
			}
			lost.Add(&seen, a.offline)
		}
	}
	for _, t := range lost.Troubles() {
		a.add(t)
	}
}

// silent reports whether a broker does not respond although it is not fenced.
func (a *assessment) silent(id int32) bool {
	return a.Unresponsive(id) && !a.offline(id)
}

// followers reports brokers with out-of-sync replicas. If a broker already has a problem, that is the cause, and the
// missing replicas are added as its effect.
func (a *assessment) followers() {
	for id, n := range a.unresponsiveLeaders { // any order: brokers are independent
		if t := a.brokerTrouble(id); t != nil {
			t.Effect = fmt.Sprintf("clients cannot produce to or consume from the %s that the broker leads",
				trouble.Plural(n, "partition"))
		}
	}
	ids := make([]int32, 0, len(a.outOfSync))
	for id := range a.outOfSync { // any order: they are sorted
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		t := a.brokerTrouble(id)
		switch lack := trouble.Lack(a.outOfSync[id], a.report.Partitions); {
		case t != nil && t.Effect == "":
			t.Effect = lack
		case t != nil:
		case a.offline(id):
			gone := trouble.Behind(id, 0, 0)
			gone.Text = fmt.Sprintf("broker %d is offline: %s", id, lack)
			a.add(gone)
		default:
			a.report.lagging = append(a.report.lagging, id)
			a.add(a.behind(id))
		}
	}
}

// suspectLeader returns the only leader behind which a follower lags, if no other follower keeps up with those
// partitions either, and the follower is in sync with another leader.
func (a *assessment) suspectLeader(follower int32) (leader int32, ok bool) {
	lagging, inSync := map[int32]bool{}, map[int32]bool{} // by leader
	for i := range a.Topics {
		for j := range a.Topics[i].Partitions {
			switch p := &a.Topics[i].Partitions[j]; {
			case p.Leader < 0 || p.Leader == follower || !slices.Contains(p.Settled(), follower):
			case slices.Contains(p.ISR, follower):
				inSync[p.Leader] = true
			case len(p.ISR) > 1:
				return 0, false
			default:
				leader, lagging[p.Leader] = p.Leader, true
			}
		}
	}
	delete(inSync, leader)
	return leader, len(lagging) == 1 && len(inSync) > 0
}

// Singly returns one line for each offline or under-replicated partition.
func (s *State) Singly() (out []string) {
	for i := range s.Topics {
		t := &s.Topics[i]
		for j := range t.Partitions {
			if p := &t.Partitions[j]; p.Leader < 0 {
				out = append(out, fmt.Sprintf("%s-%d has no leader", t.Name, p.Partition))
			} else if !p.Healthy() {
				out = append(out, fmt.Sprintf("%s-%d has %d of %d replicas in sync", t.Name, p.Partition, len(p.ISR),
					len(p.Settled())))
			}
		}
	}
	return out
}
