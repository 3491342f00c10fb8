package model

import (
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle/sharecheck"
)

// This file models the share coordinator (KIP-932 and design record 63). Its state is the replay of its own log.

type shareCoordinator struct {
	id       stream.ID
	stored   map[sharecheck.Key]sharecheck.Stored
	expected []*stateChange           // the results of the current step's request
	ends     map[sharecheck.Key]int64 // the offset after the last record of each key
	unread   map[sharecheck.Key]bool  // no leader has read the state since an initialization with a fence
	end      int64

	writable, ended, suspect bool
}

// stateChange is the decision on one partition of a request.
type stateChange struct {
	key         sharecheck.Key
	coordinator *shareCoordinator // nil if this broker is not the active coordinator
	errors      codeChoice
	after       sharecheck.Stored
	needs, end  int64 // the ends of the key's records and of the log after the decision
	wantsFence  bool
}

// codeChoice lists the errors that a request's defects allow.
type codeChoice []errcode.Code

func (c *codeChoice) add(cause bool, codes ...errcode.Code) {
	if cause {
		*c = append(*c, codes...)
	}
}

// pick returns the expected error code.
func (c codeChoice) pick(got int16) int16 {
	if len(c) == 0 {
		return 0
	}
	return int16(c[max(slices.Index(c, errcode.Code(got)), 0)])
}

func errorCodeOf(result any) int16 {
	return int16(reflect.ValueOf(result).Elem().FieldByName("ErrorCode").Int())
}

// followShareCoordinators replays the records of a step, and compares the state with the decisions of its request.
func (b *Broker) followShareCoordinators(step *CoordinatorStep) (err error) {
	s := &b.shares
	for _, img := range [...]*image.Image{s.image, b.Logs.image} {
		t, ok := img.Topic(config.ShareStateTopic)
		for i := 0; ok && i < len(t.Partitions); i++ {
			ok = !lacksLeader(img, partitionName{topic: t.Name, partition: int32(i)})
		}
		if !ok {
			s.unreachable = b.Groups.step.Now
		}
	}
	s.image = b.Logs.image
	topic, ok := s.image.Topic(config.ShareStateTopic)
	for i := int32(0); ok && int(i) < len(topic.Partitions); i++ {
		c, id := s.coordinators[i], stream.ID{Topic: topic.ID, Partition: i}
		if !step.Core.Coordinating(id) {
			if delete(s.coordinators, i); c != nil {
				c.ended = true
			}
			continue
		} else if c == nil {
			c = &shareCoordinator{id: id, stored: map[sharecheck.Key]sharecheck.Stored{},
				ends: map[sharecheck.Key]int64{}, unread: map[sharecheck.Key]bool{}}
		}
		log := b.Logs.sample(id)
		s.coordinators[i], c.writable, c.suspect = c, step.Core.CoordinatorAcceptsWrites(id), c.suspect || log.suspect
		for _, batch := range log.batches[log.seek(c.end):] {
			c.end = int64(batch.NextOffset())
			for it := batch.Records(b.Logs.codec, nil); !c.suspect && it.Next(); {
				c.ends[sharecheck.Replay(c.stored, it.Record.Key, it.Record.Value)] = c.end
			}
		}
		for _, d := range c.expected {
			if d.needs, d.end = c.ends[d.key], c.end; !c.suspect && !reflect.DeepEqual(c.stored[d.key], d.after) {
				err = fmt.Errorf("the stored state of %v is %s, expected %s; the request was %s", d.key,
					format(c.stored[d.key]), format(d.after), format(step.Event.Request.Body))
			}
		}
		c.expected = nil
	}
	return err
}

// eachStatePartition visits the partitions in a request or response of the share coordinator.
func eachStatePartition(message any, visit func(id stream.ID, partition any)) {
	topics := reflect.ValueOf(message).Elem().FieldByName("Topics")
	for i := range topics.Len() {
		list := topics.Index(i).FieldByName("Partitions")
		for j := range list.Len() {
			visit(stream.ID{Topic: topics.Index(i).FieldByName("TopicID").Interface().([16]byte),
				Partition: int32(list.Index(j).FieldByName("Partition").Int())}, list.Index(j).Addr().Interface())
		}
	}
}

