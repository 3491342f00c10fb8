package clientlib

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// produceTo sends records whose values count up, round robin over the partitions.
func produceTo(t *testing.T, c *Client, topic string, count int, cfg ProducerConfig) *Producer {
	t.Helper()
	p := c.producer
	if p == nil {
		var err error
		if p, err = c.NewProducer(cfg); err != nil {
			t.Fatal(err)
		}
	}
	for i := range count {
		if err := p.Produce(context.Background(), &Message{Topic: topic, Value: fmt.Appendf(nil, "%d", i),
			Headers: []Header{{"n", nil}}}, func(_ Sent, err error) {
			if err != nil {
				t.Errorf("record %d: %v", i, err)
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if err := p.Flush(ctx); err != nil {
		t.Fatal(err)
	}
	return p
}

// read polls until so many records have come, and checks that offsets follow one another.
func read(t *testing.T, k *Consumer, count int, next map[int32]int64) []Consumed {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	var all []Consumed
	for len(all) < count {
		records, err := k.Poll(ctx)
		if err != nil {
			t.Fatalf("after %d records: %v", len(all), err)
		}
		for _, r := range records {
			if want, ok := next[r.Partition]; ok && r.Offset != want {
				t.Fatalf("partition %d: offset %d, want %d", r.Partition, r.Offset, want)
			}
			next[r.Partition] = r.Offset + 1
		}
		all = append(all, records...)
		if position, _, _ := k.Position(records[0].Topic, records[0].Partition); position != next[records[0].Partition] {
			t.Fatalf("the position is %d, read was up to %d", position, next[records[0].Partition])
		}
	}
	return all
}

// Everything that was produced is read once, in order, over a restart of the broker, with small and large answers.
func TestConsumer(t *testing.T) {
	// any order: each by itself
	for name, cfg := range map[string]ConsumerConfig{"default": {}, "small": {MaxBytes: 3000, PartitionMaxBytes: 500},
		"committed": {ReadCommitted: true, MaxWait: 20 * time.Millisecond}} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			n := startNode(t, dir, "127.0.0.1:0")
			at := address(n)
			c := newClient(t, at)
			createTopic(t, c, "t", 4)
			const count = 4000
			produceTo(t, c, "t", count, ProducerConfig{BatchSize: 1000, Compression: record.CodecSnappy})
			k, err := c.NewConsumer(cfg)
			if err != nil {
				t.Fatal(err)
			}
			next := map[int32]int64{}
			for i := range int32(4) {
				k.Assign("t", i, proto.Earliest())
				next[i] = 0
			}
			seen := map[string]bool{}
			for _, r := range read(t, k, count/2, next) {
				seen[string(r.Value)] = true
			}
			stopNode(t, n)
			n = startNode(t, dir, at)
			defer func() { stopNode(t, n) }()
			for _, r := range read(t, k, count-len(seen), next) {
				seen[string(r.Value)] = true
			}
			if len(seen) != count {
				t.Errorf("%d of %d records were read", len(seen), count)
			}
			produceTo(t, c, "t", 8, ProducerConfig{}) // the reader waits at the end
			read(t, k, 8, next)
		})
	}
}

// Positions: by offset, by time, from the end, at the end; outside the log by the policy or with an error; seeks drop what was read ahead.
func TestPositions(t *testing.T) {
	n := startNode(t, t.TempDir(), "127.0.0.1:0")
	defer func() { stopNode(t, n) }()
	c := newClient(t, address(n))
	createTopic(t, c, "t", 1)
	p, err := c.NewProducer(ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	base := time.Now().Add(-time.Hour).Truncate(time.Millisecond)
	for i := range 10 {
		if _, err := p.ProduceWait(ctx, &Message{Topic: "t", Partition: new(int32(0)), Value: fmt.Appendf(nil, "%d", i),
			Timestamp: base.Add(time.Duration(i) * time.Second)}); err != nil {
			t.Fatal(err)
		}
	}
	k, err := c.NewConsumer(ConsumerConfig{Reset: proto.ResetNone})
	if err != nil {
		t.Fatal(err)
	}
	k.Assign("t", 0, proto.At(3))
	first := func(want int64) {
		t.Helper()
		records, err := k.Poll(ctx)
		if err != nil || records[0].Offset != want {
			t.Fatalf("%v, %v; want offset %d", records, err, want)
		}
	}
	first(3)
	for want, start := range map[int64]proto.Start{5: proto.AtTime(record.UnixMillis(base.Add(4500 * time.Millisecond).UnixMilli())), 8: proto.Latest(2), 0: proto.Latest(100)} { // any order: each by itself
		k.Seek("t", 0, start)
		first(want)
	}
	k.Seek("t", 0, proto.At(99))
	_, err = k.Poll(ctx)
	wantError(t, err, errcode.OffsetOutOfRange, proto.ErrOffsetOutOfRange, "offset 99")
	short, cancelShort := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancelShort()
	if _, err := k.Poll(short); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a partition that cannot be read is read on: %v", err)
	}
	k.Seek("t", 0, proto.Earliest())
	first(0)
	k.Pause("t", 0, true)
	k.Seek("t", 0, proto.At(4))
	paused, cancelPaused := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancelPaused()
	if _, err := k.Poll(paused); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a paused partition is read: %v", err)
	}
	k.Pause("t", 0, false)
	first(4)
	k.Assign("t", 7, proto.Earliest())
	k.Unassign("t", 0)
	_, err = k.Poll(paused)
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a partition that there is not: %v", err)
	}
}

