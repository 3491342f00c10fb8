package precondition

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// The record has been applied, so its partition exists.
func changePartition(d *decision, r *image.PartitionChangeRecord) {
	t, _ := d.after.TopicByID(r.TopicID)
	was, is := partitionOf(d.before, r.TopicID, r.PartitionID), t.Partitions[r.PartitionID]
	d.requireWellFormed(was, is)
	d.requireEpochs(was, is, t, r.PartitionID)
	if is.Leader != record.NoNode && (is.Leader != was.Leader || is.RecoveryState > was.RecoveryState) {
		d.requireElectable(t, r.PartitionID, was, is)
	} else {
		d.require(is.RecoveryState <= was.RecoveryState, "only an election starts a recovery (KIP-704)")
		d.require(subset(is.Isr, was.Isr) || d.causedBy(kmsg.AlterPartition), "only the leader expands the ISR")
	}
	for _, id := range is.Isr {
		d.require(d.mayServe(is, id) || is.Leader == record.NoNode && slices.Contains(was.Isr, id),
			"replica %d serves while it is in the ISR (KIP-841)", id)
	}
	if is.Leader == was.Leader && is.Leader != record.NoNode && is.LeaderEpoch > was.LeaderEpoch {
		d.require(d.needsNewEpoch(was, is), "the same leader gets a new epoch only when it is necessary")
	}
	d.requireELR(t.Name, was, is)
	d.requireReassignment(was, is)
	if len(without(is.Unflushed, was.Unflushed)) > 0 {
		d.requireNeedToFlush(t.Name)
	}
	d.requireRoles(t, r.PartitionID, was, is)
	if d.broken != "" {
		d.broken += fmt.Sprintf("; the partition was %+v", *was)
	}
}

// requireEpochs states how a change affects the epochs, on which Kafka's nodes rely.
func (d *decision) requireEpochs(was, is *image.Partition, t *image.Topic, index int32) {
	named, _ := d.after.Topic(t.Name)
	d.require(named == t, "a topic's name and its ID find the same topic")
	d.require(is.PartitionEpoch == was.PartitionEpoch+1, "each change raises the partition epoch by one")
	d.require(is.LeaderEpoch == was.LeaderEpoch+1 || is.LeaderEpoch == was.LeaderEpoch && is.Leader == was.Leader,
		"a new leader starts the next leader epoch")
	final, kept := d.end.TopicByID(t.ID)
	for _, id := range was.Replicas {
		if kept && is.DirectoryOf(id) == image.DirLost && was.DirectoryOf(id) != image.DirLost {
			end := final.Partitions[index]
			d.require(end.Leader == record.NoNode || end.LeaderEpoch > was.LeaderEpoch,
				"the loss of replica %d starts a leader epoch, so that its earlier fetches do not count", id)
		}
	}
}

// needsNewEpoch reports whether a change must fence the leader's epoch. Each new epoch makes all followers check for
// divergence, and all clients refresh their metadata.
func (d *decision) needsNewEpoch(was, is *image.Partition) bool {
	lost := func(id record.NodeID) bool {
		return is.DirectoryOf(id) == image.DirLost && was.DirectoryOf(id) != image.DirLost
	}
	switch {
	case !subset(was.Replicas, is.Replicas), slices.ContainsFunc(is.Replicas, lost):
		return true // what the replica has fetched counts no more
	case d.selectsReplicas && !subset(was.Isr, is.Isr):
		return true // consumers may be reading from the follower (KIP-392)
	case d.causedBy(kmsg.AlterConfigs), d.causedBy(kmsg.IncrementalAlterConfigs):
		return subset(is.Isr, is.Unflushed) // requireNeedToFlush checks the cause
	}
	// A review of the tiered data, or a change of a mirrored topic's state, fences the epoch.
	return d.request != nil && d.request.Key() >= int16(api.AlterTier)
}

// mayServe reports whether a replica serves at either end of the change. One heartbeat can elect a broker and then
// fence it, which the rule of the broker's record checks.
func (d *decision) mayServe(p *image.Partition, id record.NodeID) bool {
	return serves(d.start, p, id) || serves(d.end, p, id)
}

