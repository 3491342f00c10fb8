package config

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
)

const bootstrapKey = "controller.quorum.bootstrap.servers"

// setBootstrap reads where a quorum is found whose voters stand in the log. Beside
// controller.quorum.voters, or on a controller, which may be a quorum by itself, an entry that is
// no address is passed over.
func (n *Node) setBootstrap(v *values) error {
	n.Quorum.AutoJoin = v.flag("controller.quorum.auto.join.enable")
	for _, part := range splitList(v.text(bootstrapKey)) {
		address := part
		if _, rest, named := strings.Cut(part, "://"); named { // Kafka takes a listener's name before it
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

// BadServer is the error of an entry of controller.quorum.bootstrap.servers that is no address.
func BadServer(entry string) error {
	return wrong(bootstrapKey, "%s: invalid entry %q; expected HOST:PORT, such as 127.0.0.1:9093", bootstrapKey, entry)
}

// ControllerEndpoints are the controller's listeners as other nodes reach them: as advertised, else
// as controller.quorum.voters has this node, else as they listen, with this machine's name for
// every address.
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
		if nowhere(l.Host) && n.machine != "" {
			l.Host = n.machine
		}
	}
	return out
}
