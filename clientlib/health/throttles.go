package health

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/internal/base/units"
)

// Throttle is a replication throttle that applies to an out-of-sync replica.
type Throttle struct {
	Broker int32  // the broker that enforces it: the follower or a leader
	Key    string // the property that sets the rate
	Rate   int64  // in bytes per second
	Source string // as in clientlib.ConfigEntry
}

// throttles returns the throttles that apply to followers, by the follower's broker, regardless of who has set them. It
// finds none if the user may not describe the configs.
func (l *Checker) throttles(ctx context.Context, s *State, followers []follower) map[int32][]Throttle {
	var topics []string
	for _, f := range followers {
		topics = append(topics, f.Topic)
	}
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
	defer cancel()
	lists, _ := l.Client.Admin().TopicValues(ctx, slices.Compact(topics), config.FollowerThrottledReplicas,
		config.LeaderThrottledReplicas)
	return s.throttlesOf(followers, lists)
}

// throttlesOf matches the brokers' rates with the lists of throttled replicas, which are indexed by topic and key. A
// throttle needs both.
func (s *State) throttlesOf(followers []follower, lists map[string]map[string]string) map[int32][]Throttle {
	out := map[int32][]Throttle{}
	parsed := map[string]config.Throttled{} // a list can have thousands of entries
	add := func(limited int32, enforcer replica, rateKey, listKey string) {
		entry := s.configs[enforcer.broker][rateKey]
		if entry.Value == nil {
			return
		}
		rate, err := strconv.ParseInt(*entry.Value, 10, 64)
		if err != nil || rate == math.MaxInt64 {
			return
		}
		list := lists[enforcer.Topic][listKey]
		if _, ok := parsed[list]; !ok {
			parsed[list] = config.ParseThrottled(list)
		}
		t := Throttle{Broker: enforcer.broker, Key: rateKey, Rate: rate, Source: entry.Source}
		if parsed[list].Has(enforcer.Partition, record.NodeID(enforcer.broker)) && !slices.Contains(out[limited], t) {
			out[limited] = append(out[limited], t)
		}
	}
	for _, f := range followers {
		add(f.broker, f.replica, config.FollowerThrottledRate, config.FollowerThrottledReplicas)
		add(f.broker, f.leader, config.LeaderThrottledRate, config.LeaderThrottledReplicas)
	}
	return out
}

func describeThrottles(throttles []Throttle) string {
	var rates []string
	for _, t := range throttles {
		rates = append(rates, fmt.Sprintf("%s is %s/s on broker %d", t.Key, units.Size(t.Rate), t.Broker))
	}
	return "a replication throttle limits it: " + strings.Join(rates, ", ")
}
