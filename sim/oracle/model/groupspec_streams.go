package model

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
)

// streamsHeartbeat models the membership of a streams group (KIP-1071). It assumes a valid topology and valid tasks.
func (r *groupRequest) streamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) {
	c, g, a, joins := r.c, r.g, r.g.as(streamsType), q.MemberEpoch == 0
	differs := a != nil && joins && !a.topology.Equal(streamsgroup.TopologyOf(q.Topology))
	if r.rejectIf(a == nil && (!joins || len(g.modern) > 0 || !g.empty()), errcode.GroupIDNotFound) ||
		r.rejectIf(differs && q.Topology.Epoch == a.topology.Epoch, errcode.StreamsInvalidTopologyEpoch) ||
		r.rejectIf(differs && q.Topology.Epoch > a.topology.Epoch, errcode.InvalidRequest) {
		return
	}
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	if resp.MemberID, resp.MemberEpoch = q.MemberID, q.MemberEpoch; q.MemberEpoch < 0 {
		resp.Status = []streamsStatus{}
		r.leave(q.MemberID, q.InstanceID, q.MemberEpoch, resp)
		a.shutdown = a.shutdown || q.ShutdownApplication && r.code == errcode.None
		return
	}
	reported := streamsgroup.Assignment{Active: streamsgroup.TasksOf(q.ActiveTasks),
		Standby: streamsgroup.TasksOf(q.StandbyTasks),
		Warmup:  streamsgroup.TasksOf(q.WarmupTasks)}
	m, code := g.sender(q.MemberID, q.InstanceID, joins)
	succeeds := joins && g.static(q.InstanceID) != nil && m.id != q.MemberID
	if r.reject(code) ||
		r.rejectIf(succeeds && (m.epoch != -2 || g.member(q.MemberID) != nil), errcode.UnreleasedInstanceID) ||
		r.rejectIf(m == nil && len(g.members()) >= c.Config.Streams.MaxSize, errcode.GroupMaxSizeReached) ||
		r.rejectIf(!joins && m.fenced(q.MemberEpoch, q.ActiveTasks != nil && reported.Within(m.tasks.Assigned)),
			errcode.FencedMemberEpoch) {
		return
	}
	old := cmp.Or(m, &modernMember{}).streams
	next := streamsMetadata(old, q)
	next.ClientID, next.ClientHost = r.from.ClientID, r.from.ClientHost()
	if c.Refuses && (succeeds || !bytes.Equal(records.Encode(&next), records.Encode(&old))) && r.cannotWrite() {
		return
	}
	before, targets := *cmp.Or(a, &modernGroup{epoch: 1}), map[string]streamsgroup.Tasks{}
	for _, other := range before.members {
		targets[other.id] = other.targetTasks.Active
	}
	// A static member restarts without a rebalance, unless a field that affects the assignment has changed.
	cause := m == nil || next.ProcessID != old.ProcessID || next.TopologyEpoch != old.TopologyEpoch ||
		orBlank(next.RackID) != orBlank(old.RackID) || !slices.Equal(next.Tags, old.Tags) ||
		next.InstanceID == nil && !bytes.Equal(records.Encode(&next), records.Encode(&old))
	was := r.admit(q.MemberID, m, succeeds)
	if m = r.stored(was.id, &next, func(m *modernMember) records.Value { return &m.streams }); m == nil {
		return
	}
	a = g.as(streamsType)
	settings, layout := config.StreamsGroupOf(c.Config, r.image, r.id), layoutOf(r.image, &a.topology)
	if len(before.members) == 0 {
		a.delayedUntil, a.shutdown = c.step.Now+int64(settings.InitialDelayMs), false
	}
	if !c.Refuses {
		cause = cause || a.validatedEpoch != before.validatedEpoch ||
			!slices.Equal(a.assignmentConfigs, before.assignmentConfigs)
		r.checkEpoch(a, &before, cause)
		r.checkTasks(a, &before, &layout, &settings, targets)
		r.checkReconciliation(a, m, &was, q, reported)
	}
	r.acceptStreamsHeartbeat(q, &was, m, &layout, &settings, reported)
}

