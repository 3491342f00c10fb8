package precondition

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
)

func isLegalTopicName(name string) bool {
	const legal = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return name != "" && name != "." && name != ".." && len(name) <= 249 && strings.Trim(name, legal) == ""
}

// KIP-631, and KIP-516 for the ID. Periods and underscores collide in the names of metrics.
func createTopic(d *decision, r *image.TopicRecord) {
	d.require(isLegalTopicName(r.Name), "the name is legal")
	for t := range d.before.Topics() {
		_, existed := d.start.TopicByID(t.ID) // Kafka does not compare the names within one request
		d.require(!existed || strings.ReplaceAll(t.Name, ".", "_") != strings.ReplaceAll(r.Name, ".", "_"),
			"the name does not collide with %s", t.Name)
	}
	d.require(r.ID != record.UUID{} && !d.before.HasTombstone(r.ID), "the ID is new")
	t, ok := d.end.TopicByID(r.ID)
	d.require(ok && len(t.Partitions) > 0, "a topic is created with its partitions")
}

func removeTopic(d *decision, r *image.RemoveTopicRecord) {
	if t, ok := d.start.TopicByID(r.TopicID); d.require(ok, "the topic exists") {
		d.require(len(d.after.Config(image.ResourceTopic, t.Name)) == 0, "a deleted topic has no properties")
	}
}

// KIP-631, and KIP-841 for the initial ISR.
func createPartition(d *decision, r *image.PartitionRecord) {
	t, _ := d.before.TopicByID(r.TopicID)
	if !d.require(t != nil && int(r.PartitionID) == len(t.Partitions), "partitions are added in order") {
		return
	}
	p := partitionOf(d.after, r.TopicID, r.PartitionID)
	d.requireWellFormed(&image.Partition{}, p)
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
		if old, set := d.start.ConfigValue(r.ResourceType, r.ResourceName, r.Name); r.Name == oracle.FlushMessages &&
			set && old != "1" && r.Value != nil && *r.Value == "1" {
			d.requireNewEpochs(r.ResourceName)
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

// minInSync returns min.insync.replicas of a partition while ELRs are enabled. The metadata then has every value that
// a node sets.
func minInSync(img *image.Image, topic string, p *image.Partition) int {
	text, ok := img.ConfigValue(image.ResourceTopic, topic, minInSyncKey)
	if !ok {
		text, ok = img.ConfigValue(image.ResourceBroker, "", minInSyncKey)
	}
	if !ok && len(p.Replicas)-len(p.Adding) >= 3 {
		return 2
	}
	n, _ := strconv.Atoi(strings.TrimSpace(text))
	return max(n, 1)
}

const minInSyncKey = "min.insync.replicas"

// requireCurrentELRs requires that no partition whose ISR can now commit records keeps its ELR.
func (d *decision) requireCurrentELRs(topic string) {
	t, exists := d.end.Topic(topic)
	if !exists || d.end.Feature(image.EligibleLeaders) == 0 {
		return
	}
	for i, p := range t.Partitions {
		minimum := minInSync(d.end, topic, p)
		d.require(len(p.Isr) < minimum || len(p.Elr) == 0, "%s-%d empties its ELR once its ISR can commit", topic, i)
	}
}

// requireNewEpochs requires a new leader epoch in each replicated partition of a topic that switches to fsync. The
// followers' fetch offsets imply durability only from that epoch on.
func (d *decision) requireNewEpochs(topic string) {
	t, _ := d.start.Topic(topic)
	for i, was := range t.Partitions {
		is := partitionOf(d.end, t.ID, int32(i))
		d.require(len(is.Replicas) == 1 || is.Leader == record.NoNode || is.LeaderEpoch > was.LeaderEpoch,
			"%s-%d starts a leader epoch when it switches to fsync", topic, i)
	}
}
