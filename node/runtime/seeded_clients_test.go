package runtime

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/testkit/seeded"
)

// This file has the clients of TestSeeded, and their model of the topic.

const (
	seededTopic      = "seeded"
	seededPartitions = 2
	// seededResponseTimeout is the virtual time in which a node must respond or close the connection.
	seededResponseTimeout = time.Minute
)

// observedRecords holds the value at each offset that a client has seen acknowledged or has fetched. Such a value must
// never change or disappear.
type observedRecords struct {
	mu            sync.Mutex
	values        [seededPartitions]map[record.Offset]string
	end           [seededPartitions]record.Offset
	offsetByValue map[string]record.Offset // no value is sent twice, so none may be stored twice
}

func (w *simulatedCluster) recordObservation(how string, partition int32, offset record.Offset, value string) {
	w.Count(how + " records")
	l := &w.observed
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.offsetByValue == nil {
		l.offsetByValue = map[string]record.Offset{}
	}
	if l.values[partition] == nil {
		l.values[partition] = map[record.Offset]string{}
	}
	if known, ok := l.values[partition][offset]; ok && known != value {
		w.Errorf("partition %d, offset %d: %s %.20q, but it was %.20q", partition, offset, how, value, known)
	}
	if known, ok := l.offsetByValue[value]; ok && known != offset {
		w.Errorf("partition %d: %.20q is %s at offset %d, but it was at %d", partition, value, how, offset, known)
	}
	l.values[partition][offset], l.offsetByValue[value] = value, offset
	l.end[partition] = max(l.end[partition], offset+1)
}

// errRetry is an error code in a response, which a client handles by trying another node.
var errRetry = errors.New("error response")

// withConnection connects to a random node and calls use with the connection. An injected fault may close the
// connection, but a malformed, out-of-order or late response always fails the test.
func (w *simulatedCluster) withConnection(name string, use func(*client) error) error {
	nc, err := w.network.Dial(context.Background(), name, w.nodes[w.IntN(name, len(w.nodes))].address(9092))
	if err != nil {
		return err
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(seededResponseTimeout))
	err = use(&client{nc: nc})
	if err != nil && !errors.Is(err, errRetry) && !seeded.Disconnected(err) {
		w.Errorf("%s: %v", name, err)
	}
	return err
}

func (w *simulatedCluster) createTopic(c *client, name, flushMessages string) error {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 5, 10_000
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: seededPartitions,
		ReplicationFactor: int16(len(w.nodes)), Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: "flush.messages", Value: &flushMessages},
			{Name: "internal.segment.bytes", Value: kmsg.StringPtr("65536")},
			{Name: "min.insync.replicas", Value: kmsg.StringPtr(fmt.Sprint(len(w.nodes)/2 + 1))}}}}
	resp, err := c.ask(req)
	if err != nil {
		return err
	}
	code := errcode.Code(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
	if code != errcode.None && code != errcode.TopicAlreadyExists {
		return fmt.Errorf("%w: %v", errRetry, code)
	}
	return nil
}

// churnTopics repeatedly creates a topic without fsync, and deletes it while it receives records. The store writes such
// appends on the core's goroutine. The records may be lost, but the node must not fail or leak resources.
func (w *simulatedCluster) churnTopics() {
	const topic = "churn"
	for rng := w.Rand(topic); !w.faultsEnded.Load(); w.Sleep(time.Duration(rng.IntN(int(time.Second)))) {
		_ = w.withConnection(topic, func(c *client) error {
			if err := w.createTopic(c, topic, "9223372036854775807"); err != nil {
				return err
			}
			var deletion sync.WaitGroup
			defer deletion.Wait()
			deletion.Go(func() {
				w.Sleep(time.Duration(w.IntN("deletion", int(50*time.Millisecond))))
				_ = w.withConnection("deletion", func(c *client) error {
					req := &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{topic}, TimeoutMillis: 5000}
					_, err := c.ask(req)
					return err
				})
			})
			for range 30 {
				resp, err := c.ask(produceOf(topic, rng.Int32N(seededPartitions), 1, batchOf("x")))
				if err != nil {
					return err
				}
				if _, code := producedAt(resp); code == errcode.None {
					w.Count("records without fsync")
				}
			}
			return nil
		})
	}
}

