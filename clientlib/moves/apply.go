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

// Change is a plan, with what moves between the directories of brokers.
type Change struct {
	balance.Plan
	Dirs     []balance.DirMove // Dir is empty where the replica is yet to come to its broker
	Warnings []string
	// Joined are moves under way that serve the same end: they are throttled and waited for, too.
	Joined []clientlib.Reassignment
}

// Empty reports whether there is nothing to do, and nothing to wait for.
func (c *Change) Empty() bool { return len(c.Moves)+len(c.Dirs)+len(c.Joined) == 0 }

// UnderWay is the change that goes on in a cluster, for who wants to wait for it.
func (s *Survey) UnderWay() *Change {
	c := &Change{Joined: s.Moving}
	for _, r := range s.futures() {
		c.Dirs = append(c.Dirs, balance.DirMove{Broker: r.broker, To: s.future[r].dir,
			Stored: balance.Stored{Topic: r.Topic, Partition: r.Partition, Dir: s.current[r].dir}})
	}
	return c
}

// Copied is how many bytes it copies.
func (c *Change) Copied() int64 {
	n := c.Bytes()
	for _, d := range c.Dirs {
		if d.Dir != "" {
			n += d.Bytes
		}
	}
	return n
}

// Takes is how many seconds it takes at a throttle.
func (c *Change) Takes(throttle int64) int64 {
	seconds, inside := c.Seconds(throttle), map[int32]int64{}
	for _, d := range c.Dirs {
		if d.Dir != "" {
			inside[d.Broker] += d.Bytes
			seconds = max(seconds, (inside[d.Broker]+throttle-1)/throttle)
		}
	}
	return seconds
}

func partitionOf(m *balance.Move) partition { return partition{Topic: m.Topic, Partition: m.Partition} }

func replicaOf(d *balance.DirMove) replica {
	return replica{partition{Topic: d.Topic, Partition: d.Partition}, d.Broker}
}

// copies is what a change will have under way.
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
		all.inside = append(all.inside, d.Broker)
	}
	return all
}

// ErrNoThrottle is the error of a change whose throttle cannot be set.
var ErrNoThrottle = errors.New("no reassignment was started because the throttle could not be set")

// Apply begins all moves of a change, at a throttle for each broker; 0: it sets none. If it fails,
// some may have begun, and the throttles of the others are gone.
func (m *Mover) Apply(ctx context.Context, s *Survey, c *Change, throttle int64) (err error) {
	defer func() {
		if err != nil && throttle > 0 {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*brokerPatience)
			defer cancel()
			_, _ = m.Tidy(ctx) // err says what is wrong, and the next command tidies up
		}
	}()
	copies := c.copies(s)
	if throttle > 0 {
		if err := m.throttle(ctx, s, &copies, throttle); err != nil {
			return fmt.Errorf("%w: %w", ErrNoThrottle, err)
		}
	}
	// First, so that replicas which are yet to come begin in the right place.
	if err := but(m.moveInside(ctx, c.Dirs), errcode.ReplicaNotAvailable); err != nil {
		return err
	}
	if err := m.reassign(ctx, s, c); err != nil {
		return err
	}
	if err := m.settleInside(ctx, c.Dirs); err != nil || throttle == 0 {
		return err
	}
	// Once more: another command may have taken them for throttles of moves that are over.
	quiet := Mover{Admin: m.Admin}
	return quiet.throttle(ctx, s, &copies, throttle)
}

