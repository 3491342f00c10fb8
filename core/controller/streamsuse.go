package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

// Streams groups have no topic of their own, so the metadata does not show whether a cluster uses them. Their
// coordinators report it in their heartbeats instead.

// tagStreamsGroups is the tagged field that marks the heartbeat of a broker that coordinates a streams group.
// Controllers that do not support the field ignore it.
const tagStreamsGroups uint32 = 10_088

// streamsUseNanos is how long the controller considers streams groups to be in use after such a heartbeat. It is long
// enough for the failover of a coordinator.
const streamsUseNanos = 60_000_000_000

// ReportStreamsGroups marks a heartbeat as that of a broker that coordinates a streams group.
func ReportStreamsGroups(req *kmsg.BrokerHeartbeatRequest) {
	req.UnknownTags.Set(tagStreamsGroups, nil)
}

func (s *State) noteStreamsGroups(req *kmsg.BrokerHeartbeatRequest) {
	req.UnknownTags.Each(func(tag uint32, _ []byte) {
		if tag == tagStreamsGroups {
			s.Sessions.streamsUntil = s.Now + streamsUseNanos
		}
	})
}

// featureInUse reports whether the cluster uses a feature, so that a broker can register only if it implements the
// feature.
func (s *State) featureInUse(img *image.Image, feature string) bool {
	return config.FeatureInUse(img, feature) && (feature != image.StreamsVersion || s.Now < s.Sessions.streamsUntil)
}
