package core

import (
	"odradek/core/cluster/joining"
	"odradek/core/cluster/lifecycle"
	"odradek/core/cluster/metadata"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/replica"
	"odradek/core/replica/remote"
	"odradek/core/roles/assignment"
	"odradek/core/roles/backup"
	"odradek/core/roles/follower"
	"odradek/core/roles/leader"
	"odradek/core/roles/shards"
	"odradek/core/roles/shareleader"
)

// newParts creates the components of a node, starting with the lowest layer.
func newParts() *Core {
	env := &env.Env{}
	c := &Core{Env: env}
	c.logdir = logdir.New(env)
	c.joining = joining.New(env)
	c.metadata = metadata.New(env, c.logdir, c.joining)
	c.lifecycle = lifecycle.New(env, c.logdir, c.joining, c.metadata)
	c.replica = replica.New(env, c.logdir, c.metadata)
	c.remote = remote.New(env, c.logdir, c.lifecycle, c.replica)
	c.leader = leader.New(env, c.logdir, c.lifecycle, c.replica)
	c.follower = follower.New(env, c.logdir, c.lifecycle, c.replica, c.leader)
	c.assignment = assignment.New(env, c.logdir, c.replica, c.leader, c.follower)
	c.shards = shards.New(env, c.logdir, c.lifecycle, c.replica, c.leader)
	c.sharing = shareleader.New(env, c.lifecycle, c.replica)
	c.backup = backup.New(env, c.replica, c.remote, c.shards)
	c.leader.UseRemote(c.remote)
	c.follower.UseRemote(c.remote)
	c.assignment.UseRemote(c.remote)
	c.sharing.UseRemote(c.remote)
	return c
}
