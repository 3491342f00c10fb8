package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// AlterPartitionReassignments returns the records that start, change or cancel reassignments, and a result for each
// partition. All state of a reassignment is in the metadata, so any controller can complete it.
func (s *State) AlterPartitionReassignments(img *image.Image,
	req *kmsg.AlterPartitionAssignmentsRequest) ([]image.Record, *kmsg.AlterPartitionAssignmentsResponse) {
	response := req.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	// For a request without topics, Kafka returns the default of every field.
	response.AllowReplicationFactorChange = req.Version == 0 || req.AllowReplicationFactorChange || len(req.Topics) == 0
	w := reassigner{election: s.newElection(img), allowFactorChange: response.AllowReplicationFactorChange,
		seen: map[place]bool{}, policy: s.Config.TopicPolicy()}
	for i := range req.Topics {
		topic := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		topic.Topic = req.Topics[i].Topic
		for _, asked := range req.Topics[i].Partitions {
			out := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			out.Partition = asked.Partition
			if rejection := w.reassign(topic.Topic, asked.Partition, asked.Replicas); rejection != nil {
				out.ErrorCode, out.ErrorMessage = int16(rejection.Code), &rejection.Message
			}
			topic.Partitions = append(topic.Partitions, out)
		}
		response.Topics = append(response.Topics, topic)
	}
	return w.records, response
}

// reassigner processes the partitions of one request.
type reassigner struct {
	*election
	allowFactorChange bool // the replication factor may change
	policy            *config.TopicPolicy
	seen              map[place]bool
	records           []image.Record
}

// reassign processes one partition, with the same checks and order as Kafka. A nil replicas cancels the reassignment.
func (w *reassigner) reassign(topic string, partition int32, replicas []int32) *Problem {
	t, ok := w.img.Topic(topic)
	switch {
	case !ok:
		return problem(errcode.UnknownTopicOrPartition, "Unable to find a topic named %s.", topic)
	case partition < 0 || int(partition) >= len(t.Partitions):
		return problem(errcode.UnknownTopicOrPartition, "Unable to find partition %s:%d.", topic, partition)
	case w.seen[place{t.ID, partition}]:
		return problem(errcode.InvalidRequest, "Partition %s:%d appears more than once in the request.", topic,
			partition)
	case len(w.records) == MaxRecords:
		return problem(errcode.PolicyViolation,
			"a request can reassign at most %d partitions: split it into smaller requests", MaxRecords)
	}
	p := t.Partitions[partition]
	target, rejection := w.targetOf(p, replicas)
	if rejection == nil {
		rejection = checkReplicaPolicy(w.policy, topic, p, len(target))
	}
	if rejection != nil {
		return rejection
	}
	c := w.change(t, int(partition), ask{target: target})
	// Replicas that only the previous target needed are removed, and they may hold the only copy of some records.
	if candidates := bestCandidates(p); len(candidates) > 0 &&
		len(common(candidates, slices.Concat(target, p.Former()))) == 0 &&
		(!w.configs(t).UncleanElection || c == nil || c.Leader == record.NoNode) {
		return problem(errcode.InvalidReplicaAssignment, "Unable to revert partition assignment for %s:%d because "+
			"it would require an unclean leader election.", topic, partition)
	}
	w.seen[place{t.ID, partition}] = true
	if c != nil {
		w.records = append(w.records, c)
	}
	return nil
}

// targetOf returns the target replicas of a partition.
func (w *reassigner) targetOf(p *image.Partition, replicas []int32) ([]record.NodeID, *Problem) {
	if replicas == nil {
		if !p.Moving() {
			return nil, problem(errcode.NoReassignmentInProgress, "No partition reassignment is in progress.")
		}
		return p.Former(), nil
	}
	if rejection := checkReplicas(w.img, replicas, 0); rejection != nil {
		return nil, rejection
	}
	for _, id := range nodeIDs(replicas) {
		if b, ok := w.img.Broker(id); ok && isCordoned(w.img, b) && !slices.Contains(p.Replicas, id) {
			return nil, allCordoned(id)
		}
	}
	if now := len(p.Target()); !w.allowFactorChange && now != len(replicas) {
		return nil, problem(errcode.InvalidReplicationFactor, "The replication factor is changed from %d to %d",
			now, len(replicas))
	}
	return nodeIDs(replicas), w.checkSpace(p, nodeIDs(replicas))
}

