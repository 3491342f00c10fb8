package config

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
)

// setVoters reads id@host:port, …. Without any, a controller is the only one.
func (n *Node) setVoters(text string) error {
	const key = "controller.quorum.voters"
	for _, part := range splitList(text) {
		number, address, ok := strings.Cut(part, "@")
		colon := strings.LastIndexByte(address, ':')
		id, err := strconv.ParseInt(number, 10, 32)
		if !ok || colon < 0 || err != nil || id < 0 {
			return keyErr(key, "%s: invalid entry %q; expected ID@HOST:PORT, such as 1@127.0.0.1:9093", key, part)
		}
		port, err := strconv.ParseUint(address[colon+1:], 10, 16)
		if err != nil {
			return keyErr(key, "%s: the port of %q must be a number from 0 to 65535", key, part)
		}
		n.Quorum.Voters = append(n.Quorum.Voters, Voter{record.NodeID(id), strings.Trim(address[:colon], "[]"), int32(port)})
	}
	if n.Quorum.Static = len(n.Quorum.Voters) > 0; !n.Quorum.Static && n.Controller {
		n.Quorum.Voters = []Voter{{ID: n.NodeID}}
	}
	slices.SortFunc(n.Quorum.Voters, func(a, b Voter) int { return int(a.ID - b.ID) })
	named := false
	for i, v := range n.Quorum.Voters {
		if i > 0 && n.Quorum.Voters[i-1].ID == v.ID {
			return keyErr(key, "%s lists node %d twice; remove one of the entries", key, v.ID)
		}
		named = named || v.ID == n.NodeID
	}
	switch {
	case len(n.Quorum.Voters) == 0 && len(n.Quorum.Bootstrap) == 0:
		return keyErr(key, "%s is empty, but a broker needs the addresses of the controllers; list them there as "+
			"ID@HOST:PORT, or in %s as HOST:PORT", key,
			bootstrapKey)
	case n.Controller && !named:
		return keyErr(key, "%s does not list node %d, although its process.roles includes controller; add the node or "+
			"remove the role", key, n.NodeID)
	case !n.Controller && named:
		return keyErr(key,
			"%s lists node %d, but its process.roles does not include controller; remove the entry or add the role",
			key, n.NodeID)
	}
	return nil
}

// Voters returns the ids of the controllers, rising.
func (n *Node) Voters() (ids []record.NodeID) {
	for _, v := range n.Quorum.Voters {
		ids = append(ids, v.ID)
	}
	return ids
}

// Voter returns the address of a controller.
func (n *Node) Voter(id record.NodeID) (addr string, ok bool) {
	for _, v := range n.Quorum.Voters {
		if v.ID == id {
			return Address(v.Host, v.Port), true
		}
	}
	return "", false
}

// Alone reports whether this node is a controller, and its configuration names no other voter. The log may.
func (n *Node) Alone() bool { return n.Controller && len(n.Quorum.Voters) == 1 }

// ControllerListener reports whether a listener of that name is one of the controller's.
func (n *Node) ControllerListener(name string) bool {
	return slices.ContainsFunc(n.Controllers, func(l Listener) bool { return l.Name == name })
}

// Address writes host:port, an IPv6 address in brackets.
func Address(host string, port int32) string {
	if strings.IndexByte(host, ':') >= 0 {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(int(port))
}

const (
	fetchLeast    = 1024    // controllers send one another at least so much at a time, whatever controller.quorum.fetch.max.bytes says
	imbalanceMost = 1 << 31 // seconds: as good as never, and fit for arithmetic
)

// replicate sets what holds among nodes.
func (n *Node) replicate(v *values) {
	n.Timeouts = timeoutsOf(v)
	n.Quorum = Quorum{
		ElectionMs:    v.long("controller.quorum.election.timeout.ms"),
		FetchMs:       v.long("controller.quorum.fetch.timeout.ms"),
		BackoffMs:     v.long("controller.quorum.election.backoff.max.ms"),
		RetryMs:       v.long("controller.quorum.retry.backoff.ms"),
		FetchMaxBytes: int32(max(v.long("controller.quorum.fetch.max.bytes"), fetchLeast)),
	}
	n.Replication = Replication{
		HeartbeatMs:      v.long("broker.heartbeat.interval.ms"),
		SessionMs:        v.long("broker.session.timeout.ms"),
		LagMs:            v.long("replica.lag.time.max.ms"),
		WaitMs:           int32(v.long("replica.fetch.wait.max.ms")),
		MinBytes:         int32(v.long("replica.fetch.min.bytes")),
		MaxBytes:         int32(v.long("replica.fetch.max.bytes")),
		ResponseMaxBytes: int32(v.long("replica.fetch.response.max.bytes")),
		BackoffMs:        v.long("replica.fetch.backoff.ms"),
		Rebalance:        v.flag("auto.leader.rebalance.enable"),
		RebalanceSeconds: min(v.long("leader.imbalance.check.interval.seconds"), imbalanceMost),
		NearestReplica:   v.text("replica.selector.class") == RackAwareSelector,
	}
}
