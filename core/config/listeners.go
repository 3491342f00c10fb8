package config

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// Listener is one address: of listeners, or of advertised.listeners.
type Listener struct {
	Name string
	Host string
	Port int32
}

// listen sets what the node listens on and what it advertises. The controller's listeners come apart; the only one of its quorum needs none, unless other brokers are to reach it.
func (n *Node) listen(v *values) error {
	protocols, err := protocolMap(v.text("listener.security.protocol.map"))
	if err != nil {
		return err
	}
	controllers := splitList(strings.ToUpper(v.text("controller.listener.names")))
	n.protocols, n.controllerNames = protocols, controllers
	parse := func(key string) (list []Listener, err error) {
		all, err := parseListeners(key, v.text(key))
		for _, l := range all {
			if _, ok := protocols[l.Name]; !ok && !slices.Contains(controllers, l.Name) { // Kafka's map has CONTROLLER:PLAINTEXT by default
				return nil, keyErr(key,
					"%s: listener %s is not in listener.security.protocol.map; add an entry such as %s:PLAINTEXT", key,
					l.Name, l.Name)
			}
			if slices.Contains(controllers, l.Name) {
				n.addController(key, l)
				continue
			}
			list = append(list, l)
		}
		return list, err
	}
	if n.Listeners, err = parse("listeners"); err != nil {
		return err
	}
	if err := n.checkControllers(controllers); err != nil {
		return err
	}
	if len(n.Listeners) == 0 && n.Broker {
		return keyErr("listeners", "listeners is empty; set at least one address, such as PLAINTEXT://127.0.0.1:9092")
	}
	if n.Advertised, err = parse("advertised.listeners"); err != nil {
		return err
	}
	if n.PerIP, err = parseHostLimits(v.text("max.connections.per.ip.overrides")); err != nil {
		return err
	}
	if err := n.interBroker(v); err != nil {
		return err
	}
	return n.checkAdvertised()
}

// checkAdvertised refuses what clients or other brokers could not connect to.
func (n *Node) checkAdvertised() error {
	const key = "advertised.listeners"
	named := func(list []Listener, name string) bool {
		return slices.ContainsFunc(list, func(l Listener) bool { return l.Name == name })
	}
	for _, l := range n.Advertised {
		if isWildcardHost(l.Host) && l.Host != "" {
			return keyErr(key, "%s: clients cannot connect to the wildcard address %s; set a host name or IP address "+
				"that clients can reach", key, l.Host)
		}
		if !named(n.Listeners, l.Name) {
			return keyErr(key, "%s: listener %s is not in listeners; add it there or do not advertise it", key, l.Name)
		}
	}
	if len(n.Advertised) > 1 && !n.Alone() && !named(n.Advertised, n.InterBroker) {
		return keyErr(key, "%s does not include the inter-broker listener %s; add it, or set "+
			"inter.broker.listener.name to an advertised listener", key, n.InterBroker)
	}
	return nil
}

// addController notes a listener of the controller, where this node is one.
func (n *Node) addController(key string, l Listener) {
	if key == "listeners" && n.Controller {
		n.Controllers = append(n.Controllers, l)
	} else if n.Controller {
		n.controllersAt = append(n.controllersAt, l)
	}
}

func (n *Node) checkControllers(names []string) error {
	if !n.Controller || n.Alone() {
		return nil
	}
	if len(names) == 0 {
		return keyErr("controller.listener.names", "controller.listener.names is empty; set it to the name of the "+
			"entry in listeners that other controllers connect to")
	}
	if len(n.Controllers) == 0 {
		return keyErr("controller.listener.names",
			"controller.listener.names: none of %v is in listeners; add %s://HOST:PORT to listeners", names, names[0])
	}
	return nil
}

func parseListeners(key, s string) ([]Listener, error) {
	var out []Listener
	for _, part := range splitList(s) {
		name, address, ok := strings.Cut(part, "://")
		colon := strings.LastIndexByte(address, ':')
		if !ok || colon < 0 {
			return nil, keyErr(key,
				"%s: invalid entry %q; expected NAME://HOST:PORT, such as PLAINTEXT://127.0.0.1:9092", key, part)
		}
		port, err := strconv.ParseUint(address[colon+1:], 10, 16)
		if err != nil {
			return nil, keyErr(key, "%s: the port of %q must be a number from 0 to 65535", key, part)
		}
		name = strings.ToUpper(name)
		if slices.ContainsFunc(out, func(l Listener) bool { return l.Name == name }) {
			return nil, keyErr(key, "%s lists the listener name %s twice; give each listener a unique name and add "+
				"the name to listener.security.protocol.map", key, name)
		}
		out = append(out, Listener{Name: name, Host: strings.Trim(address[:colon], "[]"), Port: int32(port)})
	}
	return out, nil
}

// HostLimit is a number of connections for an address, or for the addresses of a name.
type HostLimit struct {
	Host string
	Most int
}

// parseHostLimits reads HOST:NUMBER, ….
func parseHostLimits(s string) ([]HostLimit, error) {
	const key = "max.connections.per.ip.overrides"
	var out []HostLimit
	for _, part := range splitList(s) {
		colon := strings.LastIndexByte(part, ':') // an IPv6 address has colons of its own
		if colon <= 0 {
			return nil, keyErr(key, "%s: invalid entry %q; expected HOST:NUMBER, such as 10.0.0.7:200", key, part)
		}
		if strings.ContainsAny(part[:colon], " \t") {
			return nil, keyErr(key, "%s: %q is not a valid IP address or host name", key, part[:colon])
		}
		most, err := strconv.ParseUint(part[colon+1:], 10, 31)
		if err != nil {
			return nil, keyErr(key, "%s: the connection limit in %q must be a number from 0 to %d", key, part,
				math.MaxInt32)
		}
		out = append(out, HostLimit{Host: strings.Trim(part[:colon], "[]"), Most: int(most)})
	}
	return out, nil
}
