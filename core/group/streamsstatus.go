package group

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/group/streamsgroup"
)

// statuses returns the status list of a heartbeat response. It includes all conditions of the whole group. It reports
// each per-member condition once, for the first of the given members that it applies to. Version 0 of the heartbeat
// does not support the status for missing tags.
func (sg *streamsGroup) statuses(in *coordinator.In, members []*streamsMember, rackTags []string,
	version int16) []kmsg.StreamsGroupHeartbeatResponseStatus {
	list := []kmsg.StreamsGroupHeartbeatResponseStatus{}
	add := func(code streamsgroup.StatusCode, format string, args ...any) {
		list = append(list, kmsg.StreamsGroupHeartbeatResponseStatus{StatusCode: int8(code),
			StatusDetail: fmt.Sprintf(format, args...)})
	}
	stale := func(m *streamsMember) bool { return m.TopologyEpoch < sg.topology.Epoch }
	if i := slices.IndexFunc(members, stale); i >= 0 {
		add(streamsgroup.StaleTopology, "The member has topology epoch %d, but the group has %d.",
			members[i].TopologyEpoch,
			sg.topology.Epoch)
	}
	if in.Mono < sg.delayUntil {
		add(streamsgroup.AssignmentDelayed, "Assignment delayed due to the configured initial rebalance delay.")
	} else if sg.Epoch > sg.targetEpoch {
		add(streamsgroup.AssignmentDelayed, "Assignment delayed due to the configured assignment interval.")
	}
	switch w := sg.viewAt(in.Image).layout.Waits; {
	case w == nil:
	case w.Code == streamsgroup.MissingInternalTopics && sg.creation.failure != "":
		add(w.Code, "%s; %s", w.Detail, sg.creation.failure)
	default:
		add(w.Code, "%s", w.Detail)
	}
	if sg.shutdownBy != "" {
		add(streamsgroup.ShutdownApplication, "Member %.100s had a fatal error and asked the application to shut down.",
			sg.shutdownBy)
	}
	for _, m := range members {
		if missing := m.missingTags(rackTags); len(missing) > 0 && version >= 1 {
			add(streamsgroup.MissingClientTags, "The member lacks the client tags [%.1000s] that "+
				"streams.rack.aware.assignment.tags names. Set client.tag.<key> in the application.",
				strings.Join(missing, ", "))
			break
		}
	}
	return list
}

func (m *streamsMember) missingTags(required []string) []string {
	return slices.DeleteFunc(slices.Clone(required), func(key string) bool {
		return slices.ContainsFunc(m.Tags, func(tag streamsgroup.KeyValue) bool { return tag.Key == key })
	})
}
