package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// This file has the requests that brokers send to the controller. A rejected request must write nothing.

// sender returns the registration of the broker that has sent a request, or nil if its epoch is wrong.
func (r *ruling) sender(id int32, epoch int64) *image.Broker {
	b, ok := r.current().Broker(record.NodeID(id))
	if !ok || b.Epoch != epoch {
		return nil
	}
	return b
}

// registerBroker follows KIP-631. The package precondition checks when a session has expired.
func (r *ruling) registerBroker() kmsg.Response {
	req, resp := r.request.(*kmsg.BrokerRegistrationRequest), kmsg.NewPtrBrokerRegistrationResponse()
	var features []image.FeatureRange
	for _, f := range req.Features {
		features = append(features,
			image.FeatureRange{Name: f.Name, Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion})
	}
	old, known := r.current().Broker(record.NodeID(req.BrokerID))
	// A broker that lacks a feature may be rejected once the cluster uses it.
	complete := supportsLevel(features, "odradek.serves."+image.ShareVersion, 1)
	for name, level := range r.image.Features() {
		complete = complete && supportsLevel(features, name, level)
	}
	code := errcode.None
	switch repeated := known && old.Incarnation == req.IncarnationID; {
	case req.ClusterID != r.broker.ClusterID:
		code = errcode.InconsistentClusterID
	case (known && !repeated || req.BrokerID == r.broker.ID) && r.either():
		code = errcode.DuplicateBrokerRegistration
	case repeated:
		resp.BrokerEpoch, r.anyRecords = old.Epoch, true
	case !slices.ContainsFunc(features, func(f image.FeatureRange) bool { return f.Name == image.MetadataVersion }):
		code = errcode.InvalidRegistration
	case !supportsLevel(features, image.MetadataVersion, r.image.Feature(image.MetadataVersion)),
		!complete && r.either():
		code = errcode.UnsupportedVersion
	default:
		b, ok := r.decision.After.Broker(record.NodeID(req.BrokerID))
		r.require(ok && b.Incarnation == req.IncarnationID && len(b.Endpoints) == len(req.Listeners) &&
			format(b.Rack) == format(req.Rack),
			"the registration afterwards is %+v", b)
		resp.BrokerEpoch, r.anyRecords = int64(r.decision.After.Offset()), true
	}
	resp.ErrorCode = int16(code)
	return resp
}

// brokerHeartbeat follows the state machine of KIP-631 and KIP-841.
func (r *ruling) brokerHeartbeat() kmsg.Response {
	req, resp := r.request.(*kmsg.BrokerHeartbeatRequest), &kmsg.BrokerHeartbeatResponse{IsFenced: true}
	b := r.sender(req.BrokerID, req.BrokerEpoch)
	if b == nil {
		resp.ErrorCode = int16(errcode.StaleBrokerEpoch)
		if _, ok := r.image.Broker(record.NodeID(req.BrokerID)); !ok { // the broker then registers again
			resp.ErrorCode = int16(errcode.BrokerIDNotRegistered)
		}
		return resp
	}
	after, _ := r.decision.After.Broker(b.ID)
	switch resp.IsCaughtUp, r.anyRecords = req.CurrentMetadataOffset >= b.Epoch, true; {
	case b.Fenced:
		resp.IsFenced = req.WantFence || req.WantShutdown || !resp.IsCaughtUp
	case req.WantShutdown: // it ends when the other brokers have taken over
		resp.IsFenced = b.InControlledShutdown && after.Fenced
		r.require(after.InControlledShutdown, "broker %d is not in controlled shutdown afterwards", b.ID)
	default:
		resp.IsFenced = req.WantFence
	}
	resp.ShouldShutdown = req.WantShutdown && resp.IsFenced
	r.require(after.Fenced == resp.IsFenced, "broker %d is fenced afterwards: %t", b.ID, after.Fenced)
	return resp
}

// maxProducerIDGap bounds the IDs that a new active controller skips. See design record 36.
const maxProducerIDGap = 1 << 36

