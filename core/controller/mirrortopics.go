package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
)

// mirroredTopic combines a mirrored topic with the change that a request makes to it.
type mirroredTopic struct {
	*image.Topic
	mirror *mirror.Mirror
	state  *mirror.Topic
	change *mirror.TopicChange
}

// mirrorActions maps each action to the function that applies it to one topic.
var mirrorActions = map[mirror.Action]func(*State, *image.Image, mirroredTopic) ([]image.Record, *Problem){
	mirror.Release:     (*State).releaseMirrored,
	mirror.Stop:        (*State).stopMirrored,
	mirror.Promote:     (*State).promoteMirrored,
	mirror.ReportSeals: (*State).sealMirrored,
	mirror.Hold:        (*State).holdMirrored,
	mirror.Rejoin:      (*State).rejoinMirrored,
}

// alterMirroredTopics applies a request's action to its topics. Except for Sync, an error for one topic rejects the
// whole request.
func (s *State) alterMirroredTopics(img *image.Image, m *mirror.Mirror,
	req *mirror.AlterRequest) (records []image.Record, _ *Problem) {
	seen, weight := map[string]bool{}, 0
	for i := range req.Topics {
		t := &req.Topics[i]
		if weight += t.Weight(); seen[t.Name] || weight > mirror.MaxWeight || len(t.Reason) > mirror.MaxReason {
			return nil, problem(errcode.InvalidRequest, "the topic %.249s is repeated, or the request exceeds %d "+
				"partitions and configs", t.Name, mirror.MaxWeight)
		}
		seen[t.Name] = true
	}
	if req.Action == mirror.Sync {
		return s.syncMirrored(img, m, req.Topics)
	}
	decide := mirrorActions[req.Action]
	if decide == nil {
		return nil, problem(errcode.InvalidRequest, "unknown mirror action %d", req.Action)
	}
	if req.Action == mirror.Promote && req.Close && !m.Closed {
		closed := *m
		closed.Closed = true
		records = append(records, &image.MirrorRecord{Mirror: closed})
	}
	guard, rejoins := s.newGuard(img), req.Action == mirror.Hold || req.Action == mirror.Rejoin
	for i := range req.Topics {
		t, ok := findMirrored(img, m, &req.Topics[i])
		if !ok {
			return nil, problem(errcode.FencedStateEpoch, "the state of topic %.249s has changed in the meantime",
				req.Topics[i].Name)
		}
		if p := guard.check(t.Name, "rejoin, which truncates the topic"); p != nil && rejoins {
			return nil, p
		}
		topicRecords, p := decide(s, img, t)
		if p != nil {
			return nil, problem(p.Code, "cannot %v topic %s: %s", req.Action, t.Name, p.Message)
		}
		records = append(records, topicRecords...)
	}
	if req.Action == mirror.Promote && len(req.Topics) > 0 {
		records = append(records, advanceProducerID(img, s.nextProducerID(img))...)
	}
	return records, nil
}

// findMirrored returns the topic of a change, if it still belongs to the mirror and has the expected generation.
func findMirrored(img *image.Image, m *mirror.Mirror, change *mirror.TopicChange) (mirroredTopic, bool) {
	t, ok := img.Topic(change.Name)
	if !ok {
		return mirroredTopic{}, false
	}
	state := img.Mirrored(t.ID)
	return mirroredTopic{t, m, state, change},
		state != nil && state.Mirror == m.Name && state.Generation == change.Generation
}

func (t mirroredTopic) require(states ...mirror.State) *Problem {
	if slices.Contains(states, t.state.State) {
		return nil
	}
	return problem(errcode.PolicyViolation, "its state is %v", t.state.State)
}

// partitions returns a copy of the state of all partitions.
func (t mirroredTopic) partitions() []mirror.Partition {
	all := make([]mirror.Partition, len(t.Partitions))
	copy(all, t.state.Partitions)
	return all
}

// withEpochBumps returns r, followed by the records that raise the leader epoch of each partition of the topic without
// changing its leader.
func withEpochBumps(t *image.Topic, r *image.MirrorTopicRecord) []image.Record {
	records := []image.Record{r}
	for i, p := range t.Partitions {
		c := image.NewPartitionChange()
		c.TopicID, c.PartitionID, c.Leader = t.ID, int32(i), p.Leader
		records = append(records, c)
	}
	return records
}

func (s *State) releaseMirrored(_ *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	return []image.Record{&image.MirrorTopicRecord{TopicID: t.ID,
		Topic: mirror.Topic{Generation: s.Next, Partitions: t.state.Partitions}}}, t.require(mirror.Conflict)
}

func (s *State) stopMirrored(_ *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	r := s.withState(t.mirror, t.Topic, t.state, mirror.Stopped)
	r.Topic.Reason = t.change.Reason
	return []image.Record{r}, t.require(mirror.Copying)
}

// promoteMirrored starts the promotion that makes a mirrored topic writable. It raises the leader epochs, so that
// leaders reject further copied records. Each leader then seals its log.
func (s *State) promoteMirrored(_ *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	r := s.withState(t.mirror, t.Topic, t.state, mirror.Promoting)
	r.Topic.Partitions = t.partitions()
	r.Topic.PromotedAt = s.Wall
	for i, p := range t.Partitions {
		r.Topic.Partitions[i].Fence, r.Topic.Partitions[i].Seal = p.LeaderEpoch+1, mirror.Seal{}
	}
	return withEpochBumps(t.Topic, r), t.require(mirror.Copying, mirror.Stopped)
}

