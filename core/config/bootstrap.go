package config

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
)

const bootstrapKey = "controller.quorum.bootstrap.servers"

// setBootstrap parses the bootstrap servers of a dynamic quorum. It ignores an invalid address if
// controller.quorum.voters is also set, or if the node is a controller, which can form a quorum by itself.
func (n *Node) setBootstrap(v *values) error {
	n.Quorum.AutoJoin = v.flag("controller.quorum.auto.join.enable")
	for _, part := range splitList(v.text(bootstrapKey)) {
		address := part
		if _, rest, named := strings.Cut(part, "://"); named { // Kafka accepts a listener name as a prefix
			address = rest
		}
		colon := strings.LastIndexByte(address, ':')
		port, err := strconv.ParseUint(address[colon+1:], 10, 16)
		switch {
		case colon > 0 && err == nil && !strings.ContainsAny(address, "@ "):
			n.Quorum.Bootstrap = append(n.Quorum.Bootstrap,
				Voter{record.NoNode, strings.Trim(address[:colon], "[]"), int32(port)})
		case !n.Controller && v.text("controller.quorum.voters") == "":
			return BadServer(part)
		}
	}
	return nil
}

// BadServer returns the error for an invalid entry of controller.quorum.bootstrap.servers.
func BadServer(entry string) error {
	return keyErr(bootstrapKey, "%s: invalid entry %q; expected HOST:PORT, such as 127.0.0.1:9093", bootstrapKey, entry)
}

// ControllerEndpoints returns the addresses at which other nodes reach this controller. It prefers the advertised
// listener, then this node's entry in controller.quorum.voters, and then the bound address. The machine's host name
// replaces a wildcard host.
func (n *Node) ControllerEndpoints() []Listener {
	out := slices.Clone(n.Controllers)
	own := slices.IndexFunc(n.Quorum.Voters, func(v Voter) bool { return v.ID == n.NodeID && v.Host != "" })
	for i := range out {
		l := &out[i]
		if at := slices.IndexFunc(n.controllersAt, func(a Listener) bool { return a.Name == l.Name }); at >= 0 {
			if l.Host = n.controllersAt[at].Host; n.controllersAt[at].Port != 0 {
				l.Port = n.controllersAt[at].Port
			}
		} else if own >= 0 && l.Name == n.ControllersListener() {
			l.Host, l.Port = n.Quorum.Voters[own].Host, n.Quorum.Voters[own].Port
		}
		if isWildcardHost(l.Host) && n.machine != "" {
			l.Host = n.machine
		}
	}
	return out
}
