package model

import (
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/core/image"
	"odradek/core/record"
)

const onGroups = kmsg.ACLResourceTypeGroup

// groupRequest is the part of a request that concerns one group.
type groupRequest struct {
	*groupTurn
	id    string
	index int // in the request's list of groups
	c     *groupCoordinator
	g     *storedGroup

	// rejections lists the errors that apply whatever the state of the group. The broker may return any of them.
	rejections []errcode.Code
	remote     bool // the result also depends on another broker, so the response has no deadline

	wrote         bool // the offsets of a TxnOffsetCommit request are in the log
	changesShares bool // it alters or deletes the offsets of a share group

	// invalidIn lists the metadata images in which a pending TxnOffsetCommit request had no valid offset.
	invalidIn []*image.Image

	decided   bool
	decidedAt int64
	code      errcode.Code
	entry     any                        // a pointer to the response, or to the group's entry in it
	needs     record.Offset              // the response waits until the log is committed up to here
	choose    func(actual kmsg.Response) // optional: takes from the response what the model leaves open
}

// decide applies the request to the group. A result that is not known yet is set later, with accept or reject.
func (r *groupRequest) decide() {
	switch q := r.request.(type) {
	case *kmsg.OffsetCommitRequest:
		r.commitOffsets(q)
	case *kmsg.OffsetFetchRequest:
		r.fetchOffsets(q)
	case *kmsg.OffsetDeleteRequest:
		r.deleteOffsets(q)
	case *kmsg.JoinGroupRequest:
		r.joinGroup(q)
	case *kmsg.SyncGroupRequest:
		r.syncGroup(q)
	case *kmsg.HeartbeatRequest:
		r.heartbeat(q)
	case *kmsg.LeaveGroupRequest:
		r.leaveGroup(q)
	case *kmsg.DescribeGroupsRequest:
		r.describeClassic(q)
	case *kmsg.DeleteGroupsRequest:
		r.deleteGroup()
	case *kmsg.ConsumerGroupHeartbeatRequest:
		r.consumerHeartbeat(q)
	case *kmsg.ConsumerGroupDescribeRequest:
		r.describeConsumers(q)
	case *kmsg.ShareGroupHeartbeatRequest:
		r.shareHeartbeat(q)
	case *kmsg.ShareGroupDescribeRequest:
		r.describeShares(q)
	case *kmsg.DescribeShareGroupOffsetsRequest:
		r.describeShareOffsets(q)
	case *kmsg.AlterShareGroupOffsetsRequest:
		r.alterShareOffsets(q)
	case *kmsg.DeleteShareGroupOffsetsRequest:
		r.deleteShareOffsets(q)
	case *kmsg.StreamsGroupHeartbeatRequest:
		r.streamsHeartbeat(q)
	case *kmsg.StreamsGroupDescribeRequest:
		r.describeStreams(q)
	}
	r.c.touched = append(r.c.touched, r.g)
}

// accept sets a result that reflects the stored state of the group after this step.
func (r *groupRequest) accept(entry any) {
	r.acceptNow(entry)
	r.c.accepted = append(r.c.accepted, r)
}

// acceptNow sets a result that need not wait for a commit.
func (r *groupRequest) acceptNow(entry any) {
	r.decided, r.decidedAt, r.entry = true, r.c.step.Now, entry
}

// reject sets an error as the result and returns true, unless the code is None. The request may be nil.
func (r *groupRequest) reject(code errcode.Code) bool {
	if r != nil && code != errcode.None {
		r.decided, r.decidedAt, r.code = true, r.c.step.Now, code
	}
	return code != errcode.None
}

// rejectIf is reject with a condition.
func (r *groupRequest) rejectIf(condition bool, code errcode.Code) bool {
	return condition && r.reject(code)
}

// cannotWrite rejects a request that needs a write while the log accepts none.
func (r *groupRequest) cannotWrite() bool {
	return r.rejectIf(r.c.Refuses, errcode.CoordinatorNotAvailable)
}

// permits is view.may, except for a request that has been authorized already.
func (t *groupTurn) permits(op kmsg.ACLOperation, on kmsg.ACLResourceType, names ...string) bool {
	return t.filtered || !slices.ContainsFunc(names, func(name string) bool { return !t.may(op, on, name) })
}

