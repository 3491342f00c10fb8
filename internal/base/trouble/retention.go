package trouble

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// DisputedRetention returns the notice about a retention default on which the brokers disagree. It is no problem,
// because a rolling restart that changes the property waits for a healthy cluster after each broker.
func DisputedRetention(key, applied string, values map[int32]string) Trouble {
	return Trouble{Urgency: Watch, Broker: -1, Key: "retention " + key,
		Text:   fmt.Sprintf("%s differs between brokers: %s", key, ValuesByBroker(values)),
		Effect: "all brokers apply " + cmp.Or(applied, "an empty value") + ", which deletes the least",
		Next:   Page + "#brokers-disagree-on-retention"}
}

// ValuesByBroker lists each distinct value with its brokers, such as "5 on brokers 1 and 3, 7 on broker 2".
func ValuesByBroker(values map[int32]string) string {
	var distinct []string
	brokers := map[string][]int32{}
	for _, id := range slices.Sorted(maps.Keys(values)) {
		if brokers[values[id]] == nil {
			distinct = append(distinct, values[id])
		}
		brokers[values[id]] = append(brokers[values[id]], id)
	}
	for i, value := range distinct {
		distinct[i] = cmp.Or(value, "an empty value") + " on " + Brokers(brokers[value])
	}
	return strings.Join(distinct, ", ")
}
