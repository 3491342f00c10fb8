package model

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/group/streamsgroup"
	"odradek/core/image"
)

// This file derives the tasks of a streams group from its topology, and checks their assignment (KIP-1071).

// taskLayout is what a topology needs, given the topics that exist.
type taskLayout struct {
	obstacle []streamsgroup.StatusCode // empty if tasks can be assigned
	counts   map[string]int32          // the partition counts of the internal topics; nil if there is an obstacle
	tasks    streamsgroup.Tasks
	stateful streamsgroup.Tasks
}

func partitionCount(img *image.Image, topic string) int32 {
	if t, ok := img.Topic(topic); ok {
		return int32(len(t.Partitions))
	}
	return 0
}

// layoutOf assumes that each subtopology follows those that write its input, and that each copartition group has a
// source topic.
func layoutOf(img *image.Image, t *streamsgroup.Topology) (l taskLayout) {
	counts, blocked := map[string]int32{}, map[streamsgroup.StatusCode]bool{}
	width := func(s streamsgroup.Subtopology) (n int32) {
		for _, name := range s.Sources {
			n = max(n, partitionCount(img, name))
		}
		for _, topic := range s.RepartitionSources {
			counts[topic.Name] = cmp.Or(topic.Partitions, counts[topic.Name])
			n = max(n, counts[topic.Name])
		}
		return n
	}
	for _, s := range t.Subtopologies {
		for _, sink := range s.RepartitionSinks {
			counts[sink] = cmp.Or(counts[sink], width(s))
		}
		if slices.ContainsFunc(s.Sources, func(name string) bool { return partitionCount(img, name) == 0 }) {
			return taskLayout{obstacle: []streamsgroup.StatusCode{streamsgroup.MissingSourceTopics}}
		}
	}
	for _, s := range t.Subtopologies {
		for _, group := range s.Copartitions {
			for _, i := range group.RepartitionSources {
				counts[s.RepartitionSources[i].Name] = partitionCount(img, s.Sources[group.Sources[0]])
			}
		}
		for _, topic := range s.Changelogs {
			counts[topic.Name] = width(s)
		}
		for p := range width(s) {
			if l.tasks = append(l.tasks, streamsgroup.Task{Subtopology: s.ID, Partition: p}); len(s.Changelogs) > 0 {
				l.stateful = append(l.stateful, l.tasks[len(l.tasks)-1])
			}
		}
	}
	for name, want := range counts { // any order: each can only set a flag
		if n := partitionCount(img, name); n == 0 {
			blocked[streamsgroup.MissingInternalTopics] = true
		} else if n != want {
			blocked[streamsgroup.IncorrectlyPartitionedTopics] = true
		}
	}
	for _, code := range []streamsgroup.StatusCode{streamsgroup.IncorrectlyPartitionedTopics,
		streamsgroup.MissingInternalTopics} {
		if blocked[code] {
			return taskLayout{obstacle: []streamsgroup.StatusCode{code}}
		}
	}
	l.counts = counts
	return l
}

// checkTaskTargets verifies that each task has one active owner and the configured standbys in other processes, that
// the active tasks are balanced, and that no member has exchanged one active task for another. previous holds the
// active targets before the step.
func (r *groupRequest) checkTaskTargets(a *modernGroup, l *taskLayout, standbys int,
	previous map[string]streamsgroup.Tasks) {
	processes, total, expected := map[string]bool{}, 0, len(l.tasks)
	for _, m := range a.members {
		processes[m.streams.ProcessID] = true
		total += len(m.targetTasks.Active) + len(m.targetTasks.Standby) + len(m.targetTasks.Warmup)
		extra := len(m.targetTasks.Active) - len(l.tasks)/len(a.members)
		r.c.require(extra == 0 || extra == 1, r.id, "member %s of %d has %d of %d active tasks", m.id, len(a.members),
			len(m.targetTasks.Active), len(l.tasks))
	}
	for _, t := range l.tasks {
		holders, want := map[string]bool{}, 1
		owner := firstWhere(a.members, func(m *modernMember) bool { return m.targetTasks.Active.Has(t) })
		if l.stateful.Has(t) {
			want += min(standbys, len(processes)-1)
		}
		for _, m := range a.members {
			if m == owner || m.targetTasks.Standby.Has(t) {
				holders[m.streams.ProcessID] = true
			}
			moved := owner != nil && previous[m.id].Has(t) && !previous[owner.id].Has(t)
			r.c.require(!moved || len(m.targetTasks.Active.Minus(previous[m.id])) == 0, r.id,
				"member %s has lost task %v and gained another one", m.id, t)
		}
		expected += want - 1
		r.c.require(owner != nil && len(holders) == want, r.id, "the target of epoch %d gives task %v to %d "+
			"processes, expected an active owner and %d standbys", a.epoch, t, len(holders), want-1)
	}
	r.c.require(total == expected, r.id, "the target of epoch %d has %d tasks, expected %d", a.epoch, total, expected)
}

