package request

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// offsetSpecs are the requests for committed offsets.
var offsetSpecs = []*Spec{
	&offsetCommitSpec, &txnOffsetCommitSpec, &offsetFetchSpec, &offsetDeleteSpec,
}

var offsetCommitSpec = Spec{
	Key: api.OffsetCommit,
	Shape: Shape{Text(), Fixed(4), Text(), Text().Since(7).OrNull(7), Fixed(8).Until(4),
		Array(Text().Until(9), Fixed(16).Since(10), Array(Fixed(4), Fixed(8), Fixed(4).Since(6), Text().OrNull(0)))},
	Needs: []Need{
		{Always, []Right{{read, group}}, Whole, groupDenied},
		{Always, []Right{{read, topic}}, Each, topicDenied},
	},
	Authorize:  authorizeOffsetCommit,
	LightBytes: memberLightBytes,
	Errors:     errorPerItem(addCommitEntries, visitCommitErrors, nil),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.OffsetCommitRequest) string { return q.Group }),
		Oversized: predicate(func(q *kmsg.OffsetCommitRequest) bool {
			return tooLong(q.Group)
		}),
	},
}

func authorizeOffsetCommit(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetCommitRequest)
	if n := s.need(Always, group); !j.permits(n, req.Group) {
		return s.reject(req, n.Code), nil
	}
	n := s.need(Always, topic)
	kept, denied := splitAllowed(req.Topics, func(t *kmsg.OffsetCommitRequestTopic) bool {
		return j.permitsTopic(n, t.Topic, t.TopicID)
	})
	rest := *req
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetCommitResponse)
		for i := range denied {
			rest.Topics = denied[i : i+1]
			rejected := s.reject(&rest, j.topicError(n, denied[i].TopicID)).(*kmsg.OffsetCommitResponse)
			resp.Topics = append(resp.Topics, rejected.Topics...)
		}
	}
}

func addCommitEntries(q *kmsg.OffsetCommitRequest, r *kmsg.OffsetCommitResponse) {
	for _, t := range q.Topics {
		out := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for i := range t.Partitions {
			p := kmsg.OffsetCommitResponseTopicPartition{Partition: t.Partitions[i].Partition}
			out.Partitions = append(out.Partitions, p)
		}
		r.Topics = append(r.Topics, out)
	}
}

func visitCommitErrors(r *kmsg.OffsetCommitResponse, visit Visit) {
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
}

var txnOffsetCommitSpec = Spec{
	Key: api.TxnOffsetCommit,
	Shape: Shape{Text(), Text(), Fixed(8), Fixed(2), Fixed(4).Since(3), Text().Since(3), Text().Since(3).OrNull(3),
		Array(Text().Until(5), Fixed(16).Since(6), Array(Fixed(4), Fixed(8), Fixed(4).Since(2), Text().OrNull(0)))},
	Needs: []Need{
		{Always, []Right{{write, txn}}, Whole, txnDenied},
		{Always, []Right{{read, group}}, Whole, groupDenied},
		{Always, []Right{{read, topic}}, Each, topicDenied},
	},
	Authorize: authorizeTxnOffsetCommit,
	Errors:    errorPerItem(addTxnCommitEntries, visitTxnCommitErrors, nil),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.TxnOffsetCommitRequest) string { return q.Group }),
		Oversized: predicate(func(q *kmsg.TxnOffsetCommitRequest) bool {
			return tooLong(q.Group)
		}),
		AdjustError: func(q kmsg.Request, r kmsg.Response) {
			// Clients that send version 0 or 1 treat COORDINATOR_LOAD_IN_PROGRESS as fatal (KAFKA-7296).
			visitTxnCommitErrors(r.(*kmsg.TxnOffsetCommitResponse), func(code *int16, _ **string) {
				if q.GetVersion() < 2 && *code == int16(errcode.CoordinatorLoadInProgress) {
					*code = int16(errcode.CoordinatorNotAvailable)
				}
			})
		},
	},
}

func authorizeTxnOffsetCommit(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.TxnOffsetCommitRequest)
	if denied := j.requireTxnAndGroup(s, req, req.TransactionalID, req.Group); denied != nil {
		return denied, nil
	}
	n := s.need(Always, topic)
	kept, denied := splitAllowed(req.Topics, func(t *kmsg.TxnOffsetCommitRequestTopic) bool {
		return j.permitsTopic(n, t.Topic, t.TopicID)
	})
	rest := *req
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.TxnOffsetCommitResponse)
		for i := range denied {
			rest.Topics = denied[i : i+1]
			rejected := s.reject(&rest, j.topicError(n, denied[i].TopicID)).(*kmsg.TxnOffsetCommitResponse)
			resp.Topics = append(resp.Topics, rejected.Topics...)
		}
	}
}

