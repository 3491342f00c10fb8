package model

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// This file has the common part of the models of logs, producers and transactions. The partitions of a request are
// independent. The result for each must follow from one metadata image and one state of the replica that existed while
// the request was in flight.

func logSpec(key kmsg.Key) spec {
	of := func(expect func(*LogExchange) kmsg.Response, unchecked ...[2]string) spec {
		return spec{unchecked: unchecked, expect: func(v *view) kmsg.Response {
			x := v.began.(*LogExchange)
			if x.expected == nil { // the model tries the images itself, and updates its state only once
				x.view = v
				x.expected = expect(x)
			}
			if x.hasQuota() {
				v.allowed["ThrottleMillis"] = nil // oracles U1 to U3 check the throttle time
			}
			return x.expected
		}}
	}
	switch key {
	case kmsg.Produce:
		return of((*LogExchange).produce, [2]string{"ErrorMessage", "Kafka has a message only for some errors"})
	case kmsg.Fetch:
		return of((*LogExchange).fetch)
	case kmsg.ListOffsets:
		return of((*LogExchange).listOffsets,
			[2]string{"OldStyleOffsets", "only version 0 has it, which the broker does not serve"})
	case kmsg.DeleteRecords:
		return of((*LogExchange).deleteRecords)
	case kmsg.OffsetForLeaderEpoch:
		return of((*LogExchange).offsetForLeaderEpoch)
	case kmsg.DescribeProducers:
		return of((*LogExchange).describeProducers)
	case kmsg.WriteTxnMarkers:
		return of((*LogExchange).writeTxnMarkers)
	case kmsg.DescribeLogDirs:
		return of((*LogExchange).describeLogDirs, [2]string{"TotalBytes", "the model has no file system"},
			[2]string{"UsableBytes", "the broker estimates it between two measurements"},
			[2]string{"UnknownTags", "Odradek adds its own fields"})
	case kmsg.AlterReplicaLogDirs:
		return of((*LogExchange).alterReplicaLogDirs)
	case kmsg.InitProducerID:
		return of((*LogExchange).initProducerID)
	case kmsg.AddPartitionsToTxn:
		return of((*LogExchange).addPartitionsToTxn)
	case kmsg.AddOffsetsToTxn:
		return of((*LogExchange).addOffsetsToTxn)
	case kmsg.EndTxn:
		return of((*LogExchange).endTxn)
	case kmsg.DescribeTransactions:
		return of((*LogExchange).describeTransactions)
	case kmsg.ListTransactions:
		return of((*LogExchange).listTransactions)
	}
	return spec{}
}

// LogExchange is a request about logs, producers or transactions that waits for its response.
type LogExchange struct {
	*view    // set by Check
	exchange *Exchange
	logs     *LogState
	conn     uint64

	images  []*image.Image // the metadata that was in effect at any time since the request, oldest first
	windows []*replicaWindow
	trouble LogTrouble // everything that has happened since the request
	from    LogClock   // the times of the first and the last sample
	to      LogClock
	appends int // index in LogState.appends of the first batch that the request can have caused

	causes     oracle.Causes
	failedDirs oracle.DirSet
	sessions   int // LogState.opened when the request arrived

	firstSenders []record.ProducerID // the producers whose first batches for this process are in the request

	expected kmsg.Response
	byTimer  bool     // a timer has caused the response
	untimely string   // why the response came at the wrong time
	notes    []string // explain why a view does not fit
}

// partitionName identifies a partition as a request does, by either the name or the ID of its topic.
type partitionName struct {
	topic     string
	id        record.UUID
	partition int32
}

// in returns the topic and the partition of that name. Both are nil if they do not exist.
func (n partitionName) in(img *image.Image) (t *image.Topic, p *image.Partition) {
	if n.id.IsZero() {
		t, _ = img.Topic(n.topic)
	} else {
		t, _ = img.TopicByID(n.id)
	}
	if t != nil && n.partition >= 0 && int(n.partition) < len(t.Partitions) {
		p = t.Partitions[n.partition]
	}
	return t, p
}

// replicaWindow holds the states that the local replica of a partition had while a request was in flight.
type replicaWindow struct {
	name    partitionName
	samples []replicaSample // oldest first
}