// stateResponse builds the response to a request. fill sets the fields of one result, and returns its error code.
func stateResponse(req kmsg.Request, fill func(id stream.ID, result any) int16) kmsg.Response {
	grow := func(list reflect.Value) reflect.Value {
		list.Set(reflect.Append(list, reflect.Zero(list.Type().Elem())))
		list.Index(list.Len() - 1).Addr().Interface().(interface{ Default() }).Default()
		return list.Index(list.Len() - 1)
	}
	resp, topics := req.ResponseKind(), map[record.UUID]int{}
	list := reflect.ValueOf(resp).Elem().FieldByName("Topics")
	eachStatePartition(req, func(id stream.ID, _ any) {
		if _, listed := topics[id.Topic]; !listed {
			topics[id.Topic] = list.Len()
			grow(list).FieldByName("TopicID").Set(reflect.ValueOf([16]byte(id.Topic)))
		}
		result := grow(list.Index(topics[id.Topic]).FieldByName("Partitions"))
		result.FieldByName("Partition").SetInt(int64(id.Partition))
		result.FieldByName("ErrorCode").SetInt(int64(fill(id, result.Addr().Interface())))
	})
	return resp
}

func (t *shareTurn) beginState() {
	t.group = reflect.ValueOf(t.request()).Elem().FieldByName("GroupID").String()
	if t.group == "" {
		t.due, t.respond = t.arrivedMs, func(kmsg.Response) kmsg.Response { return t.request().ResponseKind() }
		return
	}
	changes, timeout := map[stream.ID]*stateChange{}, t.broker.Groups.Config.Shares.WriteTimeoutMs
	eachStatePartition(t.request(), func(id stream.ID, partition any) { changes[id] = t.decideState(id, partition) })
	uncommitted := func(c *shareCoordinator, end int64) bool { return t.logs.host.Replica(c.id).HighWatermark < end }
	t.due = func() int64 {
		for _, d := range changes { // any order: one suffices
			if c := d.coordinator; c != nil && !c.ended && uncommitted(c, d.end) {
				return t.arrivedMs() + timeout
			}
		}
		return t.arrivedMs()
	}
	t.respond = func(actual kmsg.Response) kmsg.Response {
		got := map[stream.ID]any{}
		eachStatePartition(actual, func(id stream.ID, result any) { got[id] = result })
		return stateResponse(t.request(), func(id stream.ID, result any) int16 {
			d, code := changes[id], int16(0)
			if got[id] != nil {
				code = errorCodeOf(got[id])
			}
			switch c := d.coordinator; {
			case c == nil:
			case c.suspect && got[id] != nil:
				reflect.ValueOf(result).Elem().Set(reflect.ValueOf(got[id]).Elem())
				return code
			case c.ended && code == int16(errcode.NotCoordinator),
				t.elapsedMs() >= timeout && code == int16(errcode.CoordinatorNotAvailable):
				return code
			case !c.ended && len(d.errors) == 0 && uncommitted(c, d.needs):
				return int16(errcode.CoordinatorNotAvailable)
			}
			if len(d.errors) == 0 {
				d.fill(result)
			}
			return d.errors.pick(code)
		})
	}
}

func (d *stateChange) fill(result any) {
	switch s := d.after; r := result.(type) {
	case *kmsg.ReadShareGroupStateResponseTopicPartition:
		r.StateEpoch, r.StartOffset, r.StateBatches = s.StateEpoch, s.Start, s.Batches
		if d.wantsFence && s.Fence != "" {
			r.UnknownTags.Set(api.TagFence, []byte(s.Fence))
		}
	case *kmsg.ReadShareGroupStateSummaryResponseTopicPartition:
		r.StateEpoch, r.LeaderEpoch, r.StartOffset, r.DeliveryCompleteCount = s.StateEpoch, s.LeaderEpoch, -1, -1
		if s.Exists {
			r.StartOffset, r.DeliveryCompleteCount = s.Start, s.Completed
		}
	}
}

