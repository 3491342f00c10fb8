package controller

import (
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
	if alterStore(&store, req) {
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
	backup := *img.Backup()
	expired := setOldest(&backup, req)
	if stepped := s.stepPoint(img, &backup, b.ID, &req.Step); stepped || expired {
		records = append(records, &image.BackupRecord{Backup: backup})
	}
	if req.Verify && len(records) == 0 {
		records = append(records, &image.NoOpRecord{})
	}
	return records, response
}

// alterStore applies the owner token and the claim, and reports whether they have changed anything.
func alterStore(store *tier.Store, req *tiermsg.AlterTierRequest) (changed bool) {
	if req.Token != (record.UUID{}) && !slices.Contains(store.Tokens, req.Token) {
		kept := store.Tokens[max(len(store.Tokens)-tier.MaxTokens+1, 0):]
		store.Tokens, changed = append(slices.Clone(kept), req.Token), true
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
		if p.Pointer != current || current.Sequence == 0 { // otherwise it is a retry
			if code = checkProposal(img, req.BrokerID, p, current.Sequence); code == errcode.None {
				accepted[p.Stream] = p.Pointer
				records = append(records, &image.TierPointerRecord{TopicID: p.Stream.Topic,
					PartitionID: p.Stream.Partition, Pointer: p.Pointer})
			}
		}
		results = append(results, code)
	}
	return records, results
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
