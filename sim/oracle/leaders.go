package oracle

import (
	"slices"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Configurations that oracles go by.
const (
	UncleanElection = "unclean.leader.election.enable"
	FlushMessages   = "flush.messages" // 1: what replicas write is durable. No client changes the brokers' default
)

// FirstPublished is shown each image that nobody has published before. No partition is without a
// leader while somebody may lead it: who is in sync or eligible, or whoever serves, where the topic
// allows that.
func (r *Replicas) FirstPublished(img *image.Image) {
	for t := range img.Topics() {
		unclean := configOf(img, t.Name, UncleanElection) == "true"
		for i, p := range t.Partitions {
			if p.Leader != record.NoNode {
				r.checkISR(img, t, i)
				continue
			}
			able := p.Isr
			if len(able) == 0 {
				able = p.Elr
			}
			if r.awaitsVerification(img, t, i) {
				continue
			}
			for _, id := range p.Replicas {
				if takesPart(img, p, id) && (unclean || slices.Contains(able, id)) {
					r.broken("leaderless",
						"%s-%d has no leader, although replica %d is eligible for election (replicas %v, ISR %v, "+
							"eligible leader replicas %v, %s=%t)",
						t.Name, i, id, p.Replicas, p.Isr, p.Elr, UncleanElection, unclean)
				}
			}
		}
	}
}

// awaitsVerification reports whether all replicas that may lead a partition, and serve, are damaged
// or on brokers that started after a crash. The controller then compares the logs of the replicas first.
func (r *Replicas) awaitsVerification(img *image.Image, t *image.Topic, partition int) (awaits bool) {
	p := t.Partitions[partition]
	able := slices.Concat(p.Isr, p.Elr)
	if len(able) == 0 {
		able = p.LastKnownElr
	}
	for _, id := range able {
		if b, _ := img.Broker(id); takesPart(img, p, id) {
			doubted := evidence.Level(b.Features) == evidence.Unverified ||
				r.damage.IsDamaged(id, t.Name, int32(partition))
			if awaits = doubted && len(p.Replicas) > 1; !awaits {
				return false
			}
		}
	}
	return awaits
}

// takesPart reports whether a broker serves, and has the directory that its replica lies in.
func takesPart(img *image.Image, p *image.Partition, id record.NodeID) bool {
	b, ok := img.Broker(id)
	return ok && !b.Fenced && !b.InControlledShutdown && image.DirOnline(p.DirectoryOf(id), b.LogDirs)
}

// checkISR: whoever is in sync with a leader takes part. Else acknowledgements would wait for a
// broker that cannot follow, until it has lagged for long enough.
func (r *Replicas) checkISR(img *image.Image, t *image.Topic, i int) {
	p := t.Partitions[i]
	for _, id := range p.Isr {
		if !takesPart(img, p, id) {
			b, _ := img.Broker(id)
			r.broken("members", "%s-%d: replica %d should have left the ISR %v, because its broker or its log "+
				"directory %v is offline; broker registration: %+v", t.Name, i, id,
				p.Isr, p.DirectoryOf(id), b)
		}
	}
}

// checkEpochs: a leader is elected anew where its topic becomes durable, since what followers claim
// is durable from the next epoch on, or a replica leaves, or a follower that consumers may read from
// leaves the ISR, and else never: each epoch has all followers ask where their logs part, and all
// clients ask who leads. A topic without fsync also gets a new epoch when it begins to sync its markers.
func (r *Replicas) checkEpochs(was, img *image.Image) {
	for t := range img.Topics() {
		old, ok := was.TopicByID(t.ID)
		if !ok {
			continue
		}
		from, to := flushMessages(was, t.Name), flushMessages(img, t.Name)
		marks := to != "1" && !ActsOnOutcomes(was, t.Name) && ActsOnOutcomes(img, t.Name)
		toggled := r.settings.toggled(t.Name, was.Offset(), img.Offset())
		for i, p := range t.Partitions {
			if i >= len(old.Partitions) || old.Partitions[i].Leader != p.Leader || p.Leader == record.NoNode {
				continue
			}
			before, _ := was.Broker(p.Leader)
			after, _ := img.Broker(p.Leader)
			switch epochs := p.LeaderEpoch - old.Partitions[i].LeaderEpoch; {
			case epochs == 0 && from != "1" && to == "1" && min(len(old.Partitions[i].Replicas), len(p.Replicas)) > 1:
				r.broken("epochs",
					"%s-%d: changing flush.messages to 1 should start a new leader epoch, but broker %d still leads "+
						"in epoch %d",
					t.Name, i, p.Leader, p.LeaderEpoch)
			case img.TierPointer(t.ID, int32(i)).Fence > old.Partitions[i].LeaderEpoch: // a review has fenced the epoch
			case epochs == 1 && from == to && !marks && !toggled && before.Incarnation == after.Incarnation &&
				len(but(old.Partitions[i].Replicas, p.Replicas)) == 0 &&
				!cameToBeLost(old.Partitions[i], p) && !r.recallsConsumers(old.Partitions[i], p) &&
				!r.exempt(r.mayHaveDropped(t, i, old.Partitions[i]), mark.ExemptMergedChanges):
				// Of two elections, the first may have had another one lead.
				r.broken("epochs", "%s-%d: unnecessary leader epoch change: broker %d leads in epoch %d and also led "+
					"in the previous epoch", t.Name, i, p.Leader,
					p.LeaderEpoch)
			}
		}
	}
}

// mayHaveDropped reports whether a replica may have come and gone between two states of a partition.
func (r *Replicas) mayHaveDropped(t *image.Topic, i int, was *image.Partition) bool {
	return r.rules.Moves && t.Partitions[i].PartitionEpoch > was.PartitionEpoch+1 &&
		len(r.moves.part(stream.ID{Topic: t.ID, Partition: int32(i)}).open) > 0
}

// recallsConsumers reports whether a follower may have left the ISR, where consumers read from followers.
func (r *Replicas) recallsConsumers(was, is *image.Partition) bool {
	return r.rules.Nearest && (len(but(was.Isr, is.Isr)) > 0 ||
		r.exempt(is.PartitionEpoch > was.PartitionEpoch+1, mark.ExemptMergedChanges))
}

func flushMessages(img *image.Image, topic string) string { return configOf(img, topic, FlushMessages) }

// configOf is what the metadata say of a topic's key; "": nothing.
func configOf(img *image.Image, topic, key string) string {
	for _, e := range img.Config(image.ResourceTopic, topic) {
		if e.Name == key {
			return e.Value
		}
	}
	return ""
}
