package differ

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// With -share, the generator sends only share group requests, for one topic with well-formed batches. Background work
// in a broker would make the responses depend on timing, so each kind of request uses a different group:
//   - Heartbeats use a group whose partitions are already initialized.
//   - Fetches use a group without members. Partition leaders do not check membership.
//   - Share coordinator requests use a group that the group coordinator does not know.
const (
	queueTopic   = "queue"
	membersGroup = "g-members"
	fetchGroup   = "g-fetch"
	stateGroup   = "g-state"
)

var queueID = topicName(queueTopic, 1)

// shareSettings keep sessions and locks from expiring during a run.
var shareSettings = map[string]string{
	"share.coordinator.state.topic.num.partitions": "2", "share.coordinator.state.topic.replication.factor": "1",
	"share.coordinator.state.topic.min.isr": "1", "group.share.assignment.interval.ms": "0",
	"group.share.session.timeout.ms": "3600000", "group.share.max.session.timeout.ms": "3600000",
	"group.share.record.lock.duration.ms": "3600000", "group.share.max.record.lock.duration.ms": "3600000",
	"group.share.max.size": "2",
}

// shareModel is what the generator has learned about share groups from Kafka's responses.
type shareModel struct {
	epochs      map[string]int32 // the epoch of each member
	sessions    map[string]int32 // the next epoch of each member's session
	held        map[string][]acknowledgement
	stateEpochs [defaultPartitions]int32
	leaderEpoch int32
	read        [defaultPartitions]bool // the state was read since its last initialization
}

type acknowledgement = kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch

var shareKinds = []kind{
	{"Produce", 10, (*generator).produceToQueue},
	{"ShareGroupHeartbeat", 12, (*generator).shareHeartbeat},
	{"ShareGroupDescribe", 4, (*generator).shareDescribe},
	{"ShareFetch", 20, (*generator).shareFetch},
	{"ShareAcknowledge", 16, (*generator).shareAcknowledge},
	{"InitializeShareGroupState", 4, (*generator).initializeState},
	{"ReadShareGroupState", 6, (*generator).readState},
	{"WriteShareGroupState", 12, (*generator).writeState},
	{"DeleteShareGroupState", 1, (*generator).deleteState},
	{"ReadShareGroupStateSummary", 4, (*generator).readSummary},
	{"DescribeShareGroupOffsets", 6, (*generator).describeShareOffsets},
	{"AlterShareGroupOffsets", 4, (*generator).alterShareOffsets},
	{"DeleteShareGroupOffsets", 2, (*generator).deleteShareOffsets},
	{"DeleteGroups", 1, func(g *generator) *op {
		return g.shareOp(&kmsg.DeleteGroupsRequest{Groups: []string{g.idleGroup()}})
	}},
	{"ListGroups", 1, func(g *generator) *op { return g.shareOp(&kmsg.ListGroupsRequest{}) }},
	{"FindCoordinator", 1, func(g *generator) *op {
		key := pick(g, "g:AAAAAAAAAAAAAAAAAAAAAg:0", "g:h:AAAAAAAAAAAAAAAAAAAAAg:1", "g:0", "g:id:0", "")
		return g.shareOp(&kmsg.FindCoordinatorRequest{CoordinatorType: 2, CoordinatorKey: key,
			CoordinatorKeys: []string{key}})
	}},
}

// shareSetup returns setup request number i, or nil after the last one.
func (g *generator) shareSetup(i int) *op {
	switch i {
	case 0:
		g.shares = shareModel{epochs: map[string]int32{}, sessions: map[string]int32{},
			held: map[string][]acknowledgement{}}
		return &op{changes: true, req: &kmsg.CreateTopicsRequest{Version: 4, TimeoutMillis: 10_000,
			Topics: []kmsg.CreateTopicsRequestTopic{{Topic: queueTopic, NumPartitions: -1, ReplicationFactor: 1}}}}
	case 1, 2:
		return alterOp([]string{membersGroup, fetchGroup}[i-1], queueTopic, 0, 0, 1)
	}
	return nil
}

func (g *generator) shareOp(req kmsg.Request) *op {
	g.version(req)
	return &op{req: req}
}

// addEntry appends an element with its default values to a list of a request.
func addEntry[T any](list *[]T) *T {
	*list = append(*list, *new(T))
	element := &(*list)[len(*list)-1]
	any(element).(interface{ Default() }).Default()
	return element
}

