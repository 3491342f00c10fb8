package odradektest

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/net/wire"
)

// rawConn is a connection that sends requests without any retries.
type rawConn struct {
	t        *testing.T
	nc       net.Conn
	buffered []byte
}

func connect(t *testing.T, k *Broker, node int) *rawConn {
	nc, err := k.Dial(t.Context(), "tcp", k.Addrs()[node-1])
	check(t, err)
	t.Cleanup(func() { nc.Close() })
	return &rawConn{t: t, nc: nc}
}

func (b *rawConn) roundTrip(req kmsg.Request) (kmsg.Response, error) {
	_ = b.nc.SetDeadline(time.Now().Add(time.Minute))
	if _, err := b.nc.Write(wire.AppendRequest(nil, 7, "bare", req)); err != nil {
		return nil, err
	}
	for buf := make([]byte, 4096); ; {
		if frame, rest, ok, _ := wire.Split(b.buffered, 1<<20); ok {
			b.buffered = rest
			_, resp, err := wire.DecodeResponse(req, frame)
			return resp, err
		}
		n, err := b.nc.Read(buf)
		if b.buffered = append(b.buffered, buf[:n]...); err != nil {
			return nil, err
		}
	}
}

// produce sends x to partitions of orders, and returns the error code of each.
func (b *rawConn) produce(partitions ...int32) (map[int32]errcode.Code, error) {
	resp, err := b.roundTrip(produceOf(partitions...))
	if err != nil {
		return nil, err
	}
	codes := map[int32]errcode.Code{}
	for _, topic := range resp.(*kmsg.ProduceResponse).Topics {
		for _, p := range topic.Partitions {
			codes[p.Partition] = errcode.Code(p.ErrorCode)
		}
	}
	return codes, nil
}

func (b *rawConn) code() errcode.Code {
	b.t.Helper()
	codes, err := b.produce(0)
	check(b.t, err)
	return codes[0]
}

func produceOf(partitions ...int32) *kmsg.ProduceRequest {
	r := kmsg.Record{Length: 7, Value: []byte("x")}
	batch := kmsg.RecordBatch{Length: 49 + 8, Magic: 2, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		FirstTimestamp: time.Now().UnixMilli(), MaxTimestamp: time.Now().UnixMilli(), NumRecords: 1,
		Records: r.AppendTo(nil)}
	batch.CRC = int32(crc32.Checksum(batch.AppendTo(nil)[21:], crc32.MakeTable(crc32.Castagnoli)))
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis, req.Topics = 11, -1, 30_000, []kmsg.ProduceRequestTopic{{Topic: "orders"}}
	for _, p := range partitions {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: p, Records: batch.AppendTo(nil)})
	}
	return req
}

// TestActions checks, for each action, what the client sees and when, and whether the record is written.
func TestActions(t *testing.T) {
	for name, c := range map[string]struct { // any order: independent
		rule    func(Selector) *Rule
		err     error
		code    errcode.Code
		after   time.Duration
		written int
	}{
		"Error": {rule: func(s Selector) *Rule { return s.Error("NotEnoughReplicas") },
			code: errcode.NotEnoughReplicas},
		"Delay": {rule: func(s Selector) *Rule { return s.Delay(3 * time.Second) }, after: 3 * time.Second,
			written: 1},
		"LoseRequest": {rule: Selector.LoseRequest, err: os.ErrDeadlineExceeded, after: time.Minute},
		"LoseAnswer":  {rule: Selector.LoseAnswer, err: io.EOF, written: 1},
		"Close":       {rule: Selector.Close, err: io.EOF},
		"Count":       {rule: Selector.Count, written: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := Start(t, Topic("orders", 1))
				rule, start := c.rule(k.On(Produce).Topic("orders").Once()), time.Now()
				codes, err := connect(t, k, 1).produce(0)
				if took := time.Since(start); !errors.Is(err, c.err) || codes[0] != c.code || took != c.after {
					t.Errorf("after %v: %v, %v", took, codes, err)
				}
				if n := len(k.Records("orders")); n != c.written || rule.Hits() != 1 {
					t.Errorf("%d records, %d hits", n, rule.Hits())
				}
				if code := connect(t, k, 1).code(); code != errcode.None || rule.Hits() != 1 {
					t.Errorf("the next request gets %v", code)
				}
			})
		})
	}
}

func TestThrottle(t *testing.T) {
	k := Start(t, Topic("orders", 1))
	k.On(Produce).Throttle(250 * time.Millisecond)
	resp, err := connect(t, k, 1).roundTrip(produceOf(0))
	check(t, err)
	if got := resp.(*kmsg.ProduceResponse).ThrottleMillis; got != 250 {
		t.Errorf("throttled for %d ms", got)
	}
	want(t, k.Records("orders"), "x")
}