// replicaSample is a replica at one instant.
type replicaSample struct {
	id stream.ID
	ReplicaState
	replicaLog
}

// IsLogRequest reports whether the requests of an API must be passed to LogRequest instead of Request.
func IsLogRequest(key int16) bool { return logSpec(kmsg.Key(key)).expect != nil }

// LogRequest begins an exchange on a connection, and keeps the frame. It returns nil if the request gets no response.
func (b *Broker) LogRequest(client Client, frame []byte, conn uint64) *LogExchange {
	x := b.Request(client, frame)
	if x == nil {
		return nil
	}
	var firstSenders []record.ProducerID
	if req, ok := x.request.(*kmsg.ProduceRequest); ok {
		if firstSenders = b.Logs.beginProduce(req); req.Acks == 0 {
			return nil
		}
	}
	l := &LogExchange{exchange: x, logs: &b.Logs, conn: conn, images: []*image.Image{b.latest.image},
		from: b.Logs.host.Clock(), appends: len(b.Logs.appends), firstSenders: firstSenders}
	x.began = l
	if req, ok := x.request.(*kmsg.FetchRequest); ok {
		b.Logs.beginFetch(req)
		l.sessions = b.Logs.opened
	}
	l.Sample()
	return l
}

// Sample records the current state of the request's partitions. Call it after the step in which the core has received
// the request, and after each change of the metadata.
func (x *LogExchange) Sample() {
	l := x.logs
	if l.image.Offset() > x.newest().Offset() {
		x.images = append(x.images, l.image)
	}
	x.to, x.trouble = l.host.Clock(), x.trouble|l.host.Trouble()
	x.failedDirs |= l.host.FailedDirs()
	if len(x.windows) == 0 || x.request().Key() != int16(kmsg.Fetch) && x.request().Key() != int16(kmsg.Produce) {
		x.eachPartition(func(name partitionName) { x.window(name) })
	}
	for _, w := range x.windows {
		if t, p := w.name.in(l.image); p != nil {
			x.addSample(w, l.sample(stream.ID{Topic: t.ID, Partition: w.name.partition}))
		}
	}
}

// addSample adds a sample to a window. A replica that is removed has grown unobserved since the previous sample, so a
// waiting fetch may have seen any high watermark up to the end of its log.
func (x *LogExchange) addSample(w *replicaWindow, s replicaSample) {
	n, log := len(w.samples), x.logs.logs[s.id]
	if n > 1 && !s.Present && w.samples[n-1].Present && w.samples[n-1].id == s.id && log != nil &&
		len(log.batches) > 0 && x.request().Key() == int16(kmsg.Fetch) {
		last, end := w.samples[n-1], int64(log.batches[len(log.batches)-1].NextOffset())
		last.replicaLog, last.End, last.Written, last.HighWatermark = *log, end, end, end
		w.samples = append(w.samples, last)
	}
	w.samples = append(w.samples, s)
}

// Check compares a response frame, with its size field, with the model. byTimer is set if a timer has caused the
// response.
func (x *LogExchange) Check(frame []byte, byTimer bool) error {
	x.byTimer = byTimer
	x.Sample()
	err := x.exchange.Check(frame)
	if err == nil && x.untimely != "" {
		err = fmt.Errorf("%s; the request was %s", x.untimely, format(x.request()))
	}
	if err != nil {
		return fmt.Errorf("%w; after %d ms, with %d metadata images and the conditions %05b; %s", err, x.elapsedMs(),
			len(x.images), x.trouble, strings.Join(slices.Compact(x.notes), "; "))
	}
	return nil
}

func (x *LogExchange) request() kmsg.Request { return x.exchange.request }

func (x *LogExchange) version() int16 { return x.request().GetVersion() }

func (x *LogExchange) newest() *image.Image { return x.images[len(x.images)-1] }

func (x *LogExchange) elapsedMs() int64 { return x.to.Ms - x.from.Ms }

func (x *LogExchange) has(t LogTrouble) bool { return x.trouble&t != 0 }

func (x *LogExchange) hasQuota() bool {
	for range x.images[0].Quotas() {
		return true
	}
	return false
}

