package drill

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/net/wire"
	"odradek/sim/cluster"
	"odradek/sim/simnet"
)

const clientID = "drill"

// conn is a connection with at most one request in flight.
type conn struct {
	drill      *Drill
	node       *cluster.Node
	ch         *cluster.Channel
	address    string
	dialed     Time
	open, lost bool
	received   []byte

	correlation int32
	req         kmsg.Request
	resp        kmsg.Response
	sent        Time
}

// controllerEndpoints is the endpoint type with which DescribeCluster asks for the controllers.
const controllerEndpoints = 2

// send sends a request to a node as the super user, over an idle connection if there is one.
func (d *Drill) send(n *cluster.Node, req kmsg.Request) *conn {
	describe, ok := req.(*kmsg.DescribeClusterRequest)
	c := &conn{drill: d, node: n, address: n.Address(ok && describe.EndpointType == controllerEndpoints)}
	usable := func(idle *conn) bool { return !idle.lost && idle.address == c.address }
	if req.Key() == int16(kmsg.EndTxn) { // A coordinator rejects it once on an older connection than the producer's.
		slices.SortStableFunc(d.idle[n], func(a, b *conn) int { return cmp.Compare(b.dialed, a.dialed) })
	}
	if at := slices.IndexFunc(d.idle[n], usable); at >= 0 {
		c = d.idle[n][at]
		d.idle[n] = slices.Delete(d.idle[n], at, at+1)
	} else {
		c.ch, c.dialed = d.w.Dial(c, clientID, c.address), d.w.Now
	}
	c.correlation++
	c.req, c.resp, c.sent = req, nil, d.w.Now
	if c.open {
		c.write()
	}
	return c
}

func (c *conn) write() {
	frame := wire.AppendRequest(nil, c.correlation, clientID, c.req)
	c.ch.Note("sends", api.Key(c.req.Key()), c.correlation, frame)
	c.ch.Send(simnet.Client, frame)
}

func (c *conn) close() {
	c.lost = true
	c.ch.Reset(true)
	c.ch.Net.Learn(simnet.Client)
}

// disconnect closes all idle connections.
func (d *Drill) disconnect() {
	for _, n := range d.w.Nodes {
		for _, c := range d.idle[n] {
			c.close()
		}
		delete(d.idle, n)
	}
}

// Connected is called when the connection attempt has ended.
func (c *conn) Connected(ch *cluster.Channel, ok bool) {
	if !ok || c.lost {
		c.Lost(ch)
		return
	}
	c.open = true
	c.write()
}

// Arrived is called with a part of the response.
func (c *conn) Arrived(ch *cluster.Channel, p []byte) {
	c.received = append(c.received, p...)
	frame, rest, complete, err := wire.Split(c.received, cluster.FrameMax)
	if err == nil && !complete {
		return
	}
	var correlation int32
	if err == nil {
		ch.Note("hears", api.Key(c.req.Key()), c.correlation, frame)
		correlation, c.resp, err = wire.DecodeResponse(c.req, frame)
	}
	if err != nil || correlation != c.correlation || len(rest) > 0 {
		c.drill.w.Fail(cluster.Correctness, "protocol", "the drill cannot parse the response to "+describe(c.req))
	}
	c.received = nil
	c.drill.w.WakeAt(c.drill.w.Now, c.drill.actor)
}

// Lost is called when the connection has broken.
func (c *conn) Lost(*cluster.Channel) {
	c.lost = true
	c.drill.w.WakeAt(c.drill.w.Now, c.drill.actor)
}