// checkTasks checks when a heartbeat validates the topology and computes the target assignment.
func (r *groupRequest) checkTasks(a, before *modernGroup, l *taskLayout, settings *config.StreamsGroup,
	targets map[string]streamsgroup.Tasks) {
	c := r.c
	c.require((a.validatedEpoch == a.topology.Epoch) == (l.obstacle == nil), r.id,
		"the validated topology epoch is %d, and the topics have the status %v", a.validatedEpoch, l.obstacle)
	configs := []streamsgroup.KeyValue{{Key: "num.standby.replicas", Value: strconv.Itoa(int(settings.Standbys))}}
	if tags := strings.Join(settings.RackTags, ","); tags != "" {
		configs = append(configs, streamsgroup.KeyValue{Key: "rack.aware.assignment.tags", Value: tags})
	}
	c.require(slices.Equal(a.assignmentConfigs, configs), r.id, "epoch %d has the assignment configs %v, expected %v",
		a.epoch, a.assignmentConfigs, configs)
	if a.epoch > a.targetEpoch {
		c.require(c.step.Now <= a.delayedUntil || len(a.members) > c.Config.Groups.LargeAbove, r.id,
			"epoch %d has no target assignment", a.epoch)
		return
	}
	c.require(a.targetEpoch == before.targetEpoch || c.step.Now >= a.delayedUntil, r.id,
		"epoch %d got its target during the initial rebalance delay", a.epoch)
	r.checkTaskTargets(a, l, int(settings.Standbys), targets)
}

// checkReconciliation checks the step of a member toward its target. A member that joins keeps its tasks, except those
// that another member of its process holds.
func (r *groupRequest) checkReconciliation(a *modernGroup, m, was *modernMember, q *kmsg.StreamsGroupHeartbeatRequest,
	reported streamsgroup.Assignment) {
	from, running := was.tasks, &reported
	if from.State == 0 {
		from.State, from.PreviousEpoch = streamsgroup.Stable, -1
	} else if from.Epoch != was.epoch { // it succeeds a static member
		from.Epoch, from.PreviousEpoch = 0, 0
	}
	for _, other := range a.members {
		if t := &from.Assigned; q.MemberEpoch == 0 && other != m && other.streams.ProcessID == m.streams.ProcessID {
			t.Active, t.Standby = t.Active.Minus(other.tasks.Held()), t.Standby.Minus(other.tasks.Held())
		}
	}
	if q.ActiveTasks == nil {
		running = nil
	}
	want, got := a.reconcileTasks(m, from, running), &m.tasks
	if want.Epoch != got.Epoch || want.PreviousEpoch != got.PreviousEpoch || want.State != got.State ||
		!want.Assigned.Equal(got.Assigned) || !want.Revoking.Equal(got.Revoking) {
		r.c.require(false, r.id, "member %s with the target %v went from %+v to %+v, expected %+v", m.id,
			m.targetTasks, from, *got, want)
	}
}