// bestCandidates returns the best leader candidates of a partition: the replicas that have all committed records or, if
// there are none, the last replicas that had them.
func bestCandidates(p *image.Partition) []record.NodeID {
	switch {
	case len(p.Isr) > 0:
		return p.Isr
	case len(p.Elr) > 0:
		return p.Elr
	}
	return p.LastKnownElr
}

// retarget starts a reassignment from the partition's original replicas. A cancellation therefore restores the original
// replicas, however often the target has changed.
func (e *election) retarget(d *draft, target []record.NodeID) {
	former := d.p.Former()
	// Added replicas that are not in the new target stay until withdraw removes them. If they are the only leader
	// candidates, the request implies an unclean election, so they are removed immediately.
	withdrawn := except(d.p.Adding, target)
	if candidates := bestCandidates(d.p); len(candidates) > 0 &&
		len(common(candidates, slices.Concat(target, former))) == 0 {
		withdrawn = nil
	}
	d.adding, d.removing = slices.Sorted(slices.Values(append(except(target, former), withdrawn...))),
		slices.Sorted(slices.Values(append(except(former, target), withdrawn...)))
	e.setReplicas(d, slices.Concat(target, d.removing))
}

// canFinish reports whether the target replicas no longer need the replicas that are being removed. A lagging replica
// that stays does not block completion, unless the target needs it for min.insync.replicas or is smaller than the
// original set.
func (e *election) canFinish(t *image.Topic, d *draft) bool {
	if len(d.adding)+len(d.removing) == 0 {
		return false
	}
	target := except(d.replicas, d.removing)
	need := e.minISR(t, len(target))
	if len(target) < len(d.replicas)-len(d.adding) {
		need = len(target)
	}
	inSync := common(d.isr, target)
	return len(inSync) >= max(need, 1) && len(except(common(d.adding, target), inSync)) == 0
}

// finish completes a reassignment.
func (e *election) finish(d *draft) {
	e.setReplicas(d, except(d.replicas, d.removing))
	d.adding, d.removing = nil, nil
}

// setReplicas replaces the replicas of a partition. Neither removed nor newly added replicas are in the ISR or the ELR
// afterwards.
func (e *election) setReplicas(d *draft, replicas []record.NodeID) {
	dirs := make([]record.UUID, len(replicas))
	for i, id := range replicas {
		if at := slices.Index(d.replicas, id); at >= 0 && at < len(d.dirs) {
			dirs[i] = d.dirs[at]
		} else {
			dirs[i] = firstDirectory(e.img, id)
		}
	}
	stay := common(replicas, d.replicas)
	d.replicas, d.dirs = replicas, dirs
	d.isr, d.elr, d.lastKnown = common(d.isr, stay), common(d.elr, stay), common(d.lastKnown, stay)
}

// setReplicaChanges fills in the replica changes of a PartitionChangeRecord.
func (e *election) setReplicaChanges(d *draft, c *image.PartitionChangeRecord) {
	c.Replicas = differs(d.p.Replicas, d.replicas)
	c.AddingReplicas, c.RemovingReplicas = differs(d.p.Adding, d.adding), differs(d.p.Removing, d.removing)
	if c.Replicas == nil {
		return
	}
	if e.img.Feature(image.MetadataVersion) >= image.MetadataVersionDirectories {
		c.Directories = d.dirs
	}
	if len(except(d.p.Replicas, d.replicas)) > 0 {
		c.Leader = d.leader // bumps the epoch, which fences the removed replicas
	}
}

// common returns the elements of list that are also in other.
func common(list, other []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(list), func(id record.NodeID) bool { return !slices.Contains(other, id) })
}

func except(list, other []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(list), func(id record.NodeID) bool { return slices.Contains(other, id) })
}

func nodeIDs(numbers []int32) []record.NodeID {
	ids := make([]record.NodeID, len(numbers))
	for i, n := range numbers {
		ids[i] = record.NodeID(n)
	}
	return ids
}
