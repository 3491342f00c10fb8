package health

import (
	"fmt"
	"slices"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
)

// moves reports reassignments and drained brokers as notices, because an operator started them. A reassignment that is
// blocked by an offline broker is reported as an effect of that broker's problem.
func (a *assessment) moves() {
	moving, waiting, replicas := 0, map[int32]int{}, map[int32]int{}
	for i := range a.Topics {
		for j := range a.Topics[i].Partitions {
			p := &a.Topics[i].Partitions[j]
			for _, id := range p.Replicas {
				if replicas[id]++; !slices.Contains(p.Settled(), id) {
					waiting[id]++
				}
			}
			if len(p.Adding) > 0 {
				moving++
			}
		}
	}
	if moving > 0 {
		a.add(Trouble{Urgency: Watch, Broker: -1, Key: "moves", Next: "odradek cluster moves",
			Text: trouble.Plural(moving, "reassignment") + " in progress"})
	}
	for i := range a.Brokers {
		id := a.Brokers[i].ID
		if t := a.brokerTrouble(id); t != nil && waiting[id] > 0 && t.Effect == "" {
			t.Effect, t.Next = "this blocks "+trouble.Plural(waiting[id], "reassignment"), "odradek cluster moves"
		} else if t != nil && replicas[id] == 0 && a.fenced(id) && t.Effect == "" && a.TopicsErr == nil &&
			a.Denied() == nil {
			t.Next = fmt.Sprintf("the broker has no replicas; to decommission it, run odradek broker remove %d", id)
		}
		if a.Cordoned(id) {
			t := Trouble{Urgency: Watch, Broker: id, Key: fmt.Sprint("cordoned ", id),
				Next: fmt.Sprintf("continue with odradek broker drain %d, or cancel with odradek broker undrain %d", id,
					id),
				Text: fmt.Sprintf("broker %d is cordoned (replicas remaining: %d)", id, replicas[id])}
			if replicas[id] == 0 {
				t.Text = fmt.Sprintf("broker %d is drained", id)
				t.Next = fmt.Sprintf("stop the broker and run odradek broker remove %d, or reuse it with odradek "+
					"broker undrain %d", id, id)
			}
			a.add(t)
		}
	}
	if moving == 0 && a.Throttled {
		a.add(Trouble{Urgency: Watch, Broker: -1, Key: "throttles",
			Next: "run odradek cluster moves to remove the throttles",
			Text: "replication throttles are still set for completed reassignments"})
	}
}

// Cordoned reports whether all log directories of a broker are cordoned.
func (s *State) Cordoned(id int32) bool {
	own := slices.DeleteFunc(slices.Clone(s.Dirs), func(d clientlib.LogDir) bool { return d.Broker != id })
	return len(own) > 0 && !slices.ContainsFunc(own, func(d clientlib.LogDir) bool { return !d.Cordoned })
}
