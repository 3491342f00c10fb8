package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/stream"
)

// checkQuorum verifies that DescribeQuorum shows a fetch time for each healthy node.
func checkQuorum(d *Drill) {
	if d.w.Alone() {
		return
	}
	d.awaitMetadata()
	q := d.describeQuorum()
	for _, n := range d.availableNodes() {
		d.expectEqual("DescribeQuorum has a fetch time for "+n.Name, slices.ContainsFunc(
			slices.Concat(q.CurrentVoters, q.Observers),
			func(r kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
				return r.ReplicaID == int32(n.Self()) && r.LastFetchTimestamp > 0
			}), true)
	}
}

func (d *Drill) describeQuorum() *kmsg.DescribeQuorumResponseTopicPartition {
	req := &kmsg.DescribeQuorumRequest{Version: 1,
		Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: stream.MetadataName,
			Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}}
	return &call[*kmsg.DescribeQuorumResponse](d, d.anyBroker, req).Topics[0].Partitions[0]
}

// sortedStrings formats each item, and sorts the results.
func sortedStrings[T any](items []T, format func(T) string) (list []string) {
	for _, item := range items {
		list = append(list, format(item))
	}
	slices.Sort(list)
	return list
}

// checkControllers verifies that the active controller lists each voter once, and names itself as the active one.
func checkControllers(d *Drill) {
	if d.w.Alone() {
		return
	}
	d.awaitStable()
	var voters []string
	for _, v := range d.describeQuorum().CurrentVoters {
		voters = append(voters, fmt.Sprint(v.ReplicaID))
	}
	slices.Sort(voters)
	resp := d.do(step{to: d.w.QuorumLeader, keepVersion: true,
		req: &kmsg.DescribeClusterRequest{Version: 1,
			EndpointType: controllerEndpoints}}).(*kmsg.DescribeClusterResponse)
	d.expectEqual("active controller in DescribeCluster", resp.ControllerID, d.w.QuorumLeader().Self())
	d.expectEqual("controllers in DescribeCluster",
		sortedStrings(resp.Brokers, func(b kmsg.DescribeClusterResponseBroker) string {
			return fmt.Sprint(b.NodeID)
		}), voters)
}