func addTxnCommitEntries(q *kmsg.TxnOffsetCommitRequest, r *kmsg.TxnOffsetCommitResponse) {
	for _, t := range q.Topics {
		out := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for i := range t.Partitions {
			p := kmsg.TxnOffsetCommitResponseTopicPartition{Partition: t.Partitions[i].Partition}
			out.Partitions = append(out.Partitions, p)
		}
		r.Topics = append(r.Topics, out)
	}
}

func visitTxnCommitErrors(r *kmsg.TxnOffsetCommitResponse, visit Visit) {
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
}

var offsetFetchSpec = Spec{
	Key: api.OffsetFetch,
	Shape: Shape{Text().Until(7), Array(Text(), List(Fixed(4))).Until(7).OrNull(2),
		Array(Text(), Text().Since(9).OrNull(9), Fixed(4).Since(9),
			Array(Text().Until(9), Fixed(16).Since(10), List(Fixed(4))).OrNull(8)).Since(8), Fixed(1).Since(7)},
	Needs: []Need{
		{Always, []Right{{describe, group}}, Each, groupDenied},
		{Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
	},
	Authorize: authorizeOffsetFetch,
	Errors:    errorPerItem(addOffsetFetchEntries, visitOffsetFetchErrors, clearOffsets),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: splitOffsetFetch,
		Merge: merger(func(all, part *kmsg.OffsetFetchResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
		Order:    orderOffsetFetch,
		ReadOnly: true,
	},
}

func authorizeOffsetFetch(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetFetchRequest)
	ofGroup, named, unnamed := s.need(Always, group), s.need(Always, topic), s.need(Unnamed, topic)
	if req.Version < 8 {
		return authorizeSingleOffsetFetch(j, s, ofGroup, named, unnamed, req)
	}
	groups, deniedGroups := splitAllowed(req.Groups, func(g *kmsg.OffsetFetchRequestGroup) bool {
		return j.permits(ofGroup, g.Group)
	})
	type hidden struct {
		all    bool
		topics []kmsg.OffsetFetchRequestGroupTopic
	}
	of := map[string]hidden{}
	for i := range groups {
		g := &groups[i]
		h := hidden{all: g.Topics == nil || of[g.Group].all} // a request may repeat a group
		g.Topics, h.topics = splitAllowed(g.Topics, func(t *kmsg.OffsetFetchRequestGroupTopic) bool {
			return j.permitsTopic(named, t.Topic, t.TopicID)
		})
		of[g.Group] = h
	}
	rest := *req
	req.Groups, rest.Groups = groups, deniedGroups
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetFetchResponse)
		for i := range resp.Groups {
			g := &resp.Groups[i]
			if g.ErrorCode != 0 { // an error of the group has no topics
				continue
			}
			h := of[g.Group]
			if h.all {
				g.Topics, _ = splitAllowed(g.Topics, func(t *kmsg.OffsetFetchResponseGroupTopic) bool {
					return j.permitsTopic(unnamed, t.Topic, t.TopicID)
				})
			}
			for _, t := range h.topics {
				out := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic, TopicID: t.TopicID}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions,
						kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p, Offset: -1, LeaderEpoch: -1,
							Metadata: new(string), ErrorCode: int16(j.topicError(named, t.TopicID))})
				}
				g.Topics = append(g.Topics, out)
			}
		}
		resp.Groups = append(resp.Groups, s.reject(&rest, ofGroup.Code).(*kmsg.OffsetFetchResponse).Groups...)
	}
}

// authorizeSingleOffsetFetch handles the versions that name one group.
func authorizeSingleOffsetFetch(j *Judge, s *Spec, ofGroup, named, unnamed *Need,
	req *kmsg.OffsetFetchRequest) (kmsg.Response, After) {
	if !j.permits(ofGroup, req.Group) {
		return s.reject(req, ofGroup.Code), nil
	}
	all := req.Topics == nil
	kept, denied := splitAllowed(req.Topics,
		func(t *kmsg.OffsetFetchRequestTopic) bool { return j.permits(named, t.Topic) })
	rest := *req
	req.Topics, rest.Topics = kept, denied
	rest.Version = 1 // this version has an error code for each partition
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetFetchResponse)
		if all {
			resp.Topics, _ = splitAllowed(resp.Topics, func(t *kmsg.OffsetFetchResponseTopic) bool {
				return j.permits(unnamed, t.Topic)
			})
		}
		// An error of the group has no topics. Version 1 reports it for each partition instead.
		if code := cmp.Or(errcode.Code(resp.ErrorCode), named.Code); resp.ErrorCode == 0 || req.Version < 2 {
			resp.Topics = append(resp.Topics, s.reject(&rest, code).(*kmsg.OffsetFetchResponse).Topics...)
		}
	}
}