func (x *LogExchange) window(name partitionName) *replicaWindow {
	for _, w := range x.windows {
		if w.name == name {
			return w
		}
	}
	if len(x.logs.spare) == 0 {
		x.logs.spare = append(x.logs.spare, &replicaWindow{})
	}
	w := x.logs.spare[len(x.logs.spare)-1]
	w.name, w.samples = name, w.samples[:0]
	x.windows, x.logs.spare = append(x.windows, w), x.logs.spare[:len(x.logs.spare)-1]
	return w
}

// Release lets later exchanges reuse the memory of one that has ended.
func (x *LogExchange) Release() { x.logs.spare, x.windows = append(x.logs.spare, x.windows...), nil }

// eachPartition lists the partitions on which the response depends.
func (x *LogExchange) eachPartition(visit func(partitionName)) {
	switch req := x.request().(type) {
	case *kmsg.ProduceRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				visit(partitionName{t.Topic, t.TopicID, p.Partition})
			}
		}
	case *kmsg.ListOffsetsRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				visit(partitionName{topic: t.Topic, partition: p.Partition})
			}
		}
	case *kmsg.FetchRequest:
		parts, _ := x.logs.fetched(req)
		for _, p := range parts {
			visit(p.name)
		}
	default:
		key := kmsg.Key(req.Key())
		ofCoordinator := !slices.Contains([]kmsg.Key{kmsg.DeleteRecords, kmsg.OffsetForLeaderEpoch,
			kmsg.DescribeProducers, kmsg.WriteTxnMarkers, kmsg.DescribeLogDirs, kmsg.AlterReplicaLogDirs}, key)
		for t := range x.logs.image.Topics() { // these requests are rare, so a superset is cheap
			for i := 0; i < len(t.Partitions) && (!ofCoordinator || t.Name == txnStateTopic); i++ {
				visit(partitionName{topic: t.Name, partition: int32(i)})
			}
		}
	}
}

// replicaView is one combination of metadata and replica state from which a partition's result may follow.
type replicaView struct {
	*LogExchange
	replicaSample
	exemptions
	image   *image.Image
	topic   *image.Topic     // nil if it does not exist
	part    *image.Partition // likewise
	samples []replicaSample  // all samples in which the broker had this replica
	before  int64            // the lowest end offset of the log during the request
}

// views calls try for each view of a partition, newest first, until it returns true.
func (x *LogExchange) views(name partitionName, try func(*replicaView) bool) bool {
	all := x.window(name).samples
	for _, img := range slices.Backward(x.images) {
		r := replicaView{LogExchange: x, image: img}
		var own []replicaSample
		if r.topic, r.part = name.in(img); r.part != nil {
			own = filtered(all, func(s *replicaSample) bool { return s.id.Topic == r.topic.ID })
			r.samples = filtered(own, func(s *replicaSample) bool { return s.Present })
		}
		if _, p := name.in(x.images[0]); p != nil && len(own) > 0 {
			r.before = slices.MinFunc(own, func(a, b replicaSample) int { return int(a.End - b.End) }).End
		}
		if len(own) == 0 {
			own = []replicaSample{{id: stream.ID{Partition: name.partition}}}
		}
		r.exemptions = r.exemptionsFor(own)
		suspect := slices.ContainsFunc(r.samples, func(s replicaSample) bool { return s.suspect })
		for _, r.replicaSample = range slices.Backward(own) {
			if r.suspect = suspect; try(&r) {
				return true
			}
			if r.Offline && !own[0].Offline { // it may have reached these offsets before it went offline
				if r.Offline = false; try(&r) {
					return true
				}
			}
		}
	}
	return false
}

// filtered returns the items that pass a test. It shares the memory of the list if all of them do.
func filtered[T any](list []T, keep func(*T) bool) []T {
	for i := range list {
		if !keep(&list[i]) {
			return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return !keep(&item) })
		}
	}
	return list
}

