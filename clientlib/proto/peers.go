package proto

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/net/wire"
)

// purpose says what a connection is for. Fetches have one of their own: an answer may take as long as fetch.max.wait.ms, and answers come in order.
type purpose uint8

const (
	forAll purpose = iota
	forFetch
	forGroup // a JoinGroup waits for the other members
	forShareGroup
	forShareSession
	forQuorum // a broker holds DescribeQuorum for seconds if the cluster has no active controller
)

// peer is a broker as far as there is, was or will be a connection to it.
type peer struct {
	broker   int32 // node id; negative: the address of Bootstrap with that number, from -1 on
	purpose  purpose
	address  string
	id       LinkID // 0: no connection
	link     *Link  // nil: not open yet
	since    int64  // with a connection: when it was asked for; without: not before, when it may be
	failures int    // in a row
	used     int64
	heard    int64 // when bytes last came
	cause    error // of the last failure
}

func (p *peer) ready() bool { return p.link != nil && p.link.ready() }

// takes reports whether a request is worth sending now. A producer that waits out its throttle fills
// its batches meanwhile, and knows of them that the broker has none.
func (p *peer) takes(c *Client) bool { return p.ready() && c.now >= p.link.muted }

// deadline returns when the peer's connection must be looked at.
func (p *peer) deadline(c *Client) (at int64, ok bool) {
	switch {
	case p.id == 0:
		return p.since, p.since > c.now // whoever wants it waits until then
	case !p.ready():
		return p.since + c.cfg.ConnectTimeout, true
	}
	if at, ok = p.link.late(); !ok {
		at = max(p.used, p.link.muted) + c.cfg.ConnectionIdle
	}
	if p.renews() {
		at = min(at, p.link.again)
	}
	return at, true
}

// renews reports whether the login is renewed when its time comes. A member that waits for the others of its group may do so for long, and answers come in order: it logs in again afterwards.
func (p *peer) renews() bool {
	return p.ready() && p.link.again != 0 && (p.purpose != forGroup || len(p.link.asked) == 0)
}

// closeIdle closes a connection without pending requests, which does not count as a failure.
func (c *Client) closeIdle(p *peer) {
	c.fx.Close = append(c.fx.Close, p.id)
	p.id, p.link, p.since = 0, nil, c.now
}

// tidy gives up connections that are late, idle, or to a broker that is no longer where it was.
func (c *Client) tidy() {
	for i := 0; i < len(c.peers); i++ {
		p := c.peers[i]
		at, ok := p.deadline(c)
		switch {
		case c.meta.moved(p):
			c.close(p, fmt.Errorf("the broker no longer advertises the address %s", p.address))
			c.peers = slices.Delete(c.peers, i, i+1)
			i--
		case p.link != nil && p.link.retired:
			c.closeIdle(p)
		case !ok || c.now < at || p.id == 0:
		case p.renews() && c.now >= p.link.again:
			p.since = max(c.now, p.link.muted)
			p.link.logIn(c.now)
		case !p.ready():
			c.close(p, fmt.Errorf("%w: not connected within %d ms", ErrTimeout, c.cfg.ConnectTimeout/millisecond))
		case len(p.link.asked) > 0:
			c.close(p, fmt.Errorf("%w: %v", ErrTimeout, api.Key(p.link.asked[0].req.Key())))
		default:
			c.closeIdle(p)
		}
	}
}

// close gives a connection up.
func (c *Client) close(p *peer, cause error) {
	if p.id != 0 {
		c.fx.Close = append(c.fx.Close, p.id)
		c.drop(p, cause)
	}
}

// drop takes up that a connection is gone: each request on it is told to be lost.
func (c *Client) drop(p *peer, cause error) {
	var asked []asked
	if p.link != nil {
		asked = p.link.asked
	}
	p.failures++
	p.id, p.link, p.cause = 0, nil, cause
	if errors.Is(cause, wire.ErrRefused) {
		c.refused(p, cause)
	}
	p.since = c.now + c.backoff(c.cfg.ReconnectBackoff, c.cfg.ReconnectBackoffMax, p.failures)
	c.meta.stale = true // perhaps it leads no more
	for _, a := range asked {
		if part := c.parts[a.tag.owner]; part != nil && a.tag != (tag{}) {
			part.lost(c, p, a.tag, a.req, cause)
		}
	}
}

// refused ends what waits for an answer: with the same name and password the next login is refused, too.
func (c *Client) refused(p *peer, cause error) {
	ops := c.parts[ownOperation].(*operations)
	c.fx.Refused = &Error{Op: "login", Partition: -1, Broker: p.address, Cause: fmt.Errorf("%w: %w", ErrLogin, cause)}
	for _, op := range slices.Clone(ops.list) {
		ops.end(c, op, Completion{Err: op.fail("", fmt.Errorf("%w: %w", ErrLogin, cause))})
	}
}

func (c *Client) peerOf(id LinkID) *peer {
	for _, p := range c.peers {
		if p.id == id {
			return p
		}
	}
	return nil
}

// peer returns the peer of a broker; nil if nobody knows where it is.
func (c *Client) peer(broker int32, use purpose) *peer {
	for _, p := range c.peers {
		if p.broker == broker && p.purpose == use {
			return p
		}
	}
	address := ""
	if broker < 0 {
		address = c.cfg.Bootstrap[-broker-1]
	} else if b, ok := c.meta.brokers[broker]; ok {
		address = b.address
	} else {
		return nil
	}
	p := &peer{broker: broker, purpose: use, address: address}
	c.peers = append(c.peers, p)
	return p
}

