package odradektest

import (
	"context"
	"time"

	"odradek/clientlib/odradektest/internal/rig"
)

// The methods in this file apply real faults to the nodes. Each returns once the other nodes have noticed the change,
// so leadership has already moved. Clients find out as in production, when their next request fails.

// Controller is the node ID of the controller in a cluster of several brokers. Only Cut accepts it.
const Controller = rig.Controller

// Kill stops a broker as kill -9 does. Data that it has written survives.
func (k *Broker) Kill(node int) {
	k.t.Helper()
	k.doFault("Kill", func(ctx context.Context) error { return k.c.Kill(ctx, int32(node)) })
}

// PowerOff stops a broker and discards its unsynced data. Without LikeProduction or flush.messages=1, that includes
// acknowledged records.
func (k *Broker) PowerOff(node int) {
	k.t.Helper()
	k.doFault("PowerOff", func(ctx context.Context) error { return k.c.PowerOff(ctx, int32(node)) })
}

// Stop shuts a broker down gracefully. It hands over its partitions first.
func (k *Broker) Stop(node int) {
	k.t.Helper()
	k.doFault("Stop", func(ctx context.Context) error { return k.c.Stop(ctx, int32(node)) })
}

// Start restarts a stopped broker with the same disk and port.
func (k *Broker) Start(node int) {
	k.t.Helper()
	k.doFault("Start", func(ctx context.Context) error { return k.c.Restart(ctx, int32(node)) })
}

// Pause suspends a broker for the duration d, with its connections open. It returns immediately.
func (k *Broker) Pause(node int, d time.Duration) {
	k.t.Helper()
	k.doFault("Pause", func(ctx context.Context) error { return k.c.Pause(ctx, int32(node), d) })
}

// FillDisk makes a broker's disk appear full, so that it rejects writes with KAFKA_STORAGE_ERROR.
func (k *Broker) FillDisk(node int) {
	k.t.Helper()
	k.doFault("FillDisk", func(ctx context.Context) error { return k.c.FillDisk(ctx, int32(node), true) })
}

// FreeDisk reverts FillDisk.
func (k *Broker) FreeDisk(node int) {
	k.t.Helper()
	k.doFault("FreeDisk", func(ctx context.Context) error { return k.c.FillDisk(ctx, int32(node), false) })
}

// Cut partitions two nodes from each other until Heal is called. Clients can still reach both.
func (k *Broker) Cut(a, b int) {
	k.t.Helper()
	k.doFault("Cut", func(ctx context.Context) error { return k.c.Cut(ctx, int32(a), int32(b)) })
}

// Heal removes all network partitions.
func (k *Broker) Heal() {
	k.t.Helper()
	k.doFault("Heal", func(ctx context.Context) error { return k.c.Heal(ctx) })
}

// Expire removes a member from a group, as a session timeout would. member is a member ID or a client ID. An empty
// string selects all members.
func (k *Broker) Expire(group, member string) {
	k.t.Helper()
	k.doFault("Expire", func(ctx context.Context) error { return k.c.Expire(ctx, group, member) })
}

// Advance moves the brokers' clock forward, so that retention and transaction timeouts expire. The clients' clocks do
// not change: group members appear to have missed their heartbeats for d, and new records appear to be d old.
func (k *Broker) Advance(d time.Duration) {
	k.t.Helper()
	k.doFault("Advance", func(ctx context.Context) error { return k.c.Advance(ctx, d) })
}

// MoveLeader moves the leadership of a partition to another broker, and returns that broker.
func (k *Broker) MoveLeader(topic string, partition int) int {
	k.t.Helper()
	var node int32
	k.doFault("MoveLeader", func(ctx context.Context) (err error) {
		node, err = k.c.MoveLeader(ctx, topic, int32(partition))
		return err
	})
	return int(node)
}

// MoveCoordinator moves a group to another coordinator, and returns that broker.
func (k *Broker) MoveCoordinator(group string) int {
	k.t.Helper()
	var node int32
	k.doFault("MoveCoordinator", func(ctx context.Context) (err error) {
		node, err = k.c.MoveCoordinator(ctx, group)
		return err
	})
	return int(node)
}
