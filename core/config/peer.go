package config

import "odradek/core/record"

// Peer approximates the configuration from which another broker derives its topic defaults. It is this node's
// configuration, except for whether that broker flushes every message, which the broker reports when it registers.
func (n *Node) Peer(id record.NodeID, flushesEach bool) *Node {
	peer := *n
	peer.NodeID = id
	flush := "1"
	if !flushesEach {
		flush = "9223372036854775807" // the exact value does not matter
	}
	peer.given = append(append([]Entry{}, n.given...), Entry{Key: "log.flush.interval.messages", Value: flush})
	var err error
	if peer.ownDefaults, err = peer.defaults(); err != nil {
		panic("invariant: a configuration was not checked: " + err.Error())
	}
	return peer.with(dynamic{})
}

// FlushesEach reports whether the node's static configuration flushes every message before acknowledging it. Topic and
// cluster settings can override this.
func (n *Node) FlushesEach() bool { return n.ownDefaults.long("flush.messages") == 1 }
