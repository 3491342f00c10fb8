package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// A node that does not lead a partition says who does, and where, so that clients need not ask for
// metadata first (KIP-951). Like Kafka, by what the committed metadata say; a broker that is fenced
// is no place to go to.

func (l *Leader) hintProduce(at api.Reached, response *api.ProduceResponse) {
	for i := range response.Partitions {
		if p := &response.Partitions[i]; p.Err == errcode.NotLeaderOrFollower {
			p.CurrentLeader, p.CurrentEpoch = l.leaderOf(p.Topic, p.Partition)
			response.Nodes = l.addNode(response.Nodes, p.CurrentLeader, at)
		}
	}
}

func (l *Leader) hintFetch(at api.Reached, response *api.FetchResponse) {
	for i := range response.Partitions {
		if p := &response.Partitions[i]; p.Err == errcode.NotLeaderOrFollower || p.Err == errcode.FencedLeaderEpoch {
			p.CurrentLeader, p.CurrentEpoch = l.leaderOf(p.Topic, p.Partition)
			response.Nodes = l.addNode(response.Nodes, p.CurrentLeader, at)
		}
	}
}

func (l *Leader) leaderOf(topic string, partition int32) (record.NodeID, record.Epoch) {
	t, ok := l.Committed.Topic(topic)
	if !ok || l.Withdrawn || partition < 0 || int(partition) >= len(t.Partitions) {
		return record.NoNode, record.NoEpoch
	}
	p := t.Partitions[partition]
	return p.Leader, p.LeaderEpoch
}

func (l *Leader) addNode(nodes []api.Node, id record.NodeID, at api.Reached) []api.Node {
	if slices.ContainsFunc(nodes, func(n api.Node) bool { return n.ID == id }) {
		return nodes
	}
	if node, ok := l.QueryView().Node(id, at); ok {
		nodes = append(nodes, node)
	}
	return nodes
}
