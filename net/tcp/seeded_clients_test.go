package tcp

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/internal/testkit/seeded"
	"odradek/net/wire"
)

// The clients of TestSeeded.

type behavior string

const (
	wellBehaved        behavior = "well-behaved"
	readsSlowly        behavior = "slow"
	stopsReading       behavior = "stops reading"
	stopsWriting       behavior = "stops writing" // in the middle of a request
	resets             behavior = "resets"
	hangsUp            behavior = "hangs up"
	sendsGarbage       behavior = "sends garbage"
	readsTruncatedFile behavior = "truncated"
)

var clientBehaviors = []behavior{wellBehaved, wellBehaved, wellBehaved, readsSlowly, readsSlowly, stopsReading,
	stopsReading,
	stopsWriting, resets, hangsUp, sendsGarbage, readsTruncatedFile}

func behaviorOf(client string) behavior {
	_, h, _ := strings.Cut(client, " ")
	return behavior(h)
}

// seededClient pipelines its requests on one connection. Request i has the correlation ID i+1.
type seededClient struct {
	w        *serverHarness
	name     string
	behavior behavior
	requests []kmsg.Request
	faultAt  int // index of the request at which the client misbehaves
	done     int // number of leading requests that are complete
	err      error
}

func (w *serverHarness) newClient(name string, h behavior) *seededClient {
	c := &seededClient{w: w, name: name + " " + string(h), behavior: h}
	rng := w.Rand(name)
	producing := seeded.Pick(rng, 3, 6, 10)
	for range 1 + rng.IntN(seeded.Pick(rng, 10, 30, 90)) {
		switch n := rng.IntN(10); {
		case n < producing:
			size := 1 + rng.IntN(seeded.Pick(rng, 100, 100, 100, 100, 100, 6000, 6000, 100_000))
			req := produce(size, seeded.Pick[int16](rng, -1, -1, 1, 0))
			req.Topics[0].Partitions[0].Records = w.content[rng.IntN(seededFile-size):][:size]
			c.requests = append(c.requests, req)
		case rng.IntN(30) == 0:
			large := fetch() // large enough to be queued with the requests that are expensive to decode
			large.Topics = []kmsg.FetchRequestTopic{{Topic: "t"}}
			large.Topics[0].Partitions = make([]kmsg.FetchRequestTopicPartition, 2100)
			for i := range large.Topics[0].Partitions {
				large.Topics[0].Partitions[i].Partition = int32(i)
			}
			c.requests = append(c.requests, large)
		case n%3 == 0:
			c.requests = append(c.requests, metadata())
		default:
			c.requests = append(c.requests, fetch())
		}
	}
	c.requests = append(c.requests, metadata()) // its response confirms the requests with acks=0
	c.faultAt = rng.IntN(len(c.requests))
	return c
}

// run sends the requests, and calls finished when it expects no more responses. A client that has stopped reading stays
// connected until release is closed.
func (c *seededClient) run(finished func(), release <-chan struct{}) {
	raw, err := c.w.network.Dial(context.Background(), c.name, seededAddress)
	if c.err = err; err != nil {
		finished()
		return
	}
	var writer sync.WaitGroup
	defer writer.Wait()
	defer raw.Close()
	conn := raw
	if c.w.tls {
		secured := tls.Client(raw, &tls.Config{InsecureSkipVerify: true})
		conn, c.err = secured, secured.Handshake()
	}
	if c.err == nil {
		writer.Go(func() { c.write(conn, raw.(*seeded.Conn)) })
		c.err = c.read(conn)
	}
	c.w.Logf("%s: done with %d of %d requests: %v", c.name, c.done, len(c.requests), c.err)
	if finished(); c.behavior == stopsReading {
		<-release
	}
}

func (c *seededClient) write(conn net.Conn, raw *seeded.Conn) {
	rng := c.w.Rand(c.name + " writer")
	var out []byte
	for i, req := range c.requests {
		before := len(out)
		out = wire.AppendRequest(out, int32(i+1), c.name, req)
		if i == c.faultAt && c.misbehave(conn, raw, rng, out, before) {
			return
		}
		if rng.IntN(4) == 0 || i == len(c.requests)-1 {
			if _, err := conn.Write(out); err != nil {
				return
			}
			out = out[:0]
		}
	}
}

// misbehave performs the client's misbehavior at the request out[last:]. It reports whether the client stops writing.
func (c *seededClient) misbehave(conn net.Conn, raw *seeded.Conn, rng *rand.Rand, out []byte, last int) bool {
	switch c.behavior {
	case sendsGarbage:
		at := seeded.Pick(rng, 0, 4) // the length, or the API key
		copy(out[last+at:], []byte{0x7f, 0xff})
	case stopsWriting, resets, hangsUp:
		out = out[:last+rng.IntN(len(out)-last)]
	default:
		return false
	}
	_, _ = conn.Write(out)
	switch c.w.Sleep(time.Duration(rng.IntN(int(30 * time.Millisecond)))); c.behavior {
	case resets:
		raw.Reset()
	case hangsUp:
		_ = raw.Close()
	}
	return true
}

