package group

import (
	"cmp"
	"slices"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
)

const missedTaskRevoke = "the member did not revoke its tasks within max.poll.interval.ms"

// leave removes the member that sent the heartbeat. A static member that leaves temporarily stays in the group and
// keeps its assigned tasks until its session expires.
func (b *streamsHeartbeatContext) leave(in *coordinator.In, out *coordinator.Out) (why *rejection) {
	sg, m := b.group, b.sender
	if b.MemberEpoch == epochStaticLeave {
		// The assignment epochs become 0, because the member rejoins with epoch 0.
		departed := streamsgroup.Current{Epoch: epochStaticLeave, PreviousEpoch: m.Epoch, State: streamsgroup.Stable,
			Assigned: m.Assigned}
		why = writeBatch(in, b.Group, out, streamsAssignmentPair(b.Group, m.id, departed))
	} else {
		why = sg.remove(in, b.Group, m, out)
	}
	if why != nil {
		return why
	}
	if m.revokeDeadline = 0; b.ShutdownApplication {
		sg.shutdownBy = cmp.Or(sg.shutdownBy, m.id)
	}
	return nil
}

func (sg *streamsGroup) remove(in *coordinator.In, id string, m *streamsMember, out *coordinator.Out) *rejection {
	r := sg.nextEpoch()
	pairs := append(streamsMemberTombstones(id, m.id), recordPair(records.TypeStreamsGroup, r, id))
	if len(sg.members) == 1 {
		pairs, sg.assignedAt = append(pairs, streamsTargetEpochPair(id, r.Epoch)), 0
	}
	return writeBatch(in, id, out, pairs...)
}

// startRevocation sets the time by which the member must have released its revoked tasks, if it has any.
func (m *streamsMember) startRevocation(now int64) {
	if m.revokeDeadline = 0; m.State == streamsgroup.Unrevoked {
		m.revokeDeadline = now + int64(max(m.RebalanceTimeoutMs, 1))*millisecond
	}
}

func (m *streamsMember) nextDeadline() int64 {
	return min(m.deadline, cmp.Or(m.revokeDeadline, m.deadline))
}

// streamsDue removes the members that have missed a deadline. It restarts the deadlines of members that were just
// loaded, and of all members if the timer is so late that the node must have been paused.
func (s *Shard) streamsDue(in *coordinator.In, g *group, late int64, out *coordinator.Out) {
	sg := g.streams
	if sg.empty() {
		return
	}
	sessionMs := config.StreamsGroupOf(in.Config, in.Image, g.id).SessionMs
	session := int64(sessionMs) * millisecond
	for _, m := range slices.Clone(sg.members) {
		if m.deadline == 0 || late > session/2 {
			m.deadline = in.Mono + session
			m.startRevocation(in.Mono)
		}
		switch {
		case m.nextDeadline() > in.Mono:
			s.scheduleTimer(g, m.nextDeadline(), out)
		case sg.remove(in, g.id, m, out) != nil:
			s.scheduleTimer(g, in.Mono+retryMs*millisecond, out)
		case m.deadline <= in.Mono:
			g.explainRemoval(in, m.id, missedSession, sessionMs)
		default:
			g.explainRemoval(in, m.id, missedTaskRevoke, m.RebalanceTimeoutMs)
		}
	}
}
