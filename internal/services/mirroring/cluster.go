package mirroring

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// The highest request versions to send. Later versions use a different request layout.
const (
	metadataVersion    = 12
	listOffsetsVersion = 6
	fetchByName        = 12
	fetchByID          = 13
)

// partition identifies a topic partition. Its name and index are the same in both clusters.
type partition struct {
	topic string
	index int32
}

// noPartition marks an error that concerns a whole request.
var noPartition = partition{index: -1}

func (p partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

func comparePartitions(a, b partition) int {
	return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.index, b.index))
}

func partitionsOf(topic string, n int) []partition {
	list := make([]partition, n)
	for i := range list {
		list[i] = partition{topic, int32(i)}
	}
	return list
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// cluster holds the contents of one Metadata response.
type cluster struct {
	side      Side
	id        string
	brokers   []int32
	addresses []string // host:port of each broker, sorted
	topics    map[string]*clusterTopic
	errs      map[string]error // the errors of topics that were requested by name
}

type clusterTopic struct {
	id       record.UUID
	replicas int16
	leaders  []leader
	holders  [][]int32 // the brokers that have a replica of each partition
}

type leader struct {
	broker int32
	epoch  record.Epoch
}

// isRecreated reports whether the topic's ID differs from id. It returns false if either ID is unknown.
func (t *clusterTopic) isRecreated(id record.UUID) bool {
	return !id.IsZero() && !t.id.IsZero() && id != t.id
}

func (c *cluster) topic(name string) (*clusterTopic, error) {
	if t := c.topics[name]; t != nil {
		return t, nil
	}
	return nil, cmp.Or(c.errs[name],
		errorForCode(c.side, "Metadata", partition{name, -1}, errcode.UnknownTopicOrPartition,
			""))
}

func (c *cluster) leader(p partition) (leader, error) {
	t, err := c.topic(p.topic)
	switch {
	case err != nil:
		return leader{}, err
	case int(p.index) >= len(t.leaders):
		return leader{}, errorForCode(c.side, "Metadata", p, errcode.UnknownTopicOrPartition, "")
	case t.leaders[p.index].broker < 0:
		return leader{}, errorForCode(c.side, "Metadata", p, errcode.LeaderNotAvailable, "")
	}
	return t.leaders[p.index], nil
}

// markMetadataStale makes later Metadata requests go to another broker, because the last response may have been
// outdated.
func (s *Session) markMetadataStale(side Side) { s.staleCount[side]++ }

// metadataRequest returns a request that never auto-creates a topic.
func metadataRequest(topics []string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	if req.AllowAutoTopicCreation = false; topics != nil {
		req.Topics = make([]kmsg.MetadataRequestTopic, len(topics))
	}
	for i := range topics {
		req.Topics[i].Topic = &topics[i]
	}
	return req
}

// metadata returns the metadata of the given topics, or of all visible topics if topics is nil.
func (s *Session) metadata(side Side, topics []string) (*cluster, error) {
	req := metadataRequest(topics)
	var resp *kmsg.MetadataResponse
	var err error
	if known := s.brokers[side]; s.staleCount[side] > 0 && len(known) > 1 {
		again := *req
		resp, _ = sendRequest[*kmsg.MetadataResponse](s,
			call{side: side, to: proto.Broker(known[s.staleCount[side]%len(known)]),
				req: &again, version: metadataVersion})
		if resp == nil {
			s.markMetadataStale(side)
		}
	}
	if resp == nil {
		if resp, err = sendRequest[*kmsg.MetadataResponse](s, call{side: side, to: proto.Any(), req: req,
			version: metadataVersion}); err != nil {
			return nil, err
		}
	}
	c := clusterOf(side, resp)
	if s.brokers[side] = c.brokers; len(c.brokers) == 0 {
		return nil, errorForCode(side, "Metadata", noPartition, errcode.LeaderNotAvailable, "no broker is available")
	}
	return c, nil
}

func clusterOf(side Side, resp *kmsg.MetadataResponse) *cluster {
	c := &cluster{side: side, id: stringOrEmpty(resp.ClusterID), topics: map[string]*clusterTopic{},
		errs: map[string]error{}}
	for _, b := range resp.Brokers {
		c.brokers, c.addresses = append(c.brokers, b.NodeID), append(c.addresses, fmt.Sprintf("%s:%d", b.Host, b.Port))
	}
	slices.Sort(c.addresses)
	slices.Sort(c.brokers)
	for i := range resp.Topics {
		topicMetadata := &resp.Topics[i]
		name := stringOrEmpty(topicMetadata.Topic)
		if topicMetadata.ErrorCode != 0 || len(topicMetadata.Partitions) == 0 {
			c.errs[name] = errorForCode(side, "Metadata", partition{name, -1}, topicMetadata.ErrorCode, "")
			continue
		}
		t := &clusterTopic{id: topicMetadata.TopicID, replicas: int16(len(topicMetadata.Partitions[0].Replicas)),
			leaders: slices.Repeat([]leader{{broker: -1}}, len(topicMetadata.Partitions)),
			holders: make([][]int32, len(topicMetadata.Partitions))}
		for _, p := range topicMetadata.Partitions {
			if p.Partition >= 0 && int(p.Partition) < len(t.leaders) {
				t.leaders[p.Partition] = leader{p.Leader, record.Epoch(p.LeaderEpoch)}
				t.holders[p.Partition] = p.Replicas
			}
		}
		c.topics[name] = t
	}
	return c
}

// sourceMetadata returns metadata from the mirror's source cluster. It fails if the cluster ID is not the expected one.
func (s *Session) sourceMetadata(m *mirror.Mirror, topics []string) (*cluster, error) {
	c, err := s.metadata(Source, topics)
	if err == nil && c.id != m.Source {
		return nil, errorf(Failed, "the source has the cluster ID %s, but the mirror %s copies from %s: correct "+
			"bootstrap.servers in the source's client file", c.id, m.Name, m.Source)
	}
	return c, err
}

// offsetKind selects which offset ListOffsets returns.
type offsetKind int

const (
	logStart offsetKind = iota
	highWatermark
	lastStable
)

// offsets is the result of ListOffsets.
type offsets struct {
	byPartition map[partition]record.Offset
	errs        map[partition]error
	err         error // the first error in errs
}

func (o *offsets) fail(p partition, err error) { o.errs[p], o.err = err, cmp.Or(o.err, err) }

// listOffsets sends ListOffsets to the partition leaders, using the leader epochs from c.
func (s *Session) listOffsets(c *cluster, list []partition, at offsetKind) offsets {
	o := offsets{byPartition: map[partition]record.Offset{}, errs: map[partition]error{}}
	requests := map[int32]*kmsg.ListOffsetsRequest{}
	for _, p := range list {
		l, err := c.leader(p)
		if err != nil {
			o.fail(p, err)
			continue
		}
		if requests[l.broker] == nil {
			requests[l.broker] = kmsg.NewPtrListOffsetsRequest()
		}
		addListOffsets(requests[l.broker], p, l.epoch, at)
	}
	var calls []call
	for _, broker := range sortedKeys(requests) {
		calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: requests[broker],
			version: listOffsetsVersion})
	}
	for i, r := range s.sendAll(calls) {
		o.addResponse(c.side, calls[i].req.(*kmsg.ListOffsetsRequest), r)
	}
	if o.err != nil {
		s.markMetadataStale(c.side)
	}
	return o
}