// denied returns the authorization error of the whole part, if there is one.
func (r *groupRequest) denied() []errcode.Code {
	op, topics := kmsg.ACLOperationRead, []string(nil)
	switch q := r.request.(type) {
	case *kmsg.OffsetFetchRequest, *kmsg.DescribeGroupsRequest, *kmsg.ConsumerGroupDescribeRequest,
		*kmsg.ShareGroupDescribeRequest, *kmsg.DescribeShareGroupOffsetsRequest, *kmsg.StreamsGroupDescribeRequest:
		op = describe
	case *kmsg.OffsetDeleteRequest, *kmsg.DeleteGroupsRequest, *kmsg.DeleteShareGroupOffsetsRequest:
		op = kmsg.ACLOperationDelete
	case *kmsg.TxnOffsetCommitRequest:
		if !r.permits(kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTransactionalId, q.TransactionalID) {
			return []errcode.Code{errcode.TxnIDAuthorizationFailed}
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		topics = q.SubscribedTopicNames
	case *kmsg.ShareGroupHeartbeatRequest:
		topics = q.SubscribedTopicNames
	case *kmsg.StreamsGroupHeartbeatRequest:
		if q.Topology != nil {
			topics = streamsgroup.TopologyOf(q.Topology).Topics()
		}
	}
	if !r.permits(op, onGroups, r.id) {
		return []errcode.Code{errcode.GroupAuthorizationFailed}
	} else if !r.permits(describe, onTopic, topics...) {
		return []errcode.Code{errcode.TopicAuthorizationFailed}
	}
	return nil
}

// invalid returns the errors that follow from the request and the broker's configuration alone.
func (r *groupRequest) invalid() (codes []errcode.Code) {
	cfg := r.broker.Groups.Config
	add := func(code errcode.Code, conditions ...bool) {
		if slices.Contains(conditions, true) {
			codes = append(codes, code)
		}
	}
	blank := func(names ...*string) bool {
		return slices.ContainsFunc(names, func(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" })
	}
	switch key := kmsg.Key(r.request.Key()); key {
	case kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe:
		add(errcode.UnsupportedVersion, cfg.Groups.ClassicOnly, r.image.Feature(image.GroupVersion) == 0)
	case kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupDescribe, kmsg.StreamsGroupTopologyDescriptionUpdate:
		add(errcode.UnsupportedVersion, !cfg.Streams.Enabled, r.image.Feature(image.StreamsVersion) == 0,
			key == kmsg.StreamsGroupTopologyDescriptionUpdate) // no plugin stores descriptions
	case kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe, kmsg.DescribeShareGroupOffsets,
		kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets:
		add(errcode.UnsupportedVersion, r.image.Feature(image.ShareVersion) == 0)
	}
	switch q := r.request.(type) {
	case *kmsg.OffsetCommitRequest, *kmsg.OffsetFetchRequest, *kmsg.DescribeGroupsRequest, *kmsg.DeleteGroupsRequest,
		*kmsg.DescribeShareGroupOffsetsRequest:
		return codes // these accept an empty group ID
	case *kmsg.JoinGroupRequest:
		add(errcode.InvalidSessionTimeout, q.SessionTimeoutMillis < cfg.Groups.MinSessionMs,
			q.SessionTimeoutMillis > cfg.Groups.MaxSessionMs)
	case *kmsg.SyncGroupRequest:
		add(errcode.InconsistentGroupProtocol, q.Version >= 5 && (q.ProtocolType == nil || q.Protocol == nil))
	case *kmsg.ConsumerGroupHeartbeatRequest:
		epoch := q.MemberEpoch
		add(errcode.InvalidRequest, blank(&q.Group, q.InstanceID, q.RackID), epoch < -2,
			blank(&q.MemberID) && (q.Version >= 1 || epoch > 0 || epoch == -1), epoch == -2 && q.InstanceID == nil,
			epoch == 0 && (q.RebalanceTimeoutMillis == -1 || q.Topics == nil || len(q.Topics) > 0),
			epoch == 0 && q.SubscribedTopicNames == nil && q.SubscribedTopicRegex == nil)
		add(errcode.UnsupportedAssignor,
			q.ServerAssignor != nil && !slices.Contains(cfg.Groups.Assignors, *q.ServerAssignor))
		return codes
	case *kmsg.ShareGroupHeartbeatRequest:
		add(errcode.InvalidRequest, blank(&q.GroupID, &q.MemberID, q.RackID), len(q.MemberID) > 36, q.MemberEpoch < -1,
			q.MemberEpoch == 0 && len(q.SubscribedTopicNames) == 0)
		return codes
	case *kmsg.StreamsGroupHeartbeatRequest:
		epoch, tasks := q.MemberEpoch, slices.Concat(q.ActiveTasks, q.StandbyTasks, q.WarmupTasks)
		add(errcode.InvalidRequest, blank(&q.Group, &q.MemberID, q.InstanceID, q.RackID), epoch < -2,
			epoch == -2 && q.InstanceID == nil, (epoch == 0) != (q.Topology != nil),
			epoch == 0 && (q.RebalanceTimeoutMillis == -1 || q.ActiveTasks == nil || len(tasks) > 0),
			(q.ActiveTasks == nil) != (q.StandbyTasks == nil), (q.ActiveTasks == nil) != (q.WarmupTasks == nil))
		return codes
	}
	add(errcode.InvalidGroupID, r.id == "")
	return codes
}

// outcome returns the error of the part, and whether it takes the place of the coordinator's decision.
func (r *groupRequest) outcome(actual kmsg.Response) (code errcode.Code, replaced bool) {
	s, reported := &r.broker.Groups, groupErrors(reflect.ValueOf(actual).Elem(), r.id)
	allowed := slices.Clone(r.rejections)
	if r.c != nil && r.c.ended {
		allowed = append(allowed, errcode.NotCoordinator)
	}
	if r.c != nil && (r.decided || len(r.rejections) > 0) && s.step.Now >= r.decidedAt+s.Config.Groups.CommitMs-1 {
		allowed = append(allowed, errcode.CoordinatorNotAvailable) // the commit has timed out
	}
	if r.changesShares && (r.c.disturbedAt >= r.decidedAt || s.step.Now >= r.decidedAt+shareRetryMs-1) {
		allowed = append(allowed, errcode.CoordinatorNotAvailable) // a write has failed, or the retries have ended
	}
	for _, code := range allowed {
		if slices.Contains(reported, code) || code == errcode.None && len(reported) == 0 {
			return code, true
		}
	}
	if !r.decided {
		s.require(len(allowed) > 0, r.id, "the response to %s came before its result was known", lazyFormat{r.request})
		return append(allowed, errcode.None)[0], true
	}
	s.promise(r.needs <= r.c.Committed || r.c.ended || len(reported) > 0, r.id, "the response to %s needs the log up "+
		"to offset %d, but only %d is committed", lazyFormat{r.request}, r.needs, r.c.Committed)
	return r.code, false
}

// groupErrors returns the errors that a response reports for a group, at any depth.
func groupErrors(v reflect.Value, id string) (codes []errcode.Code) {
	for i := range v.NumField() {
		switch f := v.Field(i); {
		case f.Kind() == reflect.Int16 && f.Int() != 0 && v.Type().Field(i).Name == "ErrorCode":
			codes = append(codes, errcode.Code(f.Int()))
		case f.Kind() == reflect.Slice && f.Len() > 0 && f.Index(0).Kind() == reflect.Struct:
			for j := range f.Len() {
				if name := groupField(f.Index(j)); !name.IsValid() || name.String() == id {
					codes = append(codes, groupErrors(f.Index(j), id)...)
				}
			}
		}
	}
	return codes
}

// result returns the expected response or entry. An error is returned in empty, which has the type of the result.
func (r *groupRequest) result(empty any, actual kmsg.Response) any {
	code, replaced := r.outcome(actual)
	switch q := r.request.(type) {
	case *kmsg.OffsetCommitRequest, *kmsg.TxnOffsetCommitRequest:
		if !replaced && !r.wrote {
			r.chooseCommitImage(actual)
		}
		return r.commitResponse(code, replaced, actual)
	case *kmsg.OffsetFetchRequest:
		if q.Version < 8 {
			return r.singleFetchResponse(q, code)
		}
	case *kmsg.JoinGroupRequest:
		// Whether an error repeats the member ID depends on the place at which Kafka detects it.
		if id := actual.(*kmsg.JoinGroupResponse).MemberID; id == q.MemberID || q.MemberID == "" && (replaced ||
			code == errcode.FencedInstanceID || code == errcode.RebalanceInProgress) {
			empty.(*kmsg.JoinGroupResponse).MemberID = id
		}
	}
	if code == errcode.None && !replaced {
		if r.choose != nil {
			r.choose(actual)
		}
		return r.entry
	}
	empty.(interface{ Default() }).Default()
	if resp, ok := empty.(*kmsg.StreamsGroupHeartbeatResponse); ok {
		resp.Status = []streamsStatus{}
	}
	entry := reflect.ValueOf(empty).Elem()
	entry.FieldByName("ErrorCode").SetInt(int64(code))
	if name := groupField(entry); name.IsValid() {
		name.SetString(r.id)
	}
	if message := entry.FieldByName("ErrorMessage"); message.IsValid() && (code == errcode.InvalidRequest ||
		code == errcode.GroupIDNotFound && r.request.Key() != int16(kmsg.DeleteGroups)) {
		message.Set(reflect.ValueOf(kmsg.StringPtr("the cause of " + code.String())))
	}
	return empty
}
