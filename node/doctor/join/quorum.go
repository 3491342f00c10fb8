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

// maxVoterLagMs is how long a controller may have been behind the leader.
const maxVoterLagMs = 10_000

// checkQuorum compares controller.quorum.voters with the quorum's actual voters.
func (r *Running) checkQuorum(ctx context.Context, n *Node) []doctor.Finding {
	if len(r.Voters) == 0 || n.Config == nil {
		return nil // Another finding has the reason.
	}
	if r.Levels[kraftVersion] > 0 || !n.Config.Quorum.Static && !n.Config.Controller {
		return []doctor.Finding{r.checkDiscovery(ctx, n)}
	}
	set := "odradek serve … --set " + votersKey + "=" + r.voters()
	origin := n.Given.Origin(votersKey)
	if origin == "" || origin == originCluster {
		if r.isOnlyNode(n) {
			return []doctor.Finding{passed("voters", "this node is the only voter")}
		}
		return []doctor.Finding{failed("voters", set,
			"%s is not set, but the cluster has a static quorum, so you must list its voters there",
			votersKey)}
	}
	configured := n.Config.Quorum.Voters
	same := slices.EqualFunc(configured, r.Voters, func(a config.Voter, b Voter) bool { return int32(a.ID) == b.ID })
	for i := 0; same && i < len(configured); i++ {
		own := config.Address(configured[i].Host, configured[i].Port)
		if actual := r.Voters[i].Address; actual != "" && !sameAddress(ctx, own, actual) {
			return []doctor.Finding{failed("voters", set,
				"the setting %s lists controller %d at address %s, but the quorum has it at %s",
				votersKey,
				configured[i].ID, own, actual)}
		}
	}
	if !same {
		return []doctor.Finding{failed("voters", set,
			"the setting %s lists the nodes %v, but the quorum has the voters %s", votersKey,
			n.Config.Voters(), r.voters())}
	}
	return []doctor.Finding{passed("voters", "the configured voters match the quorum: %s", r.voters())}
}

// checkDiscovery checks that a node that learns the voters from the metadata log can reach one of them.
func (r *Running) checkDiscovery(ctx context.Context, n *Node) doctor.Finding {
	kind := "dynamic (kraft.version 1)"
	if r.Levels[kraftVersion] == 0 {
		kind = "static"
	}
	named := n.Config.Quorum.Bootstrap
	if n.Given.Origin(votersKey) != originCluster {
		named = slices.Concat(named, n.Config.Quorum.Voters)
	}
	var servers []string
	for _, v := range r.Voters {
		servers = append(servers, v.Address)
		own := n.Config.Controller && v.ID == int32(n.Config.NodeID) && len(n.Dirs) > 0 && n.Dirs[0].Cluster != ""
		if own || slices.ContainsFunc(named, func(at config.Voter) bool {
			return at.Host != "" && (v.Address == "" || sameAddress(ctx, config.Address(at.Host, at.Port), v.Address))
		}) {
			return passed("quorum",
				"the controller quorum is %s with the voters %s, and this node is configured to find it",
				kind, r.voters())
		}
	}
	return failed("quorum", "odradek serve … --set "+serversKey+"="+strings.Join(servers, ","),
		"the controller quorum is %s, but the setting %s lists none of the quorum's voters (%s)", kind, serversKey,
		r.voters())
}

// isOnlyNode reports whether this node is the cluster's only node.
func (r *Running) isOnlyNode(n *Node) bool {
	return n.Config != nil && len(r.Brokers) == 1 && len(r.Voters) == 1 && r.Brokers[0].ID == r.Voters[0].ID &&
		r.Voters[0].ID == int32(n.Config.NodeID)
}

// sameAddress reports whether two addresses are the same endpoint. A host may have several names.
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

// checkControllers connects to each other controller that this node must reach.
func (c *Client) checkControllers(ctx context.Context, r *Running, n *Node) (out []doctor.Finding) {
	others := slices.Clone(n.Config.Quorum.Voters)
	if r.Levels[kraftVersion] > 0 || !n.Config.Quorum.Static { // The configuration lists only bootstrap servers.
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
			out = append(out, failed("controllers", fmt.Sprintf("nc -vz %s %d    # check that the controller is "+
				"running and that no firewall blocks it",
				v.Host, v.Port), "controller %d at %s cannot be reached from here: %v", v.ID, address, explain(err)))
			continue
		}
		_ = conn.Close()
	}
	if len(out) == 0 && len(others) > 1 {
		out = append(out, passed("controllers", "the other controllers are reachable from this machine"))
	}
	return out
}

// adviseMigrationOrder advises in which order to migrate brokers and controllers.
func (r *Running) adviseMigrationOrder(n *Node) []doctor.Finding {
	var fromKafka []string
	for i := range r.Brokers {
		if b := &r.Brokers[i]; !b.Ours && !b.Fenced && b.ID != int32(n.Config.NodeID) {
			fromKafka = append(fromKafka, fmt.Sprint(b.ID))
		}
	}
	switch {
	case r.isOnlyNode(n):
		return nil
	case n.Config.Broker && n.Config.Controller:
		return []doctor.Finding{passed("order", "migrate one node at a time")}
	case n.Config.Broker:
		return []doctor.Finding{passed("order", "migrate the brokers first, one at a time, and the controllers last")}
	case len(fromKafka) > 0:
		return []doctor.Finding{passed("order",
			"this node is only a controller, so migrate the brokers first; these brokers still run Apache Kafka: %s",
			abbreviate(fromKafka))}
	}
	return []doctor.Finding{passed("order", "all brokers are migrated; now migrate the controllers, one at a time")}
}
