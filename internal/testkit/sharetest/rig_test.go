package sharetest

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
	"odradek/internal/testkit/testcluster"
	"odradek/net/codec"
	"odradek/net/wire"
	"odradek/node/recorder"
	"odradek/node/runtime"
)

const (
	hangTimeout = time.Minute // only ends a test that hangs
	topic       = "jobs"
	group       = "workers"
)

// fixture is a cluster with one partition, led by node 1, and a share group that starts at offset 0.
type fixture struct {
	*testing.T
	dir     string
	nodes   testcluster.LocalCluster
	admin   *clientlib.Admin
	topicID [16]byte
	control *member
}

func newFixture(t *testing.T, nodes int, settings ...string) *fixture {
	r := &fixture{T: t, dir: t.TempDir()}
	recorded := func(id int, o *runtime.Options) { o.Recorder = recorder.In(fmt.Sprint(r.dir, "/recording", id)) }
	r.nodes = testcluster.InProcess(t, testcluster.Config{Nodes: nodes, Dir: r.dir + "/data", Settings: append(settings,
		"offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"transaction.state.log.num.partitions=1", "group.share.record.lock.duration.ms=60000")}, recorded)
	r.admin = r.client().Admin()
	r.createTopic(topic, 1)
	topics, err := r.admin.Topics(t.Context(), topic)
	r.must(err)
	r.topicID, r.control = topics[0].ID, r.member("control")
	r.reset(0)
	return r
}

func (r *fixture) must(err error) {
	if r.Helper(); err != nil {
		r.Fatal(err)
	}
}

func (r *fixture) equal(got, want any) {
	if r.Helper(); fmt.Sprint(got) != fmt.Sprint(want) {
		r.Fatalf("got %v, want %v", got, want)
	}
}

func (r *fixture) await(what string, done func() bool) {
	r.Helper()
	for end := time.Now().Add(hangTimeout); !done(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			r.Fatal("timed out waiting until ", what)
		}
	}
}

func (r *fixture) client() *clientlib.Client {
	c, err := clientlib.New(clientlib.Config{Bootstrap: r.nodes[0].Address()})
	r.must(err)
	r.Cleanup(c.Close)
	return c
}

// sync waits until node 1 has all committed metadata.
func (r *fixture) sync() {
	for _, n := range r.nodes {
		offset := n.Image().Offset()
		r.await("node 1 has the metadata", func() bool { return r.nodes[0].Image().Offset() >= offset })
	}
}

func (r *fixture) createTopic(name string, node int32, configs ...string) {
	t := clientlib.NewTopic{Name: name, Assignment: [][]int32{{node}}}
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		t.Configs = append(t.Configs, clientlib.ConfigValue{Name: key, Value: value})
	}
	_, err := r.admin.CreateTopics(r.Context(), false, t)
	r.must(err)
	for _, n := range r.nodes {
		r.await("the topic exists", func() bool { _, ok := n.Image().Topic(name); return ok })
	}
}

func (r *fixture) configure(configs ...string) {
	var changes []clientlib.ConfigChange
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		changes = append(changes, clientlib.ConfigChange{Name: key, Value: value})
	}
	r.must(r.admin.AlterConfigs(r.Context(), clientlib.GroupResource(group), false, changes...))
	r.sync()
}

func (r *fixture) reset(offset int64) {
	r.must(r.admin.AlterShareOffsets(r.Context(), group,
		clientlib.ShareOffset{TopicPartition: clientlib.TopicPartition{Topic: topic}, StartOffset: offset}))
}

// produce appends a batch of n records whose timestamps have the given age.
func (r *fixture) produce(n int, age time.Duration) { r.produceBatches(1, n, age) }

func (r *fixture) produceBatches(batches, n int, age time.Duration) {
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	for range n {
		b.Append(record.UnixMillis(time.Now().Add(-age).UnixMilli()), []byte("key"), []byte("value"),
			[]record.Header{{Key: []byte("trace"), Value: []byte("7")}})
	}
	r.produceBuilt(&b, batches)
}

// produceBuilt appends copies of a batch.
func (r *fixture) produceBuilt(b *record.Builder, batches int) {
	batch, err := b.Build(new(codec.Codec))
	r.must(err)
	t := kmsg.ProduceRequestTopic{Topic: topic}
	for range batches {
		t.Partitions = append(t.Partitions, kmsg.ProduceRequestTopicPartition{Records: batch.Data})
	}
	r.control.send(&kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 60_000,
		Topics: []kmsg.ProduceRequestTopic{t}})
	r.equal(r.control.receive().(*kmsg.ProduceResponse).Topics[0].Partitions[batches-1].ErrorCode, 0)
}

