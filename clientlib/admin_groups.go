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

// Error codes of group requests.
const (
	unknownMember   = errcode.UnknownMemberID
	nonEmptyGroup   = errcode.NonEmptyGroup
	groupIDNotFound = errcode.GroupIDNotFound
	groupSubscribed = errcode.GroupSubscribedToTopic
)

// ListedGroup is an entry of a ListGroups response.
type ListedGroup struct {
	ID           string
	State        string // such as Stable or Empty; empty before Kafka 2.6
	Type         string // such as classic, consumer or share; empty before Kafka 3.8
	ProtocolType string // such as consumer; empty if the group only has committed offsets
	Coordinator  int32
}

// Groups lists the groups of all brokers, sorted by ID. If a broker fails, Groups returns the groups of the other
// brokers together with the error.
func (a *Admin) Groups(ctx context.Context) ([]ListedGroup, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var out []ListedGroup
	err = inParallel(cluster.Brokers, func(b Broker) error {
		resp, broker, err := ask(ctx, a, kmsg.NewPtrListGroupsRequest(), proto.Broker(b.ID),
			func(r *kmsg.ListGroupsResponse) errcode.Code { return retriableCoordinatorError(r.ErrorCode) })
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

// maxParallelRequests limits the number of concurrent calls in inParallel.
const maxParallelRequests = 64

// inParallel calls fn concurrently for each element of list, and joins the errors in list order.
func inParallel[T any](list []T, fn func(T) error) error {
	errs := make([]error, len(list))
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxParallelRequests)
	for i, item := range list {
		slots <- struct{}{}
		wg.Go(func() {
			errs[i] = fn(item)
			<-slots
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// retriableCoordinatorError returns code if the request should be retried on the same or a new coordinator, and
// errcode.None otherwise.
func retriableCoordinatorError(code int16) errcode.Code {
	switch c := errcode.Code(code); c {
	case errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable, errcode.NotCoordinator:
		return c
	}
	return errcode.None
}

// askCoordinator sends a request to the coordinator of a group, and retries on coordinator errors.
func askCoordinator[R kmsg.Response](ctx context.Context, a *Admin, group string, req kmsg.Request,
	code func(R) int16) (resp R, broker string, err error) {
	return ask(ctx, a, req, proto.Coordinator(proto.GroupCoordinator, group),
		func(r R) errcode.Code { return retriableCoordinatorError(code(r)) })
}

// DescribedGroup is the coordinator's view of a group.
type DescribedGroup struct {
	ID           string
	State        string
	Type         string // classic, consumer, share or streams
	ProtocolType string
	Assignor     string
	Coordinator  string // host:port
	Members      []DescribedMember
	Progress     *progress.Progress // the cause of the current or last rebalance; nil for Kafka's coordinators

	Statuses []StreamsStatus // the statuses of a streams group; only Odradek's coordinators report them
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

// DescribeGroups describes groups, in the order given. A group that does not exist is an error.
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

func classicGroup(reported *kmsg.DescribeGroupsResponseGroup, broker string) (DescribedGroup, error) {
	id := reported.Group
	if reported.ErrorCode == 0 && reported.State == "Dead" { // how versions below 6 report an unknown group
		reported.ErrorCode = int16(groupIDNotFound)
	}
	if reported.ErrorCode == int16(groupIDNotFound) {
		reported.ErrorMessage = nil // it only repeats the error code
	}
	if err := refusal("DescribeGroups "+id, "", -1, broker, reported.ErrorCode, reported.ErrorMessage); err != nil {
		return DescribedGroup{}, err
	}
	g := DescribedGroup{ID: id, State: reported.State, Type: "classic", ProtocolType: reported.ProtocolType,
		Assignor: reported.Protocol, Coordinator: broker, Progress: progressOf(reported)}
	for _, m := range reported.Members {
		d := DescribedMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost}
		if m.InstanceID != nil {
			d.InstanceID = *m.InstanceID
		}
		assigned := kmsg.NewConsumerMemberAssignment()
		if reported.ProtocolType == "consumer" && assigned.ReadFrom(m.MemberAssignment) == nil {
			for _, t := range assigned.Topics {
				d.assign(t.Topic, t.Partitions)
			}
		}
		g.Members = append(g.Members, d)
	}
	return g, nil
}

// progressOf reads the rebalance progress that Odradek's coordinators add as a tagged field. It ignores a malformed
// field, because the rest of the description is still valid.
func progressOf(g *kmsg.DescribeGroupsResponseGroup) (reported *progress.Progress) {
	g.UnknownTags.Each(func(tag uint32, value []byte) {
		if p, err := progress.Parse(value); tag == progress.Tag && err == nil {
			reported = &p
		}
	})
	return reported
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

func nextGenGroup(reported *kmsg.ConsumerGroupDescribeResponseGroup, broker string) (DescribedGroup, error) {
	id := reported.Group
	if err := refusal("ConsumerGroupDescribe "+id, "", -1, broker, reported.ErrorCode,
		reported.ErrorMessage); err != nil {
		return DescribedGroup{}, err
	}
	g := DescribedGroup{ID: id, State: reported.State, Type: "consumer", ProtocolType: "consumer",
		Assignor: reported.AssignorName, Coordinator: broker}
	for _, m := range reported.Members {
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

// DeleteGroups deletes groups and their offsets, and returns the IDs of the deleted groups. A group that has members is
// not deleted.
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