// acceptStreamsHeartbeat requires the response to a heartbeat that has changed a member from was to m.
func (r *groupRequest) acceptStreamsHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest, was, m *modernMember,
	l *taskLayout, settings *config.StreamsGroup, reported streamsgroup.Assignment) {
	a, tasks, now := r.g.as(streamsType), m.tasks.Assigned, r.c.step.Now
	if a.shutdown = a.shutdown || q.ShutdownApplication; q.TaskOffsets != nil {
		m.taskOffsets = q.TaskOffsets
	}
	if q.TaskEndOffsets != nil {
		m.taskEndOffsets = q.TaskEndOffsets
	}
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.MemberID, resp.MemberEpoch = m.id, m.epoch
	resp.TaskOffsetIntervalMillis, resp.AcceptableRecoveryLag = settings.TaskOffsetMs, settings.RecoveryLag
	untagged := slices.ContainsFunc(settings.RackTags, func(key string) bool {
		return !slices.ContainsFunc(m.streams.Tags, func(tag streamsgroup.KeyValue) bool { return tag.Key == key })
	})
	delayed := now < a.delayedUntil || a.epoch > a.targetEpoch
	applies := [...]bool{streamsgroup.StaleTopology: m.streams.TopologyEpoch < a.topology.Epoch,
		streamsgroup.ShutdownApplication: a.shutdown, streamsgroup.AssignmentDelayed: delayed,
		streamsgroup.MissingClientTags: untagged && q.Version >= 1}
	for _, code := range l.obstacle {
		applies[code] = true
	}
	imminent := delayed || now == a.delayedUntil || m.state == memberUnreleased ||
		applies[streamsgroup.MissingInternalTopics]
	endpoints, delayEnds := a.endpoints(r.image, l), now == a.delayedUntil
	r.choose = func(actual kmsg.Response) {
		got := actual.(*kmsg.StreamsGroupHeartbeatResponse)
		resp.HeartbeatIntervalMillis = chosenInterval(got.HeartbeatIntervalMillis, settings.HeartbeatMs, imminent)
		resp.Status = []streamsStatus{}
		for code, holds := range applies {
			status := reportedStatus(got.Status, code)
			if holds || delayEnds && code == int(streamsgroup.AssignmentDelayed) && status != "" {
				resp.Status = append(resp.Status,
					streamsStatus{StatusCode: int8(code), StatusDetail: cmp.Or(status, "any explanation")})
			}
		}
		// Odradek repeats an assignment until the member reports it.
		repeats := q.ActiveTasks == nil && got.ActiveTasks != nil || q.ActiveTasks != nil && !reported.Equal(tasks)
		if q.MemberEpoch == 0 || repeats || !tasks.Equal(was.tasks.Assigned) {
			resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = tasks.Active.IDs(), tasks.Standby.IDs(),
				tasks.Warmup.IDs()
		}
		if resp.EndpointInformationEpoch = got.EndpointInformationEpoch; len(endpoints) == 0 {
			resp.EndpointInformationEpoch = 0
		} else {
			r.checkEndpointEpoch(a, got.EndpointInformationEpoch, endpoints)
		}
		if resp.EndpointInformationEpoch != q.EndpointInformationEpoch {
			resp.PartitionsByUserEndpoint = endpoints
		}
	}
	r.accept(resp)
}

type streamsStatus = kmsg.StreamsGroupHeartbeatResponseStatus

// reportedStatus returns the explanation of a status, whose wording is free, or "".
func reportedStatus(list []streamsStatus, code int) string {
	return firstWhere(list, func(s streamsStatus) bool { return int(s.StatusCode) == code }).StatusDetail
}

// checkEndpointEpoch verifies that an epoch always stands for the same endpoints. The epoch 0 stands for none.
func (r *groupRequest) checkEndpointEpoch(a *modernGroup, epoch int32, endpoints []streamsEndpoint) {
	if a.endpointEpochs == nil {
		a.endpointEpochs = map[int32]string{0: "none"}
	}
	var texts []string
	for _, e := range endpoints {
		texts = append(texts, format(e))
	}
	slices.Sort(texts)
	text := format(texts)
	a.endpointEpochs[epoch] = cmp.Or(a.endpointEpochs[epoch], text)
	r.c.require(a.endpointEpochs[epoch] == text, r.id, "the endpoint epoch %d stands for both %s and %s", epoch,
		a.endpointEpochs[epoch], text)
}

// streamsMetadata applies the fields of a heartbeat to a member. A null field is unchanged.
func streamsMetadata(m records.StreamsMember, q *kmsg.StreamsGroupHeartbeatRequest) records.StreamsMember {
	m.InstanceID, m.RackID = cmp.Or(q.InstanceID, m.InstanceID), cmp.Or(q.RackID, m.RackID)
	if m.ProcessID = *cmp.Or(q.ProcessID, &m.ProcessID); q.RebalanceTimeoutMillis != -1 {
		m.RebalanceTimeoutMs = q.RebalanceTimeoutMillis
	}
	if q.Topology != nil {
		m.TopologyEpoch, m.Endpoint, m.RackID = q.Topology.Epoch, nil, q.RackID
	}
	if e := q.UserEndpoint; e != nil {
		m.Endpoint = &records.Endpoint{Host: e.Host, Port: e.Port}
	}
	if q.ClientTags != nil {
		m.Tags = nil
		for _, tag := range q.ClientTags {
			m.Tags = append(m.Tags, streamsgroup.KeyValue{Key: tag.Key, Value: tag.Value})
		}
		slices.SortFunc(m.Tags, func(a, b streamsgroup.KeyValue) int { return cmp.Compare(a.Key, b.Key) })
	}
	return m
}
