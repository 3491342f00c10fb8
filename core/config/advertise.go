package config

import "slices"

// isWildcardHost reports whether a host means "all interfaces". A node can listen on it, but clients cannot connect to
// it.
func isWildcardHost(host string) bool { return host == "" || host == "0.0.0.0" || host == "::" }

// machineKey holds the host name. The caller sets it, because this package makes no system calls.
const machineKey = "machine.name"

// WantsMachine returns the config entry that sets the machine's host name to name. The result ok is true if the host
// name is not set yet and is needed, because a listener has an empty or wildcard host.
func (n *Node) WantsMachine(name string) (e Entry, ok bool) {
	return Entry{machineKey, name}, n.machine == "" && slices.ContainsFunc(slices.Concat(n.advertised(),
		n.ControllerEndpoints()), func(l Listener) bool { return isWildcardHost(l.Host) })
}

func (n *Node) advertised() []Listener {
	if len(n.Advertised) > 0 {
		return n.Advertised
	}
	return n.Listeners
}

// Registered returns the listeners that this broker registers with the controller. As in Kafka, the machine's host name
// replaces an empty or wildcard host. Port 0 is replaced with the port of the corresponding listener.
func (n *Node) Registered() []Listener {
	out := slices.Clone(n.advertised())
	for i := range out {
		l := &out[i]
		if isWildcardHost(l.Host) && n.machine != "" {
			l.Host = n.machine
		}
		if at := slices.IndexFunc(n.Listeners, func(own Listener) bool { return own.Name == l.Name }); l.Port == 0 && at >= 0 {
			l.Port = n.Listeners[at].Port
		}
	}
	return out
}
