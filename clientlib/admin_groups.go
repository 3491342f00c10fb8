package clientlib

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

// Codes of what is refused about groups.
const (
	unknownMember   = errcode.UnknownMemberID
	nonEmptyGroup   = errcode.NonEmptyGroup
	groupIDNotFound = errcode.GroupIDNotFound
	groupSubscribed = errcode.GroupSubscribedToTopic
)

// ListedGroup is a group as its coordinator lists it.
type ListedGroup struct {
	ID           string
	State        string // such as Stable or Empty; nothing before Kafka 2.6
	Type         string // such as classic, consumer or share; nothing before Kafka 3.8
	ProtocolType string // consumer; nothing where offsets are committed and nobody has joined
	Coordinator  int32
}

// Groups lists the groups of all brokers by id. Where a broker does not answer, what the others
// said is returned with the error.
func (a *Admin) Groups(ctx context.Context) ([]ListedGroup, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var out []ListedGroup
	err = inParallel(cluster.Brokers, func(b Broker) error {
		resp, broker, err := ask(ctx, a, kmsg.NewPtrListGroupsRequest(), proto.Broker(b.ID),
			func(r *kmsg.ListGroupsResponse) errcode.Code { return passingForGroups(r.ErrorCode) })
		if err == nil {
			err = refusal("ListGroups", "", -1, broker, resp.ErrorCode, nil)
		}
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		for _, g := range resp.Groups {
			out = append(out, ListedGroup{g.Group, g.GroupState, strings.ToLower(g.GroupType), g.ProtocolType, b.ID})
		}
		return nil
	})
	slices.SortFunc(out, func(a, b ListedGroup) int { return cmp.Compare(a.ID, b.ID) })
	return out, err
}

// askedAtOnce bounds the requests of inParallel that are under way.
const askedAtOnce = 64

// inParallel asks about many things at the same time, and joins the errors in the order of the list.
func inParallel[T any](list []T, askAbout func(T) error) error {
	errs := make([]error, len(list))
	var asking sync.WaitGroup
	free := make(chan struct{}, askedAtOnce)
	for i, one := range list {
		free <- struct{}{}
		asking.Go(func() {
			errs[i] = askAbout(one)
			<-free
		})
	}
	asking.Wait()
	return errors.Join(errs...)
}

// passingForGroups is what a coordinator is asked again for, or another one.
func passingForGroups(code int16) errcode.Code {
	switch c := errcode.Code(code); c {
	case errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable, errcode.NotCoordinator:
		return c
	}
	return errcode.None
}

// askCoordinator asks the coordinator of a group.
func askCoordinator[R kmsg.Response](ctx context.Context, a *Admin, group string, req kmsg.Request,
	code func(R) int16) (resp R, broker string, err error) {
	return ask(ctx, a, req, proto.Coordinator(proto.GroupCoordinator, group),
		func(r R) errcode.Code { return passingForGroups(code(r)) })
}

// DescribedGroup is a group as its coordinator knows it.
type DescribedGroup struct {
	ID           string
	State        string
	Type         string // classic, consumer, share or streams
	ProtocolType string
	Assignor     string
	Coordinator  string // host:port
	Members      []DescribedMember
	Progress     *progress.Progress // why it is or was in a rebalance; nil: the coordinator does not tell, as Kafka's

	Statuses []StreamsStatus // of a streams group; only Odradek's coordinators report them
}

// DescribedMember is a member of a group.
type DescribedMember struct {
	ID         string
	InstanceID string // empty: a dynamic member
	ClientID   string
	Host       string
	Assignment []TopicPartition

	Streams *StreamsMember // nil unless the group is a streams group
}

// DescribeGroups describes groups, in the order given. One that does not exist is an error.
func (a *Admin) DescribeGroups(ctx context.Context, ids ...string) ([]DescribedGroup, error) {
	described := perCoordinator(ctx, a, proto.GroupCoordinator, ids,
		func(ids []string, to proto.Target) (map[string]outcomeOf[DescribedGroup], error) {
			req := kmsg.NewPtrDescribeGroupsRequest()
			req.Groups = ids
			req.UnknownTags.Set(progress.Tag, nil)
			resp, broker, err := askOnce[*kmsg.DescribeGroupsResponse](ctx, a, req, to)
			if err != nil {
				return nil, err
			}
			out := map[string]outcomeOf[DescribedGroup]{}
			var others []string
			for i := range resp.Groups {
				id := resp.Groups[i].Group
				g, err := classicGroup(&resp.Groups[i], broker)
				if out[id] = (outcomeOf[DescribedGroup]{g, err}); Code(err) == groupIDNotFound {
					others = append(others, id)
				}
			}
			if err := a.describeNextGen(ctx, others, to, out); err != nil {
				return nil, err
			}
			if err := describeMissing(ctx, others, to, out, a.describeShare); err != nil {
				return nil, err
			}
			return out, describeMissing(ctx, others, to, out, a.describeStreams)
		})
	return inOrder(ids, described)
}