func addListOffsets(req *kmsg.ListOffsetsRequest, p partition, epoch record.Epoch, at offsetKind) {
	q := kmsg.NewListOffsetsRequestTopicPartition()
	q.Partition, q.CurrentLeaderEpoch, q.Timestamp = p.index, int32(epoch), -1
	switch req.ReplicaID = -1; at {
	case logStart:
		q.Timestamp = -2
	case lastStable:
		req.IsolationLevel = 1
	}
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.topic {
		req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.topic})
	}
	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, q)
}

func (o *offsets) addResponse(side Side, req *kmsg.ListOffsetsRequest, r Result) {
	if resp, ok := r.Response.(*kmsg.ListOffsetsResponse); ok {
		for _, t := range resp.Topics {
			for _, q := range t.Partitions {
				p := partition{t.Topic, q.Partition}
				if err := errorForCode(side, "ListOffsets", p, q.ErrorCode, ""); err != nil {
					o.fail(p, err)
				} else if q.Offset >= 0 {
					o.byPartition[p] = record.Offset(q.Offset)
				}
			}
		}
	}
	for _, t := range req.Topics {
		for _, q := range t.Partitions {
			p := partition{t.Topic, q.Partition}
			if _, ok := o.byPartition[p]; !ok && o.errs[p] == nil {
				o.fail(p, cmp.Or(r.Err, errorForCode(side, "ListOffsets", p, errcode.OffsetNotAvailable, "")))
			}
		}
	}
}

// span is a range of offsets, from start up to but not including end.
type span struct{ start, end record.Offset }

// spans returns the range from the log start offset to the high watermark for each partition of a topic.
func (s *Session) spans(side Side, topic string) (t *clusterTopic, all []span, err error) {
	err = s.retry(func() error {
		c, err := s.metadata(side, []string{topic})
		if err != nil {
			return err
		}
		if t, err = c.topic(topic); err != nil {
			return err
		}
		list := partitionsOf(topic, len(t.leaders))
		starts, ends := s.listOffsets(c, list, logStart), s.listOffsets(c, list, highWatermark)
		all = nil
		for _, p := range list {
			all = append(all, span{starts.byPartition[p], ends.byPartition[p]})
		}
		return cmp.Or(starts.err, ends.err)
	})
	return t, all, err
}
