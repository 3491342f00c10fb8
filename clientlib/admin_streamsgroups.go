package clientlib

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/group/streamsgroup"
)

// StreamsGroupType is the Type of a streams group in ListedGroup and DescribedGroup.
const StreamsGroupType = "streams"

// StreamsStatus is a condition that a streams group reports to its members, such as a missing topic.
type StreamsStatus struct {
	Name   string // Kafka's name for the status, such as MISSING_SOURCE_TOPICS
	Detail string
}

// StreamsMember holds the additional state that a member of a streams group has, compared with a consumer. Each member
// is a stream thread.
type StreamsMember struct {
	ProcessID string // the same for all threads of a Kafka Streams instance
	Endpoint  string // host:port for interactive queries; empty if the instance has none
	// Active and Standby are the assigned tasks. They differ from the targets during a rebalance.
	Active, Standby             Tasks
	TargetActive, TargetStandby Tasks
}

// Task is the work of one subtopology on one partition.
type Task struct {
	Subtopology string
	Partition   int32
}

// String returns the name that Kafka Streams uses, such as 0_3.
func (t Task) String() string { return fmt.Sprintf("%s_%d", t.Subtopology, t.Partition) }

// Tasks is a list of tasks, sorted by subtopology and partition.
type Tasks []Task

// Names returns the names of the tasks. The result is never nil.
func (list Tasks) Names() []string {
	names := []string{}
	for _, t := range list {
		names = append(names, t.String())
	}
	return names
}

// String joins the names of the tasks with commas.
func (list Tasks) String() string { return strings.Join(list.Names(), ", ") }

func tasksOf(ids []kmsg.TaskIDs) (list Tasks) {
	for _, t := range streamsgroup.TasksOf(ids) {
		list = append(list, Task(t))
	}
	return list
}

// DescribeStreamsGroups describes streams groups in the given order. A missing group, or one of another
// type, is an error. DescribeGroups accepts groups of every type, but needs more requests.
func (a *Admin) DescribeStreamsGroups(ctx context.Context, ids ...string) ([]DescribedGroup, error) {
	return describeWith(ctx, a, ids, a.describeStreams)
}

func (a *Admin) describeStreams(ctx context.Context, ids []string, to proto.Target) (
	map[string]outcomeOf[DescribedGroup], error) {
	req := &kmsg.StreamsGroupDescribeRequest{Groups: ids}
	req.UnknownTags.Set(api.TagStreamsStatus, nil)
	resp, broker, err := askOnce[*kmsg.StreamsGroupDescribeResponse](ctx, a, req, to)
	if err != nil {
		return nil, err
	}
	out := make(map[string]outcomeOf[DescribedGroup], len(resp.Groups))
	for i := range resp.Groups {
		r := &resp.Groups[i]
		out[r.Group] = outcomeOf[DescribedGroup]{streamsGroup(r, broker),
			refusal("StreamsGroupDescribe "+r.Group, "", -1, broker, r.ErrorCode, r.ErrorMessage)}
	}
	return out, nil
}

func streamsGroup(r *kmsg.StreamsGroupDescribeResponseGroup, broker string) DescribedGroup {
	g := DescribedGroup{ID: r.Group, State: r.State, Type: StreamsGroupType, ProtocolType: StreamsGroupType,
		Coordinator: broker}
	if r.AssignorName != nil {
		g.Assignor = *r.AssignorName
	}
	r.UnknownTags.Each(func(tag uint32, value []byte) {
		var beat kmsg.StreamsGroupHeartbeatResponse
		if tag == api.TagStreamsStatus && beat.ReadFrom(value) == nil {
			for _, s := range beat.Status {
				name := streamsgroup.StatusCode(s.StatusCode).String()
				g.Statuses = append(g.Statuses, StreamsStatus{name, s.StatusDetail})
			}
		}
	})
	inputs := map[string][]string{}
	for i := 0; r.Topology != nil && i < len(r.Topology.Subtopologies); i++ {
		s := &r.Topology.Subtopologies[i]
		inputs[s.SubtopologyID] = s.SourceTopics
		for _, t := range s.RepartitionSourceTopics {
			inputs[s.SubtopologyID] = append(inputs[s.SubtopologyID], t.Topic)
		}
	}
	for i := range r.Members {
		g.Members = append(g.Members, streamsMember(&r.Members[i], inputs))
	}
	return g
}

// streamsMember converts a member's description. It sets Assignment to the input partitions of the member's active
// tasks.
func streamsMember(m *kmsg.StreamsGroupDescribeResponseGroupMember, inputs map[string][]string) DescribedMember {
	now, target := &m.Assignment, &m.TargetAssignment
	d := DescribedMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost,
		Streams: &StreamsMember{ProcessID: m.ProcessID, Active: tasksOf(now.ActiveTasks),
			Standby: tasksOf(now.StandbyTasks), TargetActive: tasksOf(target.ActiveTasks),
			TargetStandby: tasksOf(target.StandbyTasks)}}
	if m.InstanceID != nil {
		d.InstanceID = *m.InstanceID
	}
	if e := m.UserEndpoint; e != nil {
		d.Streams.Endpoint = net.JoinHostPort(e.Host, fmt.Sprint(e.Port))
	}
	for _, id := range now.ActiveTasks {
		for _, topic := range inputs[id.SubtopologyID] {
			d.assign(topic, id.Partitions)
		}
	}
	return d
}
