package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// Split cuts a request into what each place has to answer, in the order in which the places are
// first named. ListGroups names none: every shard that the node leads is asked with the request as
// it is.
func Split(request kmsg.Request, place coordinator.Place) []coordinator.Part {
	switch q := request.(type) {
	case *kmsg.JoinGroupRequest:
		return whole(q, q.Group, place)
	case *kmsg.SyncGroupRequest:
		return whole(q, q.Group, place)
	case *kmsg.HeartbeatRequest:
		return whole(q, q.Group, place)
	case *kmsg.LeaveGroupRequest:
		return whole(q, q.Group, place)
	case *kmsg.OffsetCommitRequest:
		return whole(q, q.Group, place)
	case *kmsg.TxnOffsetCommitRequest:
		return whole(q, q.Group, place)
	case *kmsg.OffsetDeleteRequest:
		return whole(q, q.Group, place)
	case *kmsg.OffsetFetchRequest:
		if q.Version < 8 {
			return whole(q, q.Group, place)
		}
		return split(q.Groups, func(g kmsg.OffsetFetchRequestGroup) string { return g.Group }, place,
			func(some []kmsg.OffsetFetchRequestGroup) kmsg.Request {
				part := *q
				part.Groups = some
				return &part
			})
	case *kmsg.DescribeGroupsRequest:
		return split(q.Groups, func(id string) string { return id }, place, func(some []string) kmsg.Request {
			part := *q
			part.Groups = some
			return &part
		})
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return whole(q, q.Group, place)
	case *kmsg.ConsumerGroupDescribeRequest:
		return split(q.Groups, func(id string) string { return id }, place, func(some []string) kmsg.Request {
			part := *q
			part.Groups = some
			return &part
		})
	case *kmsg.DeleteGroupsRequest:
		return split(q.Groups, func(id string) string { return id }, place, func(some []string) kmsg.Request {
			part := *q
			part.Groups = some
			return &part
		})
	}
	return nil
}

func whole(request kmsg.Request, id string, place coordinator.Place) []coordinator.Part {
	return []coordinator.Part{{Partition: place(id), Request: request}}
}

func split[G any](groups []G, name func(G) string, place coordinator.Place,
	request func([]G) kmsg.Request) (parts []coordinator.Part) {
	at := map[int32]int{}
	var some [][]G
	for _, g := range groups {
		p := place(name(g))
		i, ok := at[p]
		if !ok {
			i = len(some)
			at[p] = i
			some = append(some, nil)
			parts = append(parts, coordinator.Part{Partition: p})
		}
		some[i] = append(some[i], g)
	}
	for i := range parts {
		parts[i].Request = request(some[i])
	}
	return parts
}

// Merge adds a shard's answer to those of the others.
func Merge(all, part kmsg.Response) {
	switch r := all.(type) {
	case *kmsg.OffsetFetchResponse:
		r.Groups = append(r.Groups, part.(*kmsg.OffsetFetchResponse).Groups...)
	case *kmsg.DescribeGroupsResponse:
		r.Groups = append(r.Groups, part.(*kmsg.DescribeGroupsResponse).Groups...)
	case *kmsg.ConsumerGroupDescribeResponse:
		r.Groups = append(r.Groups, part.(*kmsg.ConsumerGroupDescribeResponse).Groups...)
	case *kmsg.DeleteGroupsResponse:
		r.Groups = append(r.Groups, part.(*kmsg.DeleteGroupsResponse).Groups...)
	case *kmsg.ListGroupsResponse:
		p := part.(*kmsg.ListGroupsResponse)
		if r.ErrorCode == int16(errcode.None) {
			r.ErrorCode = p.ErrorCode
		}
		r.Groups = append(r.Groups, p.Groups...)
		if r.ErrorCode != int16(errcode.None) {
			r.Groups = nil // a list that lacks groups would look like one of all
		}
	default:
		panic("invariant: only one shard answers " + kmsg.NameForKey(all.Key()))
	}
}

// Order puts the groups of a merged answer to OffsetFetch in the order of the request, as Kafka does.
func Order(request kmsg.Request, answer kmsg.Response) {
	q, ok := request.(*kmsg.OffsetFetchRequest)
	if !ok || len(q.Groups) < 2 {
		return
	}
	at := make(map[string]int, len(q.Groups))
	for i := range q.Groups {
		at[q.Groups[i].Group] = i
	}
	slices.SortStableFunc(answer.(*kmsg.OffsetFetchResponse).Groups, func(a, b kmsg.OffsetFetchResponseGroup) int {
		return at[a.Group] - at[b.Group]
	})
}
