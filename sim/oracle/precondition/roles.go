package precondition

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// role is a role that the metadata gives to replicas. gain and lose report whether a replica may do so.
type role struct {
	field      string // of image.Partition
	holders    func(*image.Partition) []record.NodeID
	gain, lose func(*roleChange) bool
	source     string
}

// roles has a row for each field of a partition that names replicas, and a test fails otherwise. changePartition has
// the rules that relate several roles, and package replicarules has the brokers' side.
var roles = []role{
	{"Leader", leaderOf, (*roleChange).mayLead, (*roleChange).mayResign, "KIP-460 and KIP-966"},
	{"Isr", func(p *image.Partition) []record.NodeID { return p.Isr },
		(*roleChange).mayJoinISR, (*roleChange).mayLeaveISR, "KIP-497, KIP-841 and KIP-903"},
	{"Elr", func(p *image.Partition) []record.NodeID { return p.Elr },
		(*roleChange).mayJoinELR, (*roleChange).mayLeaveELR, "KIP-966"},
	{"LastKnownElr", func(p *image.Partition) []record.NodeID { return p.LastKnownElr },
		(*roleChange).mayBecomeLastKnown, (*roleChange).mayBeForgotten, "KIP-966"},
	{"Replicas", func(p *image.Partition) []record.NodeID { return p.Replicas },
		(*roleChange).inRequestedTarget, (*roleChange).mayBeRemoved, "KIP-455"},
	{"Adding", func(p *image.Partition) []record.NodeID { return p.Adding },
		(*roleChange).mayStartAdding, (*roleChange).mayFinishAdding, "KIP-455"},
	{"Removing", func(p *image.Partition) []record.NodeID { return p.Removing },
		(*roleChange).outsideRequestedTarget, (*roleChange).mayFinishRemoving, "KIP-455"},
	{"Unflushed", func(p *image.Partition) []record.NodeID { return p.Unflushed },
		(*roleChange).mayBecomeUnflushed, (*roleChange).mayCountAsFlushed, "the switch to fsync"},
}

func leaderOf(p *image.Partition) []record.NodeID {
	return without([]record.NodeID{p.Leader}, []record.NodeID{record.NoNode})
}

// roleChange is the effect of a record on one replica.
type roleChange struct {
	*decision
	topic   *image.Topic
	index   int32
	was, is *image.Partition
	id      record.NodeID
}

// requireRoles checks each role that a record gives to a replica or takes from it.
func (d *decision) requireRoles(t *image.Topic, index int32, was, is *image.Partition) {
	c := &roleChange{decision: d, topic: t, index: index, was: was, is: is}
	for _, r := range roles {
		for _, c.id = range without(r.holders(is), r.holders(was)) {
			d.require(r.gain(c), "replica %d enters %s only with a cause (%s)", c.id, r.field, r.source)
		}
		for _, c.id = range without(r.holders(was), r.holders(is)) {
			d.require(r.lose(c), "replica %d leaves %s only with a cause (%s)", c.id, r.field, r.source)
		}
	}
	for _, c.id = range was.Replicas {
		if dir := is.DirectoryOf(c.id); c.in(is.Replicas) && dir != was.DirectoryOf(c.id) {
			d.require(c.assignedTo(dir) || d.causedBy(kmsg.ElectLeaders),
				"only the broker of replica %d names its directory (KIP-858)", c.id)
			d.require(dir != image.DirLost || !c.in(is.Elr), "lost replica %d leaves the ELR", c.id)
		}
	}
	d.require(is.RecoveryState >= was.RecoveryState || c.proposal() != nil && c.proposal().LeaderRecoveryState == 0,
		"only the leader ends its recovery (KIP-704)")
}

func (c *roleChange) in(list []record.NodeID) bool { return slices.Contains(list, c.id) }

// requireElectable has the rules for an election that no leader has asked for.
func (c *roleChange) mayLead() bool {
	return c.mayServe(c.is, c.id) && (!c.causedBy(kmsg.AlterPartition) || c.proposed())
}

