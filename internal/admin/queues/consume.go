package queues

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
)

const (
	pollRecords  = 100
	pollInterval = 200 * time.Millisecond
	// idleLimit is how long the consumer waits for unfinished records that it does not receive because other members
	// have acquired them.
	idleLimit    = 5 * time.Second
	closeTimeout = 5 * time.Second
)

// AckTypes are the valid values of Consumption.Ack.
var AckTypes = []string{"accept", "release", "reject"}

// Consumption reads records as a member of a share group, for odradek consume.
type Consumption struct {
	Group   string
	Topics  []string
	Ack     string
	Count   int64 // 0: no limit
	Follow  bool
	Timeout time.Duration // without Follow: how long to wait while fetching fails or nothing is assigned

	// Print must have written the records when it returns nil. Only then are they acknowledged.
	Print func([]*clientlib.Delivery) error
	// Waiting is called whenever a poll returns no records, with the reasons why the consumer is waiting.
	Waiting func([]clientlib.Waiting)

	client *clientlib.Client
	admin  *clientlib.Admin
	share  *clientlib.Share
	held   int64
}

// Skipped returns the topics whose existing records the group will not receive, because it starts at the log end.
// The result is only a hint, so it is empty after any error.
func (c *Consumption) Skipped(ctx context.Context, admin *clientlib.Admin,
	nonEmpty map[clientlib.TopicPartition]int64) []string {
	reset, _ := Config(ctx, admin, c.Group, config.ShareOffsetReset)
	offsets, err := admin.ShareOffsets(ctx, c.Group)
	if reset != "latest" || err != nil {
		return nil
	}
	skips := map[string]bool{}
	for tp := range nonEmpty { // any order: a set
		skips[tp.Topic] = true
	}
	for _, o := range offsets {
		skips[o.Topic] = skips[o.Topic] && o.StartOffset < 0
	}
	return slices.DeleteFunc(slices.Clone(c.Topics), func(topic string) bool { return !skips[topic] })
}

// Run consumes until Count is reached or, without Follow, until no more records are available.
func (c *Consumption) Run(ctx context.Context, client *clientlib.Client) (err error) {
	c.client, c.admin = client, client.Admin()
	if c.share, err = client.Share(clientlib.ShareConfig{ID: c.Group, Topics: c.Topics}); err != nil {
		return err
	}
	err = c.consume(ctx)
	closing, cancel := client.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	return errors.Join(err, c.share.Close(closing))
}

func (c *Consumption) consume(ctx context.Context) error {
	for done := int64(0); c.Count == 0 || done < c.Count; {
		limit := int64(pollRecords)
		if c.Count > 0 {
			limit = min(limit, c.Count-done)
		}
		deliveries, err := c.poll(ctx, int(limit))
		if err != nil || len(deliveries) == 0 {
			return err
		}
		if err := c.Print(deliveries); err != nil {
			return err
		}
		switch done += int64(len(deliveries)); {
		case c.Ack == "accept":
			c.share.Accept(deliveries...)
		case c.Ack == "reject":
			c.share.Reject(deliveries...)
		case c.Follow:
			c.share.Release(deliveries...)
		default: // Close releases them. An earlier release would redeliver them until the delivery limit.
			c.held = done
		}
		// With Follow, ignore an expired acquisition lock. It only causes a redelivery, which the running consumer
		// receives.
		if err := c.share.Commit(ctx); err != nil && !(c.Follow && errors.Is(err, clientlib.ErrLockLost)) {
			return err
		}
	}
	return nil
}

// poll returns the next records, or no records if the consumer should stop.
func (c *Consumption) poll(ctx context.Context, limit int) ([]*clientlib.Delivery, error) {
	waited := c.client.Stopwatch()
	for unblocked := waited; ; {
		wait, cancel := context.WithTimeout(ctx, pollInterval)
		deliveries, err := c.share.PollMax(wait, limit)
		if cancel(); !timedOut(ctx, err) {
			return deliveries, err
		}
		waiting := c.share.Waiting()
		c.Waiting(waiting)
		blocked := len(c.share.Assignment()) == 0 ||
			slices.ContainsFunc(waiting, func(w clientlib.Waiting) bool { return w.Err != nil })
		switch {
		case c.Follow:
		case blocked && waited() > c.Timeout:
			return nil, err
		case blocked:
			unblocked = c.client.Stopwatch()
		case unblocked() > idleLimit || c.drained(ctx):
			return nil, nil
		}
	}
}

// drained reports whether all unfinished records of the assigned partitions are held by this member.
func (c *Consumption) drained(ctx context.Context) bool {
	offsets, err := c.admin.ShareOffsets(ctx, c.Group, c.share.Assignment()...)
	var lag int64
	for _, o := range offsets {
		if lag += o.Lag; o.Lag < 0 {
			return false
		}
	}
	return err == nil && lag <= c.held
}
