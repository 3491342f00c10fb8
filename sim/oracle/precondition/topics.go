package precondition

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
)

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

// KIP-631, and KIP-516 for the ID. Periods and underscores collide in the names of metrics.
func createTopic(d *decision, r *image.TopicRecord) {
	d.require(topicName.MatchString(r.Name) && r.Name != "." && r.Name != "..", "the name is legal")
	for t := range d.before.Topics() {
		d.require(strings.ReplaceAll(t.Name, ".", "_") != strings.ReplaceAll(r.Name, ".", "_"),
			"the name does not collide with %s", t.Name)
	}
	d.require(r.ID != record.UUID{} && !d.before.HasTombstone(r.ID), "the ID is new")
	t, ok := d.end.TopicByID(r.ID)
	d.require(ok && len(t.Partitions) > 0, "a topic is created with its partitions")
}

func removeTopic(d *decision, r *image.RemoveTopicRecord) {
	_, ok := d.start.TopicByID(r.TopicID)
	d.require(ok, "the topic exists")
}

// KIP-631, and KIP-841 for the initial ISR.
func createPartition(d *decision, r *image.PartitionRecord) {
	t, _ := d.before.TopicByID(r.TopicID)
	if !d.require(t != nil && int(r.PartitionID) == len(t.Partitions), "partitions are added in order") {
		return
	}
	p := partitionOf(d.after, r.TopicID, r.PartitionID)
	d.requireWellFormed(p)
	d.require(p.Leader != record.NoNode && p.RecoveryState == 0, "a new partition has a clean leader")
	d.require(p.LeaderEpoch == 0 && p.PartitionEpoch == 0 || d.end.Restoring(r.TopicID) != nil,
		"only a restored partition continues earlier epochs")
	d.require(len(p.Adding)+len(p.Removing)+len(p.Elr)+len(p.LastKnownElr)+len(p.Unflushed) == 0,
		"a new partition has only replicas and an ISR")
	for _, id := range p.Replicas {
		_, registered := d.end.Broker(id)
		d.require(registered, "broker %d is registered", id)
		d.require(!slices.Contains(p.Isr, id) || serves(d.end, p, id), "the ISR has only serving replicas")
	}
}

func partitionOf(img *image.Image, topic record.UUID, index int32) *image.Partition {
	t, _ := img.TopicByID(topic)
	return t.Partitions[index]
}

func (d *decision) requireWellFormed(p *image.Partition) {
	d.require(len(p.Replicas) > 0 && distinct(p.Replicas), "the replicas are distinct")
	for _, list := range [][]record.NodeID{slices.Concat(p.Isr, p.Elr), p.Adding, p.Removing, p.LastKnownElr} {
		d.require(distinct(list) && subset(list, p.Replicas), "%v are distinct replicas", list)
	}
	d.require(distinct(p.Unflushed) && subset(p.Unflushed, slices.Concat(p.Isr, p.Elr)),
		"only a replica that may lead is marked as unflushed")
	d.require(p.Leader == record.NoNode || slices.Contains(p.Isr, p.Leader), "the leader is in the ISR")
	d.require(p.RecoveryState == 0 || len(p.Isr) <= 1, "no follower joins a leader that is recovering (KIP-704)")
}

// The record has been applied, so its partition exists.
func changePartition(d *decision, r *image.PartitionChangeRecord) {
	was, is := partitionOf(d.before, r.TopicID, r.PartitionID), partitionOf(d.after, r.TopicID, r.PartitionID)
	d.requireWellFormed(is)
	if is.Leader != was.Leader && is.Leader != record.NoNode {
		d.requireElectable(was, is)
	} else {
		d.require(is.RecoveryState <= was.RecoveryState, "only an election starts a recovery (KIP-704)")
		d.require(is.Leader != record.NoNode || subset(is.Isr, was.Isr), "only a leader expands the ISR")
	}
	for _, id := range without(is.Isr, was.Isr) {
		d.require(serves(d.end, is, id), "replica %d serves when it joins the ISR (KIP-841)", id)
	}
	t, _ := d.after.TopicByID(r.TopicID)
	d.requireELR(t.Name, was, is)
	d.requireReassignment(was, is)
	if len(without(is.Unflushed, was.Unflushed)) > 0 {
		d.requireNeedToFlush(t.Name)
	}
	if d.broken != "" {
		d.broken += fmt.Sprintf("; the partition was %+v", *was)
	}
}

