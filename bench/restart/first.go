// Package restart times starts of a broker: from its execution to the first record that it
// acknowledges.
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
	firstMax   = 2 * time.Minute
	firstPause = 500 * time.Microsecond
)

// FirstAck executes a broker and returns how long it took until a record was acknowledged. The
// topic is made on the way if it is new.
func FirstAck(b target.Broker, topic string, fresh bool) (time.Duration, error) {
	batch, err := load.OneRecord()
	if err != nil {
		return 0, err
	}
	frame := kafka.Spread(topic, 1, -1, batch)
	begun := time.Now()
	if err := b.Start(); err != nil {
		return 0, err
	}
	for {
		err := attemptFirst(b.Address(), topic, frame, fresh)
		if err == nil {
			return time.Since(begun), nil
		}
		if time.Since(begun) > firstMax || b.Process() == 0 {
			return 0, fmt.Errorf("the broker acknowledged no record within %v: %w", time.Since(begun), err)
		}
		time.Sleep(firstPause)
	}
}

func attemptFirst(address, topic string, frame []byte, fresh bool) error {
	conn, err := kafka.Dial(address, firstMax)
	if err != nil {
		return err
	}
	defer conn.Close()
	if fresh {
		// Made twice is made: an attempt before may have come so far.
		if err := conn.CreateTopic(topic, 1, 1, nil); err != nil && !errors.Is(err, kafka.ErrExists) {
			return err
		}
		if _, err := conn.Leaders(topic, 1); err != nil {
			return err
		}
	}
	reply, err := conn.Exchange(frame, firstMax)
	if err != nil {
		return err
	}
	return kafka.Check(reply, 1)
}