// reach reports whether requests can be sent to a peer now; if not it sees to it that they can be some time.
func (c *Client) reach(p *peer) bool {
	if p.id == 0 && c.now >= p.since {
		c.last++
		p.id, p.since, p.used = c.last, c.now, c.now
		c.fx.Dial = append(c.fx.Dial, Dial{p.id, p.address})
	}
	return p.takes(c)
}

// anyPeer returns a peer that requests can be sent to; nil while there is none. It prefers the one with the fewest requests under way, and else connects to one
// broker after the other, and to the bootstrap addresses.
func (c *Client) anyPeer() *peer { return c.peerBut("") }

// peerBut is anyPeer, but for the one at an address.
func (c *Client) peerBut(not string) *peer {
	var best *peer
	connecting := false
	for _, p := range c.peers {
		if p.purpose != forAll || p.id == 0 || p.address == not {
			continue
		}
		if !p.ready() {
			// Producers keep dialing leaders that never respond. Waiting for those attempts could last forever.
			connecting = connecting || p.failures < 2 || !errors.Is(p.cause, ErrTimeout)
		} else if best == nil || len(p.link.asked) < len(best.link.asked) || len(p.link.asked) == len(best.link.asked) && best.broker < 0 && p.broker >= 0 {
			best = p
		}
	}
	if best != nil || connecting {
		return best
	}
	candidates := c.candidates()
	for range candidates {
		c.turn = (c.turn + 1) % len(candidates)
		if p := c.peer(candidates[c.turn], forAll); p != nil && p.id == 0 && p.address != not && c.now >= p.since {
			c.reach(p)
			return nil
		}
	}
	return nil
}

// candidates are the brokers that may answer anything.
func (c *Client) candidates() []int32 {
	out := slices.Clone(c.meta.order)
	for i := range c.cfg.Bootstrap {
		out = append(out, int32(-i-1))
	}
	return out
}

// ask sends a request to a peer that is ready, in the highest version that both sides know and that is not above max (negative: kmsg's). It returns false if
// there is none.
func (c *Client) ask(p *peer, req kmsg.Request, max int16, t tag, timeout int64) bool {
	if max < 0 {
		max = req.MaxVersion()
	}
	v, ok := p.link.version(api.Key(req.Key()), max)
	if !ok {
		return false
	}
	req.SetVersion(v)
	p.used = c.now
	if _, large := req.(*kmsg.ProduceRequest); large && p.link.out == nil {
		p.link.out = c.memory()
	}
	p.link.send(c.now, req, t, timeout)
	return true
}

// askedFrom is what became of a request that needs a version.
type askedFrom uint8

const (
	askedPeer   askedFrom = iota
	peerTooOld            // the broker serves no such version
	peerRenewed           // its connection is older than what the cluster has agreed upon since: another one is made
)

// errOldFeatures is why a connection is made anew: a broker says in the handshake alone what it serves.
var errOldFeatures = errors.New("the cluster's features have changed since the connection was made")

// askFrom is ask for a request that may only go in a version from least on.
func (c *Client) askFrom(p *peer, req kmsg.Request, least, most int16, t tag, timeout int64) askedFrom {
	if v, ok := p.link.version(api.Key(req.Key()), most); ok && v >= least {
		c.ask(p, req, most, t, timeout)
		return askedPeer
	}
	if p.link.featuresEpoch < c.featuresEpoch {
		c.close(p, errOldFeatures)
		return peerRenewed
	}
	return peerTooOld
}

// learnFeatures takes up what a broker said of the cluster's features. Of several the newest holds.
func (c *Client) learnFeatures(l *Link) {
	if l.featuresEpoch >= c.featuresEpoch {
		c.featuresEpoch, c.transactionVersion = l.featuresEpoch, l.transactionVersion
	}
}

// TransactionVersion is the finalized transaction.version, as the cluster last told it: from 2 on each end of a transaction raises its producer's epoch.
func (c *Client) TransactionVersion() int16 { return c.transactionVersion }

// unsupported is the error of a request that a broker serves in no version that we know.
func (c *Client) unsupported(p *peer, op string, key api.Key, most int16) *Error {
	hint := "this operation requires a newer broker version"
	if _, ok := api.Find(api.TierServed, key); ok {
		hint = "this broker has no object store: set tier.url on all brokers and restart them (Apache Kafka does " +
			"not support tier.url)"
	}
	if _, ok := api.Find(api.MirrorServed, key); ok {
		hint = "this broker does not support mirrors: set mirror.sources.dir on all nodes and restart them (Apache " +
			"Kafka can only be the source of a mirror)"
	}
	if key == api.ManageIceberg {
		hint = "this broker does not write Iceberg tables: set iceberg.url on all brokers and restart them"
	}
	if served, ok := p.link.versions[int16(key)]; ok {
		hint = fmt.Sprintf("the broker supports versions %d to %d, and this client supports up to version %d",
			served[0], served[1], most)
	}
	return &Error{Op: op, Partition: -1, Broker: p.address, Cause: ErrUnsupported, Hint: hint}
}
