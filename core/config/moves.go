package config

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
)

// These properties affect partition reassignments.
const (
	CordonedLogDirs = "cordoned.log.dirs"

	LeaderThrottledRate       = "leader.replication.throttled.rate"
	FollowerThrottledRate     = "follower.replication.throttled.rate"
	AlterLogDirsRate          = "replica.alter.log.dirs.io.max.bytes.per.second"
	LeaderThrottledReplicas   = "leader.replication.throttled.replicas"
	FollowerThrottledReplicas = "follower.replication.throttled.replicas"

	// RackAwareSelector is the only supported value of replica.selector.class.
	RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

	// All selects every directory of a broker, or every replica of a topic.
	All = "*"
)

// Moves holds the settings for partition reassignments. Rates are in bytes per second, and 0 means unlimited.
type Moves struct {
	LeaderRate       int64 // limits what leaders send to throttled replicas outside the ISR
	FollowerRate     int64 // limits what those replicas fetch
	AlterLogDirsRate int64 // limits copies between this node's log directories
	cordoned         string
}

func readMoves(v *values) Moves {
	rate := func(name string) int64 {
		if n := v.long(name); n < math.MaxInt64 {
			return max(n, 1)
		}
		return 0
	}
	return Moves{LeaderRate: rate(LeaderThrottledRate), FollowerRate: rate(FollowerThrottledRate),
		AlterLogDirsRate: rate(AlterLogDirsRate), cordoned: v.text(CordonedLogDirs)}
}

// Cordoned reports whether a log directory is excluded from new partitions.
func (m *Moves) Cordoned(path string) bool {
	return m.cordoned == All || m.cordoned != "" && containsDir(splitList(m.cordoned), path)
}

func containsDir(paths []string, path string) bool {
	path = strings.TrimRight(path, "/")
	return slices.ContainsFunc(paths, func(other string) bool { return strings.TrimRight(other, "/") == path })
}

// CheckCordoned validates a value of cordoned.log.dirs for this node.
func (n *Node) CheckCordoned(value string) error {
	paths := splitList(value)
	for _, path := range paths {
		switch {
		case path == All && len(paths) > 1:
			return keyErr(CordonedLogDirs, "When %s is set to *, it must not contain other values", CordonedLogDirs)
		case path != All && len(n.LogDirs) > 0 && !containsDir(n.LogDirs, path):
			return keyErr(CordonedLogDirs,
				"Invalid entry in %s: %s. All cordoned log dirs must be entries of log.dirs "+
					"or log.dir: %s", CordonedLogDirs, path, strings.Join(n.LogDirs, ","))
		}
	}
	return nil
}

// Throttled is the set of a topic's throttled replicas.
type Throttled struct {
	all      bool
	replicas map[[2]int32]bool // partition, broker
}

// Has reports whether a broker's replica of a partition is throttled.
func (t Throttled) Has(partition int32, broker record.NodeID) bool {
	return t.all || t.replicas[[2]int32{partition, int32(broker)}]
}

// ParseThrottled parses * or a list of PARTITION:BROKER entries. It ignores invalid entries.
func ParseThrottled(value string) Throttled {
	if trim(value) == All {
		return Throttled{all: true}
	}
	t := Throttled{replicas: map[[2]int32]bool{}}
	for part := range strings.SplitSeq(value, ",") {
		if replica, ok := throttledReplica(part); ok {
			t.replicas[replica] = true
		}
	}
	return t
}

func throttledReplica(part string) (replica [2]int32, ok bool) {
	left, right, _ := strings.Cut(trim(part), ":")
	partition, err := strconv.ParseUint(left, 10, 31)
	broker, err2 := strconv.ParseUint(right, 10, 31)
	return [2]int32{int32(partition), int32(broker)}, err == nil && err2 == nil
}

// checkThrottled validates a list of throttled replicas. Like Kafka, it accepts empty entries, because Kafka's tools
// produce them.
func checkThrottled(name, value string) error {
	if value == All {
		return nil
	}
	for part := range strings.SplitSeq(value, ",") {
		if _, ok := throttledReplica(part); !ok && part != "" {
			return fmt.Errorf("%s must be the literal '*' or a list of replicas in the following format: "+
				"[partitionId]:[brokerId],[partitionId]:[brokerId],... and %q is neither", name, part)
		}
	}
	return nil
}

// isThrottledReplicasKey reports whether a key lists throttled replicas.
func isThrottledReplicasKey(name string) bool {
	return name == LeaderThrottledReplicas || name == FollowerThrottledReplicas
}
