// Package production runs the routine events of a mid-size installation on real processes, beside an unrelated writer.
// Start reading at Run, and at Age for the check that nothing grows with uptime.
package production

import (
	"io"
	"time"
)

// Sizes describes an installation of three brokers.
type Sizes struct {
	Topics, Partitions int // Partitions is per topic. Each broker has a replica of each partition.
	Connections        int // to broker 1; a fifth of them use TLS and SCRAM
	Groups             int // with one member each
	Members            int // of the large group
	ACLs               int
	RecordBytes        int // of the large records
	SegmentBytes       int // of the backlog, which has one full segment on each broker
	// Checkpoints is log.flush.offset.checkpoint.interval.ms.
	Checkpoints time.Duration
}

// Full is a mid-size installation, and Small one that takes about a minute.
var (
	Full = Sizes{Topics: 100, Partitions: 40, Connections: 5000, Groups: 5000, Members: 1000, ACLs: 20_000,
		RecordBytes: 10_000_000, SegmentBytes: 1 << 30, Checkpoints: time.Minute}
	Small = Sizes{Topics: 10, Partitions: 40, Connections: 100, Groups: 100, Members: 50, ACLs: 500,
		RecordBytes: 2_000_000, SegmentBytes: 32 << 20, Checkpoints: 2 * time.Second}
)

// Plan describes one run.
type Plan struct {
	Sizes
	Dir       string
	Binary    string // Odradek's
	Classpath string // if set, the brokers are Apache Kafka
	Cores     int    // GOMAXPROCS of the nodes, which selects their I/O path
	Latency   time.Duration
	Settings  []string // further broker properties
	Only      []string // the events to run; empty for all
	Progress  io.Writer
}

const (
	// MemoryLimit is the resident memory that a node may reach.
	MemoryLimit = 1 << 30
	// WaitTarget is the target for the writer's longest wait outside failovers.
	WaitTarget = 250 * time.Millisecond

	// patience ends a wait for a state that the cluster never reaches.
	patience = 10 * time.Minute
)

// Result describes one event.
type Result struct {
	Event    string
	Failover bool
	Took     time.Duration

	LongestWait time.Duration // of the unrelated writer
	Fenced      int           // fencings of running brokers
	Dropped     int           // connections that a running broker closed, and members that a group removed
	Memory      int64         // the highest resident memory of a node, in bytes

	// These are sums over the nodes. ReadBytes includes sockets.
	Syncs, ReadBytes int64
}
