package restart

import (
	"context"
	"errors"
	"time"

	"odradek/bench/kafka"
	"odradek/bench/load"
	"odradek/bench/target"
)

// Plan holds the parameters of the benchmark.
type Plan struct {
	Partitions int
	Bytes      int64 // bytes to produce before the first kill
	Again      int64 // bytes to produce before each later kill
	Rounds     int   // repetitions of each kind of restart
}

// Result holds one duration per repetition. A startup lasts until the first record is acknowledged.
type Result struct {
	Stops   []time.Duration // graceful shutdowns
	Clean   []time.Duration // startups after a graceful shutdown
	Recover []time.Duration // startups after kill -9
}

const (
	topic       = "many"
	callTimeout = time.Minute
)

// Measure times graceful shutdowns, and startups after both a graceful shutdown and a kill.
func Measure(ctx context.Context, b target.Broker, p *Plan) (r Result, err error) {
	if _, err := b.Bootstrap(ctx); err != nil {
		return r, err
	}
	leaders, err := create(b.Address(), p.Partitions)
	if err != nil {
		return r, err
	}
	// Produce at least one batch to each partition.
	many := load.Filling(p.Partitions)
	if err := load.Fill(topic, leaders, int64(p.Partitions*many.Batch), many); err != nil {
		return r, err
	}
	for range p.Rounds {
		start := time.Now()
		if err := b.Close(); err != nil {
			return r, err
		}
		r.Stops = append(r.Stops, time.Since(start))
		took, err := FirstAck(b, topic, false)
		if err != nil {
			return r, err
		}
		r.Clean = append(r.Clean, took)
	}
	bytes := p.Bytes
	for range p.Rounds {
		if err := load.Fill(topic, leaders, bytes, many); err != nil {
			return r, err
		}
		if err := errors.Join(b.Kill(), ctx.Err()); err != nil {
			return r, err
		}
		took, err := FirstAck(b, topic, false)
		if err != nil {
			return r, err
		}
		r.Recover = append(r.Recover, took)
		bytes = p.Again
	}
	return r, nil
}

func create(address string, partitions int) (leaders []string, err error) {
	conn, err := kafka.Dial(address, callTimeout)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	// Use LogAppendTime. The generator gives all records the same timestamp, which is unlike any real log.
	arrival := map[string]string{"message.timestamp.type": "LogAppendTime"}
	if err := conn.CreateTopic(topic, partitions, 1, arrival); err != nil {
		return nil, err
	}
	return conn.Leaders(topic, partitions)
}
