package query

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

func view(t *testing.T, entries ...config.Entry) *View {
	cfg, err := config.ParseNode(entries)
	if err != nil {
		t.Fatal(err)
	}
	id := record.UUID{1}
	img, err := image.Empty().Replay([]image.Record{
		&image.RegisterBrokerRecord{BrokerID: 1, IncarnationID: record.UUID{2}, EndPoints: []image.Endpoint{{Name: "PLAINTEXT", Host: "configured", Port: 9}}},
		&image.RegisterBrokerRecord{BrokerID: 2, IncarnationID: record.UUID{3}, Fenced: true,
			EndPoints: []image.Endpoint{{Name: "PLAINTEXT", Host: "second", Port: 9}}},
		&image.TopicRecord{Name: "t", ID: id},
		&image.PartitionRecord{TopicID: id, Replicas: []record.NodeID{1}, Isr: []record.NodeID{1}, Leader: 1, LeaderEpoch: 4},
		&image.PartitionRecord{PartitionID: 1, TopicID: id, Replicas: []record.NodeID{2}, Isr: []record.NodeID{2}, Leader: record.NoNode},
	}, image.At{Offset: 5})
	if err != nil {
		t.Fatal(err)
	}
	return &View{Image: img, Self: 1, ClusterID: "c", Config: cfg}
}

func metadata(version int16, names ...string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = version
	for _, name := range names {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &name
		req.Topics = append(req.Topics, t)
	}
	return req
}

func TestMetadata(t *testing.T) {
	v := view(t)
	resp := Metadata(v, metadata(12), api.Reached{Listener: "PLAINTEXT", Address: "10.0.0.7:9092"})
	if len(resp.Brokers) != 1 || resp.Brokers[0].Host != "10.0.0.7" || resp.Brokers[0].Port != 9092 {
		t.Errorf("brokers %+v: a fenced one is hidden, and we are where the client reached us", resp.Brokers)
	}
	if len(resp.Topics) != 1 || *resp.Topics[0].Topic != "t" || resp.Topics[0].Partitions[0].LeaderEpoch != 4 {
		t.Errorf("topics %+v", resp.Topics)
	}
	if p := resp.Topics[0].Partitions[1]; errcode.Code(p.ErrorCode) != errcode.LeaderNotAvailable {
		t.Errorf("a partition without leader: %+v", p)
	}
	resp = Metadata(v, metadata(12, "nope", "b/d"), api.Reached{Listener: "PLAINTEXT", Address: "[::1]:9092"})
	if errcode.Code(resp.Topics[0].ErrorCode) != errcode.UnknownTopicOrPartition || errcode.Code(resp.Topics[1].ErrorCode) != errcode.InvalidTopicException {
		t.Errorf("topics %+v", resp.Topics)
	}
	if resp.Brokers[0].Host != "::1" {
		t.Errorf("host %s", resp.Brokers[0].Host)
	}
	byID := metadata(12)
	byID.Topics = []kmsg.MetadataRequestTopic{{TopicID: [16]byte{1}}, {TopicID: [16]byte{9}}}
	resp = Metadata(v, byID, api.Reached{Listener: "PLAINTEXT", Address: "h:1"})
	if *resp.Topics[0].Topic != "t" || errcode.Code(resp.Topics[1].ErrorCode) != errcode.UnknownTopicID {
		t.Errorf("by id: %+v", resp.Topics)
	}
	advertised := view(t, config.Entry{Key: "advertised.listeners", Value: "PLAINTEXT://configured:9"})
	if b := Metadata(advertised, metadata(12), api.Reached{Listener: "PLAINTEXT", Address: "h:1"}).Brokers[0]; b.Host != "configured" || b.Port != 9 {
		t.Errorf("advertised as %+v", b)
	}
}

