package config

import "slices"

// nowhere reports whether a host is one to listen on, at every address, and none to connect to.
func nowhere(host string) bool { return host == "" || host == "0.0.0.0" || host == "::" }

// machineKey is ours: who starts a node sets it from the system, since this package asks nobody.
const machineKey = "machine.name"

// WantsMachine returns the entry that says what this machine is called, if others are to connect to it by that name; ok is false if each listener has a host, or it is said already.
func (n *Node) WantsMachine(name string) (e Entry, ok bool) {
	return Entry{machineKey, name}, n.machine == "" && slices.ContainsFunc(slices.Concat(n.advertised(), n.ControllerEndpoints()), func(l Listener) bool { return nowhere(l.Host) })
}

func (n *Node) advertised() []Listener {
	if len(n.Advertised) > 0 {
		return n.Advertised
	}
	return n.Listeners
}

// Registered are the listeners as this broker registers them, for other brokers and for clients of others: where one has no host, and where it listens at every address, this
// machine's name takes its place, as in Kafka. Port 0 is the one that is listened on.
func (n *Node) Registered() []Listener {
	out := slices.Clone(n.advertised())
	for i := range out {
		l := &out[i]
		if nowhere(l.Host) && n.machine != "" {
			l.Host = n.machine
		}
		if at := slices.IndexFunc(n.Listeners, func(own Listener) bool { return own.Name == l.Name }); l.Port == 0 && at >= 0 {
			l.Port = n.Listeners[at].Port
		}
	}
	return out
}
