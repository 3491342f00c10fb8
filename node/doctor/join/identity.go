package join

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/node/doctor"
)

// checkSettings reports the properties that Odradek rejects, and those that have no effect.
func (n *Node) checkSettings() []doctor.Finding {
	entries := n.Given.Entries()
	out := n.Refused
	if inert := config.Inert(entries); len(inert) > 0 {
		out = append(out, passed("settings", "Kafka properties that have no effect in Odradek: %s", strings.Join(inert,
			", ")))
	}
	if unknown := config.Foreign(entries); len(unknown) > 0 {
		out = append(out, passed("settings",
			"unknown properties that are ignored, because Odradek does not run plug-ins: %s",
			strings.Join(unknown, ", ")))
	}
	if len(out) == 0 {
		out = append(out, passed("settings", "Odradek supports every property that is set"))
	}
	return out
}

// checkDirectories checks that each log directory belongs to this cluster and node.
func (r *Running) checkDirectories(n *Node) (out []doctor.Finding) {
	id, owned := strconv.Itoa(int(n.Config.NodeID)), 0
	for _, d := range n.Dirs {
		at := "grep . " + d.Path + "/meta.properties    # check that log.dirs belongs to this node"
		switch {
		case errors.Is(d.Err, os.ErrPermission):
			out = append(out,
				failed("directories", "sudo -u kafka odradek doctor --join "+r.Address+" …    # as the user who "+
					"runs the node", "%s is not readable by the current user", d.Path))
		case d.Err != nil:
			out = append(out, failed("directories", "ls -ld "+d.Path, "%s: %v", d.Path, d.Err))
		case d.Cluster == "":
		case d.Cluster != r.ID:
			out = append(out, failed("directories", at,
				"log directory %s belongs to cluster %s, but the broker at %s belongs to cluster %s", d.Path,
				d.Cluster,
				r.Address, r.ID))
		case d.NodeID != "" && d.NodeID != id:
			out = append(out, failed("directories", at, "log directory %s belongs to node %s, but node.id is %s",
				d.Path, d.NodeID,
				id))
		default:
			owned++
		}
	}
	if len(out) == 0 {
		out = doctor.Layout(n.Config)
	}
	switch {
	case len(out) > 0:
	case owned > 0:
		out = append(out,
			passed("directories", "%s formatted for node %s in cluster %s", directoriesOf(owned), id, r.ID))
	case r.broker(int32(n.Config.NodeID)) != nil:
		out = append(out, failed("directories", "odradek config show --origin | grep log.dir", "node %s is already in "+
			"the cluster, but its log directories here are empty; check that this is the right machine and "+
			"configuration", id))
	default:
		out = append(out, passed("directories", "the log directories are empty; start the node with --cluster-id %s",
			r.ID))
	}
	return out
}

// broker returns the registered broker with the given ID, or nil.
func (r *Running) broker(id int32) *Broker {
	for i := range r.Brokers {
		if r.Brokers[i].ID == id {
			return &r.Brokers[i]
		}
	}
	return nil
}

// checkNodeID compares the node's ID with the cluster's broker registrations.
func (r *Running) checkNodeID(n *Node) []doctor.Finding {
	id := int32(n.Config.NodeID)
	b := r.broker(id)
	switch {
	case b == nil && n.Config.Broker:
		return []doctor.Finding{passed("node.id", "no broker has ID %d yet, so this node joins as a new broker", id)}
	case b == nil:
		return nil // checkQuorum covers a controller-only node.
	case !n.Config.Broker:
		return []doctor.Finding{failed("node.id", "odradek config show --origin | grep -E 'node.id|process.roles'",
			"node %d is a broker in the cluster, but process.roles here does not include broker", id)}
	case !advertises(n.Config, b.Address):
		return []doctor.Finding{failed("node.id", "odradek config show --origin | grep -E 'node.id|listeners'",
			"broker %d of the cluster is at %s, but this configuration has no such listener; check that it belongs "+
				"to this node", id,
			b.Address)}
	}
	return []doctor.Finding{passed("node.id", "this node is registered in the cluster as broker %d at %s", id,
		b.Address)}
}

// advertises reports whether one of the node's listeners has the port of the registered address. Hosts are not
// compared, because a host may have several names.
func advertises(cfg *config.Node, address string) bool {
	for _, l := range advertisedListeners(cfg) {
		if strings.HasSuffix(address, ":"+strconv.Itoa(int(l.Port))) {
			return true
		}
	}
	return false
}

// advertisedListeners returns the listeners as the node advertises them.
func advertisedListeners(cfg *config.Node) []config.Listener {
	if len(cfg.Advertised) > 0 {
		return cfg.Advertised
	}
	return cfg.Listeners
}

func directoriesOf(n int) string {
	if n == 1 {
		return "the log directory is"
	}
	return strconv.Itoa(n) + " log directories are"
}
