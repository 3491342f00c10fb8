package model

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
)

func (r *ruling) listReassignments() kmsg.Response {
	req, resp := r.request.(*kmsg.ListPartitionReassignmentsRequest), &kmsg.ListPartitionReassignmentsResponse{}
	type partition = kmsg.ListPartitionReassignmentsResponseTopicPartition
	resp.ErrorCode, resp.ErrorMessage = adminResult(r.clusterDenial(describe))
	asked := req.Topics
	if req.Topics == nil && resp.ErrorCode == 0 {
		for t := range r.current().Topics() {
			asked = append(asked, kmsg.ListPartitionReassignmentsRequestTopic{Topic: t.Name, Partitions: indexesOf(t)})
		}
	}
	for _, t := range asked {
		entry := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Topic}
		for _, i := range t.Partitions {
			if resp.ErrorCode != 0 {
				entry.Partitions = append(entry.Partitions, partition{Partition: i})
			} else if p := partitionOf(r.current(), t.Topic, i); p != nil && isReassigning(p) {
				stays := func(id record.NodeID) bool { return !slices.Contains(p.Removing, id) }
				entry.Partitions = append(entry.Partitions, partition{Partition: i, Replicas: numbers(p.Replicas, nil),
					AddingReplicas: numbers(p.Adding, stays), RemovingReplicas: numbers(p.Removing, nil)})
			}
		}
		if resp.ErrorCode != 0 || len(entry.Partitions) > 0 {
			resp.Topics = append(resp.Topics, entry)
		}
	}
	return resp
}

// isReassigning reports whether a reassignment is in progress. Unlike in Kafka, the replicas of a cancelled
// reassignment stay until a leader confirms their removal (design record 77). That wait is not listed.
func isReassigning(p *image.Partition) bool {
	cancelled := slices.Equal(slices.Sorted(slices.Values(p.Adding)), slices.Sorted(slices.Values(p.Removing)))
	return !cancelled || len(p.Adding) > 0 && (p.Leader == record.NoNode || slices.Contains(p.Adding, p.Leader))
}