func (d *decision) requireWellFormed(was, is *image.Partition) {
	d.require(len(is.Replicas) > 0 && distinct(is.Replicas), "the replicas are distinct")
	d.require(len(is.Directories) == 0 || len(is.Directories) == len(is.Replicas), "each replica has one directory")
	d.require(distinct(is.LastKnownElr) && distinct(is.Unflushed), "no list names a replica twice")
	d.require(is.RecoveryState == 0 || is.RecoveryState == 1, "the leader recovery state is defined")
	// Kafka keeps a removed replica in the last known ELR.
	for _, list := range [][]record.NodeID{slices.Concat(is.Isr, is.Elr), is.Adding, is.Removing,
		without(is.LastKnownElr, was.LastKnownElr)} {
		d.require(distinct(list) && subset(list, is.Replicas), "%v are distinct replicas", list)
	}
	d.require(subset(without(is.Unflushed, was.Unflushed), slices.Concat(is.Isr, is.Elr)),
		"only a replica that may lead is marked as unflushed")
	d.require(is.Leader == record.NoNode || slices.Contains(is.Isr, is.Leader), "the leader is in the ISR")
	d.require(is.RecoveryState == 0 || len(is.Isr) <= 1, "no follower joins a leader that is recovering (KIP-704)")
}

// requireElectable states who may become the leader (KIP-966 and KIP-704).
func (d *decision) requireElectable(t *image.Topic, index int32, was, is *image.Partition) {
	d.require(d.mayServe(is, is.Leader), "the new leader serves")
	if d.causedBy(kmsg.AlterPartition) {
		// A replica that the leader adds to its ISR may take over in the same change. A reassignment does that
		// (KIP-455), and so does a leader whose disk is full.
		d.requireForSafety(is.RecoveryState <= was.RecoveryState,
			"a leader hands over only to a replica that is in sync")
		return
	}
	inSync := slices.Contains(was.Isr, is.Leader)
	d.require(inSync || len(is.Isr) == 1, "a leader from outside the ISR is its only member")
	remains := func(id record.NodeID) bool {
		return slices.Contains(is.Replicas, id) && serves(d.start, is, id) && serves(d.end, is, id)
	}
	d.require(inSync || was.Leader == record.NoNode || !slices.ContainsFunc(was.Isr, remains),
		"a serving member of the ISR takes precedence")
	// Without a leader, the controller may prefer another log to that of an eligible replica (design record 36).
	compared := was.Leader == record.NoNode && slices.ContainsFunc(slices.Concat(was.Isr, was.Elr),
		func(id record.NodeID) bool { return d.mayServe(was, id) })
	if is.RecoveryState <= was.RecoveryState && (inSync || compared || slices.Contains(was.Elr, is.Leader)) {
		return
	}
	d.require(is.RecoveryState == 1, "a leader that may lack committed records starts a recovery")
	d.require(len(is.Elr) == 0, "an unclean election empties the ELR")
	// Once no replica is eligible, the return of the last known leader suffices. The same record may bring its
	// directory back online.
	staysEligible := func(id record.NodeID) bool {
		// The reports in a heartbeat can reveal that a replica was restored or wiped (design record 36).
		isExposed := d.causedBy(kmsg.BrokerHeartbeat) && d.isOutdated(id, stream.ID{Topic: t.ID, Partition: index})
		return d.keepsRegistration(id) && !isExposed
	}
	lastKnown := len(was.LastKnownElr) == 1 &&
		(d.mayServe(was, was.LastKnownElr[0]) || is.Leader == was.LastKnownElr[0]) &&
		!slices.ContainsFunc(slices.Concat(was.Isr, was.Elr), staysEligible)
	d.requireForSafety(lastKnown || d.allowsUncleanElection(t.Name), "only the operator allows an unclean election")
}

// keepsRegistration reports whether the change leaves a broker's registration in place. After a new registration, the
// broker may have lost records, and then loses its eligibility.
func (d *decision) keepsRegistration(id record.NodeID) bool {
	was, _ := d.start.Broker(id)
	is, _ := d.end.Broker(id)
	return was != nil && is != nil && was.Epoch == is.Epoch
}

func (d *decision) allowsUncleanElection(topic string) bool {
	if req, ok := d.request.(*kmsg.ElectLeadersRequest); ok && req.ElectionType == 1 {
		return true
	}
	enabled := func(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }
	if value, set := d.end.ConfigValue(image.ResourceTopic, topic, oracle.UncleanElection); set {
		return enabled(value)
	}
	return d.uncleanByDefault || slices.ContainsFunc(d.end.Configured(image.ResourceBroker), func(broker string) bool {
		value, _ := d.end.ConfigValue(image.ResourceBroker, broker, oracle.UncleanElection)
		return enabled(value)
	})
}

