package precondition

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// The rules of this file come from design records 71 and 72.

func setStore(d *decision, r *image.TierStoreRecord) {
	d.requireLevel(tier.Feature, 1)
	old := d.before.TierStore()
	d.require(r.ID != record.UUID{} && (old.ID == record.UUID{} || old.ID == r.ID), "a store keeps its ID")
	d.require(len(r.Tokens) <= tier.MaxTokens && distinct(r.Tokens), "the owner tokens are few and distinct")
	d.require(len(without(r.Tokens, old.Tokens)) <= 1, "owner tokens are added one at a time")
	d.require(old.Newest() == record.UUID{} || r.Has(old.Newest()) || r.Claim != old.Claim,
		"only a claim invalidates the previous owner token")
	req, ok := d.request.(*tiermsg.AlterTierRequest)
	if !ok || old.ID.IsZero() {
		return
	}
	adds := !req.Token.IsZero() && !old.Has(req.Token) && (req.After.IsZero() || req.After == old.Newest())
	d.require(adds && r.Newest() == req.Token && (r.Claim == req.Token) == req.Claim ||
		!adds && slices.Equal(r.Tokens, old.Tokens) && r.Claim == old.Claim, "a token that follows the newest is added")
	d.require(r.Claimed == (old.Claimed || req.Claimed), "the store is claimed once its owner object is written")
	d.require(req.SetKeys && slices.Equal(r.Keys, req.Keys) || !req.SetKeys && slices.Equal(r.Keys, old.Keys),
		"the keys are those that the coordinator has reported")
	d.require(req.Review != 0 && r.Review == req.Review && (r.Scope == req.Scope || r.Review == old.Review) ||
		r.Review == old.Review && req.Review == 0 || req.Ahead > d.start.Backup().Number,
		"a review starts on request, or if the store has later restore points")
}

func setPointer(d *decision, r *image.TierPointerRecord) {
	d.requireLevel(tier.Feature, 1)
	was, is := d.before.TierPointer(r.TopicID, r.PartitionID), r.Pointer
	d.require(is.Sequence == was.Sequence+1, "each commit takes the next sequence number, which is %d", was.Sequence+1)
	d.require(is.LogStart <= is.End, "the objects do not end before the log start offset")
	d.require(!is.Tiered || is.End > 0 || is.LastEpoch == record.NoEpoch, "no leader epoch precedes offset 0")
	d.require(0 <= is.Borrowed && is.Borrowed <= is.Bytes && is.Damaged >= 0, "the sizes are consistent")
	if was.Tiered && is.Tiered {
		claims := is.Review != was.Review && d.before.TierStore().Scope&tier.ByClaim != 0
		adopts := claims && is.LogStart >= was.DeletedBelow
		d.require(is.LogStart >= was.LogStart || adopts,
			"only a claim lowers the log start offset, and not below a deletion; it was %d", was.LogStart)
		d.require(is.End >= was.End, "the tier end, which was %d, does not decrease", was.End)
	}
	req, proposed := d.request.(*tiermsg.AlterTierRequest)
	for i := 0; proposed && i < len(req.Pointers); i++ {
		if p := &req.Pointers[i]; p.Stream.Topic == r.TopicID && p.Stream.Partition == r.PartitionID {
			led := partitionOf(d.start, r.TopicID, r.PartitionID)
			if led.Leader == req.BrokerID && led.LeaderEpoch == p.LeaderEpoch {
				return
			}
			d.require(p.Pointer.Sequence != is.Sequence || p.Pointer.Manifest == was.Manifest ||
				p.Pointer.Manifest != is.Manifest, "only the current leader commits a manifest")
		}
	}
}

func setTombstone(d *decision, r *image.TierTombstoneRecord) {
	d.requireLevel(tier.Feature, 1)
	_, exists := d.before.TopicByID(r.Topic)
	d.require(!exists, "only a deleted topic has a tombstone")
	d.require(!r.Remove || d.before.HasTombstone(r.Topic), "the tombstone exists")
}

