package leader

import (
	"testing"

	"odradek/core/cluster/lifecycle"
	"odradek/core/cluster/metadata"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/internal/testkit/parts"
)

// node is a test fixture with the leader, the components that it depends on, and one partition.
type node struct {
	*env.Env
	logdir    *logdir.Dirs
	metadata  *metadata.Log
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	leader    *Leader
}

func newNode(t *testing.T) (*node, *replica.Replica) {
	p := parts.New(t)
	n := &node{Env: p.Env, logdir: p.Dirs, metadata: p.Metadata, lifecycle: p.Lifecycle}
	n.replica = replica.New(n.Env, n.logdir, n.metadata)
	rep := n.replica.Open(p.ID, p.Topic, p.Log, false)
	rep.Assign(p.Assigned, 0, &partition.Facts{})
	n.leader = New(n.Env, n.logdir, n.lifecycle, n.replica)
	return n, rep
}
