// Package restart measures a broker's startup time, from process start to the first acknowledged record. Start reading
// at Measure in restart.go.
package restart

import (
	"errors"
	"fmt"
	"time"

	"odradek/bench/kafka"
	"odradek/bench/load"
	"odradek/bench/target"
)

const (
	firstAckTimeout = 2 * time.Minute
	retryInterval   = 500 * time.Microsecond
)

// FirstAck starts a broker and returns the time until it acknowledges a record. If fresh is true, it also creates the
// topic.
func FirstAck(b target.Broker, topic string, fresh bool) (time.Duration, error) {
	batch, err := load.OneRecord()
	if err != nil {
		return 0, err
	}
	frame := kafka.Spread(topic, 1, -1, batch)
	start := time.Now()
	if err := b.Start(); err != nil {
		return 0, err
	}
	for {
		err := tryProduce(b.Address(), topic, frame, fresh)
		if err == nil {
			return time.Since(start), nil
		}
		if time.Since(start) > firstAckTimeout || b.Process() == 0 {
			return 0, fmt.Errorf("the broker acknowledged no record within %v: %w", time.Since(start), err)
		}
		time.Sleep(retryInterval)
	}
}

func tryProduce(address, topic string, frame []byte, fresh bool) error {
	conn, err := kafka.Dial(address, firstAckTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	if fresh {
		// An earlier attempt may already have created the topic.
		if err := conn.CreateTopic(topic, 1, 1, nil); err != nil && !errors.Is(err, kafka.ErrExists) {
			return err
		}
		if _, err := conn.Leaders(topic, 1); err != nil {
			return err
		}
	}
	reply, err := conn.Exchange(frame, firstAckTimeout)
	if err != nil {
		return err
	}
	return kafka.Check(reply, 1)
}
