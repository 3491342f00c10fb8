package drill

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// Healthy brokers never send requests that the controller must reject, so the drill sends such requests on their
// behalf.

// toController reports whether only controller listeners serve a request.
func toController(req kmsg.Request) bool {
	switch kmsg.Key(req.Key()) {
	case kmsg.AlterPartition, kmsg.BrokerHeartbeat, kmsg.BrokerRegistration, kmsg.AllocateProducerIDs,
		kmsg.AssignReplicasToDirs:
		return true
	case kmsg.DescribeCluster:
		return req.(*kmsg.DescribeClusterRequest).EndpointType == controllerEndpoints
	}
	return false
}

// controllerEndpoints is the endpoint type with which DescribeCluster asks for the controllers.
const controllerEndpoints = 2

// checkBrokerRejections sends the requests of an outdated or foreign broker.
func checkBrokerRejections(d *Drill) {
	if d.w.Alone() {
		return
	}
	b, _ := d.image().Broker(d.anyBroker().Self())
	id, stale := int32(b.ID), b.Epoch-1+2*int64(d.rng.IntN(2))
	register := func(cluster string, id int32, features ...kmsg.BrokerRegistrationRequestFeature) kmsg.Request {
		return &kmsg.BrokerRegistrationRequest{Version: 3, BrokerID: id, ClusterID: cluster, IncarnationID: [16]byte{1},
			PreviousBrokerEpoch: -1, LogDirs: [][16]byte{{1}}, Features: features}
	}
	tooOld := kmsg.BrokerRegistrationRequestFeature{Name: image.MetadataVersion, MinSupportedVersion: 1,
		MaxSupportedVersion: 1}
	const wrongEpoch = "a wrong broker epoch"
	d.expectErrors(d.w.QuorumLeader, []step{
		{why: wrongEpoch, want: errcode.StaleBrokerEpoch,
			req: &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: stale, WantFence: true}},
		{why: wrongEpoch, want: errcode.StaleBrokerEpoch,
			req: &kmsg.AllocateProducerIDsRequest{BrokerID: id, BrokerEpoch: stale}},
		{why: wrongEpoch, want: errcode.StaleBrokerEpoch,
			req: &kmsg.AssignReplicasToDirsRequest{BrokerID: id, BrokerEpoch: stale}},
		{why: wrongEpoch, want: errcode.StaleBrokerEpoch,
			req: &kmsg.AlterPartitionRequest{Version: 3, BrokerID: id, BrokerEpoch: stale}},
		{why: "an unknown broker", want: errcode.BrokerIDNotRegistered,
			req: &kmsg.BrokerHeartbeatRequest{BrokerID: 99}},
		{why: "another cluster's ID", want: errcode.InconsistentClusterID, req: register("other", 99)},
		{why: "no supported metadata.version", want: errcode.UnsupportedVersion,
			req: register(d.w.Cluster, 99, tooOld)},
		{why: "no metadata.version at all", want: errcode.InvalidRegistration, req: register(d.w.Cluster, 99)},
		{why: "the ID of a live broker", want: errcode.DuplicateBrokerRegistration, req: register(d.w.Cluster, id)},
	})
}

type proposal = kmsg.AlterPartitionRequestTopicPartition

// proposeISR returns the AlterPartition request in which a broker proposes an ISR, and its only partition.
func (d *Drill) proposeISR(from record.NodeID, t *image.Topic, partition int32,
	isr ...record.NodeID) (kmsg.Request, *proposal) {
	epoch := func(id record.NodeID) int64 {
		if b, ok := d.image().Broker(id); ok {
			return b.Epoch
		}
		return -1
	}
	p := t.Partitions[partition]
	asked := []proposal{{Partition: partition, LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: p.PartitionEpoch}}
	for _, id := range isr {
		asked[0].NewEpochISR = append(asked[0].NewEpochISR,
			kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: int32(id), BrokerEpoch: epoch(id)})
	}
	return &kmsg.AlterPartitionRequest{Version: 3, BrokerID: int32(from), BrokerEpoch: epoch(from),
		Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: t.ID, Partitions: asked}}}, &asked[0]
}

