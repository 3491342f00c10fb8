package moves

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Change is a plan, including moves between the log directories of a broker.
type Change struct {
	balance.Plan
	Dirs     []balance.DirMove // Dir is empty if the replica is not on the broker yet
	Warnings []string
	// Joined lists reassignments that are already running and serve the same goal. They are throttled and awaited
	// together with the new ones.
	Joined []clientlib.Reassignment
}

// Empty reports whether there is nothing to start and nothing to wait for.
func (c *Change) Empty() bool { return len(c.Moves)+len(c.Dirs)+len(c.Joined) == 0 }

// UnderWay returns the moves in progress as a Change, which can be passed to Wait.
func (s *Survey) UnderWay() *Change {
	c := &Change{Joined: s.Moving}
	for _, r := range s.futures() {
		c.Dirs = append(c.Dirs, balance.DirMove{Broker: r.broker, To: s.future[r].dir,
			Stored: balance.Stored{Topic: r.Topic, Partition: r.Partition, Dir: s.current[r].dir}})
	}
	return c
}

// Copied returns the number of bytes that the change copies.
func (c *Change) Copied() int64 {
	n := c.Bytes()
	for _, d := range c.Dirs {
		if d.Dir != "" {
			n += d.Bytes
		}
	}
	return n
}

// Takes estimates the duration of the change in seconds, at a throttle in bytes per second.
func (c *Change) Takes(throttle int64) int64 {
	seconds, dirBytes := c.Seconds(throttle), map[int32]int64{}
	for _, d := range c.Dirs {
		if d.Dir != "" {
			dirBytes[d.Broker] += d.Bytes
			seconds = max(seconds, (dirBytes[d.Broker]+throttle-1)/throttle)
		}
	}
	return seconds
}

func partitionOf(m *balance.Move) partition { return partition{Topic: m.Topic, Partition: m.Partition} }

func replicaOf(d *balance.DirMove) replica {
	return replica{partition{Topic: d.Topic, Partition: d.Partition}, d.Broker}
}

// copies returns the copies that run once the change has started.
func (c *Change) copies(s *Survey) throttles {
	all := throttles{copies: slices.Clone(c.Joined)}
	for i := range c.Moves {
		m := &c.Moves[i]
		former := m.From
		if r := s.moving[partitionOf(m)]; r != nil {
			former = r.Former()
		}
		if adding := without(m.To, former); len(adding) > 0 {
			all.copies = append(all.copies,
				clientlib.Reassignment{TopicPartition: partitionOf(m), Replicas: slices.Concat(former, adding),
					Adding: adding})
		}
	}
	for _, d := range c.Dirs {
		all.dirBrokers = append(all.dirBrokers, d.Broker)
	}
	return all
}

// ErrNoThrottle is returned by Apply if it cannot set the throttle.
var ErrNoThrottle = errors.New("no reassignment was started because the throttle could not be set")

// Apply starts all moves of a change, with a throttle in bytes per second per broker, or without one if throttle is 0.
// On an error, some moves may have started, and Apply removes the throttles of the others.
func (m *Mover) Apply(ctx context.Context, s *Survey, c *Change, throttle int64) (err error) {
	defer func() {
		if err != nil && throttle > 0 {
			ctx, cancel := m.Admin.WithTimeout(context.WithoutCancel(ctx), 2*brokerTimeout)
			defer cancel()
			_, _ = m.RemoveThrottles(ctx) // best effort; the next command also removes them
		}
	}()
	copies := c.copies(s)
	if throttle > 0 {
		if err := m.throttle(ctx, s, &copies, throttle); err != nil {
			return fmt.Errorf("%w: %w", ErrNoThrottle, err)
		}
	}
	// Request the directories first, so that new replicas are created in the right one.
	if err := withoutCodes(m.moveBetweenDirs(ctx, c.Dirs), errcode.ReplicaNotAvailable); err != nil {
		return err
	}
	if err := m.reassign(ctx, s, c); err != nil {
		return err
	}
	if err := m.placeNewReplicas(ctx, c.Dirs); err != nil || throttle == 0 {
		return err
	}
	// Set the throttles again. A concurrent command may have removed them as stale before the moves started.
	quiet := Mover{Admin: m.Admin}
	return quiet.throttle(ctx, s, &copies, throttle)
}

func (m *Mover) reassign(ctx context.Context, s *Survey, c *Change) error {
	var back, all []clientlib.Assignment
	keepReplicationFactor := true
	for i := range c.Moves {
		move := &c.Moves[i]
		// If the target is the partition's original replicas, cancel the reassignment first. Apache Kafka never
		// completes it otherwise.
		if r := s.moving[partitionOf(move)]; r != nil && sameSet(r.Former(), move.To) {
			back = append(back, clientlib.Assignment{TopicPartition: r.TopicPartition})
		}
		all = append(all, clientlib.Assignment{TopicPartition: partitionOf(move), Replicas: move.To})
		keepReplicationFactor = keepReplicationFactor && len(move.From) == len(move.To)
	}
	if _, err := m.Admin.Reassign(ctx, false, back...); withoutCodes(err, errcode.NoReassignmentInProgress) != nil {
		return withoutCodes(err, errcode.NoReassignmentInProgress)
	}
	started, err := m.Admin.Reassign(ctx, keepReplicationFactor, all...)
	if err = withoutCodes(err, errcode.UnknownTopicOrPartition); err != nil { // a deleted topic needs no move
		return fmt.Errorf("only %d of %d reassignments were started: %w", len(started), len(all), err)
	}
	return nil
}