// allocateProducerIDs follows KIP-730.
func (r *ruling) allocateProducerIDs() kmsg.Response {
	req := r.request.(*kmsg.AllocateProducerIDsRequest)
	if r.sender(req.BrokerID, req.BrokerEpoch) == nil {
		return &kmsg.AllocateProducerIDsResponse{ErrorCode: int16(errcode.StaleBrokerEpoch)}
	}
	r.anyRecords = true
	first, end := r.image.NextProducerID(), r.decision.After.NextProducerID()
	r.require(end > first, "the metadata reserves no producer IDs")
	start := end - record.ProducerID(max(r.actual.(*kmsg.AllocateProducerIDsResponse).ProducerIDLen, 1))
	if mirror.IsPrivateID(end) && !mirror.IsPrivateID(first) {
		r.require(mirror.SharedIDsEnd(end) >= first, "the private range does not record the earlier producer IDs")
	} else {
		r.require(start >= first, "the block overlaps an earlier one")
		r.require(start-first < maxProducerIDGap, "the controller skips too many producer IDs")
	}
	return &kmsg.AllocateProducerIDsResponse{ProducerIDStart: int64(start), ProducerIDLen: int32(end - start)}
}

// findPartition returns a partition before and after the decision, or the error for an unknown one.
func (r *ruling) findPartition(topic record.UUID, index int32) (was, is *image.Partition, _ errcode.Code) {
	t, ok := r.image.TopicByID(topic)
	if !ok {
		return nil, nil, errcode.UnknownTopicID
	}
	if was = partitionOf(r.image, t.Name, index); was == nil {
		return nil, nil, errcode.UnknownTopicOrPartition
	}
	return was, partitionOf(r.decision.After, t.Name, index), errcode.None
}

