// Package beside mixes Odradek and Apache Kafka nodes in one cluster under load: it replaces nodes,
// and it changes the voters of the quorum.
package beside

import (
	"context"
	"time"
)

const (
	topic      = "ledger"
	partitions = 6
	// healTime bounds how long a node that was replaced may take to be in sync again.
	healTime = 2 * time.Minute
)

// plan says who is replaced, how, and what is looked at meanwhile.
type plan struct {
	nodes               int // 0: all
	kill                bool
	kafkaOnly           bool
	apart, secure       bool
	clients, tools      bool
	share               bool
	dir                 string
	binary              string
	classpath, versions string // of clients and tools, and of Kafka's nodes
	story, example      string // of a quorum whose voters change, and the example for Kubernetes
	dynamic             bool
	release             string // that the cluster is formatted for
}

// live has the load on the cluster while it is rolled, and checks what is left of it.
func (c *cluster) live(ctx context.Context) error {
	l, err := startLedger(ctx, c)
	if err != nil {
		return err
	}
	all := load{ledger: l}
	if c.clients {
		all.apps, err = startApps(ctx, c, l)
		defer all.apps.end()
	}
	if err == nil && c.share {
		all.shares, err = startShares(ctx, c)
		defer all.shares.end()
	}
	if err == nil {
		err = c.roll(ctx, all)
	}
	if stopped := l.stop(); err == nil {
		err = stopped
	}
	if err == nil && all.apps != nil {
		err = all.apps.check(ctx)
	}
	if err == nil && c.share {
		err = all.shares.check(ctx, l)
		all.shares.end()
	}
	if err == nil {
		err = l.check(ctx, c)
	}
	if err == nil {
		err = c.compareReplicas(ctx)
	}
	if err == nil {
		err = c.complaints()
	}
	return err
}
