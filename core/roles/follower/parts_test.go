package follower

import (
	"testing"

	"odradek/core/cluster/lifecycle"
	"odradek/core/cluster/metadata"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/replica/remote"
	"odradek/core/roles/leader"
	"odradek/internal/testkit/parts"
)

// node is a test fixture with the follower, the components that it depends on, and one partition.
type node struct {
	*env.Env
	logdir    *logdir.Dirs
	metadata  *metadata.Log
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	leader    *leader.Leader
	follower  *Follower
}

func newNode(t *testing.T) (*node, *replica.Replica) {
	p := parts.New(t)
	n := &node{Env: p.Env, logdir: p.Dirs, metadata: p.Metadata, lifecycle: p.Lifecycle}
	n.replica = replica.New(n.Env, n.logdir, n.metadata)
	rep := n.replica.Open(p.ID, p.Topic, p.Log, false)
	rep.Assign(p.Assigned, 0, &partition.Facts{})
	n.leader = leader.New(n.Env, n.logdir, n.lifecycle, n.replica)
	n.follower = New(n.Env, n.logdir, n.lifecycle, n.replica, n.leader)
	n.follower.UseRemote(&remote.Host{Env: n.Env})
	return n, rep
}
