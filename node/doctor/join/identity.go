package join

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/node/doctor"
)

// settings says what of the configuration is refused, and what has no effect here.
func (n *Node) settings() []doctor.Finding {
	entries := n.Given.Entries()
	out := n.Refused
	if inert := config.Inert(entries); len(inert) > 0 {
		out = append(out, well("settings", "Kafka properties that have no effect in Odradek: %s", strings.Join(inert,
			", ")))
	}
	if foreign := config.Foreign(entries); len(foreign) > 0 {
		out = append(out, well("settings",
			"unknown properties that are ignored, because Odradek does not run plug-ins: %s",
			strings.Join(foreign, ", ")))
	}
	if len(out) == 0 {
		out = append(out, well("settings", "Odradek supports every property that is set"))
	}
	return out
}

// directories compares the owner of each log directory with cluster and node.
func (r *Running) directories(n *Node) (out []doctor.Finding) {
	id, owned := strconv.Itoa(int(n.Config.NodeID)), 0
	for _, d := range n.Dirs {
		at := "grep . " + d.Path + "/meta.properties    # check that log.dirs belongs to this node"
		switch {
		case errors.Is(d.Err, os.ErrPermission):
			out = append(out, wrong("directories", "sudo -u kafka odradek doctor --join "+r.Address+" …    # as the user who "+
				"runs the node", "%s is not readable by the current user", d.Path))
		case d.Err != nil:
			out = append(out, wrong("directories", "ls -ld "+d.Path, "%s: %v", d.Path, d.Err))
		case d.Cluster == "":
		case d.Cluster != r.ID:
			out = append(out, wrong("directories", at,
				"log directory %s belongs to cluster %s, but the broker at %s belongs to cluster %s", d.Path,
				d.Cluster,
				r.Address, r.ID))
		case d.NodeID != "" && d.NodeID != id:
			out = append(out, wrong("directories", at, "log directory %s belongs to node %s, but node.id is %s",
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
		out = append(out, well("directories", "%s formatted for node %s in cluster %s", directoriesOf(owned), id, r.ID))
	case r.broker(int32(n.Config.NodeID)) != nil:
		out = append(out, wrong("directories", "odradek config show --origin | grep log.dir", "node %s is already in "+
			"the cluster, but its log directories here are empty; check that this is the right machine and "+
			"configuration", id))
	default:
		out = append(out, well("directories", "the log directories are empty; start the node with --cluster-id %s",
			r.ID))
	}
	return out
}

// broker returns a broker that is registered; nil: it is not.
func (r *Running) broker(id int32) *Broker {
	for i := range r.Brokers {
		if r.Brokers[i].ID == id {
			return &r.Brokers[i]
		}
	}
	return nil
}

// number looks for the node's number in the cluster.
func (r *Running) number(n *Node) []doctor.Finding {
	id := int32(n.Config.NodeID)
	b := r.broker(id)
	switch {
	case b == nil && n.Config.Broker:
		return []doctor.Finding{well("node.id", "no broker has ID %d yet, so this node joins as a new broker", id)}
	case b == nil:
		return nil // its voters are compared
	case !n.Config.Broker:
		return []doctor.Finding{wrong("node.id", "odradek config show --origin | grep -E 'node.id|process.roles'",
			"node %d is a broker in the cluster, but process.roles here does not include broker", id)}
	case !advertises(n.Config, b.Address):
		return []doctor.Finding{wrong("node.id", "odradek config show --origin | grep -E 'node.id|listeners'",
			"broker %d of the cluster is at %s, but this configuration has no such listener; check that it belongs "+
				"to this node", id,
			b.Address)}
	}
	return []doctor.Finding{well("node.id", "this node is registered in the cluster as broker %d at %s", id, b.Address)}
}

// advertises reports whether one of the node's addresses has the port that clients know. Its host may
// have several names.
func advertises(cfg *config.Node, address string) bool {
	for _, l := range told(cfg) {
		if strings.HasSuffix(address, ":"+strconv.Itoa(int(l.Port))) {
			return true
		}
	}
	return false
}

// told are the listeners as others hear of them.
func told(cfg *config.Node) []config.Listener {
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
