package healing

import (
	"slices"

	"odradek/clientlib/balance"
)

// historyDelays is for how many delays a replica does not return to a broker that it has left.
const historyDelays = 100

// history lists the brokers that have recently had each partition. Goals can conflict: a rack repair can empty a broker
// so far that it appears new. The history keeps one goal from reverting the moves of another.
type history map[partitionName][]sighting

type partitionName struct {
	topic     string
	partition int32
}

type sighting struct {
	broker int32
	atMs   int64
}

// with returns the history after a survey, without the expired sightings and the deleted partitions.
func (h history) with(c *balance.Cluster, v *View) history {
	next := make(history, len(c.Partitions))
	for i := range c.Partitions {
		p := &c.Partitions[i]
		name := partitionName{p.Topic, p.Partition}
		list := slices.DeleteFunc(h[name], func(s sighting) bool {
			return slices.Contains(p.Replicas, s.broker) || (v.NowMs-s.atMs)/historyDelays > v.Config.HealingDelayMs
		})
		for _, id := range p.Replicas {
			list = append(list, sighting{id, v.NowMs})
		}
		next[name] = list
	}
	return next
}

// forbidReturns keeps each partition off the brokers that it has left.
func (h history) forbidReturns(c *balance.Cluster) {
	for i := range c.Partitions {
		p := &c.Partitions[i]
		for _, s := range h[partitionName{p.Topic, p.Partition}] {
			if !slices.Contains(p.Replicas, s.broker) {
				p.Avoid = append(p.Avoid, s.broker)
			}
		}
	}
}