func TestWhoMakesTopics(t *testing.T) {
	v := view(t)
	allowed := metadata(12, "new")
	allowed.AllowAutoTopicCreation = true
	if _, ok := Answer(v, allowed, api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); ok {
		t.Error("a topic to be made is answered without the core")
	}
	if _, ok := Answer(v, metadata(12, "new"), api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); !ok {
		t.Error("a request that allows no creation goes to the core")
	}
	if _, ok := Answer(v, metadata(3, "new"), api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); ok {
		t.Error("before version 4 creation is always allowed")
	}
	if _, ok := Answer(view(t, config.Entry{Key: "auto.create.topics.enable", Value: "false"}), allowed, api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); !ok {
		t.Error("auto.create.topics.enable=false makes topics")
	}
	bad := metadata(12, "b/d")
	bad.AllowAutoTopicCreation = true
	if _, ok := Answer(v, bad, api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); !ok {
		t.Error("a name that cannot be goes to the core")
	}
	if _, ok := Answer(v, kmsg.NewPtrCreateTopicsRequest(), api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); ok {
		t.Error("CreateTopics is answered without the core")
	}
}

// A group's coordinator is the leader of its partition; until the topic is made the core is asked, and who looks for a share group is told at once that there is none.
func TestFindCoordinator(t *testing.T) {
	at := api.Reached{Listener: "PLAINTEXT", Address: "h:1"}
	v := view(t)
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.Version, req.CoordinatorKeys = 4, []string{"a", "b"} // "a" is 97, "b" 98: partitions 1 and 0 of 2
	if _, ok := Answer(v, req, at); ok {
		t.Error("the topic is not made, and the core is not asked")
	}
	groups := record.UUID{7}
	img, err := v.Image.Replay([]image.Record{&image.TopicRecord{Name: config.GroupsTopic, ID: groups}, &image.PartitionRecord{TopicID: groups, Replicas: []record.NodeID{1}, Leader: -1},
		&image.PartitionRecord{TopicID: groups, PartitionID: 1, Replicas: []record.NodeID{1}, Leader: 1}}, v.Image.At())
	if err != nil {
		t.Fatal(err)
	}
	v.Image = img
	answer, ok := Answer(v, req, at)
	if !ok {
		t.Fatal("the core is asked")
	}
	resp := answer.(*kmsg.FindCoordinatorResponse)
	if a, b := resp.Coordinators[0], resp.Coordinators[1]; a.Key != "a" || a.ErrorCode != 0 || a.NodeID != 1 || a.Port == 0 || b.Key != "b" || errcode.Code(b.ErrorCode) != errcode.CoordinatorNotAvailable {
		t.Errorf("%+v", resp)
	}
	req.CoordinatorType = 1
	if _, ok := Answer(v, req, at); ok {
		t.Error("the topic of transactions is not made, and the core is not asked")
	}
	req.Version, req.CoordinatorType, req.CoordinatorKeys = 6, 2, []string{"g:0", "g:h:AAAAAAAAAAAAAAAAAAAAAg:0"}
	if c := FindCoordinator(v, req, at).Coordinators; errcode.Code(c[0].ErrorCode) != errcode.InvalidRequest ||
		errcode.Code(c[1].ErrorCode) != errcode.CoordinatorNotAvailable {
		t.Errorf("%+v", c)
	}
	req.Version, req.CoordinatorKey = 2, req.CoordinatorKeys[1]
	if resp = FindCoordinator(v, req, at); errcode.Code(resp.ErrorCode) != errcode.InvalidRequest || resp.NodeID != -1 {
		t.Errorf("%+v", resp)
	}
	req.CoordinatorType = -1
	if resp = FindCoordinator(v, req, at); errcode.Code(resp.ErrorCode) != errcode.InvalidRequest {
		t.Errorf("of a type that does not exist: %+v", resp)
	}
}

func TestDescribeCluster(t *testing.T) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.Version, req.EndpointType = 2, 1
	if resp := DescribeCluster(view(t), req, api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); len(resp.Brokers) != 1 || resp.ClusterID != "c" || resp.ControllerID != 1 {
		t.Errorf("%+v", resp)
	}
	req.IncludeFencedBrokers = true
	if resp := DescribeCluster(view(t), req, api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); len(resp.Brokers) != 2 {
		t.Errorf("%+v", resp)
	}
	req.EndpointType = 2
	if resp := DescribeCluster(view(t), req, api.Reached{Listener: "PLAINTEXT", Address: "h:1"}); errcode.Code(resp.ErrorCode) != errcode.MismatchedEndpointType {
		t.Errorf("%+v", resp)
	}
}