func classicGroup(told *kmsg.DescribeGroupsResponseGroup, broker string) (DescribedGroup, error) {
	id := told.Group
	if told.ErrorCode == 0 && told.State == "Dead" { // so do versions below 6 say that there is none
		told.ErrorCode = int16(groupIDNotFound)
	}
	if told.ErrorCode == int16(groupIDNotFound) {
		told.ErrorMessage = nil // it says no more than the code
	}
	if err := refusal("DescribeGroups "+id, "", -1, broker, told.ErrorCode, told.ErrorMessage); err != nil {
		return DescribedGroup{}, err
	}
	g := DescribedGroup{ID: id, State: told.State, Type: "classic", ProtocolType: told.ProtocolType,
		Assignor: told.Protocol, Coordinator: broker, Progress: progressOf(told)}
	for _, m := range told.Members {
		d := DescribedMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
		if m.InstanceID != nil {
			d.InstanceID = *m.InstanceID
		}
		assigned := kmsg.NewConsumerMemberAssignment()
		if told.ProtocolType == "consumer" && assigned.ReadFrom(m.MemberAssignment) == nil {
			for _, t := range assigned.Topics {
				d.assign(t.Topic, t.Partitions)
			}
		}
		g.Members = append(g.Members, d)
	}
	return g, nil
}

// progressOf reads what coordinators of Odradek tell beside Kafka's answer. What cannot be read is
// left out: the description is good without it.
func progressOf(g *kmsg.DescribeGroupsResponseGroup) (told *progress.Progress) {
	g.UnknownTags.Each(func(tag uint32, value []byte) {
		if p, err := progress.Parse(value); tag == progress.Tag && err == nil {
			told = &p
		}
	})
	return told
}

func (m *DescribedMember) assign(topic string, partitions []int32) {
	for _, p := range partitions {
		m.Assignment = append(m.Assignment, TopicPartition{topic, p})
	}
	slices.SortFunc(m.Assignment, TopicPartition.compare)
}

// describeNextGen replaces the outcomes of those groups that use the protocol of KIP-848.
func (a *Admin) describeNextGen(ctx context.Context, ids []string, to proto.Target,
	out map[string]outcomeOf[DescribedGroup]) error {
	if len(ids) == 0 {
		return nil
	}
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = ids
	resp, broker, err := askOnce[*kmsg.ConsumerGroupDescribeResponse](ctx, a, req, to)
	if errors.Is(err, proto.ErrUnsupported) {
		return nil
	} else if err != nil {
		return err
	}
	for i := range resp.Groups {
		g, err := nextGenGroup(&resp.Groups[i], broker)
		if code := Code(err); code != groupIDNotFound && code != errcode.UnsupportedVersion {
			out[resp.Groups[i].Group] = outcomeOf[DescribedGroup]{g, err}
		}
	}
	return nil
}

func nextGenGroup(told *kmsg.ConsumerGroupDescribeResponseGroup, broker string) (DescribedGroup, error) {
	id := told.Group
	if err := refusal("ConsumerGroupDescribe "+id, "", -1, broker, told.ErrorCode, told.ErrorMessage); err != nil {
		return DescribedGroup{}, err
	}
	g := DescribedGroup{ID: id, State: told.State, Type: "consumer", ProtocolType: "consumer",
		Assignor: told.AssignorName, Coordinator: broker}
	for _, m := range told.Members {
		d := DescribedMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
		if m.InstanceID != nil {
			d.InstanceID = *m.InstanceID
		}
		for _, t := range m.Assignment.TopicPartitions {
			d.assign(t.Topic, t.Partitions)
		}
		g.Members = append(g.Members, d)
	}
	return g, nil
}

// DeleteGroups deletes groups with their offsets, and returns which. A group with members stays.
func (a *Admin) DeleteGroups(ctx context.Context, ids ...string) ([]string, error) {
	deleted := perCoordinator(ctx, a, proto.GroupCoordinator, ids,
		func(ids []string, to proto.Target) (map[string]outcomeOf[string], error) {
			req := kmsg.NewPtrDeleteGroupsRequest()
			req.Groups = ids
			resp, broker, err := askOnce[*kmsg.DeleteGroupsResponse](ctx, a, req, to)
			if err != nil {
				return nil, err
			}
			out := map[string]outcomeOf[string]{}
			for _, g := range resp.Groups {
				out[g.Group] = outcomeOf[string]{g.Group,
					refusal("DeleteGroups "+g.Group, "", -1, broker, g.ErrorCode, g.ErrorMessage)}
			}
			return out, nil
		})
	return inOrder(ids, deleted)
}