// usuallyOr returns the usual value, and one of the others once in ten times.
func usuallyOr[T any](g *generator, usual T, others ...T) T {
	if g.chance(10) {
		return pick(g, others...)
	}
	return usual
}

func (g *generator) produceToQueue() *op {
	records := make([]rec, 1+g.IntN(4))
	for i := range records {
		records[i] = rec{offsetDelta: int64(i), value: fmt.Append(nil, g.IntN(100))}
	}
	req := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 10_000}
	t := addEntry(&req.Topics)
	t.Topic, addEntry(&t.Partitions).Records = queueTopic, newBatch(g.now, records).encode()
	return &op{req: req}
}

func (g *generator) shareHeartbeat() *op {
	member := usuallyOr(g, pick(g, "a", "b", "c"), "", "an ID that has more than 36 characters")
	epoch := g.shares.epochs[member]
	req := &kmsg.ShareGroupHeartbeatRequest{GroupID: usuallyOr(g, membersGroup, ""), MemberID: member,
		MemberEpoch: usuallyOr(g, pick(g, epoch, epoch, epoch, -1), 0, -2, epoch+1),
		RackID:      usuallyOr(g, nil, new(""), new("r"))}
	if req.MemberEpoch == 0 || g.chance(4) { // only one member reads the topic, so the assignment is determined
		req.SubscribedTopicNames = usuallyOr(g, []string{pick(g, "never", "never.made")}, []string{})
		if member == "a" && !g.chance(4) {
			req.SubscribedTopicNames = []string{queueTopic}
		}
	}
	o := g.shareOp(req)
	o.then = func(resp kmsg.Response) {
		if r := resp.(*kmsg.ShareGroupHeartbeatResponse); r.ErrorCode == 0 {
			g.shares.epochs[member] = max(r.MemberEpoch, 0)
		}
	}
	return o
}

func (g *generator) shareDescribe() *op {
	return g.shareOp(&kmsg.ShareGroupDescribeRequest{GroupIDs: []string{membersGroup, pick(g, fetchGroup, "never", "")},
		IncludeAuthorizedOperations: g.chance(2)})
}

// idleGroup returns a group ID for an admin request. It occasionally returns a group with members, for which the
// request must fail.
func (g *generator) idleGroup() string {
	if g.shares.epochs["a"] > 0 && g.chance(4) {
		return membersGroup
	}
	return usuallyOr(g, pick(g, "g-idle", "g-ünused"), "")
}

func alterOp(group, topic string, start int64, partitions ...int32) *op {
	req := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group}
	t := addEntry(&req.Topics)
	for _, partition := range partitions {
		p := addEntry(&t.Partitions)
		t.Topic, p.Partition, p.StartOffset = topic, partition, start
	}
	return &op{req: req, changes: true} // Kafka records the partitions as initialized after it has responded
}

func (g *generator) alterShareOffsets() *op {
	return alterOp(g.idleGroup(), usuallyOr(g, queueTopic, "never"), pick(g, int64(-1), 0, 3), 0,
		usuallyOr(g, int32(1), 7))
}

func (g *generator) deleteShareOffsets() *op {
	req := &kmsg.DeleteShareGroupOffsetsRequest{GroupID: g.idleGroup()}
	addEntry(&req.Topics).Topic = usuallyOr(g, queueTopic, "never")
	return g.shareOp(req)
}

func (g *generator) describeShareOffsets() *op {
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	group := addEntry(&req.Groups)
	if group.GroupID = pick(g, "g-idle", "g-ünused", fetchGroup, "never"); g.chance(2) {
		t := addEntry(&group.Topics)
		t.Topic, t.Partitions = usuallyOr(g, queueTopic, "never"), []int32{0, 1}
	}
	return g.shareOp(req)
}