// The last so many records are those that are there: what is deleted does not count.
func TestLastAfterDeletion(t *testing.T) {
	n := startNode(t, t.TempDir(), "127.0.0.1:0")
	defer func() { stopNode(t, n) }()
	c := newClient(t, address(n))
	createTopic(t, c, "t", 1)
	produceTo(t, c, "t", 10, ProducerConfig{})
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if _, err := c.Admin().DeleteRecords(ctx, DeleteTo{TopicPartition{"t", 0}, 7}); err != nil {
		t.Fatal(err)
	}
	k, err := c.NewConsumer(ConsumerConfig{Reset: proto.ResetNone})
	if err != nil {
		t.Fatal(err)
	}
	for last, want := range map[int64]int64{5: 7, 3: 7, 2: 8, 100: 7} { // any order: each by itself
		k.Assign("t", 0, proto.Latest(last))
		records, err := k.Poll(ctx)
		if err != nil || records[0].Offset != want {
			t.Errorf("the last %d: %v, %v; want offset %d first", last, records, err, want)
		}
	}
}

// Who waits is told why, and goes on when that is over.
func TestWaiting(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir, "127.0.0.1:0")
	at := address(n)
	c := newClient(t, at)
	createTopic(t, c, "t", 1)
	p := produceTo(t, c, "t", 1, ProducerConfig{})
	k, err := c.NewConsumer(ConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	k.Assign("t", 0, proto.Earliest())
	next := map[int32]int64{}
	read(t, k, 1, next)
	if w := k.Waiting(); len(w) != 1 || w[0].Offset != 1 || w[0].Err != nil {
		t.Errorf("at the end of the log: %+v", w)
	}
	if w := p.Waiting(); len(w) != 0 {
		t.Errorf("with nothing to send: %+v", w)
	}
	stopNode(t, n)
	if err := p.Produce(t.Context(), &Message{Topic: "t", Partition: new(int32(0)), Value: []byte("v")},
		nil); err != nil {
		t.Fatal(err)
	}
	for _, waiting := range []func() []Waiting{k.Waiting, p.Waiting} {
		for late := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
			w := waiting()
			if len(w) == 1 && w[0].Partition == 0 && errors.Is(w[0].Err, proto.ErrUnreachable) && strings.Contains(w[0].Err.Error(), at) {
				break
			}
			if time.Now().After(late) {
				t.Fatalf("without a broker: %+v", w)
			}
		}
	}
	n = startNode(t, dir, at)
	defer func() { stopNode(t, n) }()
	read(t, k, 1, next)
}

// Where auto.offset.reset puts a position the application is told, before what is read from there.
func TestMovedIsTold(t *testing.T) {
	n := startNode(t, t.TempDir(), "127.0.0.1:0")
	defer func() { stopNode(t, n) }()
	c := newClient(t, address(n))
	createTopic(t, c, "t", 1)
	produceTo(t, c, "t", 10, ProducerConfig{})
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if _, err := c.Admin().DeleteRecords(ctx, DeleteTo{TopicPartition{"t", 0}, 6}); err != nil {
		t.Fatal(err)
	}
	k, err := c.NewConsumer(ConsumerConfig{Reset: proto.ResetEarliest})
	if err != nil {
		t.Fatal(err)
	}
	k.Assign("t", 0, proto.At(2))
	f, err := k.PollPartition(ctx)
	if want := (Moved{"t", 0, 2, 6}); err != nil || f.Moved == nil || *f.Moved != want || len(f.Records) > 0 {
		t.Fatalf("%+v, %v; want %+v", f, err, want)
	}
	if f, err = k.PollPartition(ctx); err != nil || f.Moved != nil || f.Records[0].Offset != 6 {
		t.Errorf("then %+v, %v", f, err)
	}
}