// read verifies the responses until the connection ends. Whatever a client does, the responses that
// it gets must be correct and in order.
func (c *seededClient) read(conn net.Conn) error {
	for ; c.done < len(c.requests); c.done++ {
		req := c.requests[c.done]
		if p, ok := req.(*kmsg.ProduceRequest); ok && p.Acks == 0 {
			continue
		}
		if c.behavior == stopsReading && c.done >= c.faultAt {
			return nil
		}
		if c.behavior == readsSlowly {
			c.w.Sleep(time.Duration(c.w.IntN(c.name, int(50*time.Millisecond))))
		}
		var size [4]byte
		if _, err := io.ReadFull(conn, size[:]); err != nil {
			return err
		}
		frame := make([]byte, min(binary.BigEndian.Uint32(size[:]), 4*seededFile))
		if _, err := io.ReadFull(conn, frame); err != nil {
			return err
		}
		number := int32(c.done + 1)
		correlation, resp, err := wire.DecodeResponse(req, frame)
		if err != nil || correlation != number || !c.matches(number, req, resp) {
			c.w.Errorf("%s: wrong response to request %d: correlation ID %d: %v", c.name, number, correlation, err)
			return err
		}
		c.w.Count("responses to " + kmsg.NameForKey(req.Key()))
	}
	return nil
}

func (c *seededClient) matches(number int32, req kmsg.Request, resp kmsg.Response) bool {
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		sent := req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records
		return resp.Topics[0].Partitions[0].BaseOffset == int64(crc32.ChecksumIEEE(sent))
	case *kmsg.MetadataResponse:
		return *resp.ClusterID == fmt.Sprint(c.name, number)
	}
	return bytes.Equal(gotRecords(resp), wantExtents(c.w.content, c.w.extents(c.name, number)))
}

// checkComplete checks that a well-behaved client has received all its responses, whatever other clients did. During a
// graceful shutdown, the server must respond to every request that reached the broker, except for a Fetch.
func (c *seededClient) checkComplete(shutdown string) {
	if c.behavior != wellBehaved && c.behavior != readsSlowly || c.w.limited || shutdown == "forced" {
		return
	}
	want := len(c.requests)
	if shutdown == "graceful" {
		if want = int(c.w.received[c.name]); want > 0 && api.Key(c.requests[want-1].Key()) == api.Fetch {
			want--
		}
	}
	if c.done < want {
		c.w.Errorf("%s: only %d of %d requests have their responses: %v", c.name, c.done, want, c.err)
	}
}

// runLane sends inter-node requests to the server while it injects connection resets and cancellations. Each request
// must complete exactly once, and never with the response to another request.
func (w *serverHarness) runLane() {
	rng, began := w.Rand("lane"), time.Now()
	ended := make([]chan bool, 1+rng.IntN(30)) // by request: whether it got a response
	for i := range ended {
		ended[i] = make(chan bool, 1)
	}
	lane := NewLane(LaneConfig{ClientID: "lane", Node: record.NoNode, Frames: w.frames,
		Limits: wire.PeerLimits{QueueMax: 100, AnswerMax: 4 * seededFile, SetupMs: 60_000, BackoffMs: 10,
			BackoffMaxMs: 40, IdleMs: 1000},
		Now:     func() contract.Instant { return contract.Instant(time.Since(began)) },
		Dial:    func(ctx context.Context, to string) (net.Conn, error) { return w.network.Dial(ctx, "lane", to) },
		Changed: func(up bool, _, reason string) { w.Logf("lane: up %v: %s", up, reason) },
		Answer:  func(responses []wire.PeerAnswer) { w.laneAnswered(responses, ended) }})
	disturbed := rng.IntN(3) > 0
	for i := range ended {
		call := &contract.Call{ID: contract.CallID(i + 1), Addr: seededAddress, TimeoutMs: 60_000,
			Body: seeded.Pick[kmsg.Request](rng, metadata(), fetch())}
		if disturbed && rng.IntN(8) == 0 {
			call.TimeoutMs = 5
		}
		lane.Call(call)
		w.Sleep(time.Duration(rng.IntN(int(30 * time.Millisecond))))
		if n := rng.IntN(10); disturbed && n == 0 {
			w.network.Reset("lane", 1)
		} else if disturbed && n == 1 {
			lane.Cancel(contract.CallID(1 + rng.IntN(i+1)))
		}
	}
	if disturbed && rng.IntN(2) == 0 {
		lane.Stop()
	}
	for i := range ended {
		if answered := <-ended[i]; !answered && !disturbed && !w.limited && !w.stopping.Load() {
			w.Errorf("call %d ended without a response, and without a fault", i+1)
		}
		ended[i] <- false // a second completion finds the channel full
	}
	lane.Stop()
	if err := w.network.Leaks("lane"); err != nil {
		w.Errorf("after Lane.Stop: %v", err)
	}
}

func (w *serverHarness) laneAnswered(responses []wire.PeerAnswer, ended []chan bool) {
	w.Delay("lane answer")
	for _, a := range responses {
		var wrong bool
		switch resp := a.Answer.(type) {
		case nil:
			w.Count("unanswered calls")
		case *kmsg.MetadataResponse:
			w.Count("answered calls")
			wrong = *resp.ClusterID != fmt.Sprint("lane", int32(a.Call))
		default:
			wrong = !bytes.Equal(gotRecords(resp), wantExtents(w.content, w.extents("lane", int32(a.Call))))
		}
		if wrong {
			w.Errorf("call %d got a wrong response", a.Call)
		}
		if a.Frame != record.NoFrame {
			w.frames.Release(a.Frame)
		}
		select {
		case ended[a.Call-1] <- a.Answer != nil:
		default:
			w.Errorf("call %d ended twice", a.Call)
		}
	}
}
