//go:build cgo

package history

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/histories"
)

const (
	topic      = "history"
	partitions = 12

	// aimedKills is the number of kills that come between a write and its response, so that the producer repeats a
	// stored batch after the restart. A kill at a random time rarely does.
	aimedKills = 3
	// lostResponses is how many requests the lossy producer repeats at least, including those of the aimed kills.
	lostResponses = aimedKills + 3
)

func run(ctx context.Context, binary, dir string, operations int, out string) error {
	node, err := brokers.StartOdradek(binary, dir, nil)
	if err != nil {
		return err
	}
	defer node.End()
	if err := createTopic(ctx, node.Address); err != nil {
		return err
	}
	r := &histories.Recorder{Topic: topic, Partitions: partitions, Start: time.Now(), Drain: 30 * time.Second}
	var made hits
	losses := histories.NewLosses()
	producers := append(histories.Producers(1), histories.LossyProducer(losses))
	done := func() bool {
		ended, _, _ := r.Counts()
		return ended >= operations && losses.Count.Load() >= lostResponses
	}
	told, err := r.Work(ctx, node.Address, producers, histories.Consumers(), func(ctx context.Context) (err error) {
		made, err = disturb(ctx, node, losses, done)
		return err
	})
	if err = errors.Join(told, err); err != nil {
		return fmt.Errorf("%w\n%s", err, node.Tail())
	}
	ended, _, reads := r.Counts()
	fmt.Printf("%d produces and %d reads in %v, with %d kills and %d stops\n", ended, reads, time.Since(r.Start).Round(time.Second), made.kills, made.stops)
	fmt.Print(r.Remarks())
	return r.Write(out)
}

func createTopic(ctx context.Context, address string) error {
	c, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return err
	}
	defer c.Close()
	made, err := kadm.NewClient(c).CreateTopic(ctx, partitions, 1, nil, topic)
	return errors.Join(err, made.Err)
}

type hits struct{ kills, stops int }

// disturb kills the node's process, or holds it up, every now and then, until all is done.
func disturb(ctx context.Context, node *brokers.Broker, losses *histories.Losses, done func() bool) (hits, error) {
	var h hits
	rng := rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 0))
	for !done() || h.kills < aimedKills {
		if ctx.Err() != nil {
			return h, fmt.Errorf("the operations did not get done: %w", context.Cause(ctx))
		}
		time.Sleep(time.Duration(200+rng.IntN(1000)) * time.Millisecond)
		pause := time.Duration(50+rng.IntN(700)) * time.Millisecond
		if rng.IntN(2) == 0 {
			h.stops++
			if err := node.Pause(pause); err != nil {
				return h, err
			}
			continue
		}
		h.kills++
		var err error
		if h.kills <= aimedKills {
			err = losses.LoseDuring(ctx, func() error { return node.Restart(pause) })
		} else {
			err = node.Restart(pause)
		}
		if err != nil {
			return h, err
		}
	}
	return h, nil
}
