package controller

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// RestoreBackup returns the records that create the topics and settings of a restore point, or that end a restore.
func (s *State) RestoreBackup(img *image.Image,
	req *tiermsg.RestoreBackupRequest) ([]image.Record, *tiermsg.RestoreBackupResponse) {
	response := req.ResponseKind().(*tiermsg.RestoreBackupResponse)
	var records []image.Record
	var p *Problem
	switch req.Action {
	case tiermsg.RestoreDescribe:
		for t, r := range img.Restores() {
			response.Topics = append(response.Topics,
				tiermsg.RestoreResult{Name: t.Name, ID: t.ID, Source: r.Source, Continued: true})
			if len(r.Lost) > 0 {
				response.Lost = append(response.Lost, tiermsg.TopicLoss{ID: t.ID, Ranges: r.Lost})
			}
		}
	case tiermsg.RestoreCreate:
		records, p = s.beginRestore(img, req, response)
	case tiermsg.RestoreFinish:
		records, p = finishRestore(img, req.Finish)
	default:
		p = problem(errcode.InvalidRequest, "unknown restore action %d", req.Action)
	}
	if p != nil {
		response.ErrorCode, response.Message = p.Code, p.Message
	}
	if p != nil || req.ValidateOnly {
		for i := range response.Topics {
			if t := &response.Topics[i]; !t.Continued {
				t.ID = record.UUID{}
			}
		}
		return nil, response
	}
	return records, response
}

func (s *State) beginRestore(img *image.Image, req *tiermsg.RestoreBackupRequest,
	response *tiermsg.RestoreBackupResponse) ([]image.Record, *Problem) {
	weight := len(req.Settings)
	for i := range req.Topics {
		weight += req.Topics[i].Weight()
	}
	if weight > tiermsg.MaxRestoreWeight {
		return nil, problem(errcode.PolicyViolation, "a request can restore at most %d partitions and settings, but "+
			"this one has about %d", tiermsg.MaxRestoreWeight, weight)
	}
	if req.NextProducerID > math.MaxInt64/2 {
		return nil, problem(errcode.InvalidRequest, "the next producer ID %d is too large", req.NextProducerID)
	}
	records, why := s.enableTier(img)
	if why != "" {
		return nil, problem(errcode.UnsupportedVersion, "%s", why)
	}
	settings, firstProblem := s.restoreSettings(img, req.Settings, response)
	if req.NextProducerID > 0 {
		skip := advanceProducerID(img, s.restoredProducerID(img, req.NextProducerID))
		records = append(records, s.withRandomGap(skip)...)
	}
	var topics []image.Record
	names := map[string]bool{}
	for i := range req.Topics {
		t := &req.Topics[i]
		out := tiermsg.RestoreResult{Name: t.Name, Source: t.Restore.Source}
		topicRecords, p := s.restoreTopic(img, t, &out, topics)
		if normalizedName := strings.ReplaceAll(t.Name, ".", "_"); !names[normalizedName] {
			names[normalizedName] = true
		} else if p == nil {
			p = problem(errcode.InvalidRequest, "Duplicate topic name.")
		}
		if p != nil {
			out.ErrorCode, out.Message = p.Code, p.Message
			firstProblem = cmp.Or(firstProblem, problem(p.Code, "cannot restore topic %.249s: %s", t.Name, p.Message))
		}
		topics, response.Topics = append(topics, topicRecords...), append(response.Topics, out)
	}
	s.avoidUnfitInNewPartitions(img, topics)
	// The topic records come first, so that they are all in one batch. The settings may not fit in that batch, because
	// a config can cause any number of partition changes.
	return slices.Concat(records, topics, settings), firstProblem
}

// restoreTopic returns the records that restore one topic. earlier holds the records of the preceding topics in the
// request.
func (s *State) restoreTopic(img *image.Image, t *tiermsg.RestoreTopic, out *tiermsg.RestoreResult,
	earlier []image.Record) ([]image.Record, *Problem) {
	if old, ok := img.Topic(t.Name); ok {
		if r := img.Restoring(old.ID); r != nil && r.Source == t.Restore.Source {
			out.ID, out.Continued = old.ID, true
			return addLostRanges(old.ID, r, t)
		}
	}
	create := kmsg.CreateTopicsRequestTopic{Topic: t.Name, NumPartitions: int32(len(t.Restore.Partitions)),
		ReplicationFactor: t.ReplicationFactor}
	for i := range t.Configs {
		create.Configs = append(create.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: t.Configs[i].Name, Value: &t.Configs[i].Value})
	}
	var created kmsg.CreateTopicsResponseTopic
	records, p := s.createTopic(img, &create, &created, 0)
	if p == nil && s.Config.IgnoreCase {
		p = checkCase(img, earlier, t.Name)
	}
	if p = cmp.Or(p, checkRestore(t), checkIceberg(img, t.Name, earlier, records)); p != nil {
		return nil, p
	}
	for _, r := range records {
		if partition, ok := r.(*image.PartitionRecord); ok {
			partition.LeaderEpoch, partition.PartitionEpoch = t.LeaderEpoch, int32(t.LeaderEpoch)
		}
	}
	out.ID = created.TopicID
	return append(records, &image.RestoreRecord{TopicID: out.ID, Restore: t.Restore}), nil
}