// A client of several listeners is told addresses of the one that it came through, so that one behind a gateway is not sent to an inner address.
func TestEachListenerHasItsAddresses(t *testing.T) {
	v := view(t, config.Entry{Key: "listeners", Value: "IN://:19092,OUT://:29092,BARE://:39092"},
		config.Entry{Key: "listener.security.protocol.map", Value: "IN:PLAINTEXT,OUT:PLAINTEXT,BARE:PLAINTEXT"},
		config.Entry{Key: "advertised.listeners", Value: "IN://broker:19092,OUT://gateway:80"})
	img, err := v.Image.Replay([]image.Record{&image.RegisterBrokerRecord{BrokerID: 1, IncarnationID: record.UUID{2},
		EndPoints: []image.Endpoint{{Name: "IN", Host: "broker", Port: 19092}, {Name: "OUT", Host: "gateway", Port: 80}}}}, image.At{Offset: 6})
	if err != nil {
		t.Fatal(err)
	}
	v.Image = img
	for listener, want := range map[string]string{"IN": "broker", "OUT": "gateway", "BARE": "10.0.0.7"} { // any order: each by itself
		at := api.Reached{Listener: listener, Address: "10.0.0.7:39092"}
		if got := Metadata(v, metadata(12), at).Brokers[0].Host; got != want {
			t.Errorf("Metadata through %s names %s, want %s", listener, got, want)
		}
		if got := DescribeCluster(v, kmsg.NewPtrDescribeClusterRequest(), at).Brokers[0].Host; got != want {
			t.Errorf("DescribeCluster through %s names %s, want %s", listener, got, want)
		}
	}
}

// TestBrokerWithoutTheListener: a client is never sent to another listener, which may be for
// others, nor told that nobody leads.
func TestBrokerWithoutTheListener(t *testing.T) {
	v := view(t)
	img, err := v.Image.Replay([]image.Record{
		&image.RegisterBrokerRecord{BrokerID: 2, IncarnationID: record.UUID{4}, BrokerEpoch: 6,
			EndPoints: []image.Endpoint{{Name: "INSIDE", Host: "second", Port: 9}}},
		&image.PartitionChangeRecord{TopicID: record.UUID{1}, PartitionID: 1, Isr: []record.NodeID{2}, Leader: 2},
		&image.TopicRecord{Name: config.GroupsTopic, ID: record.UUID{5}},
		&image.PartitionRecord{TopicID: record.UUID{5}, Replicas: []record.NodeID{2}, Isr: []record.NodeID{2},
			Leader: 2},
	}, image.At{Offset: 6})
	if err != nil {
		t.Fatal(err)
	}
	v.Image = img
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.Version, find.CoordinatorKeys = 4, []string{"g"}
	describe := kmsg.NewPtrDescribeTopicPartitionsRequest()
	describe.ResponsePartitionLimit, describe.Topics = 10, []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: "t"}}
	for listener, there := range map[string]bool{"PLAINTEXT": false, "INSIDE": true} { // any order: each by itself
		at := api.Reached{Listener: listener, Address: "10.0.0.7:9092"}
		brokers, leader, code := 1, int32(-1), errcode.ListenerNotFound
		if there {
			brokers, leader, code = 2, 2, errcode.None
		}
		for version, want := range map[int16]errcode.Code{12: code,
			5: map[bool]errcode.Code{true: errcode.None, false: errcode.LeaderNotAvailable}[there]} {
			r := Metadata(v, metadata(version, "t"), at)
			if p := r.Topics[0].Partitions[1]; len(r.Brokers) != brokers || p.Leader != leader ||
				errcode.Code(p.ErrorCode) != want || len(p.OfflineReplicas) == 1 == there || r.ControllerID != 1 {
				t.Errorf("%s, version %d: %+v", listener, version, r)
			}
		}
		cluster := kmsg.NewPtrDescribeClusterRequest()
		cluster.Version, cluster.EndpointType = 1, 1
		if r := DescribeCluster(v, cluster, at); len(r.Brokers) != brokers {
			t.Errorf("%s: %+v", listener, r)
		}
		if p := DescribeTopicPartitions(v, describe, at).Topics[0].Partitions[1]; p.LeaderID != leader {
			t.Errorf("%s: %+v", listener, p)
		}
		if r := FindCoordinator(v, find, at).Coordinators[0]; r.NodeID != leader || (r.ErrorCode == 0) != there {
			t.Errorf("%s: %+v", listener, r)
		}
		if _, ok := v.Node(2, at); ok != there {
			t.Errorf("%s: broker 2 is a hint: %t", listener, ok)
		}
	}
}

