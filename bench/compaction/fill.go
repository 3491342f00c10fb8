package compaction

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"odradek/bench/kafka"
	"odradek/core/errcode"
	"odradek/core/record"
)

const (
	callTimeout = time.Minute
	// batchBytes is the approximate size of a batch.
	batchBytes  = 64 << 10
	keyBytes    = 16
	leaderPause = 50 * time.Millisecond
	// framesAhead is the number of requests that are encoded ahead of sending.
	framesAhead = 64
)

// fill produces the log to compact. Every broker receives the same batches, so all have identical segments.
func fill(ctx context.Context, conn *kafka.Conn, p *Plan) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	frames, used := make(chan []byte, framesAhead), make(chan []byte, framesAhead)
	var failed error
	go func() {
		defer close(frames)
		failed = build(ctx, p, frames, used)
	}()
	for frame := range frames {
		if err := send(ctx, conn, frame); err != nil {
			return err
		}
		select {
		case used <- frame:
		default:
		}
	}
	return errors.Join(failed, ctx.Err())
}

// send produces one batch. If the disk stalls, Apache Kafka's controller fences the broker, so send retries until the
// broker is the leader again.
func send(ctx context.Context, conn *kafka.Conn, frame []byte) error {
	for start := time.Now(); ; time.Sleep(leaderPause) {
		reply, err := conn.Exchange(frame, callTimeout)
		if err != nil {
			return err
		}
		_, code, err := kafka.Produced(reply, compactedTopic)
		switch {
		case err != nil:
			return err
		case code == errcode.None:
			return nil
		case code != errcode.NotLeaderOrFollower || time.Since(start) > callTimeout || ctx.Err() != nil:
			return fmt.Errorf("produce to %s: %v", compactedTopic, code)
		}
	}
}

// build encodes all produce requests. Keys repeat in random order, and values are random bytes so that the storage
// cannot compress them.
func build(ctx context.Context, p *Plan, frames chan<- []byte, used <-chan []byte) error {
	random := rand.New(rand.NewPCG(1, 2))
	noise := make([]byte, 1<<20)
	for i := range noise {
		noise[i] = byte(random.Uint32())
	}
	value := p.Size - keyBytes
	head := kafka.ProduceHead(compactedTopic, 0, 1)
	var b record.Builder
	key := make([]byte, 0, keyBytes)
	for left := p.Records; left > 0; {
		b.Reset(record.PlainSpec(0))
		for ; left > 0 && b.Size() < batchBytes; left-- {
			at := random.IntN(len(noise) - value)
			key = fmt.Appendf(key[:0], "key-%012d", random.IntN(p.Keys))
			b.Append(record.UnixMillis(p.Begun.UnixMilli()), key, noise[at:at+value], nil)
		}
		batch, err := b.Build(nil)
		if err != nil {
			return err
		}
		var frame []byte
		select {
		case frame = <-used:
		default:
		}
		frame = append(append(frame[:0], head...), batch.Data...)
		kafka.SetLength(frame[:len(head)], len(batch.Data))
		select {
		case frames <- frame:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
