package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// CoordinatorKind says what a coordinator keeps.
type CoordinatorKind int8

// The kinds, as FindCoordinator numbers them.
const (
	GroupCoordinator CoordinatorKind = iota
	TxnCoordinator
)

// Coordinator is the broker that keeps a group or a transactional id.
func Coordinator(kind CoordinatorKind, key string) Target {
	return Target{kind: toCoordinator, partition: -1, coordinates: kind, key: key}
}

// coordinator is what is known of one.
type coordinator struct {
	kind     CoordinatorKind
	key      string
	broker   int32  // -1: unknown
	wanted   bool   // somebody waits to know
	asked    uint64 // the request under way; 0: none
	since    int64  // not before: the next request
	failures int
	why      *Error // what was last said instead of an address
	final    bool   // why is no passing trouble: whoever asks before since is told it
}

// coordinators are those that somebody has needed.
type coordinators struct {
	list []*coordinator
	last uint64
}

func (c *Client) coordinator(kind CoordinatorKind, key string) *coordinator {
	all := c.parts[ownCoordinator].(*coordinators)
	for _, k := range all.list {
		if k.kind == kind && k.key == key {
			return k
		}
	}
	k := &coordinator{kind: kind, key: key, broker: -1}
	all.list = append(all.list, k)
	return k
}

// coordinatorPeer returns the peer of a coordinator; nil while nobody knows it. An error is final.
func (c *Client) coordinatorPeer(kind CoordinatorKind, key string, use purpose) (*peer, *Error) {
	k := c.coordinator(kind, key)
	if k.broker >= 0 {
		if p := c.peer(k.broker, use); p != nil {
			return p, nil
		}
		k.broker = -1 // the cluster no longer has that broker
	}
	if k.final && c.now < k.since {
		return nil, k.why
	}
	k.wanted, k.final = true, false
	return nil, nil
}

// CoordinatorAddress is the host:port of a coordinator; while it is not known, of the broker that
// is to name it. It is empty if nobody is being asked.
func (c *Client) CoordinatorAddress(kind CoordinatorKind, key string) string {
	k := c.coordinator(kind, key)
	if b, ok := c.meta.brokers[k.broker]; ok && k.broker >= 0 {
		return b.address
	}
	for _, p := range c.peers {
		if p.purpose == forAll && p.id != 0 && (!p.ready() || len(p.link.asked) > 0) {
			return p.address
		}
	}
	return ""
}

// forgetCoordinator has a coordinator looked up again when it is next needed.
func (c *Client) forgetCoordinator(kind CoordinatorKind, key string) {
	c.coordinator(kind, key).broker = -1
}

// movedCoordinator reports whether a refusal means that another broker may coordinate now.
func movedCoordinator(code errcode.Code) bool {
	return code == errcode.CoordinatorNotAvailable || code == errcode.NotCoordinator
}

func (a *coordinators) advance(c *Client) {
	for _, k := range a.list {
		if !k.wanted || k.asked != 0 || c.now < k.since {
			continue
		}
		p := c.anyPeer()
		if p == nil {
			return
		}
		req := kmsg.NewPtrFindCoordinatorRequest()
		req.CoordinatorKey, req.CoordinatorKeys, req.CoordinatorType = k.key, []string{k.key}, int8(k.kind)
		a.last++
		if !c.ask(p, req, -1, tag{ownCoordinator, a.last}, c.cfg.RequestTimeout) {
			err := c.unsupported(p, k.op(), 10, req.MaxVersion())
			err.Hint = "the broker does not support consumer groups"
			k.refuse(c, err, true)
			continue
		}
		k.asked = a.last
	}
}

func (k *coordinator) op() string { return "FindCoordinator " + k.key }

// refuse puts the next request off.
func (k *coordinator) refuse(c *Client, why *Error, final bool) {
	k.failures++
	k.since = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, k.failures)
	k.why, k.final, k.wanted = why, final, !final
}

func (a *coordinators) find(id uint64) *coordinator {
	i := slices.IndexFunc(a.list, func(k *coordinator) bool { return k.asked == id })
	if i < 0 {
		return nil
	}
	return a.list[i]
}

func (a *coordinators) answered(c *Client, p *peer, r *reply) {
	k := a.find(r.tag.id)
	if k == nil {
		return
	}
	k.asked = 0
	resp := r.resp.(*kmsg.FindCoordinatorResponse)
	told := kmsg.FindCoordinatorResponseCoordinator{Key: k.key, NodeID: resp.NodeID, Host: resp.Host, Port: resp.Port,
		ErrorCode: resp.ErrorCode, ErrorMessage: resp.ErrorMessage}
	if len(resp.Coordinators) > 0 {
		told = resp.Coordinators[0]
	}
	if code := errcode.Code(told.ErrorCode); code != errcode.None {
		err := &Error{Op: k.op(), Partition: -1, Broker: p.address, Code: code}
		if told.ErrorMessage != nil {
			err.Message = *told.ErrorMessage
		}
		k.refuse(c, err, !Retriable(code))
		return
	}
	c.meta.name(told.NodeID, told.Host, told.Port, nil)
	k.broker, k.wanted, k.failures, k.why = told.NodeID, false, 0, nil
}

func (a *coordinators) lost(c *Client, at *peer, t tag, _ kmsg.Request, cause error) {
	if k := a.find(t.id); k != nil {
		k.asked = 0
		k.refuse(c, &Error{Op: k.op(), Partition: -1, Broker: at.address, Cause: cause}, false)
	}
}

func (a *coordinators) deadline(c *Client) (at int64, ok bool) {
	for _, k := range a.list {
		if k.wanted && k.asked == 0 && k.since > c.now && (!ok || k.since < at) {
			at, ok = k.since, true
		}
	}
	return at, ok
}
