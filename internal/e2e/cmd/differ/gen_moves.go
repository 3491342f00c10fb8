package differ

import "github.com/twmb/franz-go/pkg/kmsg"

// alterReassignments generates reassignments for a single broker, so each is either rejected or changes nothing.
func (g *generator) alterReassignments() *op {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	g.version(req)
	req.TimeoutMillis, req.AllowReplicationFactorChange = 5000, req.Version == 0 || g.chance(2)
	for _, t := range distinct(g.IntN(3), g.topicMaybe) {
		out := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: t.name}
		partitions, _ := g.someParts(t, 1)
		for _, partition := range partitions {
			out.Partitions = append(out.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{
				Partition: partition, Replicas: pick(g, nil, []int32{}, []int32{1}, []int32{1, 1}, []int32{1, 7})})
		}
		req.Topics = append(req.Topics, out)
	}
	return &op{req: req}
}
