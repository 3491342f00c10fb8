package core

import (
	"odradek/core/assignment"
	"odradek/core/env"
	"odradek/core/follower"
	"odradek/core/joining"
	"odradek/core/leader"
	"odradek/core/lifecycle"
	"odradek/core/logdir"
	"odradek/core/metadata"
	"odradek/core/replica"
	"odradek/core/shards"
	"odradek/core/sharing"
)

// newParts makes the parts of a node, from the lowest up.
func newParts() *Core {
	env := &env.Env{}
	c := &Core{Env: env}
	c.logdir = logdir.New(env)
	c.joining = joining.New(env)
	c.metadata = metadata.New(env, c.logdir, c.joining)
	c.lifecycle = lifecycle.New(env, c.logdir, c.joining, c.metadata)
	c.replica = replica.New(env, c.logdir, c.metadata)
	c.leader = leader.New(env, c.logdir, c.lifecycle, c.replica)
	c.follower = follower.New(env, c.logdir, c.lifecycle, c.replica, c.leader)
	c.assignment = assignment.New(env, c.logdir, c.replica, c.leader, c.follower)
	c.shards = shards.New(env, c.logdir, c.lifecycle, c.replica, c.leader)
	c.sharing = sharing.New(env, c.lifecycle, c.replica)
	return c
}