// alterPartition follows KIP-497, KIP-704, KIP-841 and KIP-903.
func (r *ruling) alterPartition() kmsg.Response {
	req, resp := r.request.(*kmsg.AlterPartitionRequest), &kmsg.AlterPartitionResponse{}
	b := r.sender(req.BrokerID, req.BrokerEpoch)
	if b == nil {
		resp.ErrorCode = int16(errcode.StaleBrokerEpoch)
		return resp
	}
	r.anyRecords = true
	for _, t := range req.Topics {
		entry := kmsg.AlterPartitionResponseTopic{TopidID: t.TopicID}
		for i := range t.Partitions {
			out := kmsg.AlterPartitionResponseTopicPartition{Partition: t.Partitions[i].Partition}
			was, is, code := r.findPartition(t.TopicID, out.Partition)
			if code == errcode.None {
				code = r.proposalError(b.ID, t.TopicID, &t.Partitions[i], was, is)
				r.require(was.Equal(is) == (code != errcode.None), "partition %d changed from %+v to %+v, and the "+
					"expected result is %v", out.Partition, was, is, code)
			}
			if out.ErrorCode = int16(code); code == errcode.None && is.Leader != b.ID {
				out.ErrorCode = int16(errcode.NewLeaderElected)
			} else if code == errcode.None {
				out.LeaderID, out.LeaderEpoch = int32(b.ID), int32(is.LeaderEpoch)
				out.PartitionEpoch = is.PartitionEpoch
				out.ISR, out.LeaderRecoveryState = numbers(is.Isr, nil), t.Partitions[i].LeaderRecoveryState
			}
			entry.Partitions = append(entry.Partitions, out)
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

func (r *ruling) proposalError(from record.NodeID, topic record.UUID, p *kmsg.AlterPartitionRequestTopicPartition,
	was, is *image.Partition) errcode.Code {
	isr, eligible := slices.Clone(p.NewISR), true
	for _, m := range p.NewEpochISR {
		isr = append(isr, m.BrokerID)
		eligible = eligible && (m.BrokerEpoch == -1 || r.sender(m.BrokerID, m.BrokerEpoch) != nil)
	}
	proposed := func(id record.NodeID) bool { return slices.Contains(isr, int32(id)) }
	serves := func(id record.NodeID) bool { return proposed(id) && replicaServes(r.image, was, id) }
	switch {
	case record.Epoch(p.LeaderEpoch) > was.LeaderEpoch || p.PartitionEpoch > was.PartitionEpoch:
		return errcode.NotController
	case record.Epoch(p.LeaderEpoch) < was.LeaderEpoch:
		return errcode.FencedLeaderEpoch
	case from != was.Leader:
		return errcode.InvalidRequest
	case p.PartitionEpoch < was.PartitionEpoch:
		return errcode.InvalidUpdateVersion
	case !proposed(from) || len(numbers(was.Replicas, proposed)) < len(isr),
		p.LeaderRecoveryState != 0 && (len(isr) > 1 || was.RecoveryState == 0):
		return errcode.InvalidRequest
	case !eligible || len(numbers(was.Replicas, serves)) < len(isr), was.Equal(is) && r.decision.hasFullReplica(was):
		return errcode.IneligibleReplica
	}
	t, _ := r.image.TopicByID(topic)
	members := r.decision.Fitness.Admitted(r.image, t.Name, was,
		filtered(was.Replicas, func(id *record.NodeID) bool { return proposed(*id) }))
	admitted := func(id record.NodeID) bool { return slices.Contains(members, id) }
	// A reassignment may remove members, and so may a full disk.
	kept := len(numbers(is.Isr, admitted))
	r.require(kept == len(is.Isr) && kept == len(numbers(is.Replicas, admitted)) ||
		len(numbers(is.Isr, proposed)) == len(is.Isr) && r.decision.hasFullReplica(was),
		"the ISR of partition %d is %v afterwards, expected %v", p.Partition, is.Isr, members)
	if len(members) < len(isr) && was.Equal(is) { // the proposal only adds a demoted replica
		return errcode.IneligibleReplica
	}
	return errcode.None
}

// assignDirectories follows KIP-858.
func (r *ruling) assignDirectories() kmsg.Response {
	req, resp := r.request.(*kmsg.AssignReplicasToDirsRequest), &kmsg.AssignReplicasToDirsResponse{}
	b := r.sender(req.BrokerID, req.BrokerEpoch)
	if r.image.Feature(image.MetadataVersion) < 17 {
		return &kmsg.AssignReplicasToDirsResponse{ErrorCode: int16(errcode.UnsupportedVersion)}
	} else if b == nil {
		return &kmsg.AssignReplicasToDirsResponse{ErrorCode: int16(errcode.StaleBrokerEpoch)}
	}
	r.anyRecords = true
	for _, dir := range req.Directories {
		entry := kmsg.AssignReplicasToDirsResponseDirectory{ID: dir.ID}
		for _, t := range dir.Topics {
			topic := kmsg.AssignReplicasToDirsResponseDirectoryTopic{TopicID: t.TopicID}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.AssignReplicasToDirsResponseDirectoryTopicPartition{
					Partition: p.Partition, ErrorCode: int16(r.assignDirectory(b.ID, dir.ID, t.TopicID, p.Partition))})
			}
			entry.Topics = append(entry.Topics, topic)
		}
		resp.Directories = append(resp.Directories, entry)
	}
	return resp
}

func (r *ruling) assignDirectory(id record.NodeID, dir, topic record.UUID, index int32) errcode.Code {
	was, is, code := r.findPartition(topic, index)
	other := func(member record.NodeID) bool { return member != id }
	switch {
	case code != errcode.None:
		return code
	case !slices.Contains(was.Replicas, id):
		code = errcode.NotLeaderOrFollower
	case dir == image.DirLost && was.DirectoryOf(id) != dir &&
		!slices.ContainsFunc(slices.Concat(was.Isr, was.Elr), other): // the corrupt replica is the best one left
		code = errcode.EligibleLeadersNotAvailable
	default:
		r.require(is.DirectoryOf(id) == dir || !slices.Contains(is.Replicas, id),
			"partition %d is in directory %v afterwards, expected %v", index, is.DirectoryOf(id), dir)
		return code
	}
	r.require(was.Equal(is), "partition %d has changed despite the error %v", index, code)
	return code
}
