package model

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
)

// The model of groups follows a broker step by step. It loads each coordinator from the broker's own log, decides each
// request in the step in which the broker receives it, and checks the records that the step writes. The response is due
// when those records are committed. Start reading at Broker.StepGroups and groupRequest.decide.

// GroupState is the model's state of the group coordinators of one process.
type GroupState struct {
	Config *config.Node
	// Intervals returns the session timeout and the heartbeat interval of a consumer, share or streams group.
	Intervals func(img *image.Image, groupType, group string) (sessionMs, heartbeatMs int32)
	// Loading reports whether the broker leads a partition that it does not serve yet.
	Loading func(img *image.Image, partition int32) bool
	Reach   func(mark.Mark)
	// ClockJumpedAt is when the wall clock may last have jumped by a minute, or 0.
	ClockJumpedAt int64
	// Conn is the connection of the next request that Broker.Request receives.
	Conn contract.ConnID

	step         GroupStep
	arrived      map[contract.ConnID]*Exchange // the last request of each connection
	open         []*groupTurn                  // the requests that the core has not responded to
	coordinators []*groupCoordinator
	calls        []contract.Call // the requests for share groups that have no response yet
	results      []shareResult
	statelessAt  int64 // the last time at which a request was open while the share state topic did not exist
	stopped      bool
	clockOffset  int64 // the wall clock minus the monotonic clock
	err          error
}

// GroupStep is one event of a core, with its outputs. Times are in milliseconds.
type GroupStep struct {
	Now, Wall int64
	// Ahead is how far a wrong clock has put Wall ahead of the true time, by which offsets must expire.
	Ahead int64
	// ExpiryPaused is set while the broker deletes nothing by time. The oracle clock checks the cause.
	ExpiryPaused bool
	ResumedAt    int64 // the end of the last pause of the process
	Image        *image.Image
	Event        *contract.Event
	Replies      []contract.Reply
	Calls        []contract.Call
	Withdrawn    bool       // the broker leaves its groups and transactions to their new coordinators
	Logs         []GroupLog // the partitions that the broker serves after the event
}

// GroupLog is a partition of __consumer_offsets with an active coordinator.
type GroupLog struct {
	Partition      int32
	Coordinator    ClassicObserver // a different value means that the partition was loaded again
	Older, Written []record.Batch  // the log before the step, and the batches that the step has appended
	Committed      record.Offset
	Refuses        bool // the log accepts no writes
	MayRefuse      bool // too few replicas are in sync, or its log directory is full
	KeepsOrphans   bool // deletions were paused at the load, so the offsets of unknown topics may stay
	Damaged        bool // corruption has destroyed records, so the state is unknown
}

func groupSpec(key kmsg.Key) spec {
	s := spec{expect: (*view).groupResponse, begin: func(x *Exchange) {
		if g := &x.broker.Groups; g.arrived != nil {
			g.arrived[g.Conn] = x
		} else {
			g.arrived = map[contract.ConnID]*Exchange{g.Conn: x}
		}
	}}
	switch key {
	case kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.JoinGroup, kmsg.SyncGroup,
		kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.DescribeGroups, kmsg.ListGroups, kmsg.DeleteGroups,
		kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe, kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe,
		kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets, kmsg.DescribeShareGroupOffsets,
		kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupDescribe, kmsg.StreamsGroupTopologyDescriptionUpdate:
	default:
		return spec{}
	}
	return s
}

// groupTurn is a request that the core has received.
type groupTurn struct {
	view
	from     *contract.Request // nil if the request did not reach the core
	parts    []*groupRequest
	filtered bool          // request is what remains after authorization, because the model did not see the original
	expected kmsg.Response // set when the core responds, unless the model does not define the response
}

