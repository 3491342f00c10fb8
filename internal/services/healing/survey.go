package healing

import (
	"fmt"
	"slices"

	"odradek/clientlib/balance"
	"odradek/core/controller/fitness"
	"odradek/core/record"
)

// restrict returns a copy of a survey in which the planner can make only safe moves. It fails if the survey contradicts
// the view, because one of them is then outdated.
func (v *View) restrict(survey *balance.Cluster) (*balance.Cluster, error) {
	c := clone(survey)
	responds := map[int32]bool{}
	for i := range c.Brokers {
		b := &c.Brokers[i]
		id := record.NodeID(b.ID)
		if known, ok := v.Image.Broker(id); !ok || known.Fenced != b.Fenced && !v.Demoted.Of(id) {
			return nil, fmt.Errorf("broker %d does not respond, or has just started", id)
		}
		responds[b.ID] = !b.Fenced
		b.Cordoned = b.Cordoned || !v.mayReceive(id)
		b.Dirs = onlyFullest(b.Dirs)
	}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		known := partitionOf(v.Image, p.Topic, p.Partition)
		if known != nil && !hasTarget(known, p.Replicas) {
			return nil, fmt.Errorf("the replicas of %s-%d have just changed", p.Topic, p.Partition)
		}
		if known == nil || known.Leader == record.NoNode || !responds[p.Leader] {
			p.Leader = -1
		}
	}
	return c, nil
}

func (v *View) mayReceive(id record.NodeID) bool {
	return (&fitness.View{Image: v.Image, Demoted: v.Demoted}).MayReceive(id)
}

// onlyFullest cordons all log directories except the usable one with the least room. A broker chooses directories by
// their replica counts, so all new replicas may end up in that one.
func onlyFullest(dirs []balance.Dir) []balance.Dir {
	dirs = slices.Clone(dirs)
	var fullest *balance.Dir
	for i := range dirs {
		d := &dirs[i]
		if !d.Offline && !d.Cordoned && (fullest == nil || d.Headroom() < fullest.Headroom()) {
			fullest = d
		}
		d.Cordoned = true
	}
	if fullest != nil {
		fullest.Cordoned = false
	}
	return dirs
}
