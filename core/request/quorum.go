package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// quorumSpecs are the requests of the controller quorum, and those that nodes send to the
// controller.
var quorumSpecs = []*Spec{
	&voteSpec, &beginQuorumEpochSpec, &endQuorumEpochSpec, &describeQuorumSpec, &fetchSnapshotSpec, &addRaftVoterSpec,
	&removeRaftVoterSpec, &updateRaftVoterSpec, &envelopeSpec, &alterPartitionSpec, &allocateProducerIDsSpec,
	&assignReplicasToDirsSpec, &brokerRegistrationSpec, &brokerHeartbeatSpec, &controllerRegistrationSpec,
}

// NotLeader returns the error code that redirects a request to the active controller.
func NotLeader(key api.Key) errcode.Code {
	if key == api.DescribeQuorum || key == api.AddRaftVoter || key == api.RemoveRaftVoter {
		return errcode.NotLeaderOrFollower
	}
	return errcode.NotController
}

var voteSpec = Spec{
	Key: api.Vote,
	Shape: Shape{Text().OrNull(0), Fixed(4).Since(1),
		Array(Text(), Array(Fixed(4), Fixed(4), Fixed(4), Fixed(16).Since(1), Fixed(16).Since(1), Fixed(4), Fixed(8),
			Fixed(1).Since(2)))},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.VoteResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var beginQuorumEpochSpec = Spec{
	Key: api.BeginQuorumEpoch,
	Shape: Shape{Text().OrNull(0), Fixed(4).Since(1),
		Array(Text(), Array(Fixed(4), Fixed(16).Since(1), Fixed(4), Fixed(4))),
		Array(Text(), Text(), Fixed(2)).Since(1)},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.BeginQuorumEpochResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var endQuorumEpochSpec = Spec{
	Key: api.EndQuorumEpoch,
	Shape: Shape{Text().OrNull(0), Array(Text(), Array(Fixed(4), Fixed(4), Fixed(4), List(Fixed(4)).Until(0),
		Array(Fixed(4), Fixed(16)).Since(1))), Array(Text(), Text(), Fixed(2)).Since(1)},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.EndQuorumEpochResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var describeQuorumSpec = Spec{
	Key:    api.DescribeQuorum,
	Shape:  Shape{Array(Text(), Array(Fixed(4)))},
	Needs:  describesCluster,
	Errors: singleError(func(r *kmsg.DescribeQuorumResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
}

var fetchSnapshotSpec = Spec{
	Key:    api.FetchSnapshot,
	Shape:  Shape{Fixed(4), Fixed(4), Array(Text(), Array(Fixed(4), Fixed(4), Struct(Fixed(8), Fixed(4)), Fixed(8)))},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.FetchSnapshotResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var addRaftVoterSpec = Spec{
	Key:    api.AddRaftVoter,
	Shape:  Shape{Text().OrNull(0), Fixed(4), Fixed(4), Fixed(16), Array(Text(), Text(), Fixed(2)), Fixed(1).Since(1)},
	Needs:  altersCluster,
	Errors: singleError(func(r *kmsg.AddRaftVoterResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	Audit:  &Audit{},
}

var removeRaftVoterSpec = Spec{
	Key:    api.RemoveRaftVoter,
	Shape:  Shape{Text().OrNull(0), Fixed(4), Fixed(16)},
	Needs:  altersCluster,
	Errors: singleError(func(r *kmsg.RemoveRaftVoterResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	Audit:  &Audit{},
}

var updateRaftVoterSpec = Spec{
	Key: api.UpdateRaftVoter,
	Shape: Shape{Text().OrNull(0), Fixed(4), Fixed(4), Fixed(16), Array(Text(), Text(), Fixed(2)),
		Struct(Fixed(2), Fixed(2))},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.UpdateRaftVoterResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var envelopeSpec = Spec{
	Key:    api.Envelope,
	Shape:  Shape{Bytes(), Bytes(), Bytes()},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.EnvelopeResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var alterPartitionSpec = Spec{
	Key: api.AlterPartition,
	Shape: Shape{Fixed(4), Fixed(8), Array(Fixed(16),
		Array(Fixed(4), Fixed(4), List(Fixed(4)).Until(2), Array(Fixed(4), Fixed(8)).Since(3), Fixed(1), Fixed(4)))},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.AlterPartitionResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var allocateProducerIDsSpec = Spec{
	Key:    api.AllocateProducerIDs,
	Shape:  Shape{Fixed(4), Fixed(8)},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.AllocateProducerIDsResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var assignReplicasToDirsSpec = Spec{
	Key:    api.AssignReplicasToDirs,
	Shape:  Shape{Fixed(4), Fixed(8), Array(Fixed(16), Array(Fixed(16), Array(Fixed(4))))},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.AssignReplicasToDirsResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var brokerRegistrationSpec = Spec{
	Key: api.BrokerRegistration,
	Shape: Shape{Fixed(4), Text(), Fixed(16), endpoints(), featureRanges(), Text().OrNull(0), Fixed(1).Since(1),
		List(Fixed(16)).Since(2), Fixed(8).Since(3)},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.BrokerRegistrationResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var brokerHeartbeatSpec = Spec{
	Key:    api.BrokerHeartbeat,
	Shape:  Shape{Fixed(4), Fixed(8), Fixed(8), Fixed(1), Fixed(1)},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.BrokerHeartbeatResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var controllerRegistrationSpec = Spec{
	Key:    api.ControllerRegistration,
	Shape:  Shape{Fixed(4), Fixed(16), Fixed(1), endpoints(), featureRanges()},
	Needs:  nodesOnly,
	Errors: singleError(func(r *kmsg.ControllerRegistrationResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

// endpoints and featureRanges return the layouts of the listeners and the supported features in a node's registration.
func endpoints() Field     { return Array(Text(), Text(), Fixed(2), Fixed(2)) }
func featureRanges() Field { return Array(Text(), Fixed(2), Fixed(2)) }