// StepGroups checks one step of the core.
func (b *Broker) StepGroups(step *GroupStep) error {
	s := &b.Groups
	if s.stopped = s.stopped || step.Event.Kind == contract.EvStop; s.stopped {
		return nil
	}
	offset := step.Wall - step.Now
	if s.clockOffset != 0 && max(offset-s.clockOffset, s.clockOffset-offset) >= 59_000 {
		s.ClockJumpedAt = step.Now
	}
	s.step, s.clockOffset = *step, offset
	s.follow(step.Logs)
	if r := step.Event.Request; step.Event.Kind == contract.EvRequest && groupSpec(kmsg.Key(r.Key)).expect != nil {
		x, known := s.arrived[r.Conn]
		if delete(s.arrived, r.Conn); !known || x.request.Key() != int16(r.Key) {
			x, known = &Exchange{broker: b, request: r.Body}, false
		}
		t := &groupTurn{view: view{Exchange: x, image: step.Image}, from: r, filtered: !known}
		x.began, s.open = t, append(s.open, t)
		t.start()
	}
	s.followShareCalls()
	for _, t := range s.open {
		if t.request.Key() == int16(kmsg.TxnOffsetCommit) && len(t.parts[0].denied()) == 0 {
			t.parts[0].commitInTransaction()
		}
	}
	for _, c := range s.coordinators {
		c.finishStep()
	}
	s.open = slices.DeleteFunc(s.open, (*groupTurn).responded)
	return s.err
}

// follow starts and ends the model's coordinators with those of the broker.
func (s *GroupState) follow(logs []GroupLog) {
	s.coordinators = slices.DeleteFunc(s.coordinators, func(c *groupCoordinator) bool {
		i := slices.IndexFunc(logs, func(l GroupLog) bool { return l.Coordinator == c.Coordinator })
		if c.ended = i < 0; !c.ended {
			logs[i].Damaged = logs[i].Damaged || c.Damaged
			c.GroupLog = logs[i]
		}
		return c.ended
	})
	for _, l := range logs {
		if s.coordinator(l.Partition) == nil {
			s.coordinators = append(s.coordinators, loadGroups(s, l))
		}
	}
}

func (s *GroupState) coordinator(partition int32) *groupCoordinator {
	return firstWhere(s.coordinators, func(c *groupCoordinator) bool { return c.Partition == partition })
}

// require reports a violated rule.
func (s *GroupState) require(holds bool, group, format string, args ...any) bool {
	if !holds && s.err == nil {
		s.err = fmt.Errorf("group %q: %s", group, fmt.Sprintf(format, args...))
	}
	return holds
}

// promise is like require, for a rule whose violation gives a member a wrong assignment or offset. It takes precedence.
func (s *GroupState) promise(holds bool, group, format string, args ...any) {
	if !holds && !Misleads(s.err) {
		s.err = nil
		s.require(false, group, format, args...)
		s.err = misleadingError{s.err}
	}
}

// lazyFormat formats a message only if a rule is violated.
type lazyFormat struct{ message kmsg.Request }

func (l lazyFormat) String() string { return format(l.message) }

// start divides a request into one part for each group, and decides the parts.
func (t *groupTurn) start() {
	var ids []string
	switch q := t.request.(type) {
	case *kmsg.ListGroupsRequest:
		t.listGroups(q)
		return
	case *kmsg.DeleteGroupsRequest:
		ids = distinct(slices.Clone(q.Groups))
	case *kmsg.ShareGroupDescribeRequest:
		ids = q.GroupIDs
	default:
		if list := t.groupList(); !list.IsValid() {
			ids = []string{groupField(reflect.ValueOf(q).Elem()).String()}
		} else {
			for i := range list.Len() {
				ids = append(ids, groupField(list.Index(i)).String())
			}
		}
	}
	for i, id := range ids {
		r := &groupRequest{groupTurn: t, id: id, index: i}
		t.parts = append(t.parts, r)
		if r.rejections = r.denied(); len(r.rejections) > 0 {
			r.rejections = append(r.rejections, r.invalid()...)
		} else if t.request.Key() != int16(kmsg.TxnOffsetCommit) {
			if r.rejections = append(r.invalid(), r.route()...); len(r.rejections) == 0 && !r.c.Damaged {
				r.decide()
			}
		}
	}
}