// TestWhoseBrokers: a broker that knows our feature is marked, one of Apache Kafka is not.
func TestWhoseBrokers(t *testing.T) {
	v := view(t)
	img, err := v.Image.Replay([]image.Record{
		&image.RegisterBrokerRecord{BrokerID: 7, EndPoints: []image.Endpoint{{Name: "PLAINTEXT", Host: "h", Port: 7}},
			Features: []image.FeatureRange{{Name: image.FlushesEach}}},
		&image.RegisterBrokerRecord{BrokerID: 8, EndPoints: []image.Endpoint{{Name: "PLAINTEXT", Host: "h", Port: 8}}},
	}, image.At{Offset: v.Image.Offset() + 2, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	v.Image = img
	ours := map[int32]bool{}
	req := kmsg.NewPtrDescribeClusterRequest()
	for _, b := range DescribeCluster(v, req, api.Reached{Listener: "PLAINTEXT"}).Brokers {
		if b.UnknownTags.Len() > 0 {
			t.Errorf("broker %d has a tagged field that the client did not request", b.NodeID)
		}
	}
	req.UnknownTags.Set(api.TagOurs, nil)
	for _, b := range DescribeCluster(v, req, api.Reached{Listener: "PLAINTEXT"}).Brokers {
		b.UnknownTags.Each(func(tag uint32, _ []byte) { ours[b.NodeID] = tag == api.TagOurs })
	}
	if !ours[7] || ours[8] {
		t.Errorf("as ours are marked %v", ours)
	}
}

// Clients hold what a broker says of itself against its certificate.
func TestListenerWithTLSTellsItsName(t *testing.T) {
	for listeners, want := range map[string]string{"SSL://one.example:9093": "one.example", "SSL://:9093": "10.0.0.1",
		"SSL://0.0.0.0:9093": "10.0.0.1", "PLAINTEXT://one.example:9093": "10.0.0.1"} { // any order: each by itself
		name := listeners[:strings.Index(listeners, ":")]
		v := view(t, config.Entry{Key: "listeners", Value: listeners},
			config.Entry{Key: "inter.broker.listener.name", Value: name})
		self, _ := v.Image.Broker(v.Self)
		if host, _, _ := v.endpoint(self, api.Reached{Listener: name, Address: "10.0.0.1:9093"}); host != want {
			t.Errorf("%s tells %s, want %s", listeners, host, want)
		}
	}
}

func TestFirstVersionNamesNoAbsentReplica(t *testing.T) {
	v := view(t)
	img, err := v.Image.Replay([]image.Record{&image.PartitionRecord{PartitionID: 2, TopicID: record.UUID{1},
		Replicas: []record.NodeID{1, 2}, Isr: []record.NodeID{1}, Leader: 1}}, image.At{Offset: 6})
	if err != nil {
		t.Fatal(err)
	}
	v.Image = img
	for version, want := range []string{"REPLICA_NOT_AVAILABLE [1]", "NONE [1 2]"} {
		p := Metadata(v, metadata(int16(version), "t"), api.Reached{Listener: "PLAINTEXT"}).Topics[0].Partitions[2]
		if got := fmt.Sprint(errcode.Code(p.ErrorCode), p.Replicas); got != want {
			t.Errorf("version %d: %s, want %s", version, got, want)
		}
	}
}
