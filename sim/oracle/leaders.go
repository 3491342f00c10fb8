package oracle

import (
	"slices"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// These are the topic properties that the oracles read.
const (
	UncleanElection = "unclean.leader.election.enable"
	FlushMessages   = "flush.messages" // A value of 1 means fsync on every write. No client changes the broker default.
)

// FirstPublished checks each metadata image when it is first published. No partition may be leaderless while a replica
// is eligible: a member of the ISR or ELR or, with unclean leader election, any available replica.
func (r *Replicas) FirstPublished(img *image.Image) {
	for t := range img.Topics() {
		unclean := configOf(img, t.Name, UncleanElection) == "true"
		for i, p := range t.Partitions {
			if p.Leader != record.NoNode {
				r.checkISR(img, t, i)
				continue
			}
			candidates := p.Isr
			if len(candidates) == 0 {
				candidates = p.Elr
			}
			if r.awaitsVerification(img, t, i) {
				continue
			}
			for _, id := range p.Replicas {
				if isAvailable(img, p, id) && (unclean || slices.Contains(candidates, id)) {
					r.fail("leaderless",
						"%s-%d has no leader, although replica %d is eligible for election (replicas %v, ISR %v, "+
							"eligible leader replicas %v, %s=%t)",
						t.Name, i, id, p.Replicas, p.Isr, p.Elr, UncleanElection, unclean)
				}
			}
		}
	}
}

// awaitsVerification reports whether all available candidates for a partition's leadership are corrupt or on brokers
// that restarted after a crash. The controller then compares the replicas' logs before it elects one.
func (r *Replicas) awaitsVerification(img *image.Image, t *image.Topic, partition int) (awaits bool) {
	p := t.Partitions[partition]
	candidates := slices.Concat(p.Isr, p.Elr)
	if len(candidates) == 0 {
		candidates = p.LastKnownElr
	}
	for _, id := range candidates {
		if b, _ := img.Broker(id); isAvailable(img, p, id) {
			unverified := evidence.Level(b.Features) == evidence.Unverified ||
				r.damage.IsDamaged(id, t.Name, int32(partition))
			if awaits = unverified && len(p.Replicas) > 1; !awaits {
				return false
			}
		}
	}
	return awaits
}

// isAvailable reports whether a broker is unfenced and not shutting down, and the log directory of its replica is
// online.
func isAvailable(img *image.Image, p *image.Partition, id record.NodeID) bool {
	b, ok := img.Broker(id)
	return ok && !b.Fenced && !b.InControlledShutdown && image.DirOnline(p.DirectoryOf(id), b.LogDirs)
}

// checkISR verifies that every ISR member of a partition with a leader is available. Otherwise acknowledgements would
// wait for a broker that cannot replicate, until the lag timeout removes it.
func (r *Replicas) checkISR(img *image.Image, t *image.Topic, i int) {
	p := t.Partitions[i]
	for _, id := range p.Isr {
		if !isAvailable(img, p, id) {
			b, _ := img.Broker(id)
			r.fail("members", "%s-%d: replica %d should have left the ISR %v, because its broker or its log "+
				"directory %v is offline; broker registration: %+v", t.Name, i, id,
				p.Isr, p.DirectoryOf(id), b)
		}
	}
}

// checkEpochs verifies that the leader epoch changes without a change of leader only when necessary. Each new epoch
// makes all followers check for divergence and all clients refresh their metadata. These changes require one:
//   - The topic switches to fsync, because followers' fetch offsets imply durability from the next epoch on.
//   - A topic without fsync starts to sync its transaction markers.
//   - A replica is removed, or a follower that consumers may read from leaves the ISR.
//   - The log adopts records from the object store, which its replicas must not write again in the same epoch.
//   - A mirror promotes, holds or truncates the topic.
func (r *Replicas) checkEpochs(was, img *image.Image) {
	for t := range img.Topics() {
		old, ok := was.TopicByID(t.ID)
		if !ok {
			continue
		}
		from, to := flushMessages(was, t.Name), flushMessages(img, t.Name)
		syncsMarkers := to != "1" && !ActsOnOutcomes(was, t.Name) && ActsOnOutcomes(img, t.Name)
		toggled := r.settings.toggled(t.Name, was.Offset(), img.Offset())
		for i, p := range t.Partitions {
			if i >= len(old.Partitions) || old.Partitions[i].Leader != p.Leader || p.Leader == record.NoNode {
				continue
			}
			before, _ := was.Broker(p.Leader)
			after, _ := img.Broker(p.Leader)
			switch epochs := p.LeaderEpoch - old.Partitions[i].LeaderEpoch; {
			case epochs == 0 && from != "1" && to == "1" && min(len(old.Partitions[i].Replicas), len(p.Replicas)) > 1:
				r.fail("epochs",
					"%s-%d: changing flush.messages to 1 should start a new leader epoch, but broker %d still leads "+
						"in epoch %d",
					t.Name, i, p.Leader, p.LeaderEpoch)
			// A review of the tiered storage pointer has fenced the old leader epoch.
			case img.TierPointer(t.ID, int32(i)).Fence > old.Partitions[i].LeaderEpoch:
			case mirrorChangeNeedsNewEpoch(was.Mirrored(t.ID), img.Mirrored(t.ID)):
			case r.adoptsRecords(was, img, t.ID, int32(i), p.Leader):
			case epochs == 1 && from == to && !syncsMarkers && !toggled && before.Incarnation == after.Incarnation &&
				len(without(old.Partitions[i].Replicas, p.Replicas)) == 0 &&
				!wasMarkedLost(old.Partitions[i], p) && !r.mayRedirectConsumers(old.Partitions[i], p) &&
				!r.exempt(r.mayHaveDropped(t, i, old.Partitions[i]), mark.ExemptMergedChanges):
				// This checks only single elections: of two, the first may have chosen another leader.
				r.fail("epochs", "%s-%d: unnecessary leader epoch change: broker %d leads in epoch %d and also led "+
					"in the previous epoch", t.Name, i, p.Leader,
					p.LeaderEpoch)
			}
		}
	}
}

// mirrorChangeNeedsNewEpoch reports whether the state of a mirrored topic has changed in a way that must fence the
// copying of records. The only change that does not is the completion of a promotion.
func mirrorChangeNeedsNewEpoch(was, is *mirror.Topic) bool {
	return is != nil && (was == nil || was.Generation != is.Generation && was.State != mirror.Promoting)
}

// adoptsRecords reports whether a new tier pointer ends beyond the log of the partition's leader.
func (r *Replicas) adoptsRecords(was, img *image.Image, topic record.UUID, partition int32, leader record.NodeID) bool {
	end := img.TierPointer(topic, partition).End
	batches := r.node(leader).log(stream.ID{Topic: topic, Partition: partition}).batches
	return end > was.TierPointer(topic, partition).End && (len(batches) == 0 || end > batches[len(batches)-1].Next)
}

// mayHaveDropped reports whether a replica may have been added and removed between two states of a partition.
func (r *Replicas) mayHaveDropped(t *image.Topic, i int, was *image.Partition) bool {
	return r.rules.Moves && t.Partitions[i].PartitionEpoch > was.PartitionEpoch+1 &&
		len(r.moves.part(stream.ID{Topic: t.ID, Partition: int32(i)}).open) > 0
}

// mayRedirectConsumers reports whether a follower may have left the ISR in a run in which consumers read from
// followers.
func (r *Replicas) mayRedirectConsumers(was, is *image.Partition) bool {
	return r.rules.Nearest && (len(without(was.Isr, is.Isr)) > 0 ||
		r.exempt(is.PartitionEpoch > was.PartitionEpoch+1, mark.ExemptMergedChanges))
}

func flushMessages(img *image.Image, topic string) string { return configOf(img, topic, FlushMessages) }

// configOf returns the value of a topic property in the metadata, or "" if it is not set.
func configOf(img *image.Image, topic, key string) string {
	for _, e := range img.Config(image.ResourceTopic, topic) {
		if e.Name == key {
			return e.Value
		}
	}
	return ""
}