// reconcileTasks returns the next state of a member. The member revokes tasks before it gets new ones, and gets a task
// only when no other member runs it as an active task or holds it in the same process. In Odradek, a task changes
// between active and standby without being closed. reported is nil if the heartbeat omits the tasks.
func (a *modernGroup) reconcileTasks(m *modernMember, was streamsgroup.Current, reported *streamsgroup.Assignment,
) streamsgroup.Current {
	runs := func(tasks streamsgroup.Assignment) bool {
		return !tasks.Empty() && (reported == nil || reported.Overlaps(tasks))
	}
	if was.State == streamsgroup.Stable && was.Epoch == a.targetEpoch ||
		was.State == streamsgroup.Unrevoked && runs(was.Revoking) {
		return was
	}
	has, target := was.Assigned, m.targetTasks
	lost := streamsgroup.Assignment{Active: has.Active.Minus(target.Active), Standby: has.Standby.Minus(target.All())}
	next := streamsgroup.Current{Epoch: was.Epoch, PreviousEpoch: was.Epoch, State: streamsgroup.Unrevoked}
	next.Assigned.Active = has.Active.Minus(lost.Active)
	next.Assigned.Standby = streamsgroup.Union(has.Standby.Minus(lost.Standby), lost.Active.Minus(lost.Active.Minus(
		target.Standby)))
	if runs(lost) {
		if next.Revoking = lost; was.State == streamsgroup.Unrevoked {
			next.Epoch++ // this fences commits for the tasks that the member has just released
		}
		return next
	}
	var local, running streamsgroup.Tasks
	for _, other := range a.members {
		if t := &other.tasks; other != m {
			running = streamsgroup.Union(running, t.Assigned.Active, t.Revoking.Active)
			if other.streams.ProcessID == m.streams.ProcessID {
				local = streamsgroup.Union(local, t.Assigned.All(), t.Revoking.All())
			}
		}
	}
	got := &next.Assigned
	got.Active = streamsgroup.Union(got.Active, target.Active.Minus(running).Minus(local))
	got.Standby = streamsgroup.Union(got.Standby, target.Standby.Minus(local)).Minus(got.Active)
	if next.Epoch, next.State = a.targetEpoch, streamsgroup.Stable; !target.Within(*got) {
		next.State = streamsgroup.Unreleased
	}
	if next.Epoch == was.Epoch && next.State == was.State && got.Equal(has) {
		return was
	}
	return next
}

// endpoints returns the input partitions of each member that serves interactive queries.
func (a *modernGroup) endpoints(img *image.Image, l *taskLayout) []streamsEndpoint {
	type partitions = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition
	inputs := func(tasks streamsgroup.Tasks) (list []partitions) {
		for _, s := range a.topology.Subtopologies {
			for _, topic := range s.Inputs() {
				read, _ := tasks.Split(func(t streamsgroup.Task) bool {
					return l.counts != nil && t.Subtopology == s.ID && t.Partition < partitionCount(img, topic)
				})
				for _, id := range read.IDs() {
					list = append(list, partitions{Topic: topic, Partitions: id.Partitions})
				}
			}
		}
		return list
	}
	list := []streamsEndpoint{}
	for _, m := range a.members {
		if at := m.streams.Endpoint; at != nil {
			e := streamsEndpoint{UserEndpoint: kmsg.Endpoint{Host: at.Host, Port: at.Port},
				ActivePartitions: inputs(m.tasks.Assigned.Active)}
			for _, p := range inputs(m.tasks.Assigned.Standby) {
				e.StandbyPartitions = append(e.StandbyPartitions,
					kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition(p))
			}
			list = append(list, e)
		}
	}
	return list
}

type streamsEndpoint = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint
