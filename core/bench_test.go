package core

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/api"
	"odradek/core/base/mask"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/stream"
)

// readyCore returns a core with a topic "t" of one partition.
func readyCore(b *testing.B) *testNode {
	n := &testNode{held: map[string]bool{}, out: &strings.Builder{}}
	n.command([]string{"boot"})
	n.command([]string{"create", "topic=t"})
	if n.core.Stage != env.StageReady || len(n.core.replica.Replicas) != 1 {
		b.Fatal("the core is not ready")
	}
	return n
}

// BenchmarkProduce is what the core does for one durable produce: Request, Written, Durable with
// the reply.
func BenchmarkProduce(b *testing.B) {
	produce := durableProducer(b, readyCore(b))
	b.ReportAllocs()
	for b.Loop() {
		produce()
	}
}

// durableProducer returns a function that completes one durable produce to the node's only topic, "t".
func durableProducer(tb testing.TB, n *testNode) func() {
	var builder record.Builder
	builder.Reset(record.PlainSpec(0))
	builder.Append(1000, nil, make([]byte, 1000), nil)
	batch, _ := builder.Build(nil)
	var id stream.ID
	for k := range n.core.replica.Replicas { // any order: there is one
		id = k
	}
	gen := n.core.replica.Replicas[id].Generation
	var fx contract.Effects
	n.core.Step(n.now, &contract.Event{Kind: contract.EvSpace, Free: 1 << 60}, &fx)
	return func() {
		fx.Reset()
		req := &contract.Request{Conn: 1, Key: api.Produce, Produce: &api.ProduceRequest{Acks: -1, TimeoutMs: 1000,
			Partitions: []api.ProducePartition{{Topic: "t", Batch: batch}}}}
		n.core.Step(n.now, &contract.Event{Kind: contract.EvRequest, Request: req}, &fx)
		end := fx.Disk[len(fx.Disk)-1].Batch.NextOffset()
		n.core.Step(n.now, &contract.Event{Kind: contract.EvWritten, Stream: id, Generation: gen, UpTo: end}, &fx)
		n.core.Step(n.now, &contract.Event{Kind: contract.EvDurable, Stream: id, Generation: gen, UpTo: end}, &fx)
		if len(fx.Replies) != 1 {
			tb.Fatal("not acknowledged")
		}
	}
}

// BenchmarkState is how long a node stands still while its state is recorded, and how large that is.
func BenchmarkState(b *testing.B) {
	for _, topics := range []int{1, 20, 100} {
		b.Run(fmt.Sprint(100*topics, " partitions"), func(b *testing.B) {
			n, m := readyCore(b), mask.New([32]byte{}, false)
			for i := range topics {
				n.command([]string{"create", fmt.Sprint("topic=t", i), "partitions=100"})
			}
			var state []byte
			var err error
			for b.Loop() {
				if state, err = n.core.AppendState(nil, m, 1<<30); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(len(state)), "bytes")
		})
	}
}

// BenchmarkFetchTail is what the core does for one fetch of the last batch.
func BenchmarkFetchTail(b *testing.B) {
	n := readyCore(b)
	n.command([]string{"produce", "topic=t", "n=3"})
	req := &contract.Request{Conn: 1, Key: api.Fetch, Fetch: &api.FetchRequest{SessionEpoch: api.FinalSessionEpoch,
		MinBytes: 1, MaxBytes: 1 << 20,
		Partitions: []api.FetchPartition{{Topic: "t", CurrentEpoch: -1, MaxBytes: 1 << 20}}}}
	var fx contract.Effects
	b.ReportAllocs()
	for b.Loop() {
		fx.Reset()
		n.core.Step(n.now, &contract.Event{Kind: contract.EvRequest, Request: req}, &fx)
		if len(fx.Replies) != 1 {
			b.Fatal("not answered")
		}
	}
}

// BenchmarkIncrementalFetch is one fetch of a session of 5000 partitions of which one has moved.
func BenchmarkIncrementalFetch(b *testing.B) {
	n := readyCore(b)
	n.command(strings.Fields("create topic=wide partitions=5000"))
	var fx contract.Effects
	for at, ok := n.core.Deadline(); ok && at <= n.now.Mono; at, ok = n.core.Deadline() {
		fx.Reset()
		n.core.Step(n.now, &contract.Event{Kind: contract.EvTimeout}, &fx)
	}
	full := &api.FetchRequest{ReplicaID: record.NoNode, MinBytes: 1, MaxBytes: 1 << 20}
	for i := range int32(5000) {
		full.Partitions = append(full.Partitions, api.FetchPartition{Topic: "wide", Partition: i, CurrentEpoch: -1,
			MaxBytes: 1 << 20})
	}
	step := func(req *api.FetchRequest) *api.FetchResponse {
		fx.Reset()
		n.core.Step(n.now, &contract.Event{Kind: contract.EvRequest,
			Request: &contract.Request{Conn: 2, Key: api.Fetch, Fetch: req}}, &fx)
		return fx.Replies[0].Fetch
	}
	id := step(full).SessionID
	next := &api.FetchRequest{ReplicaID: record.NoNode, SessionID: id, SessionEpoch: 1, MinBytes: 1, MaxBytes: 1 << 20}
	step(next) // finds out that there is nothing more to tell
	t, _ := n.core.Committed.Topic("wide")
	b.ReportAllocs()
	for b.Loop() {
		n.core.replica.Consumers.Sessions.Mark(stream.ID{Topic: t.ID, Partition: 7})
		next.SessionEpoch++
		if r := step(next); r.SessionID != id || len(r.Partitions) != 0 {
			b.Fatalf("session %d, %d partitions", r.SessionID, len(r.Partitions))
		}
	}
}
