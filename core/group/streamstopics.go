package group

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/core/image"
	"odradek/core/record"
)

// streamsView caches values that are derived from a group's topology and the cluster metadata.
type streamsView struct {
	image  record.Offset
	hash   int64 // the hash of the IDs and partition counts of the topology's topics
	layout *streamsgroup.Layout
}

func partitionCount(img *image.Image, topic string) int32 {
	if t, ok := img.Topic(topic); ok {
		return int32(len(t.Partitions))
	}
	return 0
}

func (sg *streamsGroup) viewAt(img *image.Image) *streamsView {
	if sg.view != nil && sg.view.image == img.Offset() {
		return sg.view
	}
	var hash int64
	for _, name := range sg.topology.Topics() {
		if t, ok := img.Topic(name); ok {
			hash += int64(xxhash.Sum64(binary.BigEndian.AppendUint32(t.ID[:], uint32(len(t.Partitions)))))
		}
	}
	if sg.view == nil || sg.view.hash != hash {
		layout := streamsgroup.Configure(sg.topology, func(topic string) int32 { return partitionCount(img, topic) })
		sg.view, sg.endpointEpoch = &streamsView{hash: hash, layout: layout}, nil
	}
	sg.view.image = img.Offset()
	return sg.view
}

// topicCreation is a group's attempt to create its internal topics.
type topicCreation struct {
	call    uint64 // the ID of the request in progress, or 0
	retryAt int64
	failure string // the error message of the last attempt
}

const (
	// maxPartitionsPerCreate limits the partitions in one CreateTopics request, so that the request stays below the
	// number of records that a controller writes at once.
	maxPartitionsPerCreate = 2_000
	// recreateDelayMs is how long the coordinator waits for created topics to appear in this broker's metadata before
	// it requests them again.
	recreateDelayMs = 250
	createTimeoutMs = 30_000
)

// createInternalTopics asks the controller to create the missing topics, with the permissions of the member that sent
// r. If the member is not authorized to create all of them, it creates none.
func (s *Shard) createInternalTopics(in *coordinator.In, g *group, r *coordinator.Request, out *coordinator.Out) {
	c, missing := &g.streams.creation, g.streams.viewAt(in.Image).layout.Missing
	if len(missing) == 0 {
		c.failure, c.retryAt = "", 0
	}
	if len(missing) == 0 || c.call != 0 || in.Mono < c.retryAt {
		return
	}
	q := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: createTimeoutMs}
	var denied []string
	partitions := int32(0)
	for _, t := range missing {
		if !in.Rules.MayCreate(&r.Subject, t.Name) {
			denied = append(denied, t.Name)
		} else if partitions += t.Partitions; int(partitions) <= s.config.Limits.Of(maxPartitionsPerCreate) ||
			len(q.Topics) == 0 {
			q.Topics = append(q.Topics, toCreateTopicsEntry(t))
		}
	}
	if len(denied) > 0 {
		c.failure = "Unauthorized to CREATE on topics " + streamsgroup.Summary(denied) + "."
		return
	}
	s.timerID++
	c.call, s.creations[s.timerID] = s.timerID, g.id
	out.Calls = append(out.Calls, coordinator.Call{ID: c.call, Body: q,
		For: &coordinator.Client{Subject: r.Subject, ID: strings.Clone(r.ClientID)}})
}

func toCreateTopicsEntry(t streamsgroup.InternalTopic) kmsg.CreateTopicsRequestTopic {
	c := kmsg.CreateTopicsRequestTopic{Topic: t.Name, NumPartitions: t.Partitions,
		ReplicationFactor: cmp.Or(t.Replicas, -1)}
	for _, e := range t.Configs {
		c.Configs = append(c.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: e.Key, Value: &e.Value})
	}
	return c
}

// internalTopicsCreated handles the controller's response. After a failure, the coordinator waits two heartbeat
// intervals before it retries.
func (s *Shard) internalTopicsCreated(in *coordinator.In, call uint64, resp kmsg.Response) {
	in.Whose = s.creations[call]
	delete(s.creations, call)
	g := s.groups[in.Whose]
	if g.shareOrStreamsType() != streamsType || g.streams.creation.call != call {
		return
	}
	var failed []string
	if r, ok := resp.(*kmsg.CreateTopicsResponse); ok {
		for _, t := range r.Topics {
			if code := errcode.Code(t.ErrorCode); code != errcode.None && code != errcode.TopicAlreadyExists {
				why := cmp.Or(text(t.ErrorMessage), code.String())
				failed = append(failed, fmt.Sprintf("%s (%.500s)", t.Topic, why))
			}
		}
	}
	c := &g.streams.creation
	if *c = (topicCreation{retryAt: in.Mono + recreateDelayMs*millisecond}); len(failed) > 0 {
		c.failure = "Creation failed: " + streamsgroup.Summary(failed) + "."
		c.retryAt = in.Mono + 2*int64(config.StreamsGroupOf(in.Config, in.Image, g.id).HeartbeatMs)*millisecond
	}
}