// destination is a log directory of a broker.
type destination struct {
	broker int32
	dir    string
}

func byDestination(list []balance.DirMove) (order []destination, into map[destination][]partition) {
	into = map[destination][]partition{}
	for i := range list {
		at := destination{list[i].Broker, list[i].To}
		if into[at] == nil {
			order = append(order, at)
		}
		into[at] = append(into[at], replicaOf(&list[i]).partition)
	}
	return order, into
}

func (m *Mover) moveBetweenDirs(ctx context.Context, list []balance.DirMove) error {
	order, into := byDestination(list)
	var failed []error
	for _, at := range order {
		failed = append(failed, m.Admin.MoveReplicas(ctx, at.broker, at.dir, into[at]...))
	}
	return errors.Join(failed...)
}

// cancelDirMoves cancels the moves of replicas out of a directory, and returns those that it cancelled.
func (m *Mover) cancelDirMoves(ctx context.Context, at destination, list []partition) ([]partition, error) {
	failed := flatten(m.Admin.MoveReplicas(ctx, at.broker, at.dir, list...))
	rejected := map[partition]bool{}
	for i, err := range failed {
		var e *proto.Error
		if !errors.As(err, &e) || e.Topic == "" {
			return nil, err // the whole request failed
		}
		tp := partition{Topic: e.Topic, Partition: e.Partition}
		if rejected[tp] = true; e.Code == errcode.InvalidReplicaAssignment {
			failed[i] = fmt.Errorf("%s cannot stay in the cordoned log directory %s: run odradek broker undrain %d "+
				"first", nameOf(tp), at.dir, at.broker)
		}
	}
	return slices.DeleteFunc(list, func(tp partition) bool { return rejected[tp] }), errors.Join(failed...)
}

// placeNewReplicas repeats the directory requests for new replicas until their brokers have created them.
func (m *Mover) placeNewReplicas(ctx context.Context, list []balance.DirMove) error {
	list = slices.DeleteFunc(slices.Clone(list), func(d balance.DirMove) bool { return d.Dir != "" })
	for start := time.Now(); ; {
		err := m.moveBetweenDirs(ctx, list)
		if err == nil || withoutCodes(err, errcode.ReplicaNotAvailable) != nil || time.Since(start) > 6*brokerTimeout {
			return withoutCodes(err)
		}
		if err := pause(ctx, shortestPause); err != nil {
			return err
		}
	}
}

// Cancel cancels the moves of the given partitions, or all moves if none are given, so that the replicas stay where
// they started. It returns the partitions whose moves it cancelled.
func (m *Mover) Cancel(
	ctx context.Context, s *Survey, only ...clientlib.TopicPartition,
) ([]clientlib.TopicPartition, error) {
	named := make(map[partition]bool, len(only))
	for _, tp := range only {
		named[tp] = true
	}
	selected := func(tp partition) bool { return len(only) == 0 || named[tp] }
	var list []clientlib.Assignment
	for _, r := range s.Moving {
		if selected(r.TopicPartition) {
			list = append(list, clientlib.Assignment{TopicPartition: r.TopicPartition})
		}
	}
	done, err := m.Admin.Reassign(ctx, false, list...)
	failed := []error{withoutCodes(err, errcode.NoReassignmentInProgress, errcode.UnknownTopicOrPartition)}
	m.awaitUnlisted(ctx, done)
	var back []balance.DirMove
	for _, r := range s.futures() {
		if at, ok := s.current[r]; ok && selected(r.partition) {
			back = append(back, balance.DirMove{Broker: r.broker, To: at.dir,
				Stored: balance.Stored{Topic: r.Topic, Partition: r.Partition}})
		}
	}
	order, into := byDestination(back)
	for _, at := range order {
		kept, err := m.cancelDirMoves(ctx, at, into[at])
		done, failed = append(done, kept...), append(failed, err)
	}
	slices.SortFunc(done, comparePartitions)
	return slices.Compact(done), withoutCodes(errors.Join(failed...))
}

// awaitUnlisted waits until cancelled reassignments are no longer listed. Until then, their throttles would still
// appear to be needed.
func (m *Mover) awaitUnlisted(ctx context.Context, cancelled []partition) {
	slices.SortFunc(cancelled, comparePartitions)
	for start := time.Now(); len(cancelled) > 0 && time.Since(start) < settleTime; {
		if pause(ctx, shortestPause) != nil {
			return
		}
		list, err := m.Admin.Reassignments(ctx)
		if err != nil || !slices.ContainsFunc(list, func(r clientlib.Reassignment) bool {
			_, listed := slices.BinarySearchFunc(cancelled, r.TopicPartition, comparePartitions)
			return listed
		}) {
			return
		}
	}
}