// produce pipelines bursts of records with acks=all until the faults are over.
func (w *simulatedCluster) produce(name string, partition int32) {
	rng, serial := w.Rand(name), 0
	burst := func(c *client) error {
		values := make([]string, 1+rng.IntN(6))
		for i := range values {
			serial++
			padding := strings.Repeat("x", rng.IntN(seeded.Pick(rng, 50, 50, 50, 50, 1000, 1000, 20_000)))
			values[i] = fmt.Sprint(name, " ", serial, " ", padding)
		}
		return w.send(c, partition, values)
	}
	for !w.faultsEnded.Load() {
		_ = w.withConnection(name, func(c *client) (err error) {
			for n := 0; n < 20 && err == nil && !w.faultsEnded.Load(); n++ {
				err = burst(c)
				w.Sleep(time.Duration(rng.IntN(int(150 * time.Millisecond))))
			}
			return err
		})
		w.Sleep(time.Duration(rng.IntN(int(100 * time.Millisecond))))
	}
}

// send produces one batch for each value, and records the acknowledgements.
func (w *simulatedCluster) send(c *client, partition int32, values []string) (err error) {
	var requests []kmsg.Request
	for _, value := range values {
		requests = append(requests, produceOf(seededTopic, partition, -1, batchOf(value)))
	}
	_ = c.nc.SetDeadline(time.Now().Add(seededResponseTimeout))
	if err := c.send(requests...); err != nil {
		return err
	}
	last := record.NoOffset
	for _, value := range values {
		resp, failed := c.receive()
		if failed != nil {
			return failed
		}
		offset, code := producedAt(resp)
		if code != errcode.None {
			err = w.checkErrorCode(code)
			continue
		}
		if offset <= last {
			w.Errorf("pipelined records are reordered: offset %d follows %d", offset, last)
		}
		last = offset
		w.recordObservation("acknowledged", partition, offset, value)
	}
	return err
}

// checkErrorCode fails the test if an error code means that a buffer was overwritten or data was lost. It returns an
// error that makes the client retry.
func (w *simulatedCluster) checkErrorCode(code errcode.Code) error {
	if code == errcode.CorruptMessage || code == errcode.InvalidRecord || code == errcode.UnknownServerError {
		w.Errorf("a valid request failed with %v", code)
	}
	return fmt.Errorf("%w: %v", errRetry, code)
}

// consume reads a partition continuously. It sometimes seeks back to an earlier offset, or disconnects while a Fetch is
// in progress.
func (w *simulatedCluster) consume(name string, partition int32) {
	rng := w.Rand(name)
	for next := record.Offset(0); !w.faultsEnded.Load(); w.Sleep(time.Duration(rng.IntN(int(100 * time.Millisecond)))) {
		_ = w.withConnection(name, func(c *client) (err error) {
			for n := rng.IntN(10); n > 0 && err == nil && !w.faultsEnded.Load(); n-- {
				next, err = w.fetch(c, partition, next)
			}
			if err == nil {
				next = record.Offset(rng.Int64N(int64(next) + 1))
				err = c.send(fetchOf(seededTopic, partition, next, 300))
				w.Delay(name)
			}
			return err
		})
	}
}

// fetch records one response's values, and returns the offset after them.
func (w *simulatedCluster) fetch(c *client, partition int32, from record.Offset) (record.Offset, error) {
	_ = c.nc.SetDeadline(time.Now().Add(seededResponseTimeout))
	resp, err := c.ask(fetchOf(seededTopic, partition, from, 300))
	if err != nil {
		return from, err
	}
	p := &resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
	if code := errcode.Code(p.ErrorCode); code != errcode.None {
		return from, w.checkErrorCode(code)
	}
	values, err := appendValues(make([]string, from), p.RecordBatches)
	for offset := from; offset < record.Offset(len(values)); offset++ {
		w.recordObservation("fetched", partition, offset, values[offset])
	}
	return record.Offset(len(values)), err
}

// verify requires that the partition accepts a new record and still has every earlier one.
func (w *simulatedCluster) verify(partition int32) error {
	return w.withConnection("verifier", func(c *client) error {
		err := w.send(c, partition, []string{fmt.Sprint("last ", w.IntN("last", 1<<60))})
		for next := record.Offset(0); err == nil && next < w.observed.end[partition]; {
			from := next
			if next, err = w.fetch(c, partition, from); err == nil && next == from {
				return fmt.Errorf("%w: the partition ends at %d, want %d", errRetry, next, w.observed.end[partition])
			}
		}
		return err
	})
}
