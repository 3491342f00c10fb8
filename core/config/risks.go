package config

import (
	"slices"
	"strconv"
	"strings"
)

// Risk is a valid setting that can lose data, with an explanation.
type Risk struct{ Key, Value, Why string }

// Risks returns the risky settings of the node. Defaults are never reported.
func (n *Node) Risks() []Risk {
	var out []Risk
	add := func(key, value, why string) { out = append(out, Risk{key, value, why}) }
	if n.Topic.UncleanElection {
		add("unclean.leader.election.enable", "true",
			"an out-of-sync replica can become leader, which loses the acknowledged records that it lacks")
	}
	if n.Topic.RetentionSize == 0 {
		add("log.retention.bytes", "0",
			"the broker deletes every segment as soon as it is full; use -1 for no size limit")
	}
	if ms := n.Topic.RetentionMs; ms >= 0 && ms < shortRetentionMs {
		add("log.retention.ms", strconv.FormatInt(ms, 10),
			"the broker deletes records within a minute; check that the value is in milliseconds")
	}
	if n.ReplicationFactor > 1 && n.ownNumber(MinInsync) == 1 {
		add(MinInsync, "1",
			"writes with acks=all can succeed with a single replica; use 2 to survive the loss of a disk")
	}
	for _, dir := range n.Directories() {
		if slices.ContainsFunc([]string{"/tmp/", "/dev/shm/", "/run/"}, func(volatile string) bool { return strings.HasPrefix(dir+"/", volatile) }) {
			key := "log.dirs"
			if n.MetadataOnly(dir) {
				key = MetadataLogDirKey
			}
			add(key, dir, "many operating systems clear this directory at boot")
		}
	}
	return out
}

// shortRetentionMs is one minute. A shorter retention is usually a mistake in the unit.
const shortRetentionMs = 60_000

func (n *Node) isSetExplicitly(key string) bool {
	_, ok := lookup(n.given, key)
	return ok
}