// acknowledgements returns acknowledgements for some of the offset ranges that a member has acquired. It occasionally
// returns an invalid one.
func (g *generator) acknowledgements(member string, types ...int8) []acknowledgement {
	held := g.shares.held[member]
	slices.SortFunc(held, func(a, b acknowledgement) int { return int(a.FirstOffset - b.FirstOffset) })
	if g.chance(10) {
		return []acknowledgement{pick(g, acknowledgement{FirstOffset: 3, LastOffset: 2, AcknowledgeTypes: []int8{1}},
			acknowledgement{AcknowledgeTypes: []int8{9}}, acknowledgement{AcknowledgeTypes: []int8{1, 1}},
			acknowledgement{})}
	}
	n := g.IntN(len(held) + 1)
	g.shares.held[member] = held[n:]
	for i := range held[:n] {
		for range pick(g, 1, held[i].LastOffset-held[i].FirstOffset+1) {
			held[i].AcknowledgeTypes = append(held[i].AcknowledgeTypes, pick(g, types...))
		}
	}
	return held[:n]
}

func (g *generator) shareFetch() *op {
	member := pick(g, "a", "b")
	next := g.shares.sessions[member]
	req := &kmsg.ShareFetchRequest{GroupID: new(fetchGroup), MemberID: &member, MaxWaitMillis: 150, MinBytes: 1,
		MaxBytes: roomy, MaxRecords: pick(g, int32(1), 3, 500), BatchSize: 500, ShareAcquireMode: int8(g.IntN(2)),
		ShareSessionEpoch: usuallyOr(g, next, next+5)}
	t := addEntry(&req.Topics)
	t.TopicID = queueID
	if p := addEntry(&t.Partitions); next > 0 && req.ShareSessionEpoch == next {
		p.AcknowledgementBatches = g.acknowledgements(member, 1, 1, 3) // a release would race with the fetch
	}
	o := g.shareOp(req)
	if req.Version < 2 || req.ShareAcquireMode == 0 { // the brokers round a redelivery up to different boundaries
		req.MaxRecords = 500
	}
	o.then = func(resp kmsg.Response) {
		r := resp.(*kmsg.ShareFetchResponse)
		if r.ErrorCode == 0 {
			g.shares.sessions[member]++
		}
		for _, t := range r.Topics {
			for _, a := range t.Partitions[0].AcquiredRecords {
				g.shares.held[member] = append(g.shares.held[member],
					acknowledgement{FirstOffset: a.FirstOffset, LastOffset: a.LastOffset})
			}
		}
	}
	return o
}

func (g *generator) shareAcknowledge() *op {
	member := pick(g, "a", "b")
	next := g.shares.sessions[member]
	req := &kmsg.ShareAcknowledgeRequest{GroupID: new(fetchGroup), MemberID: &member,
		ShareSessionEpoch: usuallyOr(g, next, 0, next+5)}
	if req.ShareSessionEpoch == next {
		t := addEntry(&req.Topics)
		p := addEntry(&t.Partitions)
		t.TopicID = queueID
		for _, a := range g.acknowledgements(member, 0, 1, 1, 2, 2, 3) {
			*addEntry(&p.AcknowledgementBatches) = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch(a)
		}
	}
	o := g.shareOp(req)
	o.then = func(resp kmsg.Response) {
		if resp.(*kmsg.ShareAcknowledgeResponse).ErrorCode == 0 {
			g.shares.sessions[member]++
		}
	}
	return o
}

// keepAcquired removes the batches without acquired records, which Kafka also sends and clients skip.
func keepAcquired(r *kmsg.ShareFetchResponse) {
	const atLastDelta = 23
	for _, t := range r.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			batches, _ := split(p.Records)
			p.Records = slices.Concat(slices.DeleteFunc(batches, func(b []byte) bool {
				first := int64(binary.BigEndian.Uint64(b))
				last := first + int64(binary.BigEndian.Uint32(b[atLastDelta:]))
				for _, a := range p.AcquiredRecords {
					if a.FirstOffset <= last && first <= a.LastOffset {
						return false
					}
				}
				return true
			})...)
		}
	}
}

// shareRules list the expected differences between Kafka and Odradek with -share.
var shareRules = []rule{
	{name: "share-start-offset", rare: true, holds: func(o *op, d *difference, _ kmsg.Response) bool {
		req, ok := o.req.(*kmsg.DescribeShareGroupOffsetsRequest)
		return ok && req.Groups[0].GroupID == fetchGroup && d.plain == "Groups.Topics.Partitions.StartOffset" &&
			less(d.kafka, d.ours)
	}},
	{name: "share-lag", rare: true, holds: func(_ *op, d *difference, _ kmsg.Response) bool {
		return d.plain == "Groups.Topics.Partitions.Lag" && less(d.kafka, int64(0)) && d.ours == int64(0)
	}},
}