// addLostRanges returns the record that adds a request's ranges of lost offsets to a restore in progress. It returns no
// record if nothing changes.
func addLostRanges(id record.UUID, running *tier.Restore, t *tiermsg.RestoreTopic) ([]image.Record, *Problem) {
	next := *running
	next.Salvage, next.Lost = running.Salvage || t.Restore.Salvage, tier.MergeLost(running.Lost, t.Restore.Lost)
	if p := checkLost(&next); p != nil || next.Salvage == running.Salvage && slices.Equal(next.Lost, running.Lost) {
		return nil, p
	}
	if (&tiermsg.RestoreTopic{Restore: next}).Weight() > tiermsg.MaxRestoreWeight {
		return nil, problem(errcode.PolicyViolation, "the topic has too many ranges of lost offsets: %d",
			len(next.Lost))
	}
	return []image.Record{&image.RestoreRecord{TopicID: id, Restore: next}}, nil
}

func checkLost(r *tier.Restore) *Problem {
	for _, l := range r.Lost {
		if !r.Salvage || l.Partition < 0 || int(l.Partition) >= len(r.Partitions) ||
			l.From < r.Partitions[l.Partition].LogStart || l.To > r.Partitions[l.Partition].End {
			return problem(errcode.InvalidRequest, "invalid lost offsets: %+v", l)
		}
	}
	if !slices.Equal(r.Lost, tier.MergeLost(r.Lost)) {
		return problem(errcode.InvalidRequest, "the lost offsets must be in ascending order, and must not overlap")
	}
	return nil
}

func checkRestore(t *tiermsg.RestoreTopic) *Problem {
	invalid := func(format string, args ...any) *Problem { return problem(errcode.InvalidRequest, format, args...) }
	var entries []config.Entry
	for _, c := range t.Configs {
		if entries = append(entries, config.Entry{Key: c.Name, Value: c.Value}); len(c.Value) > maxConfigValue {
			return invalid("the value of %.249s has more than %d bytes", c.Name, maxConfigValue)
		}
	}
	source := &t.Restore.Source
	switch err := config.CheckTierPrefix(source.Prefix); {
	case config.InternalTopic(t.Name):
		return problem(errcode.InvalidTopicException, "an internal topic cannot be the target of a restore")
	case err != nil:
		return invalid("invalid source: %v", err)
	case source.Point <= 0 || source.Store == record.UUID{} || source.Topic == record.UUID{}:
		return invalid("the source must name a store, a restore point and a topic")
	case t.LeaderEpoch < 0 || t.LeaderEpoch > math.MaxInt32/2:
		return invalid("invalid leader epoch %d", t.LeaderEpoch)
	case !slices.IsSorted(t.Restore.Committed):
		return invalid("the producer IDs must be in ascending order")
	}
	tiered := config.EnablesTiering(entries)
	wrong := slices.IndexFunc(t.Restore.Partitions, func(p tier.RestoredPartition) bool {
		return p.LogStart < 0 || p.Start < p.LogStart || p.End < p.Start || p.Start > p.LogStart && !tiered
	})
	if wrong >= 0 {
		return invalid("invalid offsets for partition %d: %+v", wrong, t.Restore.Partitions[wrong])
	}
	return checkLost(&t.Restore)
}

func finishRestore(img *image.Image, ids []record.UUID) ([]image.Record, *Problem) {
	if len(ids) > tiermsg.MaxFinish {
		return nil, problem(errcode.PolicyViolation, "a restore can have at most %d topics", tiermsg.MaxFinish)
	}
	end, seen := &image.EndRestoreRecord{}, map[record.UUID]bool{}
	for _, id := range ids {
		if _, ok := img.TopicByID(id); !ok {
			return nil, problem(errcode.UnknownTopicID, "the topic with ID %s was deleted during the restore", id)
		}
		if img.Restoring(id) != nil && !seen[id] {
			end.TopicIDs, seen[id] = append(end.TopicIDs, id), true
		}
	}
	if len(end.TopicIDs) == 0 {
		return nil, nil
	}
	return []image.Record{end}, nil
}
