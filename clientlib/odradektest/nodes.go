package odradektest

import (
	"context"
	"time"

	"odradek/clientlib/odradektest/internal/rig"
)

// What is here really happens to the nodes. Each method returns when the other nodes know of it, so
// that leaders have moved. Clients find out as in life: their next request is refused.

// Controller is the node that controls a cluster of several brokers. It can be cut off, and no
// more.
const Controller = rig.Controller

// Kill ends a broker as kill -9 does. What it has written stays.
func (k *Broker) Kill(node int) {
	k.t.Helper()
	k.harm("Kill", func(ctx context.Context) error { return k.c.Kill(ctx, int32(node)) })
}

// PowerOff ends a broker, and takes from its disk all that was not synced. Without LikeProduction
// or flush.messages=1 that is records which were acknowledged.
func (k *Broker) PowerOff(node int) {
	k.t.Helper()
	k.harm("PowerOff", func(ctx context.Context) error { return k.c.PowerOff(ctx, int32(node)) })
}

// Stop ends a broker in order: it hands its partitions over first.
func (k *Broker) Stop(node int) {
	k.t.Helper()
	k.harm("Stop", func(ctx context.Context) error { return k.c.Stop(ctx, int32(node)) })
}

// Start starts a broker that has ended, with its disk and at its port.
func (k *Broker) Start(node int) {
	k.t.Helper()
	k.harm("Start", func(ctx context.Context) error { return k.c.Restart(ctx, int32(node)) })
}

// Pause has a broker stand still for a time, with its connections open. It returns at once.
func (k *Broker) Pause(node int, d time.Duration) {
	k.t.Helper()
	k.harm("Pause", func(ctx context.Context) error { return k.c.Pause(ctx, int32(node), d) })
}

// FillDisk leaves a broker no room: it refuses records with KAFKA_STORAGE_ERROR.
func (k *Broker) FillDisk(node int) {
	k.t.Helper()
	k.harm("FillDisk", func(ctx context.Context) error { return k.c.FillDisk(ctx, int32(node), true) })
}

// FreeDisk takes FillDisk back.
func (k *Broker) FreeDisk(node int) {
	k.t.Helper()
	k.harm("FreeDisk", func(ctx context.Context) error { return k.c.FillDisk(ctx, int32(node), false) })
}

// Cut keeps two nodes from reaching one another, until Heal. Clients reach both.
func (k *Broker) Cut(a, b int) {
	k.t.Helper()
	k.harm("Cut", func(ctx context.Context) error { return k.c.Cut(ctx, int32(a), int32(b)) })
}

// Heal ends all cuts.
func (k *Broker) Heal() {
	k.t.Helper()
	k.harm("Heal", func(ctx context.Context) error { return k.c.Heal(ctx) })
}

// Expire takes a member out of a group, as the end of its session would. member is its id, or its
// client id; empty: all members.
func (k *Broker) Expire(group, member string) {
	k.t.Helper()
	k.harm("Expire", func(ctx context.Context) error { return k.c.Expire(ctx, group, member) })
}

// Advance moves the brokers' clock. Clients do not know: members of groups have not been heard of
// for that long, and records that they stamp from now on are that old. Retention and the timeouts
// of transactions pass.
func (k *Broker) Advance(d time.Duration) {
	k.t.Helper()
	k.harm("Advance", func(ctx context.Context) error { return k.c.Advance(ctx, d) })
}

// MoveLeader has another broker lead a partition, and returns which.
func (k *Broker) MoveLeader(topic string, partition int) int {
	k.t.Helper()
	var node int32
	k.harm("MoveLeader", func(ctx context.Context) (err error) {
		node, err = k.c.MoveLeader(ctx, topic, int32(partition))
		return err
	})
	return int(node)
}

// MoveCoordinator has another broker coordinate a group, and returns which.
func (k *Broker) MoveCoordinator(group string) int {
	k.t.Helper()
	var node int32
	k.harm("MoveCoordinator", func(ctx context.Context) (err error) {
		node, err = k.c.MoveCoordinator(ctx, group)
		return err
	})
	return int(node)
}
