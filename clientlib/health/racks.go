package health

import (
	"fmt"
	"slices"

	"odradek/internal/base/trouble"
)

// racks reports the partitions that have several replicas in one rack, although another rack has none.
func (a *assessment) racks() {
	rackOf := map[int32]string{}
	var usable, names []string
	for _, b := range a.Brokers {
		rackOf[b.ID] = b.Rack
		if b.Rack != "" && !b.Fenced && !a.Cordoned(b.ID) && !slices.Contains(usable, b.Rack) {
			usable = append(usable, b.Rack)
		}
	}
	for i := range a.Topics {
		for _, p := range a.Topics[i].Partitions {
			if len(p.Adding) == 0 && couldSpanMore(p.Replicas, rackOf, usable) {
				names = append(names, fmt.Sprintf("%s-%d", a.Topics[i].Name, p.Partition))
			}
		}
	}
	if len(names) > 0 {
		a.add(Trouble{Urgency: Watch, Broker: -1, Key: "racks", Next: "odradek cluster balance",
			Text:   trouble.Which(names) + " could span more racks",
			Effect: "the failure of one rack would take several replicas of a partition offline"})
	}
}

func couldSpanMore(replicas []int32, rackOf map[int32]string, usable []string) bool {
	var used []string
	shared := false
	for _, id := range replicas {
		if rack := rackOf[id]; rack != "" {
			shared = shared || slices.Contains(used, rack)
			used = append(used, rack)
		}
	}
	return shared && slices.ContainsFunc(usable, func(rack string) bool { return !slices.Contains(used, rack) })
}