func (m *Mover) reassign(ctx context.Context, s *Survey, c *Change) error {
	var back, all []clientlib.Assignment
	sameNumber := true
	for i := range c.Moves {
		move := &c.Moves[i]
		// Apache Kafka never ends a move that is asked to go back to where it began.
		if r := s.moving[partitionOf(move)]; r != nil && sameSet(r.Former(), move.To) {
			back = append(back, clientlib.Assignment{TopicPartition: r.TopicPartition})
		}
		all = append(all, clientlib.Assignment{TopicPartition: partitionOf(move), Replicas: move.To})
		sameNumber = sameNumber && len(move.From) == len(move.To)
	}
	if _, err := m.Admin.Reassign(ctx, false, back...); but(err, errcode.NoReassignmentInProgress) != nil {
		return but(err, errcode.NoReassignmentInProgress)
	}
	begun, err := m.Admin.Reassign(ctx, sameNumber, all...)
	if err = but(err, errcode.UnknownTopicOrPartition); err != nil { // a topic that is gone needs no move
		return fmt.Errorf("only %d of %d reassignments were started: %w", len(begun), len(all), err)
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

func (m *Mover) moveInside(ctx context.Context, list []balance.DirMove) error {
	order, into := byDestination(list)
	var failed []error
	for _, at := range order {
		failed = append(failed, m.Admin.MoveReplicas(ctx, at.broker, at.dir, into[at]...))
	}
	return errors.Join(failed...)
}

// keepInside cancels the moves of replicas out of a directory, and returns those that it cancelled.
func (m *Mover) keepInside(ctx context.Context, at destination, list []partition) ([]partition, error) {
	failed := each(m.Admin.MoveReplicas(ctx, at.broker, at.dir, list...))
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

// settleInside asks again for the directories of new replicas, until their brokers have made them.
func (m *Mover) settleInside(ctx context.Context, list []balance.DirMove) error {
	list = slices.DeleteFunc(slices.Clone(list), func(d balance.DirMove) bool { return d.Dir != "" })
	for began := time.Now(); ; {
		err := m.moveInside(ctx, list)
		if err == nil || but(err, errcode.ReplicaNotAvailable) != nil || time.Since(began) > 6*brokerPatience {
			return but(err)
		}
		if err := pause(ctx, shortestPause); err != nil {
			return err
		}
	}
}

// Cancel ends the moves of some partitions, or of all if none is named, where they began. It
// returns whose it has ended.
func (m *Mover) Cancel(
	ctx context.Context, s *Survey, only ...clientlib.TopicPartition,
) ([]clientlib.TopicPartition, error) {
	named := make(map[partition]bool, len(only))
	for _, tp := range only {
		named[tp] = true
	}
	meant := func(tp partition) bool { return len(only) == 0 || named[tp] }
	var list []clientlib.Assignment
	for _, r := range s.Moving {
		if meant(r.TopicPartition) {
			list = append(list, clientlib.Assignment{TopicPartition: r.TopicPartition})
		}
	}
	done, err := m.Admin.Reassign(ctx, false, list...)
	failed := []error{but(err, errcode.NoReassignmentInProgress, errcode.UnknownTopicOrPartition)}
	m.awaitUnlisted(ctx, done)
	var back []balance.DirMove
	for _, r := range s.futures() {
		if at, ok := s.current[r]; ok && meant(r.partition) {
			back = append(back, balance.DirMove{Broker: r.broker, To: at.dir,
				Stored: balance.Stored{Topic: r.Topic, Partition: r.Partition}})
		}
	}
	order, into := byDestination(back)
	for _, at := range order {
		kept, err := m.keepInside(ctx, at, into[at])
		done, failed = append(done, kept...), append(failed, err)
	}
	slices.SortFunc(done, byName)
	return slices.Compact(done), but(errors.Join(failed...))
}

// awaitUnlisted gives brokers time to hear that moves are cancelled: their throttles would else
// still seem needed.
func (m *Mover) awaitUnlisted(ctx context.Context, cancelled []partition) {
	slices.SortFunc(cancelled, byName)
	for began := time.Now(); len(cancelled) > 0 && time.Since(began) < settleTime; {
		if pause(ctx, shortestPause) != nil {
			return
		}
		list, err := m.Admin.Reassignments(ctx)
		if err != nil || !slices.ContainsFunc(list, func(r clientlib.Reassignment) bool {
			_, listed := slices.BinarySearchFunc(cancelled, r.TopicPartition, byName)
			return listed
		}) {
			return
		}
	}
}