// A leader that can continue hands over only to the preferred replica, or to a fitter one.
func (c *roleChange) mayResign() bool {
	return c.departs() || c.is.Leader == c.is.Replicas[0] && (c.request == nil || c.causedBy(kmsg.ElectLeaders)) ||
		c.is.Leader != record.NoNode && (c.unfit() || c.in(c.is.Removing))
}

func (c *roleChange) mayJoinISR() bool { return c.proposed() || c.id == c.is.Leader }

// An election after a comparison of the logs leaves only the leader in the ISR (design record 36).
func (c *roleChange) mayLeaveISR() bool {
	return c.departs() || c.proposal() != nil && !c.proposed() || c.unfit() ||
		c.was.Leader == record.NoNode && c.is.Leader != record.NoNode
}

func (c *roleChange) mayJoinELR() bool {
	return c.in(c.was.Isr) && c.is.DirectoryOf(c.id) != image.DirLost
}

// The removal of other replicas also removes the witnesses of an unverified one (design record 77).
func (c *roleChange) mayLeaveELR() bool {
	minimum := minInSync(c.end, c.topic.Name, c.is)
	commits := len(c.is.Isr) >= max(1, min(minimum, len(c.is.Replicas)-len(c.is.Adding)))
	return c.in(c.is.Isr) || commits || c.mayHaveLostRecords() || !subset(c.was.Replicas, c.is.Replicas) ||
		c.is.RecoveryState == 1 && c.is.Leader != c.was.Leader || c.end.Feature(image.EligibleLeaders) == 0
}

func (c *roleChange) mayBecomeLastKnown() bool {
	return len(c.is.Isr) == 0 && (c.id == c.was.Leader || c.was.Leader == record.NoNode && len(c.is.Elr) == 0)
}

func (c *roleChange) mayBeForgotten() bool {
	return len(c.is.Isr) > 0 || !c.in(c.is.Replicas) || c.mayHaveLostRecords() ||
		c.end.Feature(image.EligibleLeaders) == 0
}

func (c *roleChange) mayBeRemoved() bool {
	if c.causedBy(kmsg.AlterPartitionAssignments) {
		return c.outsideRequestedTarget() && !c.awaitsConfirmation()
	}
	return c.in(c.was.Removing)
}

// awaitsConfirmation reports whether the replica must stay until a leader has confirmed the ISR, because the remaining
// replicas may have been restored (design record 77).
func (c *roleChange) awaitsConfirmation() bool {
	return c.in(c.was.Isr) && !c.in(c.was.Adding) && c.was.Leader != record.NoNode &&
		!c.causes.HasFullReplica(c.was) && c.fitness.Demoted == nil &&
		!slices.ContainsFunc(c.is.Replicas, func(id record.NodeID) bool {
			b, ok := c.end.Broker(id)
			return ok && !b.ConfirmsRemovals()
		})
}

func (c *roleChange) mayStartAdding() bool { return c.inRequestedTarget() && !c.in(c.was.Former()) }

func (c *roleChange) mayFinishAdding() bool {
	return !c.in(c.is.Replicas) || c.in(c.is.Isr) && !c.is.Moving()
}

func (c *roleChange) mayFinishRemoving() bool { return !c.in(c.is.Replicas) || c.inRequestedTarget() }

// The new epoch keeps the leader from counting the fetches that did not promise an fsync.
func (c *roleChange) mayBecomeUnflushed() bool {
	return c.is.Leader == record.NoNode || c.is.LeaderEpoch > c.was.LeaderEpoch
}

func (c *roleChange) mayCountAsFlushed() bool {
	return c.proposed() || !c.in(c.is.Isr) && !c.in(c.is.Elr)
}

// departs reports whether the replica cannot continue in the ISR.
func (c *roleChange) departs() bool {
	return !c.in(c.is.Replicas) || !serves(c.end, c.is, c.id) || !serves(c.start, c.is, c.id) || c.mayHaveLostRecords()
}

// mayHaveLostRecords reports whether the change can follow from a loss of records. The heartbeats of a broker report
// its missing logs, and a partition without a leader compares the logs of all replicas (design record 36).
func (c *roleChange) mayHaveLostRecords() bool {
	beat, ok := c.request.(*kmsg.BrokerHeartbeatRequest)
	return !c.keepsRegistration(c.id) || c.is.DirectoryOf(c.id) == image.DirLost ||
		ok && (record.NodeID(beat.BrokerID) == c.id || c.was.Leader == record.NoNode) && beat.UnknownTags.Len() > 0
}

