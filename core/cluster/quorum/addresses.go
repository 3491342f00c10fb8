package quorum

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// Address is the address of a controller. The zero value means unknown.
type Address struct {
	Host string
	Port uint16
}

// Reach returns the endpoint of the listener that this node uses for controllers. If none is configured, it returns the
// first endpoint.
func (q *Quorum) Reach(endpoints []image.VoterEndpoint) Address {
	for _, e := range endpoints {
		if q.cfg.Listener == "" || strings.EqualFold(e.Name, q.cfg.Listener) {
			return Address{e.Host, e.Port}
		}
	}
	return Address{}
}

// isStaticVoter reports whether a node is a voter of a static quorum.
func (q *Quorum) isStaticVoter(id record.NodeID) bool {
	return q.set().level == 0 && q.set().find(id) != nil
}

// Address returns the address of a voter or the leader, and false if it is unknown. An address that was announced for
// the leader takes precedence over the log, which may be stale.
func (q *Quorum) Address(id record.NodeID) (at Address, ok bool) {
	switch v := q.set().find(id); {
	case q.isStaticVoter(id):
		return q.Reach(v.Endpoints), true
	case id == q.cfg.Self:
		return q.Reach(q.cfg.Endpoints), true
	case id == q.leader && q.leaderAt != Address{}:
		return q.leaderAt, true
	case v != nil:
		at = q.Reach(v.Endpoints)
	}
	return at, at != Address{}
}

// Named returns the leader to report to other nodes, and its address. It omits a leader without an address, because a
// Kafka node exits if it has to follow one.
func (q *Quorum) Named() (record.NodeID, Address) {
	if at, ok := q.Address(q.leader); ok {
		return q.leader, at
	}
	return record.NoNode, Address{}
}

// Hint returns the leader and epoch for a fetch response. That response does not wait for the disk, so it omits a
// leadership that is not durable yet.
func (q *Quorum) Hint() (record.NodeID, record.Epoch) {
	if q.role == Leader && !q.leading {
		return record.NoNode, q.epoch - 1
	}
	leader, _ := q.Named()
	return leader, q.epoch
}

// firstBootstrapID is the placeholder ID of the first bootstrap server, whose real ID is unknown. The IDs of the
// following servers count down from it.
const firstBootstrapID record.NodeID = -2

// discoveryTargets returns the nodes that this node can ask for the current leader: the other voters, and the bootstrap
// servers that are not voters.
func (q *Quorum) discoveryTargets() (voters, servers []Call) {
	known := []Address{q.Reach(q.cfg.Endpoints)}
	for _, id := range q.set().ids {
		if at, ok := q.Address(id); ok {
			if known = append(known, at); id != q.cfg.Self {
				voters = append(voters, Call{To: id, At: at})
			}
		}
	}
	for i, at := range q.cfg.Bootstrap {
		if !slices.Contains(known, at) {
			servers = append(servers, Call{To: firstBootstrapID - record.NodeID(i), At: at})
		}
	}
	return voters, servers
}

// queryBootstrapServer asks a bootstrap server for the leader when none of the known voters is the leader. All voters
// may have been replaced while this node was down.
func (q *Quorum) queryBootstrapServer(f *Facts) {
	_, servers := q.discoveryTargets()
	if len(servers) == 0 || q.seeking || q.Ends.Durable < q.Ends.Log {
		return
	}
	q.seeking = true
	q.discoverLeader(servers, f)
}

// discoverLeader sends a fetch to the next of the given nodes, and returns the request.
func (q *Quorum) discoverLeader(nodes []Call, f *Facts) kmsg.Request {
	c := nodes[q.asked%len(nodes)]
	q.asked++
	req := q.fetchRequest()
	if c.To <= firstBootstrapID { // records from a bootstrap server are ignored
		req.MaxWaitMillis, req.MaxBytes = 0, 1
	}
	c.Body = req
	q.send(f, c)
	return req
}