// requireElectable states who may become the leader (KIP-966 and KIP-704).
func (d *decision) requireElectable(was, is *image.Partition) {
	d.require(serves(d.end, is, is.Leader), "the new leader serves")
	// When a leader adds a replica to its ISR, that replica may take over in the same change. A reassignment does
	// that (KIP-455), and so does a leader whose disk is full.
	handsOver := was.Leader != record.NoNode && serves(d.end, was, was.Leader)
	if slices.Contains(was.Isr, is.Leader) || handsOver {
		d.require(is.RecoveryState <= was.RecoveryState, "an election from the ISR starts no recovery")
		return
	}
	d.require(len(is.Isr) == 1, "a leader from outside the ISR is its only member")
	serving := func(id record.NodeID) bool { return serves(d.end, was, id) }
	switch {
	case was.Leader == record.NoNode && slices.ContainsFunc(slices.Concat(was.Isr, was.Elr), serving):
		// The controller has compared the log of an eligible replica with the others (design record 36).
	case slices.ContainsFunc(was.Isr, serving):
		d.require(false, "a serving member of the ISR takes precedence")
	case slices.Contains(was.Elr, is.Leader):
	default:
		d.require(is.RecoveryState == 1, "a leader that may lack committed records starts a recovery")
		d.require(len(is.Elr) == 0, "an unclean election empties the ELR")
	}
}

// requireELR states who is an eligible leader replica (KIP-966).
func (d *decision) requireELR(topic string, was, is *image.Partition) {
	d.require(subset(is.Elr, slices.Concat(was.Isr, was.Elr)), "a replica enters the ELR only from the ISR")
	d.require(len(without(is.Elr, was.Elr)) == 0 || d.end.Feature(image.EligibleLeaders) > 0,
		"the ELR grows only while its feature is enabled")
	if minimum, ok := minInSync(d.end, topic); ok && d.end.Feature(image.EligibleLeaders) > 0 {
		d.require(len(is.Isr) < minimum || len(is.Elr) == 0, "an ISR that can commit records empties the ELR")
	}
}

// minInSync returns a topic's min.insync.replicas, if the metadata has it.
func minInSync(img *image.Image, topic string) (int, bool) {
	text, ok := img.ConfigValue(image.ResourceTopic, topic, minInSyncKey)
	if !ok {
		text, _ = img.ConfigValue(image.ResourceBroker, "", minInSyncKey)
	}
	n, err := strconv.Atoi(strings.TrimSpace(text))
	return n, err == nil
}

const minInSyncKey = "min.insync.replicas"

// requireReassignment states how the replicas change (KIP-455).
func (d *decision) requireReassignment(was, is *image.Partition) {
	for _, id := range without(is.Replicas, was.Replicas) {
		_, registered := d.end.Broker(id)
		d.require(registered && slices.Contains(is.Adding, id), "new replica %d is registered and marked as added", id)
		d.require(!slices.Contains(is.Isr, id), "new replica %d catches up before it joins the ISR", id)
	}
	d.require(subset(is.Replicas, was.Replicas) || len(is.Isr) <= len(was.Isr),
		"a reassignment starts without expanding the ISR")
	d.require(subset(was.Replicas, is.Replicas) || is.LeaderEpoch > was.LeaderEpoch,
		"the removal of a replica starts a leader epoch")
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
		hardens := r.Name == "flush.messages" && (r.Value == nil || *r.Value == "1") ||
			r.Name == "cleanup.policy" && (r.Value == nil || strings.Contains(*r.Value, "compact")) ||
			r.Name == "remote.storage.enable" && r.Value != nil && *r.Value == "true"
		if r.ResourceType != image.ResourceTopic || r.ResourceName == topic && hardens {
			return // a broker's default can affect any topic
		}
		onlyOtherProperties = true
	}
	d.require(!onlyOtherProperties, "only a topic that becomes durable, compacted or tiered must be flushed")
}

// KIP-966.
func clearELR(d *decision, _ *image.ClearElrRecord) { d.requireLevel(image.MetadataVersion, levelELR) }

// KIP-631. With ELRs, the controller must know the value of min.insync.replicas that each leader uses (KIP-966).
func setConfig(d *decision, r *image.ConfigRecord) {
	d.require(r.Name != "", "a property has a name")
	switch r.ResourceType {
	case image.ResourceTopic:
		_, ok := d.end.Topic(r.ResourceName)
		d.require(ok, "the topic exists")
		if r.Name == minInSyncKey {
			d.requireCurrentELRs(r.ResourceName)
		}
	case image.ResourceBroker:
		id, err := strconv.Atoi(r.ResourceName)
		d.require(r.ResourceName == "" || err == nil && id >= 0, "a broker is named by its ID")
		if r.Name == minInSyncKey && d.end.Feature(image.EligibleLeaders) > 0 {
			d.require((r.ResourceName == "") == (r.Value != nil), "the cluster has a value, and no broker has one")
			for t := range d.end.Topics() {
				d.requireCurrentELRs(t.Name)
			}
		}
	default:
		d.require(r.ResourceName != "", "a group or a subscription has a name")
	}
}

// requireCurrentELRs requires that no partition whose ISR can now commit records keeps its ELR.
func (d *decision) requireCurrentELRs(topic string) {
	t, exists := d.end.Topic(topic)
	minimum, known := minInSync(d.end, topic)
	if !exists || !known || d.end.Feature(image.EligibleLeaders) == 0 {
		return
	}
	for i, p := range t.Partitions {
		d.require(len(p.Isr) < minimum || len(p.Elr) == 0, "%s-%d empties its ELR once its ISR can commit", topic, i)
	}
}