// resultFor returns got if a rule yields it for some view of a partition. Otherwise it returns the rule's result for
// the newest view, but prefers one with the error code of got.
func resultFor[R any](x *LogExchange, name partitionName, got R, rule func(*replicaView) R) R {
	var results []R
	if x.views(name, func(r *replicaView) bool {
		results = append(results, rule(r))
		if !reflect.DeepEqual(&results[len(results)-1], &got) {
			return false
		}
		r.countExemptions(func() bool { return reflect.DeepEqual(rule(r), got) })
		return true
	}) {
		return got
	}
	if _, p := name.in(x.newest()); p != nil {
		x.notes = append(x.notes, fmt.Sprintf("the partition is %+v", *p))
	}
	for _, s := range x.window(name).samples {
		x.notes = append(x.notes, fmt.Sprintf("%v was %+v", s.id, s.ReplicaState))
	}
	code := func(result R) int64 { return reflect.ValueOf(result).FieldByName("ErrorCode").Int() }
	return results[max(slices.IndexFunc(results, func(r R) bool { return code(r) == code(got) }), 0)]
}

// firstWhere returns the first entry of a list that passes a test, or the zero value.
func firstWhere[T any](list []T, is func(T) bool) (entry T) {
	if i := slices.IndexFunc(list, is); i >= 0 {
		return list[i]
	}
	return entry
}

// errorCauses decides on the error code of a result. If a request has several defects, any of their codes is allowed.
type errorCauses struct {
	got       int16 // the code in the response
	explained bool
	required  errcode.Code
}

// may allows the codes if there is a cause for them.
func (c *errorCauses) may(cause bool, codes ...errcode.Code) {
	c.explained = c.explained || cause && slices.Contains(codes, errcode.Code(c.got))
}

// must is like may, but also rules out success. It returns cause.
func (c *errorCauses) must(cause bool, codes ...errcode.Code) bool {
	if c.may(cause, codes...); cause && c.required == errcode.None {
		c.required = codes[0]
	}
	return cause
}

// code returns the expected error code.
func (c *errorCauses) code() int16 {
	if c.explained {
		return c.got
	}
	return int16(c.required)
}

// hosted applies the rules for a partition that is unknown, is not on this broker or is offline. It reports whether the
// broker has a replica to serve.
func (r *replicaView) hosted(c *errorCauses) bool {
	if c.must(r.part == nil, errcode.UnknownTopicOrPartition) {
		return false
	}
	c.may(r.dirFailed, errcode.KafkaStorageError)
	c.may(r.has(Stopping) || r.withheld(), errcode.NotLeaderOrFollower)
	c.may(slices.ContainsFunc(r.images, func(img *image.Image) bool { // one change may delete and recreate a topic
		_, exists := img.TopicByID(r.topic.ID)
		return !exists
	}), errcode.UnknownTopicOrPartition)
	assigned := slices.Contains(r.part.Replicas, record.NodeID(r.broker.ID))
	if r.Present {
		return !c.must(r.Offline, errcode.KafkaStorageError) && !c.must(!assigned, errcode.NotLeaderOrFollower)
	}
	// A late report of corruption can mark a replica as lost that was removed and added again meanwhile.
	c.may(r.part.DirectoryOf(record.NodeID(r.broker.ID)) == image.DirLost, errcode.KafkaStorageError)
	// A new replica waits until the files of an earlier topic of its name are gone, and until its metadata is durable.
	earlier, recreated := r.logs.cluster.created[r.topic.Name]
	waits := recreated && earlier != r.topic.ID || len(r.images) > 1 || !r.logs.cluster.Alone
	c.must(!assigned || waits || !r.dirExhausted, errcode.NotLeaderOrFollower)
	c.must(assigned && (r.dirFailed || r.dirExhausted || r.replaced), errcode.KafkaStorageError)
	return false
}

// withheld reports whether a withdrawal has applied to the partition during the request.
func (r *replicaView) withheld() bool {
	return r.has(Withdrawn) && !slices.Equal(r.part.Isr, []record.NodeID{record.NodeID(r.broker.ID)})
}

func (r *replicaView) leads() bool { return int32(r.part.Leader) == r.broker.ID }

