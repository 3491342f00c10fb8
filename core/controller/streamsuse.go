package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

// Streams groups have no topic of their own, so the metadata does not show whether a cluster uses them. Their
// coordinators report it in their heartbeats instead.

// tagStreamsGroups marks the heartbeat of a broker that coordinates a streams group. Other controllers ignore it.
const tagStreamsGroups uint32 = 10_088

// streamsUseNanos is how long a report counts. It covers the failover of a coordinator.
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

// featureInUse reports whether a broker needs the marker of a feature to register.
func (s *State) featureInUse(img *image.Image, feature string) bool {
	return config.FeatureInUse(img, feature) && (feature != image.StreamsVersion || s.Now < s.Sessions.streamsUntil)
}
