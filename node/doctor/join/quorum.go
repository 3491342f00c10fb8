package join

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/node/doctor"
)

// behindMost is how long a controller may not have had all that the leader had.
const behindMost = 10_000

// quorumOf compares controller.quorum.voters with the voters that the quorum has.
func (r *Running) quorumOf(ctx context.Context, n *Node) []doctor.Finding {
	if len(r.Voters) == 0 || n.Config == nil {
		return nil // it is told why
	}
	if r.Levels[kraftVersion] > 0 || !n.Config.Quorum.Static && !n.Config.Controller {
		return []doctor.Finding{r.found(ctx, n)}
	}
	set := "odradek serve … --set " + votersKey + "=" + r.voters()
	origin := n.Given.Origin(votersKey)
	if origin == "" || origin == ofCluster {
		if r.only(n) {
			return []doctor.Finding{well("voters", "this node is the only voter")}
		}
		return []doctor.Finding{wrong("voters", set,
			"%s is not set, but the cluster has a static quorum, so you must list its voters there",
			votersKey)}
	}
	here := n.Config.Quorum.Voters
	same := slices.EqualFunc(here, r.Voters, func(a config.Voter, b Voter) bool { return int32(a.ID) == b.ID })
	for i := 0; same && i < len(here); i++ {
		own := config.Address(here[i].Host, here[i].Port)
		if there := r.Voters[i].Address; there != "" && !sameAddress(ctx, own, there) {
			return []doctor.Finding{wrong("voters", set,
				"the setting %s lists controller %d at address %s, but the quorum has it at %s",
				votersKey,
				here[i].ID, own, there)}
		}
	}
	if !same {
		return []doctor.Finding{wrong("voters", set,
			"the setting %s lists the nodes %v, but the quorum has the voters %s", votersKey,
			n.Config.Voters(), r.voters())}
	}
	return []doctor.Finding{well("voters", "the configured voters match the quorum: %s", r.voters())}
}

// found looks whether a node that takes the voters from the metadata log finds one of them.
func (r *Running) found(ctx context.Context, n *Node) doctor.Finding {
	kind := "dynamic (kraft.version 1)"
	if r.Levels[kraftVersion] == 0 {
		kind = "static"
	}
	named := n.Config.Quorum.Bootstrap
	if n.Given.Origin(votersKey) != ofCluster {
		named = slices.Concat(named, n.Config.Quorum.Voters)
	}
	var servers []string
	for _, v := range r.Voters {
		servers = append(servers, v.Address)
		own := n.Config.Controller && v.ID == int32(n.Config.NodeID) && len(n.Dirs) > 0 && n.Dirs[0].Cluster != ""
		if own || slices.ContainsFunc(named, func(at config.Voter) bool {
			return at.Host != "" && (v.Address == "" || sameAddress(ctx, config.Address(at.Host, at.Port), v.Address))
		}) {
			return well("quorum",
				"the controller quorum is %s with the voters %s, and this node is configured to find it",
				kind, r.voters())
		}
	}
	return wrong("quorum", "odradek serve … --set "+serversKey+"="+strings.Join(servers, ","),
		"the controller quorum is %s, but the setting %s lists none of the quorum's voters (%s)", kind, serversKey,
		r.voters())
}

// only reports whether the cluster is one node, and this is it.
func (r *Running) only(n *Node) bool {
	return n.Config != nil && len(r.Brokers) == 1 && len(r.Voters) == 1 && r.Brokers[0].ID == r.Voters[0].ID &&
		r.Voters[0].ID == int32(n.Config.NodeID)
}

// sameAddress reports whether two addresses lead to one place: a host may have several names.
func sameAddress(ctx context.Context, a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	if errA != nil || errB != nil || portA != portB {
		return false
	}
	if strings.EqualFold(hostA, hostB) {
		return true
	}
	first, _ := net.DefaultResolver.LookupHost(ctx, hostA)
	second, _ := net.DefaultResolver.LookupHost(ctx, hostB)
	return slices.ContainsFunc(first, func(ip string) bool { return slices.Contains(second, ip) })
}

// controllers connects to each other controller that this node is to reach.
func (c *Client) controllers(ctx context.Context, r *Running, n *Node) (out []doctor.Finding) {
	others := slices.Clone(n.Config.Quorum.Voters)
	if r.Levels[kraftVersion] > 0 || !n.Config.Quorum.Static { // the configuration only says whom to ask first
		others = nil
		for _, v := range r.Voters {
			host, text, _ := net.SplitHostPort(v.Address)
			if port, err := strconv.ParseUint(text, 10, 16); err == nil {
				others = append(others, config.Voter{ID: record.NodeID(v.ID), Host: host, Port: int32(port)})
			}
		}
	}
	for _, v := range others {
		if v.ID == n.Config.NodeID {
			continue
		}
		address := config.Address(v.Host, v.Port)
		one, cancel := context.WithTimeout(ctx, c.Timeout)
		conn, err := new(net.Dialer).DialContext(one, "tcp", address)
		cancel()
		if err != nil {
			out = append(out, wrong("controllers", fmt.Sprintf("nc -vz %s %d    # check that the controller is "+
				"running and that no firewall blocks it",
				v.Host, v.Port), "controller %d at %s cannot be reached from here: %v", v.ID, address, plainly(err)))
			continue
		}
		_ = conn.Close()
	}
	if len(out) == 0 && len(others) > 1 {
		out = append(out, well("controllers", "the other controllers are reachable from this machine"))
	}
	return out
}

// order says which nodes come first where brokers and controllers are apart.
func (r *Running) order(n *Node) []doctor.Finding {
	var kafkas []string
	for i := range r.Brokers {
		if b := &r.Brokers[i]; !b.Ours && !b.Fenced && b.ID != int32(n.Config.NodeID) {
			kafkas = append(kafkas, fmt.Sprint(b.ID))
		}
	}
	switch {
	case r.only(n):
		return nil
	case n.Config.Broker && n.Config.Controller:
		return []doctor.Finding{well("order", "migrate one node at a time")}
	case n.Config.Broker:
		return []doctor.Finding{well("order", "migrate the brokers first, one at a time, and the controllers last")}
	case len(kafkas) > 0:
		return []doctor.Finding{well("order",
			"this node is only a controller, so migrate the brokers first; these brokers still run Apache Kafka: %s",
			some(kafkas))}
	}
	return []doctor.Finding{well("order", "all brokers are migrated; now migrate the controllers, one at a time")}
}
