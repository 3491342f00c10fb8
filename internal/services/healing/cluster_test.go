package healing

import (
	"fmt"
	"slices"

	"odradek/clientlib/balance"
	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
)

const (
	delayMs = 4000
	gib     = 1 << 30
)

var (
	topicID     = record.UUID{1, 15: 1}
	defaults, _ = config.ParseNode(nil)
)

// cluster is a model of a cluster with one topic. A broker's ID is its index.
type cluster struct {
	nowMs      int64
	goals      string
	brokers    []broker
	partitions []partition
	demoted    *demotion.Demotion
	records    []image.Record // further metadata
	outdated   bool
	restored   bool
}

type broker struct {
	rack              string
	epoch             int64
	down, maintenance bool
	total, foreign    int64 // the size of its disk, and of the other files on it
}

type partition struct {
	replicas, target []int32 // they differ during a reassignment
	bytes            int64
}

func (p *partition) moving() bool { return !slices.Equal(p.replicas, p.target) }

func (c *cluster) add(bytes int64, replicas ...int32) {
	c.partitions = append(c.partitions, partition{replicas, replicas, bytes})
}

func except(all, some []int32) []int32 { return added(balance.Move{From: some, To: all}) }

func nodeIDs(ids []int32) (out []record.NodeID) {
	for _, id := range ids {
		out = append(out, record.NodeID(id))
	}
	return out
}

func (c *cluster) online(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return c.brokers[id].down })
}

func (c *cluster) leader(p *partition) int32 { return append(c.online(p.replicas), -1)[0] }

// used returns the bytes on a broker's disk now, and once its new replicas are complete.
func (c *cluster) used(id int32) (now, peak int64) {
	now = c.brokers[id].foreign
	for _, p := range c.partitions {
		if slices.Contains(p.replicas, id) {
			now += p.bytes
		} else if slices.Contains(p.target, id) {
			peak += p.bytes
		}
	}
	return now, now + peak
}

// view returns the view of the healer.
func (c *cluster) view() View {
	records := []image.Record{
		&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest},
		&image.TopicRecord{Name: "t", ID: topicID}}
	for id, b := range c.brokers {
		records = append(records,
			&image.RegisterBrokerRecord{BrokerID: record.NodeID(id), BrokerEpoch: b.epoch, Fenced: b.down,
				Rack: &b.rack},
			&image.ConfigRecord{ResourceType: image.ResourceBroker, ResourceName: fmt.Sprint(id),
				Name: config.DemotedKey, Value: new(fmt.Sprint(b.maintenance))})
	}
	for i, p := range c.partitions {
		removing := except(p.replicas, p.target)
		records = append(records, &image.PartitionRecord{TopicID: topicID, PartitionID: int32(i),
			Replicas: nodeIDs(slices.Concat(p.target, removing)), RemovingReplicas: nodeIDs(removing),
			AddingReplicas: nodeIDs(except(p.target, p.replicas)), Isr: nodeIDs(c.online(p.replicas)),
			Leader: record.NodeID(c.leader(&p))})
	}
	img, err := image.Empty().Replay(append(records, c.records...), image.At{})
	if err != nil {
		panic(err)
	}
	cfg := new(*defaults.At(img))
	cfg.NodeID = record.NodeID(slices.IndexFunc(c.brokers, func(b broker) bool { return !b.down }))
	if c.demoted.Of(cfg.NodeID) {
		cfg.NodeID += 1 + record.NodeID(slices.IndexFunc(c.brokers[cfg.NodeID+1:],
			func(b broker) bool { return !b.down }))
	}
	cfg.HealingGoals, cfg.HealingDelayMs = c.goals, delayMs
	return View{NowMs: c.nowMs, Image: img, Config: cfg, Demoted: c.demoted, Outdated: c.outdated, Restored: c.restored}
}

func (c *cluster) survey() *balance.Cluster {
	s := &balance.Cluster{}
	for id, b := range c.brokers {
		used, _ := c.used(int32(id))
		s.Brokers = append(s.Brokers, balance.Broker{ID: int32(id), Rack: b.rack, Fenced: b.down,
			Dirs: []balance.Dir{{Total: b.total, Free: max(b.total-used, 0)}}})
	}
	for i, p := range c.partitions {
		s.Partitions = append(s.Partitions, balance.Partition{Topic: "t", Partition: int32(i), Replicas: p.target,
			Leader: c.leader(&p), Bytes: p.bytes, Coming: except(p.target, p.replicas),
			Unsettled: p.moving() || len(c.online(p.replicas)) < len(p.replicas)})
	}
	return s
}

// decideAfterDelay lets a healer watch the cluster for the whole delay, and returns its decision.
func (c *cluster) decideAfterDelay(h *Healer) Decision {
	h.Observe(c.view())
	c.nowMs += delayMs
	h.Observe(c.view())
	return h.Decide(c.survey())
}
