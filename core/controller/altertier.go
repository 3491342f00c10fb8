package controller

import (
	"encoding/binary"
	"slices"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// AlterTier returns the records that apply a broker's changes to the metadata of tiered storage and backup.
func (s *State) AlterTier(img *image.Image,
	req *tiermsg.AlterTierRequest) ([]image.Record, *tiermsg.AlterTierResponse) {
	response := req.ResponseKind().(*tiermsg.AlterTierResponse)
	b, code := checkEpoch(img, int32(req.BrokerID), req.BrokerEpoch)
	if code != errcode.None {
		response.ErrorCode = code
		return nil, response
	}
	records, why := s.enableTier(img)
	// A request that was delayed must not finalize the feature again after the operator has lowered it.
	if len(records) > 0 && !image.Offers(b.Features, image.BackupMarker) && tieredTopic(img) == "" {
		why = "The cluster does not use its object store: no topic has tiered storage, and backup is disabled."
	}
	if why != "" {
		response.ErrorCode, response.Message = errcode.UnsupportedVersion, why
		return nil, response
	}
	store := *img.TierStore()
	if len(records) > 0 {
		store = records[len(records)-1].(*image.TierStoreRecord).Store
	}
	backup := *img.Backup()
	forked := skipForkedRestorePoints(&backup, req.Ahead)
	reviewed := s.startReview(&store, &backup, req, forked)
	if alterStore(&store, req) || reviewed {
		records = append(records, &image.TierStoreRecord{Store: store})
	}
	response.Tokens = store.Tokens
	records, response.Results = appendPointers(records, img, req)
	dropped := map[record.UUID]bool{}
	for _, id := range req.Dropped {
		if img.HasTombstone(id) && !dropped[id] {
			dropped[id] = true
			records = append(records, &image.TierTombstoneRecord{Tombstone: tier.Tombstone{Topic: id}, Remove: true})
		}
	}
	changes := []bool{forked, reviewed && backup.Number > 0, setOldest(&backup, req), setDamaged(&backup, req.Damaged),
		s.applyRestorePointStep(img, &backup, b.ID, &req.Step), backup.Advance(req.Tick)}
	if slices.Contains(changes, true) {
		records = append(records, &image.BackupRecord{Backup: backup})
	}
	if req.Verify && len(records) == 0 {
		records = append(records, &image.NoOpRecord{})
	}
	return records, response
}

// startReview starts a review, in which each partition compares its metadata with the object store, and reports whether
// it started one. A review starts when a broker requests it, or when the store has restore points that the metadata
// lacks (forked).
//
// It abandons the restore point in progress, which may refer to missing objects. After the operator has claimed the
// store, any existing restore point may refer to missing objects, so it marks all of them as damaged.
func (s *State) startReview(store *tier.Store, b *tier.Backup, req *tiermsg.AlterTierRequest, forked bool) bool {
	switch {
	case req.Review != 0 && req.Review != store.Review:
		store.Review, store.Scope = req.Review, req.Scope
	case forked:
		id := s.NewID()
		store.Review, store.Scope = binary.BigEndian.Uint64(id[:])|1, tier.Behind|store.Scope&tier.Rekeyed
	default:
		return false
	}
	if b.Phase = tier.Idle; req.Claim {
		b.Damaged = b.Number
	}
	return true
}

// alterStore applies the request's changes to the ownership and the encryption keys of the object store. It reports
// whether anything changed.
func alterStore(store *tier.Store, req *tiermsg.AlterTierRequest) (changed bool) {
	if req.Token != (record.UUID{}) && !slices.Contains(store.Tokens, req.Token) &&
		(req.After.IsZero() || req.After == store.Newest()) {
		kept := store.Tokens[max(len(store.Tokens)-tier.MaxTokens+1, 0):]
		if req.Fresh {
			kept = nil
		}
		if req.Claim {
			store.Claim = req.Token
		}
		store.Tokens, changed = append(slices.Clone(kept), req.Token), true
	}
	if req.SetKeys && !slices.Equal(req.Keys, store.Keys) {
		store.Keys, changed = req.Keys, true
	}
	if req.Claimed && !store.Claimed {
		store.Claimed, changed = true, true
	}
	return changed
}

func appendPointers(records []image.Record, img *image.Image,
	req *tiermsg.AlterTierRequest) (_ []image.Record, results []errcode.Code) {
	accepted := map[stream.ID]tier.Pointer{}
	for i := range req.Pointers {
		p := &req.Pointers[i]
		current, ok := accepted[p.Stream]
		if !ok {
			current = img.TierPointer(p.Stream.Topic, p.Stream.Partition)
		}
		code := errcode.None
		if p.Pointer != current || current.Sequence == 0 { // an unchanged pointer means that the request is a retry
			code = checkProposal(img, req.BrokerID, p, current.Sequence)
			if n := leaderEpochIncrease(p); code == errcode.None && n > 0 && len(records)+n > MaxRecords {
				code = errcode.PolicyViolation // the broker sends the remaining pointers again in a later request
			}
			if code == errcode.None {
				accepted[p.Stream] = p.Pointer
				records = append(records, &image.TierPointerRecord{TopicID: p.Stream.Topic,
					PartitionID: p.Stream.Partition, Pointer: p.Pointer})
				records = appendEpochIncreases(records, img, p)
			}
		}
		results = append(results, code)
	}
	return records, results
}

// leaderEpochIncrease returns the amount by which a proposed pointer raises the partition's leader epoch. The new epoch
// must be at least the pointer's Fence. If the proposal extends the log with objects from the store, the new epoch must
// also exceed the current epoch and the last epoch of those objects.
func leaderEpochIncrease(p *tiermsg.Proposal) int {
	epoch := max(p.LeaderEpoch, p.Pointer.Fence)
	if p.Extends {
		epoch = max(epoch, p.LeaderEpoch+1, p.Pointer.LastEpoch+1)
	}
	return int(epoch - p.LeaderEpoch)
}

// appendEpochIncreases appends the partition changes that raise the leader epoch for a proposal. Each change sets the
// current leader again, which raises the epoch by one.
func appendEpochIncreases(records []image.Record, img *image.Image, p *tiermsg.Proposal) []image.Record {
	for range leaderEpochIncrease(p) {
		t, _ := img.TopicByID(p.Stream.Topic)
		c := image.NewPartitionChange()
		c.TopicID, c.PartitionID, c.Leader = t.ID, p.Stream.Partition, t.Partitions[p.Stream.Partition].Leader
		records = append(records, c)
	}
	return records
}

func checkProposal(img *image.Image, from record.NodeID, p *tiermsg.Proposal, sequence int64) errcode.Code {
	t, ok := img.TopicByID(p.Stream.Topic)
	if !ok {
		return errcode.UnknownTopicID
	}
	if p.Stream.Partition < 0 || int(p.Stream.Partition) >= len(t.Partitions) {
		return errcode.UnknownTopicOrPartition
	}
	switch partition := t.Partitions[p.Stream.Partition]; {
	case p.LeaderEpoch < partition.LeaderEpoch:
		return errcode.FencedLeaderEpoch
	case p.LeaderEpoch > partition.LeaderEpoch:
		return errcode.UnknownLeaderEpoch
	case partition.Leader != from:
		return errcode.NotLeaderOrFollower
	case p.Pointer.Sequence != sequence+1:
		return errcode.InvalidUpdateVersion
	case p.Pointer.LogStart > p.Pointer.End:
		return errcode.InvalidRequest
	}
	return errcode.None
}