// sealMirrored stores seals, with which leaders report that their sealed logs are committed. It accepts a seal only
// from the partition's current leader epoch. The promotion is complete when all partitions have a seal.
func (s *State) sealMirrored(_ *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	if p := t.require(mirror.Promoting); p != nil {
		return nil, p
	}
	r := &image.MirrorTopicRecord{TopicID: t.ID, Topic: *t.state}
	all := t.partitions()
	for _, c := range t.change.Offsets {
		if c.Partition < 0 || int(c.Partition) >= len(all) || c.Seal.Copied < 0 || c.Seal.End <= c.Seal.Copied {
			return nil, problem(errcode.InvalidRequest, "invalid offsets %+v", c)
		}
		if c.Seal.Epoch == t.Partitions[c.Partition].LeaderEpoch {
			all[c.Partition].Seal = c.Seal
		}
	}
	if slices.EqualFunc(all, t.partitions(), func(a, b mirror.Partition) bool { return a.Seal == b.Seal }) {
		return nil, nil // a repeated or outdated report
	}
	if !slices.ContainsFunc(all, func(p mirror.Partition) bool { return p.Seal == mirror.Seal{} }) {
		r = s.withState(t.mirror, t.Topic, t.state, mirror.Promoted)
	}
	r.Topic.Partitions = all
	return []image.Record{r}, nil
}

// holdMirrored stops writes to a topic in preparation for a rejoin. It raises the leader epochs, so a leader that
// reports the new epoch is known to append no further records.
func (s *State) holdMirrored(img *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	if img.Restoring(t.ID) != nil {
		return nil, problem(errcode.PolicyViolation, "it is being restored")
	}
	r := s.withState(t.mirror, t.Topic, t.state, mirror.Stopped)
	r.Topic.Reason = t.state.Reason
	if r.Topic.Held = t.state.Held || t.state.State == mirror.Conflict; r.Topic.Held {
		r.Topic.Reason = "odradek mirror rejoin has not finished: repeat it, or make the topic writable again with " +
			"odradek mirror failover --topic " + t.Name
	}
	return withEpochBumps(t.Topic, r), t.require(mirror.Conflict, mirror.Stopped)
}

// rejoinMirrored makes a stopped topic copy from the source again. It stores the offsets to which the partitions must
// be truncated, and raises the leader epochs in the same batch.
func (s *State) rejoinMirrored(img *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	if p := t.require(mirror.Stopped); p != nil {
		return nil, p
	}
	if t.change.Recreate {
		return s.recreateMirrored(img, t)
	}
	r := s.withState(t.mirror, t.Topic, t.state, mirror.Copying)
	next := &r.Topic
	next.SourceID, next.Since, next.Point, next.Partitions = t.change.SourceID, t.change.Since, 0, t.partitions()
	for i := range next.Partitions {
		next.Partitions[i].Fence, next.Partitions[i].Seal = 0, mirror.Seal{}
	}
	for _, c := range t.change.Offsets {
		to := c.Seal.Copied
		if c.Partition < 0 || int(c.Partition) >= len(t.Partitions) || to < 0 {
			return nil, problem(errcode.InvalidRequest, "invalid offsets %+v", c)
		}
		if pointer := img.TierPointer(t.ID, c.Partition); pointer.InUse() && pointer.End > to {
			return nil, problem(errcode.PolicyViolation, "the object store now has records of partition %d beyond "+
				"offset %d: repeat the command, which then copies the topic again", c.Partition, to)
		}
		p := &next.Partitions[c.Partition]
		p.Cuts = mirror.WithCut(p.Cuts, mirror.Cut{Offset: to, Epoch: t.Partitions[c.Partition].LeaderEpoch + 1})
	}
	return withEpochBumps(t.Topic, r), nil
}

// recreateMirrored replaces a topic with an empty one of the same configs and replication factor, in one batch.
func (s *State) recreateMirrored(img *image.Image, t mirroredTopic) ([]image.Record, *Problem) {
	if !s.Config.DeleteTopics {
		return nil, problem(errcode.TopicDeletionDisabled, "it must be deleted and copied again, but "+
			"delete.topic.enable is false")
	}
	create := kmsg.CreateTopicsRequestTopic{Topic: t.Name, NumPartitions: t.change.Partitions,
		ReplicationFactor: int16(len(t.Partitions[0].Target()))}
	for _, e := range img.Config(image.ResourceTopic, t.Name) {
		create.Configs = append(create.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: e.Name, Value: &e.Value})
	}
	removal := []image.Record{&image.RemoveTopicRecord{TopicID: t.ID}}
	created, p := s.createMirrored(s.newElection(img, removal...).img, t.mirror, &create, t.change)
	return append(removal, created...), p
}

func (s *State) createMirrored(img *image.Image, m *mirror.Mirror, create *kmsg.CreateTopicsRequestTopic,
	change *mirror.TopicChange) ([]image.Record, *Problem) {
	if change.Partitions <= 0 {
		return nil, problem(errcode.InvalidPartitions, "the number of partitions must be positive")
	}
	var created kmsg.CreateTopicsResponseTopic
	records, p := s.createTopic(img, create, &created, 0)
	if p == nil {
		p = checkIceberg(img, create.Topic, nil, records)
	}
	if p != nil {
		return nil, p
	}
	s.avoidUnfitInNewPartitions(img, records)
	return append(records, &image.MirrorTopicRecord{TopicID: created.TopicID, Topic: mirror.Topic{Mirror: m.Name,
		State: mirror.Copying, Generation: s.Next, SourceID: change.SourceID, Since: s.Wall}}), nil
}