func TestSelectors(t *testing.T) {
	k := Start(t, Topic("orders", 3))
	b := connect(t, k, 1)
	for _, other := range []Selector{k.On(Fetch), k.On(Produce).Topic("paid"), k.On(Produce).Partition(1),
		k.On(Produce).ClientID("shop"), k.On(Produce).Group("billing"),
		k.On(Produce).When(func(r *Request) bool { return r.Body.(*kmsg.ProduceRequest).Acks == 1 })} {
		defer other.Optional().Close().Remove()
	}
	k.On(Produce).ClientID("bare").Node(1).From(2).Times(2).Error("7")
	k.On(Produce).From(3).Once().Error("MESSAGE_TOO_LARGE")
	all := k.On(Produce).Count()
	var got []errcode.Code
	for range 5 {
		got = append(got, b.code())
	}
	all.Wait(5)
	if fmt.Sprint(got) != "[NONE REQUEST_TIMED_OUT REQUEST_TIMED_OUT MESSAGE_TOO_LARGE NONE]" {
		t.Error(got)
	}
}

// In a request for several partitions, only the selected one fails.
func TestErrorOfOnePartition(t *testing.T) {
	k := Start(t, Topic("orders", 3))
	k.On(Produce).Topic("orders").Partition(1).Error("KAFKA_STORAGE_ERROR")
	codes, err := connect(t, k, 1).produce(0, 1, 2)
	if err != nil || fmt.Sprint(codes) != "map[0:NONE 1:KAFKA_STORAGE_ERROR 2:NONE]" {
		t.Fatal(codes, err)
	}
	if got := k.Records("orders"); len(got) != 2 || got[0].Partition != 0 || got[1].Partition != 2 {
		t.Errorf("%+v", got)
	}
}

// A group member recovers from an error in each type of request that it sends.
func TestGroupMemberRecoversFromErrors(t *testing.T) {
	k := Start(t, Topic("orders", 2))
	k.Send("orders", Message{Partition: 1, Value: []byte("book")})
	k.On(Metadata).Topic("orders").Once().Error("LEADER_NOT_AVAILABLE")
	k.On(FindCoordinator).Group("billing").Once().Error("COORDINATOR_NOT_AVAILABLE")
	for _, key := range []Key{JoinGroup, SyncGroup} {
		k.On(key).Group("billing").Once().Error("NOT_COORDINATOR")
	}
	for _, key := range []Key{OffsetFetch, OffsetCommit} {
		k.On(key).Group("billing").Topic("orders").Once().Error("COORDINATOR_LOAD_IN_PROGRESS")
	}
	for _, key := range []Key{ListOffsets, Fetch} {
		k.On(key).Topic("orders").Partition(1).Once().Error("NOT_LEADER_OR_FOLLOWER")
	}
	g := join(t, overTCP(t, k), clientlib.Classic)
	got := poll(t, g)
	if k.Committed("billing", "orders", 1) != -1 {
		t.Error("the group has an offset before the first commit")
	}
	check(t, g.Commit(t.Context(), clientlib.After(&got[0])))
	if at := k.Committed("billing", "orders", 1); at != 1 {
		t.Errorf("committed: %d", at)
	}
}

// The relay decodes every version of Produce and Fetch, which the node parses with its own code.
func TestAllVersions(t *testing.T) {
	k := Start(t, Topic("orders", 1))
	b := connect(t, k, 1)
	found, err := k.Client().Admin().Topics(t.Context(), "orders")
	check(t, err)
	produce, fetch := produceOf(0), kmsg.NewPtrFetchRequest()
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", TopicID: found[0].ID,
		Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}}}
	produce.Topics[0].TopicID = found[0].ID
	for _, req := range []kmsg.Request{produce, fetch} {
		served, _ := api.Lookup(Key(req.Key()))
		for v := max(served.Min, served.Refused); v <= served.Max; v++ {
			rule := k.On(served.Key).Topic("orders").Once().Error("CORRUPT_MESSAGE")
			req.SetVersion(v)
			if _, err := b.roundTrip(req); err != nil || rule.Hits() != 1 {
				t.Errorf("%s version %d: %d hits, %v", served.Name, v, rule.Hits(), err)
			}
		}
	}
}

// Malformed data is forwarded to the node, which closes the connection and logs the reason.
func TestMalformedRequests(t *testing.T) {
	k := Start(t)
	badLength := append(wire.AppendRequest(nil, 1, "bare", produceOf())[:19], 0, 0, 1, 0, 0, 0, 0, 1, 255, 255, 255,
		255, 15)
	badLength[3] = byte(len(badLength) - 4)
	for _, sent := range []string{"GET / HTTP/1.1\r\n\r\n", "\x00\x00\x00\x00", string(badLength)} {
		nc, err := net.Dial("tcp", k.Addr())
		check(t, err)
		defer nc.Close()
		_ = nc.SetDeadline(time.Now().Add(time.Minute))
		_, _ = nc.Write([]byte(sent))
		if _, err := nc.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
			t.Errorf("%q: %v", sent, err)
		}
	}
	if report := k.c.Report(); !strings.Contains(report, "looks like an HTTP request") {
		t.Error(report)
	}
}
