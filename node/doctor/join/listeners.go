package join

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/internal/base/weborigin"
	"odradek/node/doctor"
)

// checkListeners checks that the other brokers can reach this node.
func (r *Running) checkListeners(n *Node) (out []doctor.Finding) {
	if r.isOnlyNode(n) || !n.Config.Broker {
		return nil
	}
	all := advertisedListeners(n.Config)
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if b.ID == int32(n.Config.NodeID) || len(b.Settings) == 0 {
			continue
		}
		name := strings.ToUpper(cmp.Or(b.Settings[interBrokerName], b.Settings[interBrokerProtocol], n.Config.InterBroker))
		if !slices.ContainsFunc(all, func(l config.Listener) bool { return l.Name == name }) {
			out = append(out, failed("listeners", "odradek config show --origin | grep listeners", "broker %d "+
				"connects to other brokers through listener %s, but this configuration does not advertise a listener "+
				"with that name", b.ID, name))
			break
		}
		host, _, _ := net.SplitHostPort(b.Address)
		if index := slices.IndexFunc(all,
			func(l config.Listener) bool { return l.Name == name }); !weborigin.Loopback(host) &&
			weborigin.Loopback(all[index].Host) {
			out = append(out, failed("listeners", "odradek serve … --set advertised.listeners="+name+"://HOST:PORT",
				"this node advertises the loopback address %s, which other machines cannot reach",
				config.Address(all[index].Host, all[index].Port)))
			break
		}
	}
	if len(out) == 0 {
		out = append(out, passed("listeners", "this node advertises the listener that the other brokers use"))
	}
	return out
}

// checkBrokers reports the brokers that are fenced or do not respond.
func (r *Running) checkBrokers(n *Node) (out []doctor.Finding) {
	self, stopped := r.isStopped(n)
	for i := range r.Brokers {
		b := &r.Brokers[i]
		if stopped && b.ID == self {
			continue
		}
		if b.Fenced {
			out = append(out, failed("brokers", "kafka-cluster.sh unregister --bootstrap-server "+r.Address+" --id "+
				strconv.Itoa(int(b.ID))+"    # only if it will not return; otherwise start it",
				"broker %d at %s is registered but offline (fenced)", b.ID,
				b.Address))
		} else if b.Silent != "" {
			out = append(out, failed("brokers", "odradek cluster status --bootstrap "+r.Address,
				"cannot query broker %d: %s",
				b.ID, b.Silent))
		}
	}
	switch {
	case len(out) > 0:
	case stopped:
		out = append(out, passed("brokers", "this node is stopped, and all other brokers respond"))
	default:
		out = append(out, passed("brokers", "the cluster has %s, and every broker responds", count(len(r.Brokers),
			"broker")))
	}
	return out
}
