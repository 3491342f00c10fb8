package runtime

import (
	"slices"

	"odradek/core/config"
	"odradek/internal/base/system"
)

// isDefaultListener reports whether l is the listener of a node whose configuration does not set listeners.
func (r *reconfigurer) isDefaultListener(l config.Listener) bool {
	configured := slices.ContainsFunc(r.static, func(e config.Entry) bool { return e.Key == "listeners" })
	return !configured && slices.Contains(r.n.cfg.Listeners, l)
}

// acceptIPv6Loopback makes a listener on 127.0.0.1 accept connections on ::1 too, because many machines resolve
// localhost to ::1 first. The node works without that address, which a machine without IPv6 lacks.
func (n *Node) acceptIPv6Loopback(listener string) {
	if err := n.server.Alias(listener, "::1"); system.AddressInUse(err) {
		n.log.Warn("ipv6-loopback-in-use", "reason", err.Error())
	}
}