func setBackup(d *decision, r *image.BackupRecord) {
	d.requireLevel(tier.Feature, 1)
	old := d.before.Backup()
	keeps := func(is, was int64) bool { return is >= was || is == 0 } // 0 means that the point has expired
	d.require(r.Number >= old.Number && keeps(r.Newest.Number, old.Newest.Number) && keeps(r.Oldest, old.Oldest),
		"the numbers of restore points do not decrease; the state was %+v", *old)
	d.require(r.Complete.Number <= r.Newest.Number && r.Newest.Number <= r.Number,
		"a stored restore point was started")
	d.require(subset(r.Reported, r.Brokers) && distinct(r.Reported), "only a leading broker reports, once per phase")
	switch {
	case r.Phase == tier.Idle:
	case r.Number > old.Number:
		d.require(r.Phase == tier.Transactions || len(r.Brokers) == 0 && r.Phase == tier.Writing,
			"a restore point starts with its first phase, unless no broker leads a partition")
	case r.Phase != old.Phase:
		d.require(old.Phase != tier.Idle && r.Phase == old.Phase+1, "no phase is skipped; it was %d", old.Phase)
		d.require(len(without(old.Brokers, old.Reported)) <= 1, "a phase ends with the report of its last broker")
	}
}

func startRestore(d *decision, r *image.RestoreRecord) {
	d.requireLevel(tier.Feature, 1)
	_, existed := d.start.TopicByID(r.TopicID)
	d.require(!existed || d.start.Restoring(r.TopicID) != nil, "a restore never overwrites a topic")
	t, ok := d.end.TopicByID(r.TopicID)
	d.require(ok && len(t.Partitions) == len(r.Restore.Partitions), "it has a range for each partition")
	for i, p := range r.Restore.Partitions {
		d.require(p.LogStart <= p.Start && p.Start <= p.End, "the offsets of partition %d are in order", i)
	}
	d.require(r.Restore.Salvage || len(r.Restore.Lost) == 0, "only the operator accepts a loss")
	if req, isRestore := d.request.(*tiermsg.RestoreBackupRequest); isRestore && ok && !existed {
		restoresRequest(d, req, t, &r.Restore)
	}
}

// restoresRequest checks that a new topic and the cluster have what a restore has requested.
func restoresRequest(d *decision, req *tiermsg.RestoreBackupRequest, t *image.Topic, r *tier.Restore) {
	at := slices.IndexFunc(req.Topics, func(x tiermsg.RestoreTopic) bool { return x.Name == t.Name })
	if d.require(at >= 0 && req.Action == tiermsg.RestoreCreate && !req.ValidateOnly, "it was requested"); at < 0 {
		return
	}
	want := &req.Topics[at]
	d.require(fmt.Sprint(*r) == fmt.Sprint(want.Restore), "it has the requested source, offsets and transactions")
	for _, p := range t.Partitions {
		d.require(p.LeaderEpoch == want.LeaderEpoch, "its leader epochs continue those of the source")
		d.require(want.ReplicationFactor < 0 || len(p.Replicas) == int(want.ReplicationFactor),
			"it has the requested replication factor")
	}
	for _, c := range want.Configs {
		value, _ := d.end.ConfigValue(image.ResourceTopic, t.Name, c.Name)
		d.require(value == c.Value, "it has the property %s of the source", c.Name)
	}
	d.require(req.NextProducerID <= 0 || d.end.NextProducerID() > req.NextProducerID+math.MaxInt32,
		"new producer IDs are far above those of the source, whose producers may still run")
}

func endRestore(d *decision, r *image.EndRestoreRecord) {
	d.require(len(r.TopicIDs) > 0, "it names a topic")
	for _, id := range r.TopicIDs {
		d.require(d.before.Restoring(id) != nil, "topic %s is being restored", id)
	}
}