// addOffsetFetchEntries adds an entry for each requested group to an error response. Before version 2, which introduced
// the top-level error code, it adds an entry for each requested partition.
func addOffsetFetchEntries(q *kmsg.OffsetFetchRequest, r *kmsg.OffsetFetchResponse) {
	for i := range q.Groups {
		r.Groups = append(r.Groups, kmsg.OffsetFetchResponseGroup{Group: q.Groups[i].Group})
	}
	if q.Version > 1 {
		return
	}
	for _, t := range q.Topics {
		out := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out.Partitions = append(out.Partitions, noOffset(p))
		}
		r.Topics = append(r.Topics, out)
	}
}

func noOffset(partition int32) kmsg.OffsetFetchResponseTopicPartition {
	return kmsg.OffsetFetchResponseTopicPartition{
		Partition: partition, Offset: -1, LeaderEpoch: -1, Metadata: new(string),
	}
}

func visitOffsetFetchErrors(r *kmsg.OffsetFetchResponse, visit Visit) {
	visit(&r.ErrorCode, nil)
	for i := range r.Groups {
		visit(&r.Groups[i].ErrorCode, nil)
	}
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
}

func clearOffsets(r *kmsg.OffsetFetchResponse) {
	for i := range r.Groups {
		r.Groups[i] = kmsg.OffsetFetchResponseGroup{Group: r.Groups[i].Group}
	}
	if r.Version > 1 {
		r.Topics = nil
	}
	for _, t := range r.Topics {
		for i := range t.Partitions {
			t.Partitions[i] = noOffset(t.Partitions[i].Partition)
		}
	}
}

func splitOffsetFetch(req kmsg.Request, place coordinator.Place) []coordinator.Part {
	q := req.(*kmsg.OffsetFetchRequest)
	if q.Version < 8 {
		return []coordinator.Part{{Partition: place(q.Group), Request: q}}
	}
	return byPartition(q, place,
		func(q *kmsg.OffsetFetchRequest) *[]kmsg.OffsetFetchRequestGroup { return &q.Groups },
		func(g kmsg.OffsetFetchRequestGroup) string { return g.Group })
}

// orderOffsetFetch sorts the groups of a merged response into request order, as Kafka does.
func orderOffsetFetch(req kmsg.Request, resp kmsg.Response) {
	q := req.(*kmsg.OffsetFetchRequest)
	if len(q.Groups) < 2 {
		return
	}
	at := make(map[string]int, len(q.Groups))
	for i := range q.Groups {
		at[q.Groups[i].Group] = i
	}
	slices.SortStableFunc(resp.(*kmsg.OffsetFetchResponse).Groups, func(a, b kmsg.OffsetFetchResponseGroup) int {
		return at[a.Group] - at[b.Group]
	})
}

var offsetDeleteSpec = Spec{
	Key:   api.OffsetDelete,
	Shape: Shape{Text(), Array(Text(), Array(Fixed(4)))},
	Needs: []Need{
		{Always, []Right{{remove, group}}, Whole, groupDenied},
		{Always, []Right{{read, topic}}, Each, topicDenied},
	},
	Authorize: authorizeOffsetDelete,
	Errors:    singleError(func(r *kmsg.OffsetDeleteResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.OffsetDeleteRequest) {
			a.addResource(q.Group)
		}),
		Outcome: auditOutcome(func(a *Act, r *kmsg.OffsetDeleteResponse) {
			a.recordTopLevelCode(r.ErrorCode)
			for _, t := range r.Topics {
				for _, p := range t.Partitions {
					a.recordCode(p.ErrorCode)
				}
			}
		}),
	},
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.OffsetDeleteRequest) string { return q.Group }),
	},
}

func authorizeOffsetDelete(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetDeleteRequest)
	if n := s.need(Always, group); !j.permits(n, req.Group) {
		return s.reject(req, n.Code), nil
	}
	n := s.need(Always, topic)
	kept, denied := splitAllowed(req.Topics,
		func(t *kmsg.OffsetDeleteRequestTopic) bool { return j.permits(n, t.Topic) })
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetDeleteResponse)
		if resp.ErrorCode != 0 { // an error of the group has no topics
			return
		}
		for _, t := range denied {
			out := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions,
					kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(n.Code)})
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}