func (t *shareTurn) decideState(id stream.ID, partition any) *stateChange {
	s, key := &t.broker.shares, sharecheck.Key{Group: t.group, ID: id}
	at := partitionOfKey(s.image, config.ShareStateTopic, fmt.Sprintf("%s:%v:%d", t.group, id.Topic, id.Partition))
	c := s.coordinators[at.partition]
	d := &stateChange{key: key, coordinator: c}
	if c == nil {
		d.errors.add(true, errcode.NotCoordinator)
		for _, img := range t.images {
			if topic, p := at.in(img); p != nil && int32(p.Leader) == t.broker.ID {
				d.errors.add(true, errcode.CoordinatorLoadInProgress)
				d.errors.add(t.logs.sample(stream.ID{Topic: topic.ID, Partition: at.partition}).suspect ||
					t.logs.host.Trouble()&DirFailed != 0, errcode.CoordinatorNotAvailable)
			}
		}
		return d
	}
	_, p := nameOf(id).in(s.image)
	d.errors.add(id.Partition < 0, errcode.InvalidRequest)
	d.errors.add(id.Partition >= 0 && p == nil, errcode.UnknownTopicOrPartition)
	d.after, c.expected = c.stored[key], append(c.expected, d)
	next, writes, unread := d.apply(partition, fenceIn(t.request()))
	if slices.Contains(d.errors, errcode.FencedLeaderEpoch) && t.request().Key() == int16(kmsg.WriteShareGroupState) {
		t.broker.Groups.Reach(mark.ShareDeposedWrite)
	}
	d.errors.add(len(d.errors) == 0 && writes && !c.writable, errcode.CoordinatorNotAvailable, errcode.NotCoordinator)
	if len(d.errors) == 0 {
		d.after, c.unread[key] = next, unread
	}
	return d
}

// fenceIn returns the fence in a request or in one of its partitions: a topic ID, an epoch and an offset.
func fenceIn(message any) string {
	tags := reflect.ValueOf(message).Elem().FieldByName("UnknownTags").Interface().(kmsg.Tags)
	value, _ := api.Tagged(&tags, api.TagFence)
	return string(value)
}

// apply adds the errors of one partition of a request. It returns the state if there are none, and whether that needs a
// record.
func (d *stateChange) apply(partition any, fence string) (next sharecheck.Stored, writes, unread bool) {
	last := d.after
	next, unread = last, d.coordinator.unread[d.key]
	older := fence != "" && last.Fence != "" && fence[:16] == last.Fence[:16] && fence < last.Fence
	fromLeader := func(epoch int32) {
		d.errors.add(epoch < 0 || !last.Exists, errcode.InvalidRequest)
		d.errors.add(epoch >= 0 && epoch < last.LeaderEpoch, errcode.FencedLeaderEpoch)
	}
	switch p := partition.(type) {
	case *kmsg.InitializeShareGroupStateRequestTopicPartition:
		d.errors.add(p.StateEpoch < 0, errcode.InvalidRequest)
		d.errors.add(older || fence == "" && last.Exists && p.StateEpoch < last.StateEpoch, errcode.FencedStateEpoch)
		if fence != "" && fence == last.Fence { // a repetition
			break
		}
		next = sharecheck.Stored{Exists: true, StateEpoch: p.StateEpoch, Start: max(p.StartOffset, -1), Fence: fence,
			Completed: int32(min(max(p.StartOffset, -1), 0))}
		if p.StateEpoch < last.StateEpoch { // the state of an earlier group with this ID
			next.StateEpoch = last.StateEpoch + 1
		}
		return next, true, fence != ""
	case *kmsg.ReadShareGroupStateRequestTopicPartition:
		fromLeader(p.LeaderEpoch)
		_, d.wantsFence = api.Tagged(&p.UnknownTags, api.TagFence)
		next.LeaderEpoch = p.LeaderEpoch
		return next, p.LeaderEpoch > last.LeaderEpoch, false
	case *kmsg.WriteShareGroupStateRequestTopicPartition:
		fromLeader(p.LeaderEpoch)
		fence, next.Batches = fenceIn(p), slices.Clone(last.Batches)
		d.errors.add(p.StateEpoch < 0, errcode.InvalidRequest)
		d.errors.add(last.Exists && (p.StateEpoch != last.StateEpoch || unread ||
			fence != "" && last.Fence != "" && fence != last.Fence), errcode.FencedStateEpoch)
		for _, b := range p.StateBatches {
			d.errors.add(b.FirstOffset < 0 || b.LastOffset < b.FirstOffset || b.LastOffset == math.MaxInt64,
				errcode.InvalidRequest)
			next.Batches = append(next.Batches, kmsg.ReadShareGroupStateResponseTopicPartitionStateBatch(b))
		}
		if p.StartOffset > last.Start || p.StartOffset == last.Start && p.DeliveryCompleteCount > last.Completed {
			next.Start, next.Completed = p.StartOffset, p.DeliveryCompleteCount
		}
		if len(d.errors) == 0 {
			return next.Merged(), true, false
		}
	case *kmsg.DeleteShareGroupStateRequestTopicPartition:
		d.errors.add(older, errcode.FencedStateEpoch)
		return sharecheck.Stored{}, last.Exists, false
	}
	return next, false, unread
}
