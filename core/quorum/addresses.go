package quorum

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// Address is where a controller is reached. The zero value is none.
type Address struct {
	Host string
	Port uint16
}

// Reach returns the endpoint of the listener by which this node asks controllers. Where the
// configuration names none it is the first.
func (q *Quorum) Reach(endpoints []image.VoterEndpoint) Address {
	for _, e := range endpoints {
		if q.cfg.Listener == "" || strings.EqualFold(e.Name, q.cfg.Listener) {
			return Address{e.Host, e.Port}
		}
	}
	return Address{}
}

// static reports whether a node is a voter by the configuration, and the log says nothing else.
func (q *Quorum) static(id record.NodeID) bool {
	return q.set().level == 0 && q.set().find(id) != nil
}

// Address returns where a voter or the leader is reached; false: this node does not know. What was
// told of the leader counts before the log, which may be behind.
func (q *Quorum) Address(id record.NodeID) (at Address, ok bool) {
	switch v := q.set().find(id); {
	case q.static(id):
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

// Named returns the leader that others are told of, and where it is. One without an address is not
// named: a node of Kafka's ends when it is to follow such a one.
func (q *Quorum) Named() (record.NodeID, Address) {
	if at, ok := q.Address(q.leader); ok {
		return q.leader, at
	}
	return record.NoNode, Address{}
}

// Hint returns the leader and the epoch that the answer to a fetch tells of. It does not wait for
// the disk, and so it is silent about a leadership that a crash would take back.
func (q *Quorum) Hint() (record.NodeID, record.Epoch) {
	if q.role == Leader && !q.leading {
		return record.NoNode, q.epoch - 1
	}
	leader, _ := q.Named()
	return leader, q.epoch
}

// firstServer is the number by which the first of the bootstrap servers is called, whose own is not
// known; the next has one less.
const firstServer record.NodeID = -2

// informants returns whom this node can ask who leads: the other voters, and behind them the
// bootstrap servers that are none.
func (q *Quorum) informants() (voters, servers []Call) {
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
			servers = append(servers, Call{To: firstServer - record.NodeID(i), At: at})
		}
	}
	return voters, servers
}

// seek has a node that finds no leader among its voters ask a bootstrap server, too: while it was
// away they may all have been replaced.
func (q *Quorum) seek(f *Facts) {
	_, servers := q.informants()
	if len(servers) == 0 || q.seeking || q.Ends.Durable < q.Ends.Log {
		return
	}
	q.seeking = true
	q.askWhoLeads(servers, f)
}

// askWhoLeads sends a fetch to the next of some nodes, and returns it.
func (q *Quorum) askWhoLeads(nodes []Call, f *Facts) kmsg.Request {
	c := nodes[q.asked%len(nodes)]
	q.asked++
	req := q.fetchRequest()
	if c.To <= firstServer { // its records are not taken
		req.MaxWaitMillis, req.MaxBytes = 0, 1
	}
	c.Body = req
	q.send(f, c)
	return req
}