// alterReassignments follows KIP-455 and KIP-860.
func (r *ruling) alterReassignments() kmsg.Response {
	req, resp := r.request.(*kmsg.AlterPartitionAssignmentsRequest), kmsg.NewPtrAlterPartitionAssignmentsResponse()
	denial := r.clusterDenial(kmsg.ACLOperationAlter)
	if resp.ErrorCode, resp.ErrorMessage = adminResult(denial); denial == errcode.None && len(req.Topics) > 0 {
		resp.AllowReplicationFactorChange = req.Version == 0 || req.AllowReplicationFactorChange
	}
	for _, t := range req.Topics {
		entry := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out, code := kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition}, denial
			if code == errcode.None {
				code = r.reassign(t.Topic, p.Partition, p.Replicas, resp.AllowReplicationFactorChange)
			}
			out.ErrorCode, out.ErrorMessage = adminResult(code)
			entry.Partitions = append(entry.Partitions, out)
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

// reassign gives a partition a target. A nil target cancels the reassignment.
func (r *ruling) reassign(topic string, index int32, target []int32, mayResize bool) errcode.Code {
	p, fact := partitionOf(r.current(), topic, index), partitionFact(topic, int(index))+" target"
	unusable := func(id int32) bool {
		b, _ := r.image.Broker(record.NodeID(id))
		return !slices.Contains(p.Replicas, b.ID) && (isCordoned(r.image, b) || r.decision.isFull(b.ID) && r.either())
	}
	switch {
	case p == nil:
		return errcode.UnknownTopicOrPartition
	case slices.ContainsFunc(r.changes, func(c factChange) bool { return c.name == fact }):
		return errcode.InvalidRequest
	case target == nil && !p.Moving():
		return errcode.NoReassignmentInProgress
	case target == nil:
		target = numbers(p.Former(), nil)
	case !r.areBrokers(target) || slices.ContainsFunc(target, unusable):
		return errcode.InvalidReplicaAssignment
	case !mayResize && len(target) != len(p.Target()):
		return errcode.InvalidReplicationFactor
	case r.breaksPolicy(topic, counted("replication.factor", len(p.Former())),
		counted("replication.factor", len(target))):
		return errcode.PolicyViolation
	}
	// The request drops the replicas that only the previous target needed. They may be the only ones that can lead.
	stays := func(id record.NodeID) bool {
		return !slices.Contains(p.Adding, id) || slices.Contains(target, int32(id))
	}
	for _, candidates := range [][]record.NodeID{p.Isr, p.Elr, p.LastKnownElr} {
		if slices.ContainsFunc(candidates, stays) {
			break
		} else if len(candidates) > 0 && (!r.allowsUncleanElection(topic) || r.either()) {
			return errcode.InvalidReplicaAssignment
		} else if len(candidates) > 0 {
			break
		}
	}
	r.set(fact, nodesText(target))
	return errcode.None
}

func (r *ruling) allowsUncleanElection(topic string) bool {
	return r.topicValue(ownConfigs(r.image, kmsg.ConfigResourceTypeTopic, topic),
		"unclean.leader.election.enable") == "true"
}

// electLeaders follows KIP-460.
func (r *ruling) electLeaders() kmsg.Response {
	req, resp := r.request.(*kmsg.ElectLeadersRequest), &kmsg.ElectLeadersResponse{}
	rejection := r.clusterDenial(kmsg.ACLOperationAlter)
	if rejection == errcode.None && req.ElectionType != 0 && req.ElectionType != 1 {
		rejection = errcode.InvalidRequest
	}
	resp.ErrorCode = int16(rejection)
	asked := req.Topics
	if req.Topics == nil && rejection == errcode.None {
		for t := range r.current().Topics() {
			asked = append(asked, kmsg.ElectLeadersRequestTopic{Topic: t.Name, Partitions: indexesOf(t)})
		}
	}
	for _, t := range asked {
		entry := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
		for _, i := range t.Partitions {
			out, code := kmsg.ElectLeadersResponseTopicPartition{Partition: i}, rejection
			if code == errcode.None {
				code = r.elect(t.Topic, i, req.ElectionType == 1)
			}
			out.ErrorCode, out.ErrorMessage = adminResult(code)
			if code != errcode.ElectionNotNeeded || req.Topics != nil {
				entry.Partitions = append(entry.Partitions, out)
			}
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

// elect expects an election. The package precondition checks the choice of a leader from outside the ISR.
func (r *ruling) elect(topic string, index int32, unclean bool) errcode.Code {
	p, after := partitionOf(r.current(), topic, index), partitionOf(r.decision.After, topic, index)
	if p == nil || after == nil {
		return errcode.UnknownTopicOrPartition
	}
	serves := func(id record.NodeID) bool { return replicaServes(r.image, p, id) }
	leader, led := p.Replicas[0], p.Leader != record.NoNode
	switch {
	case led && (unclean || p.Leader == leader):
		return errcode.ElectionNotNeeded
	case unclean:
		// The controller may recreate a lost replica, and waits while a log has a later epoch than the metadata.
		if leader = after.Leader; leader == record.NoNode {
			r.require(!slices.ContainsFunc(p.Replicas, serves) || r.decision.isOutdated(topic, index),
				"%s-%d got no leader, although a replica serves", topic, index)
			return errcode.EligibleLeadersNotAvailable
		}
	case !serves(leader), led && !slices.Contains(p.Isr, leader),
		led && r.decision.Fitness.Rank(r.image, p, leader) != oracle.Fit,
		after.Leader != leader && (!led || r.decision.hasFullReplica(p)): // a comparison of the logs may be pending
		return errcode.PreferredLeaderNotAvailable
	}
	r.set(partitionFact(topic, int(index))+" leader", strconv.Itoa(int(leader)))
	return errcode.None
}

// replicaServes reports whether a replica may lead or join the ISR (KIP-841 and KIP-858).
func replicaServes(img *image.Image, p *image.Partition, id record.NodeID) bool {
	b, _ := img.Broker(id)
	return isActiveBroker(img, id) && image.DirOnline(p.DirectoryOf(id), b.LogDirs)
}

func indexesOf(t *image.Topic) (list []int32) {
	for i := range int32(len(t.Partitions)) {
		list = append(list, i)
	}
	return list
}

func partitionOf(img *image.Image, topic string, index int32) *image.Partition {
	if t, ok := img.Topic(topic); ok && index >= 0 && int(index) < len(t.Partitions) {
		return t.Partitions[index]
	}
	return nil
}