// groupList returns the list of groups in a request, if it has one.
func (t *groupTurn) groupList() reflect.Value {
	if q, ok := t.request.(*kmsg.OffsetFetchRequest); ok && q.Version < 8 {
		return reflect.Value{}
	}
	return reflect.ValueOf(t.request).Elem().FieldByName("Groups")
}

// groupField returns the group ID in a message or in an entry of a list.
func groupField(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.String {
		return v
	}
	return cmp.Or(v.FieldByName("Group"), v.FieldByName("GroupID"))
}

// route finds the coordinator of the group, or returns the error of a broker that has none.
func (r *groupRequest) route() []errcode.Code {
	s := &r.broker.Groups
	topic, ok := r.image.Topic(coordinatorTopics[0])
	if !ok || r.from == nil {
		return []errcode.Code{errcode.NotCoordinator}
	}
	var hash int32
	for _, unit := range utf16.Encode([]rune(r.id)) {
		hash = 31*hash + int32(unit)
	}
	partition := max(hash, -hash, 0) % int32(len(topic.Partitions))
	switch c := s.coordinator(partition); {
	case c != nil:
		r.c, r.g, r.decidedAt = c, c.group(r.id), s.step.Now
		return nil
	case !s.Loading(r.image, partition):
		return []errcode.Code{errcode.NotCoordinator}
	case r.request.Key() == int16(kmsg.Heartbeat):
		return []errcode.Code{errcode.None} // the member need not rejoin
	case r.request.Key() == int16(kmsg.SyncGroup):
		return []errcode.Code{errcode.RebalanceInProgress} // KAFKA-21468
	}
	return []errcode.Code{errcode.CoordinatorLoadInProgress}
}

// responded reports whether the core has responded in this step. It then determines the expected response.
func (t *groupTurn) responded() bool {
	s := &t.broker.Groups
	for _, reply := range s.step.Replies {
		if reply.Conn == t.from.Conn && reply.Correlation == t.from.Correlation {
			t.expected = t.response(reply.Body)
			return true
		}
	}
	waits := slices.ContainsFunc(t.parts, func(r *groupRequest) bool {
		return r.remote || r.c != nil && !r.c.ended && (r.c.Committed < r.c.end || !r.decided && len(r.rejections) == 0)
	})
	return !waits && !s.require(false, "", "the response to %s is due, but was not sent", lazyFormat{t.request})
}

// groupResponse returns the expected response. A request that did not reach the core must have been denied.
func (v *view) groupResponse() kmsg.Response {
	if t, ok := v.began.(*groupTurn); ok {
		return t.expected
	}
	if v.broker.Groups.stopped {
		return nil
	}
	t := &groupTurn{view: *v}
	t.start()
	return t.response(v.actual)
}

// response builds the expected response from the parts. Where the model leaves a choice, it follows actual.
func (t *groupTurn) response(actual kmsg.Response) kmsg.Response {
	tags := reflect.ValueOf(t.request).Elem().FieldByName("UnknownTags")
	if tags.IsValid() && !tags.IsZero() ||
		slices.ContainsFunc(t.parts, func(r *groupRequest) bool { return r.c != nil && r.c.Damaged }) {
		return nil // Odradek's extensions, or an unknown state
	}
	resp := t.request.ResponseKind()
	list := reflect.ValueOf(resp).Elem().FieldByName("Groups")
	if listed, ok := resp.(*kmsg.ListGroupsResponse); ok {
		return t.mergeLists(listed, actual)
	} else if _, old := resp.(*kmsg.OffsetFetchResponse); !list.IsValid() || old && resp.GetVersion() < 8 {
		return t.parts[0].result(resp, actual).(kmsg.Response)
	}
	for _, r := range t.parts {
		entry := r.result(reflect.New(list.Type().Elem()).Interface(), actual)
		list.Set(reflect.Append(list, reflect.ValueOf(entry).Elem()))
	}
	return resp
}

// orBlank returns the value of a nullable string, or "".
func orBlank(s *string) string { return *cmp.Or(s, new(string)) }