// led is like hosted, but also requires that the broker leads in the epoch that the client knows, if any (KIP-320).
func (r *replicaView) led(c *errorCauses, epoch int32) bool {
	if !r.hosted(c) {
		return false
	}
	c.must(epoch != -1 && epoch < int32(r.part.LeaderEpoch), errcode.FencedLeaderEpoch)
	c.must(epoch > int32(r.part.LeaderEpoch), errcode.UnknownLeaderEpoch)
	c.must(!r.leads() || r.withheld() && !r.has(NotWithdrawn), errcode.NotLeaderOrFollower)
	c.may(r.image.Restoring(r.topic.ID) != nil || r.reelected(), errcode.NotLeaderOrFollower)
	c.may(r.Truncating, errcode.NotLeaderOrFollower, errcode.UnknownLeaderEpoch)
	if m := r.image.Mirrored(r.topic.ID); m.ReadOnly() { // after a rejoin, the leader first truncates its log
		c.may(len(m.Partition(r.id.Partition).Cuts) > 0, errcode.NotLeaderOrFollower)
	}
	if p := r.image.TierPointer(r.topic.ID, r.id.Partition); p.Tiered { // it first restarts from the object store
		end := int64(p.End)
		c.may(r.End < end || r.LocalStart < end && r.epochAt(end-1) != int32(p.LastEpoch), errcode.NotLeaderOrFollower)
	}
	return c.required == errcode.None
}

// reelected reports whether the partition has had several leader epochs during the request.
func (r *replicaView) reelected() bool {
	return slices.ContainsFunc(r.images, func(img *image.Image) bool {
		_, p := partitionName{id: r.topic.ID, partition: r.id.Partition}.in(img)
		return p == nil || p.LeaderEpoch != r.part.LeaderEpoch
	})
}

func (r *replicaView) rules() *LogTopicRules { return r.logs.host.Topic(r.image, r.topic.Name) }

// underMinISR reports whether the partition has too few in-sync replicas for acks=all.
func (r *replicaView) underMinISR(replicas int) bool {
	minISR := cmp.Or(r.rules().MinISR, DefaultMinISR(len(r.part.Replicas)-len(r.part.Adding)))
	return len(r.part.Isr) < min(minISR, max(replicas, 1))
}

// within returns the value closest to got that an offset of the replica has passed during the request.
func (r *replicaView) within(got int64, offset func(*replicaSample) int64) int64 {
	low := offset(&r.replicaSample)
	high := low
	for i := range r.samples {
		at := offset(&r.samples[i])
		low, high = min(low, at), max(high, at)
	}
	return min(max(got, low), high)
}

// rewritten reports whether the replica has changed during the request in any other way than by appends.
func (r *replicaView) rewritten() bool {
	return r.reelected() || slices.ContainsFunc(r.samples, func(s replicaSample) bool {
		return s.Changing || s.Truncating || s.rewrites != r.rewrites || s.Start != r.Start ||
			s.LocalStart != r.LocalStart
	})
}

// leaderHint returns the leader that accompanies an error (KIP-951), and adds its address to a list.
func (x *LogExchange) leaderHint(name partitionName, got [2]int32, brokers, gotBrokers *[]kmsg.FetchResponseBroker,
) (hint [2]int32) {
	if none := [2]int32{-1, -1}; x.has(Withdrawn) && (got == none || !x.has(NotWithdrawn)) {
		return none
	}
	var node kmsg.FetchResponseBroker
	for _, x.view.image = range x.images {
		hint, node = [2]int32{-1, -1}, kmsg.FetchResponseBroker{NodeID: -1}
		if _, p := name.in(x.view.image); p != nil && p.Leader != record.NoNode {
			if hint = [2]int32{int32(p.Leader), int32(p.LeaderEpoch)}; x.alive(p.Leader) {
				b, _ := x.endpoint(p.Leader)
				node = kmsg.FetchResponseBroker{NodeID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack}
			}
		}
		listed := slices.ContainsFunc(*gotBrokers, func(b kmsg.FetchResponseBroker) bool { return b.NodeID == hint[0] })
		if hint == got && listed == (node.NodeID >= 0) {
			break
		}
	}
	if node.NodeID >= 0 &&
		!slices.ContainsFunc(*brokers, func(b kmsg.FetchResponseBroker) bool { return b.NodeID == node.NodeID }) {
		*brokers = append(*brokers, node)
	}
	return hint
}