// unfit reports whether the replica is full, demoted or in maintenance (design records 39 and 94).
func (c *roleChange) unfit() bool {
	return c.causes.ReplicaIsFull(c.is, c.id) || c.fitness.Rank(c.end, c.is, c.id) != oracle.Fit
}

// proposal returns the ISR that the current process of the leader has proposed for this state of the partition, or nil.
func (c *roleChange) proposal() *kmsg.AlterPartitionRequestTopicPartition {
	req, ok := c.request.(*kmsg.AlterPartitionRequest)
	if !ok || record.NodeID(req.BrokerID) != c.was.Leader || !c.hasEpoch(c.was.Leader, req.BrokerEpoch) {
		return nil
	}
	for _, t := range req.Topics {
		for i, p := range t.Partitions {
			if t.TopicID == c.topic.ID && p.Partition == c.index && p.PartitionEpoch == c.was.PartitionEpoch &&
				record.Epoch(p.LeaderEpoch) == c.was.LeaderEpoch {
				return &t.Partitions[i]
			}
		}
	}
	return nil
}

// proposed reports whether a valid proposal names the replica's current process.
func (c *roleChange) proposed() bool {
	p := c.proposal()
	return p != nil && (slices.Contains(p.NewISR, int32(c.id)) || slices.ContainsFunc(p.NewEpochISR,
		func(m kmsg.AlterPartitionRequestTopicPartitionNewEpochISR) bool {
			return record.NodeID(m.BrokerID) == c.id && (m.BrokerEpoch == -1 || c.hasEpoch(c.id, m.BrokerEpoch))
		}))
}

func (d *decision) hasEpoch(id record.NodeID, epoch int64) bool {
	b, ok := d.start.Broker(id)
	return ok && b.Epoch == epoch
}

func (c *roleChange) inRequestedTarget() bool { return c.requestsTarget(true) }

func (c *roleChange) outsideRequestedTarget() bool { return c.requestsTarget(false) }

// requestsTarget reports whether the operator requests a target with the replica, or one without it. The target of a
// cancellation consists of the original replicas.
func (c *roleChange) requestsTarget(with bool) bool {
	req, ok := c.request.(*kmsg.AlterPartitionAssignmentsRequest)
	for i := 0; ok && i < len(req.Topics); i++ {
		for _, p := range req.Topics[i].Partitions {
			named := slices.Contains(p.Replicas, int32(c.id)) || p.Replicas == nil && c.in(c.was.Former())
			if req.Topics[i].Topic == c.topic.Name && p.Partition == c.index && named == with {
				return true
			}
		}
	}
	return false
}

// assignedTo reports whether the replica's current process has named a directory.
func (c *roleChange) assignedTo(dir record.UUID) bool {
	req, ok := c.request.(*kmsg.AssignReplicasToDirsRequest)
	return ok && record.NodeID(req.BrokerID) == c.id && c.hasEpoch(c.id, req.BrokerEpoch) &&
		slices.ContainsFunc(req.Directories,
			func(named kmsg.AssignReplicasToDirsRequestDirectory) bool { return named.ID == dir })
}

// requireLossOfEligibility states what is due when a broker registers after an unclean shutdown (KIP-966). Only a
// replica that has synced each record stays eligible.
func (d *decision) requireLossOfEligibility(old *image.Broker) {
	req, ok := d.request.(*kmsg.BrokerRegistrationRequest)
	if !ok || old == nil || req.PreviousBrokerEpoch == old.Epoch {
		return
	}
	for t := range d.end.Topics() {
		flush, set := d.end.ConfigValue(image.ResourceTopic, t.Name, oracle.FlushMessages)
		for i, p := range t.Partitions {
			unsynced := set && strings.TrimSpace(flush) != "1" || slices.Contains(p.Unflushed, old.ID)
			d.requireForSafety(!unsynced || !slices.Contains(p.Elr, old.ID),
				"a replica without fsync leaves the ELR of %s-%d after an unclean shutdown", t.Name, i)
		}
	}
}
