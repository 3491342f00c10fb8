// Package beside tests mixed clusters of Odradek and Apache Kafka nodes under load. It replaces nodes one by one
// (roll.go), and changes the voters of the controller quorum (voters.go).
package beside

import (
	"context"
	"time"
)

const (
	topic      = "ledger"
	partitions = 6
	// recoveryTimeout limits how long a replaced node may take to get back in sync.
	recoveryTimeout = 2 * time.Minute
)

// plan specifies which nodes are replaced, how, and which checks run meanwhile.
type plan struct {
	nodes                        int // the number of nodes to replace; 0 means all
	kill                         bool
	kafkaOnly                    bool
	dedicatedControllers, secure bool
	clients, tools               bool
	share                        bool
	dir                          string
	binary                       string
	classpath, nodeClasspath     string // the class paths of the clients and tools, and of the Kafka nodes
	scenario, example            string // the voter scenario, and the path of the Kubernetes example
	dynamic                      bool
	release                      string // the release version that the cluster is formatted for
}

// rollUnderLoad performs the rolling replacement under load, and then verifies the data.
func (c *cluster) rollUnderLoad(ctx context.Context) error {
	l, err := startLedger(ctx, c)
	if err != nil {
		return err
	}
	all := load{ledger: l}
	if c.clients {
		all.apps, err = startJavaClients(ctx, c, l)
		defer all.apps.kill()
	}
	if err == nil && c.share {
		all.shares, err = startShareLoad(ctx, c)
		defer all.shares.cancel()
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
		all.shares.cancel()
	}
	if err == nil {
		err = l.check(ctx, c)
	}
	if err == nil {
		err = c.compareReplicas(ctx)
	}
	if err == nil {
		err = c.checkLogs()
	}
	return err
}
