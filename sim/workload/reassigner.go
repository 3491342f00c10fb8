package workload

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// reassigner is an operator who reassigns partitions, changes or cancels reassignments in progress, and drains and
// removes brokers. It reads the newest metadata directly, as if it had just requested it.
type reassigner struct {
	pacing
	driver  *Driver
	client  *Client
	rng     prng.Source
	drained record.NodeID // the broker that is being drained, or 0
}

func (c *Client) addReassigner() {
	m := &reassigner{driver: c.W, client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForMover)}
	c.add("m", m).to = func() string { return scenario.Pick(&m.rng, m.driver.Bootstrap()...) }
}

func (m *reassigner) Poll(now Time) kmsg.Request {
	if m.waits(now) || m.driver.Phase != cluster.PhaseSafety {
		return nil
	}
	m.nextAt = now + 1 + Time(m.rng.N(uint64(m.driver.Opt.Moves.Every)))
	if !m.client.known || m.driver.Newest == nil || m.driver.Newest.TopicCount() == 0 {
		return nil
	}
	req := m.next()
	m.busy = req != nil
	return req
}

// next generates a random request, or returns nil.
func (m *reassigner) next() kmsg.Request {
	topics := slices.Collect(m.driver.Newest.Topics())
	t := scenario.Pick(&m.rng, topics...)
	o := &m.driver.Opt.Moves
	_, throttled := m.driver.Newest.ConfigValue(image.ResourceTopic, t.Name, config.LeaderThrottledReplicas)
	switch choice := m.rng.IntN(10); {
	// Never throttle internal topics: groups commit until the end, possibly faster than a throttled replica can copy.
	case o.LeaderRate+o.FollowerRate > 0 && !config.InternalTopic(t.Name) && (!throttled || choice == 0):
		return throttle(t.Name, !throttled)
	case m.drained != 0 && choice < 7:
		return m.drain(topics)
	case choice == 1:
		m.drained = scenario.Pick(&m.rng, m.brokers()...)
		return m.drain(topics)
	}
	req := newReassignment()
	for i, p := range t.Partitions {
		switch {
		case i > 0 && m.rng.IntN(2) == 0:
		case p.Moving() && m.rng.IntN(3) == 0:
			m.addPartition(req, t, i, nil)
		default:
			m.addPartition(req, t, i, m.randomTarget(t, p))
		}
	}
	return req
}

// brokers returns the nodes that can hold replicas, registered or not.
func (m *reassigner) brokers() (ids []record.NodeID) {
	for i, n := range m.driver.Nodes {
		if m.driver.Opt.Nodes[i].Broker {
			ids = append(ids, n.Self())
		}
	}
	return ids
}

// randomTarget generates a target assignment. A client topic may gain or lose replicas, but keeps at least
// min.insync.replicas, which the oracles rely on.
func (m *reassigner) randomTarget(t *image.Topic, p *image.Partition) (target []record.NodeID) {
	left, n := m.brokers(), len(p.Target())
	if i := slices.IndexFunc(m.driver.Opt.Topics,
		func(o scenario.TopicOptions) bool { return o.Name == t.Name }); i >= 0 &&
		m.rng.IntN(3) == 0 {
		n = scenario.Between(&m.rng, max(m.driver.Opt.Topics[i].MinInsync, 1), min(len(left), 3))
	}
	for range n {
		i := m.rng.IntN(len(left))
		target, left = append(target, left[i]), slices.Delete(left, i, i+1)
	}
	return target
}

// drain moves all replicas off a broker. Once none remain, the broker is stopped and unregistered, and a node with an
// empty disk takes over its ID.
func (m *reassigner) drain(topics []*image.Topic) kmsg.Request {
	req, named := newReassignment(), false
	for _, t := range topics {
		for i, p := range t.Partitions {
			named = named || slices.Contains(p.Replicas, m.drained)
			target := p.Target()
			free := slices.DeleteFunc(m.brokers(), func(id record.NodeID) bool { return slices.Contains(target, id) })
			if at := slices.Index(target, m.drained); at >= 0 && len(free) > 0 {
				target[at] = scenario.Pick(&m.rng, free...)
				m.addPartition(req, t, i, target)
			}
		}
	}
	switch {
	case len(req.Topics) > 0:
		return req
	case named && m.rng.IntN(4) > 0:
		return nil
	}
	gone := m.drained
	if m.drained = 0; named || m.driver.Opt.Operated || !inject.LosesDisk(m.driver.Nodes[gone-1]) {
		return nil
	}
	m.driver.Reach(mark.BrokerDrained)
	return &kmsg.UnregisterBrokerRequest{BrokerID: int32(gone)}
}

func newReassignment() *kmsg.AlterPartitionAssignmentsRequest {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Version, req.TimeoutMillis = 1, 1000
	return req
}

// addPartition adds a partition to a request. A nil target cancels its reassignment.
func (m *reassigner) addPartition(
	req *kmsg.AlterPartitionAssignmentsRequest, t *image.Topic, partition int, target []record.NodeID,
) {
	p := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(partition)}
	for _, id := range target {
		p.Replicas = append(p.Replicas, int32(id))
	}
	req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: t.Name,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{p}})
}

// throttle builds a request that throttles all replicas of a topic, or none.
func throttle(topic string, on bool) kmsg.Request {
	of := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	for _, key := range []string{config.LeaderThrottledReplicas, config.FollowerThrottledReplicas} {
		c := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete}
		if on {
			c.Op, c.Value = kmsg.IncrementalAlterConfigOpSet, kmsg.StringPtr(config.All)
		}
		of.Configs = append(of.Configs, c)
	}
	return &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{of}}
}
