package group

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
)

// nextEpochAt returns the record that starts the next group epoch with the current topics and configs.
func (sg *streamsGroup) nextEpochAt(v *streamsView, settings *config.StreamsGroup) *records.StreamsGroup {
	r := sg.nextEpoch()
	r.Hash, r.ValidatedEpoch = v.hash, records.NoTopologyEpoch
	if v.layout.Ready() {
		r.ValidatedEpoch = sg.topology.Epoch
	}
	r.AssignmentConfigs = []streamsgroup.KeyValue{{Key: "num.standby.replicas",
		Value: strconv.Itoa(int(settings.Standbys))}}
	if len(settings.RackTags) > 0 {
		r.AssignmentConfigs = append(r.AssignmentConfigs,
			streamsgroup.KeyValue{Key: "rack.aware.assignment.tags", Value: strings.Join(settings.RackTags, ",")})
	}
	return r
}

// rebalanceStreams starts a new group epoch if the topics or the configs have changed, and computes the targets of the
// current epoch when they are due. If a write fails, the next heartbeat retries.
func (s *Shard) rebalanceStreams(in *coordinator.In, g *group, settings *config.StreamsGroup, out *coordinator.Out) {
	sg := g.streams
	v := sg.viewAt(in.Image)
	if r := sg.nextEpochAt(v, settings); r.Hash != sg.Hash || r.ValidatedEpoch != sg.ValidatedEpoch ||
		!slices.Equal(r.AssignmentConfigs, sg.AssignmentConfigs) {
		writeBatch(in, g.id, out, recordPair(records.TypeStreamsGroup, r, g.id))
	}
	if sg.targetEpoch >= sg.Epoch || in.Mono < sg.delayUntil {
		return
	}
	if len(sg.members) > s.config.LargeAbove && sg.assignedAt != 0 &&
		in.Mono < sg.assignedAt+int64(settings.AssignMs)*millisecond {
		return
	}
	members := make([]streamsgroup.Member, len(sg.members))
	for i, m := range sg.members {
		members[i] = streamsgroup.Member{Process: m.ProcessID, Previous: m.target, Offsets: m.offsets}
	}
	var pairs []coordinator.Pair
	for i, target := range streamsgroup.Assign(v.layout, members, int(settings.Standbys)) {
		if m := sg.members[i]; !target.Equal(m.target) {
			p := streamsTargetPair(g.id, m.id, target)
			if pairs = append(pairs, p); in.Refusal(p) != errcode.None {
				return
			}
		}
	}
	// The epoch is written last. If a failover loses some of the batches, the next coordinator computes the assignment
	// again.
	writeInParts(in, g.scope, append(pairs, streamsTargetEpochPair(g.id, sg.Epoch)), out)
	sg.assignedAt = in.Mono
}

// reconcile moves a member one step toward its target.
func (m *streamsMember) reconcile(in *coordinator.In, g *group, reported *streamsgroup.Assignment,
	out *coordinator.Out) {
	sg := g.streams
	next, changed := m.Next(&streamsgroup.Step{TargetEpoch: sg.targetEpoch, Target: m.target, Reported: reported,
		InProcess:       func(t streamsgroup.Task) bool { return sg.heldInProcess(t, m.ProcessID, m) },
		ActiveElsewhere: func(t streamsgroup.Task) bool { return sg.activeElsewhere(t, m) }})
	if changed && writeBatch(in, g.id, out, streamsAssignmentPair(g.id, m.id, next)) == nil {
		m.startRevocation(in.Mono)
	}
}

func (sg *streamsGroup) activeElsewhere(t streamsgroup.Task, m *streamsMember) bool {
	return slices.ContainsFunc(sg.holders[t], func(h *streamsMember) bool { return h != m && h.RunsActive(t) })
}

func (sg *streamsGroup) heldInProcess(t streamsgroup.Task, process string, except *streamsMember) bool {
	return slices.ContainsFunc(sg.holders[t], func(h *streamsMember) bool {
		return h != except && h.ProcessID == process
	})
}

// heartbeatInterval returns the time until a member's next heartbeat. The interval is shorter while the member is
// waiting for internal topics or for tasks, but a large group sends at most two such heartbeats per millisecond in
// total.
func (sg *streamsGroup) heartbeatInterval(in *coordinator.In, m *streamsMember, usual int32) int32 {
	short := min(usual, max(shortHeartbeatMs, int32(len(sg.members)/2)))
	l := sg.viewAt(in.Image).layout
	switch {
	case len(l.Missing) > 0 && sg.creation.failure == "":
		return short
	case !l.Ready(): // Kafka Streams fails if source topics are missing for two intervals
		return usual
	case in.Mono < sg.delayUntil:
		return int32(min(int64(usual), (sg.delayUntil-in.Mono)/millisecond+1))
	case m.State == streamsgroup.Unreleased || sg.Epoch > sg.targetEpoch:
		return short
	}
	return usual
}