func (r *fixture) detail() clientlib.ShareDetail {
	details, err := r.admin.ShareDetails(r.Context(), group)
	r.must(err)
	r.equal(len(details), 1)
	return details[0]
}

func (r *fixture) stats() core.ShareStats {
	look, err := r.nodes[0].Inspect(r.Context())
	r.must(err)
	return look.ShareStats
}

// member is a share consumer's connection to node 1.
type member struct {
	*fixture
	id    string
	conn  net.Conn
	epoch int32
	last  kmsg.Request
}

func (r *fixture) member(id string) *member {
	conn, err := net.Dial("tcp", r.nodes[0].Address())
	r.must(err)
	r.Cleanup(func() { conn.Close() })
	return &member{fixture: r, id: id, conn: conn}
}

func (m *member) send(req kmsg.Request) {
	m.last = req
	m.must(m.conn.SetDeadline(time.Now().Add(hangTimeout)))
	_, err := m.conn.Write(wire.AppendRequest(nil, 1, m.id, req))
	m.must(err)
}

func (m *member) receive() kmsg.Response {
	var size int32
	m.must(binary.Read(m.conn, binary.BigEndian, &size))
	frame := make([]byte, size)
	_, err := io.ReadFull(m.conn, frame)
	m.must(err)
	_, resp, err := wire.DecodeResponse(m.last, frame)
	m.must(err)
	return resp
}

// request returns the member's next ShareFetch. It waits for records longer than any test runs.
func (m *member) request(records int32) *kmsg.ShareFetchRequest {
	req := &kmsg.ShareFetchRequest{Version: 2, GroupID: new(group), MemberID: &m.id, ShareSessionEpoch: m.epoch,
		MaxWaitMillis: 3_600_000, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: records, ShareAcquireMode: 1}
	if m.epoch++; m.epoch == 1 {
		req.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: m.topicID,
			Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	}
	return req
}

// formatFetch formats a ShareFetch response as its errors and its acquired ranges, each as "first-last#count".
func (m *member) formatFetch() string {
	resp := m.receive().(*kmsg.ShareFetchResponse)
	if resp.ErrorCode != 0 {
		return errcode.Code(resp.ErrorCode).String()
	}
	var out []string
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				out = append(out, errcode.Code(p.ErrorCode).String())
			}
			for _, a := range p.AcquiredRecords {
				out = append(out, fmt.Sprintf("%d-%d#%d", a.FirstOffset, a.LastOffset, a.DeliveryCount))
				next := record.Offset(a.FirstOffset)
				for it := record.Batches(p.Records); it.Next() && it.Batch.BaseOffset <= next; {
					next = max(next, it.Batch.NextOffset())
				}
				if int64(next) <= a.LastOffset {
					m.Fatalf("the response lacks the batch of acquired offset %d", next)
				}
			}
		}
	}
	return strings.Join(out, " ")
}

func (m *member) fetch(records int32) string {
	m.send(m.request(records))
	return m.formatFetch()
}

// poll fetches without waiting for records.
func (m *member) poll() string {
	req := m.request(500)
	req.MaxWaitMillis = 0
	m.send(req)
	return m.formatFetch()
}

// park sends a fetch, and waits until it is blocked in the broker.
func (m *member) park() {
	before := m.stats().Fetches
	m.send(m.request(500))
	m.await("the fetch has arrived", func() bool { return m.stats().Fetches > before })
}

func (m *member) tryAck(first, last int64, t share.AckType) errcode.Code {
	m.send(&kmsg.ShareAcknowledgeRequest{Version: 2, GroupID: new(group), MemberID: &m.id, ShareSessionEpoch: m.epoch,
		Topics: []kmsg.ShareAcknowledgeRequestTopic{{TopicID: m.topicID,
			Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
				AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
					{FirstOffset: first, LastOffset: last, AcknowledgeTypes: []int8{int8(t)}}}}}}}})
	m.epoch++
	resp := m.receive().(*kmsg.ShareAcknowledgeResponse)
	if resp.ErrorCode != 0 {
		return errcode.Code(resp.ErrorCode)
	}
	return errcode.Code(resp.Topics[0].Partitions[0].ErrorCode)
}

func (m *member) ack(first, last int64, t share.AckType) {
	m.Helper()
	m.equal(m.tryAck(first, last, t), errcode.None)
}

// disconnect closes the connection and waits until the session has ended.
func (m *member) disconnect() {
	before := m.stats().Sessions
	m.must(m.conn.Close())
	m.await("the session has ended", func() bool { return m.stats().Sessions < before })
}