// checkISRRejections sends proposals that each violate one condition of an ISR change.
func checkISRRejections(d *Drill) {
	if d.w.Alone() {
		return
	}
	t, _ := d.image().Topic(d.mainTopic.name)
	partition := d.anyPartition()
	p := t.Partitions[partition]
	var steps []step
	add := func(why string, want errcode.Code, from record.NodeID, isr ...record.NodeID) *proposal {
		req, asked := d.proposeISR(from, t, partition, isr...)
		steps = append(steps, step{why: why, want: want, req: req})
		return asked
	}
	add("an old leader epoch", errcode.FencedLeaderEpoch, p.Leader, p.Leader).LeaderEpoch--
	add("a future leader epoch", errcode.NotController, p.Leader, p.Leader).LeaderEpoch++
	add("an old partition epoch", errcode.InvalidUpdateVersion, p.Leader, p.Leader).PartitionEpoch--
	add("a future partition epoch", errcode.NotController, p.Leader, p.Leader).PartitionEpoch++
	add("an unknown partition", errcode.UnknownTopicOrPartition, p.Leader, p.Leader).
		Partition = int32(len(t.Partitions))
	add("a return to the recovering state", errcode.InvalidRequest, p.Leader, p.Leader).LeaderRecoveryState = 1
	add("a broker that is no replica", errcode.InvalidRequest, p.Leader, p.Leader, 99)
	add("a repeated broker", errcode.InvalidRequest, p.Leader, p.Leader, p.Leader)
	for _, id := range p.Replicas {
		switch {
		case id == p.Leader:
		case d.outage.affects(d.node(id)):
			add("a fenced broker", errcode.IneligibleReplica, p.Leader, p.Leader, id)
		default:
			add("a sender that does not lead", errcode.InvalidRequest, id, id, p.Leader)
			add("an ISR without the leader", errcode.InvalidRequest, p.Leader, id)
			add("a follower's wrong broker epoch", errcode.IneligibleReplica, p.Leader, p.Leader, id).
				NewEpochISR[1].BrokerEpoch++
		}
	}
	d.expectErrors(d.w.QuorumLeader, steps)
}

// checkElectionRejections verifies that an election replaces no healthy leader, and elects no unavailable broker.
func checkElectionRejections(d *Drill) {
	const preferred, unclean = 0, 1
	t, _ := d.image().Topic(d.mainTopic.name)
	partition := d.anyPartition()
	elect := func(kind int8, partition int32) kmsg.Request {
		return &kmsg.ElectLeadersRequest{ElectionType: kind, TimeoutMillis: timeoutMs,
			Topics: []kmsg.ElectLeadersRequestTopic{{Topic: t.Name, Partitions: []int32{partition}}}}
	}
	again := step{why: "a preferred replica that leads", want: errcode.ElectionNotNeeded,
		req: elect(preferred, partition)}
	if d.outage.affects(d.node(t.Partitions[partition].Replicas[0])) {
		again.why, again.want = "a preferred replica that is out", errcode.PreferredLeaderNotAvailable
	}
	d.expectErrors(d.anyBroker, []step{again,
		{why: "a partition that has a leader", want: errcode.ElectionNotNeeded, req: elect(unclean, partition)},
		{why: "an unknown partition", want: errcode.UnknownTopicOrPartition,
			req: elect(preferred, int32(len(t.Partitions)))},
	})
}

// checkVoterRejections asks for voter changes that are invalid, or that a static quorum does not support.
func checkVoterRejections(d *Drill) {
	if d.w.Alone() || d.outage.node != nil {
		return
	}
	leader := int32(d.w.QuorumLeader().Self())
	remove := func(cluster string, id int32) kmsg.Request {
		return &kmsg.RemoveRaftVoterRequest{ClusterID: &cluster, VoterID: id, VoterDirectoryID: [16]byte{1}}
	}
	add := &kmsg.AddRaftVoterRequest{ClusterID: &d.w.Cluster, TimeoutMillis: timeoutMs, VoterID: leader,
		VoterDirectoryID: [16]byte{1},
		Listeners:        []kmsg.AddRaftVoterRequestListener{{Name: "CONTROLLER", Host: "none", Port: 1}}}
	duplicate, missing := errcode.DuplicateVoter, errcode.VoterNotFound
	if d.w.QuorumLeader().Cfg.Quorum.Static {
		if d.w.Opt.Voters.First > 0 {
			return // the run may have upgraded the quorum
		}
		duplicate, missing = errcode.UnsupportedVersion, errcode.UnsupportedVersion
	}
	d.expectErrors(d.anyBroker, []step{
		{why: "another cluster's ID", want: errcode.InconsistentClusterID, req: remove("other", leader)},
		{why: "a negative voter ID", want: errcode.InvalidRequest, req: remove(d.w.Cluster, -1)},
		{why: "a wrong directory ID", want: missing, req: remove(d.w.Cluster, leader)},
		{why: "the ID of a voter", want: duplicate, req: add},
	})
}
