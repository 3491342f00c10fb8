package controller

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
)

// This file chooses the replication factor of a topic that is created without one (design record 147).

// No configuration lists the brokers that are not voters. A cluster that may get such brokers therefore counts as
// complete only when none has joined it for some time.
const (
	// formingMs is that time. It also limits how long a request waits for further brokers.
	formingMs = 10_000
	// largeFormingMs applies instead to a cluster with three or more controllers that are not known to be brokers.
	// Such a cluster seldom has fewer than three brokers.
	largeFormingMs = 300_000
)

// tagAtMost marks a topic of CreateTopics whose replication factor is only an upper limit. Its one byte is 1 if the
// same holds for its min.insync.replicas. Apache Kafka ignores the tag.
const tagAtMost uint32 = 10_147

// FitToCluster lets the controller lower the replication factor of an internal topic to the size of the cluster.
func FitToCluster(t *kmsg.CreateTopicsRequestTopic, alsoMinInsync bool) {
	flag := []byte{0}
	if alsoMinInsync {
		flag[0] = 1
	}
	t.UnknownTags.Set(tagAtMost, flag)
}

// fitsToCluster reports whether the size of the cluster decides the replication factor of a new topic.
func (s *State) fitsToCluster(img *image.Image, t *kmsg.CreateTopicsRequestTopic) bool {
	if _, isLimit := api.Tagged(&t.UnknownTags, tagAtMost); isLimit {
		return true
	}
	return t.ReplicationFactor == -1 && len(t.ReplicaAssignment) == 0 &&
		s.Config.Stated(img, config.ReplicationFactorKey) == 0
}

// isForming reports whether the cluster has fewer than three brokers, but may be about to get more.
func (s *State) isForming(img *image.Image) bool {
	voters, brokers, combined := s.voters(), 0, 0
	for b := range img.Brokers() {
		if brokers++; slices.Contains(voters, b.ID) {
			combined++
		}
	}
	controllers := max(len(voters), len(s.Config.Quorum.Bootstrap))
	switch {
	case brokers >= config.UsualReplicas, brokers == combined && combined >= controllers:
		return false
	case controllers >= config.UsualReplicas && (combined == 0 || controllers > len(voters)):
		return s.Sessions.grewWithin(s.Now, largeFormingMs)
	}
	return s.Sessions.grewWithin(s.Now, formingMs)
}

// grewWithin reports whether a broker has registered for the first time in the last milliseconds.
func (v *Sessions) grewWithin(now, ms int64) bool { return v.hasGrown && now-v.grewAt < ms*1_000_000 }

// chooseFactor returns the replication factor of a new topic without a replica assignment. If it lowers that of an
// internal topic, it also lowers min.insync.replicas in entries.
func (s *State) chooseFactor(img *image.Image, t *kmsg.CreateTopicsRequestTopic,
	entries []config.Entry) (int16, *Problem) {
	if !s.fitsToCluster(img, t) {
		if t.ReplicationFactor == -1 {
			return s.Config.DefaultFactor(img, s.voters()), nil
		}
		return t.ReplicationFactor, nil
	}
	factor, registered := s.Config.FactorForSize(img, s.voters()), config.PlaceableBrokers(img)
	if awaited := s.Config.AwaitedBrokers(img, s.voters()); registered < int(factor) && len(awaited) > 0 {
		return 0, problem(errcode.InvalidReplicationFactor, "the topic needs %d replicas, but broker %d has not "+
			"registered; start that broker, or specify a replication factor", factor, awaited[0])
	}
	if s.isForming(img) {
		return 0, problem(errcode.InvalidReplicationFactor, "the cluster is still forming, and only %d of %d brokers "+
			"have registered; start the others, retry later, or specify a replication factor", registered,
			config.UsualReplicas)
	}
	if flag, isLimit := api.Tagged(&t.UnknownTags, tagAtMost); isLimit {
		factor = min(factor, t.ReplicationFactor)
		lowerMinInsync(entries, int(factor), slices.Equal(flag, []byte{1}))
	}
	return factor, nil
}

func lowerMinInsync(entries []config.Entry, replicas int, isDefault bool) {
	limit := replicas
	if isDefault {
		limit = config.DefaultMinInsync(replicas)
	}
	for i, e := range entries {
		if value, _ := strconv.Atoi(e.Value); e.Key == config.MinInsync && value > limit {
			entries[i].Value = strconv.Itoa(limit)
		}
	}
}

// AwaitsBrokers reports whether a request should wait, because it needs brokers that will soon be available for
// placement. These are the brokers of a new cluster, and a broker that is completing its controlled shutdown.
func (s *State) AwaitsBrokers(img *image.Image, request kmsg.Request) bool {
	req, ok := request.(*kmsg.CreateTopicsRequest)
	if !ok || !slices.ContainsFunc(req.Topics, func(t kmsg.CreateTopicsRequestTopic) bool {
		_, exists := img.Topic(t.Topic)
		return !exists && s.fitsToCluster(img, &t)
	}) {
		return false
	}
	if s.isForming(img) {
		return s.Sessions.grewWithin(s.Now, formingMs)
	}
	registered, leaving := config.PlaceableBrokers(img), 0
	for b := range img.Brokers() {
		if b.InControlledShutdown && !b.Fenced && !isCordoned(img, b) {
			leaving++
		}
	}
	return leaving > 0 && registered-leaving < min(registered, config.UsualReplicas)
}