// requireELR states who is an eligible leader replica (KIP-966).
func (d *decision) requireELR(topic string, was, is *image.Partition) {
	d.require(subset(is.Elr, slices.Concat(was.Isr, was.Elr)), "a replica enters the ELR only from the ISR")
	minimum := minInSync(d.end, topic, is)
	switch {
	case d.end.Feature(image.EligibleLeaders) == 0:
		d.require(subset(is.Elr, was.Elr), "the ELR grows only while its feature is enabled")
	case len(is.Isr) >= minimum:
		d.require(len(is.Elr) == 0, "an ISR that can commit records empties the ELR")
	case len(is.Isr) < len(is.Replicas)-len(is.Adding) && is.RecoveryState <= was.RecoveryState &&
		(d.request == nil || d.causedBy(kmsg.AlterPartition)) && was.Leader != record.NoNode:
		// The leader has removed a follower, or a session has expired. Neither means that a replica has lost records.
		d.require(subset(without(was.Isr, without(was.Replicas, is.Replicas)), slices.Concat(is.Isr, is.Elr)),
			"a replica that leaves an ISR that cannot commit records enters the ELR")
	}
}

// requireReassignment states how the replicas change (KIP-455).
func (d *decision) requireReassignment(was, is *image.Partition) {
	requested := d.causedBy(kmsg.AlterPartitionAssignments)
	for _, id := range without(is.Replicas, was.Replicas) {
		_, registered := d.end.Broker(id)
		d.require(requested && registered, "the operator has requested replica %d, which is registered", id)
		d.require(is.RecoveryState == 1 || slices.Contains(is.Adding, id) && !slices.Contains(is.Isr, id),
			"new replica %d catches up before it joins the ISR", id)
	}
	if removed := without(was.Replicas, is.Replicas); len(removed) > 0 {
		d.require(is.LeaderEpoch > was.LeaderEpoch, "the removal of a replica starts a leader epoch")
		d.require(requested || subset(removed, was.Removing), "the operator has requested the removal of %v", removed)
	}
	d.require(requested || slices.Equal(is.Target(), was.Target()), "only the operator changes the target")
	d.require(!is.Moving() || subset(is.Former(), was.Former()) && subset(was.Former(), is.Former()),
		"a reassignment in progress keeps the original replicas")
	// A removal waits until a leader that stays has confirmed the ISR (design record 77).
	confirmed := len(is.Removing) == 0 || d.causedBy(kmsg.AlterPartition) && slices.Contains(is.Target(), was.Leader)
	if d.holdsRemoval() { // the leader has not verified its log (design record 136)
		confirmed = false
		d.require(len(is.Replicas) > 1, "a proposal that holds the removal does not leave a single replica")
	}
	d.require(!is.Moving() || !confirmed || is.Leader == record.NoNode || !subset(is.Target(), is.Isr),
		"a reassignment completes once its target is in sync")
}

// holdsRemoval reports whether the record follows from a proposal that is marked as not confirming a removal.
func (d *decision) holdsRemoval() (holds bool) {
	req, proposed := d.request.(*kmsg.AlterPartitionRequest)
	change, ok := d.record.(*image.PartitionChangeRecord)
	if !proposed || !ok {
		return false
	}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			if t.TopicID == change.TopicID && p.Partition == change.PartitionID {
				p.UnknownTags.Each(func(tag uint32, _ []byte) { holds = holds || tag == image.HoldsRemovalTag })
			}
		}
	}
	return holds
}

// requireNeedToFlush requires that a change of topic properties marks replicas as unflushed only in the topics that it
// makes durable, compacted or tiered. Each mark starts a new leader epoch, and prevents the replica from becoming
// leader after a power loss.
func (d *decision) requireNeedToFlush(topic string) {
	onlyOtherProperties := false
	for _, e := range d.change {
		r, ok := e.record.(*image.ConfigRecord)
		if !ok {
			continue
		}
		hardens := r.Name == oracle.FlushMessages && (r.Value == nil || *r.Value == "1") ||
			r.Name == "cleanup.policy" && (r.Value == nil || strings.Contains(*r.Value, "compact")) ||
			r.Name == "remote.storage.enable" && r.Value != nil && *r.Value == "true"
		if r.ResourceType != image.ResourceTopic || r.ResourceName == topic && hardens {
			return // a broker's default can affect any topic
		}
		onlyOtherProperties = true
	}
	d.require(!onlyOtherProperties, "only a topic that becomes durable, compacted or tiered must be flushed")
}
