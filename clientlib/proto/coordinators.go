package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// CoordinatorKind distinguishes group coordinators from transaction coordinators.
type CoordinatorKind int8

// The values are those of FindCoordinator's key type.
const (
	GroupCoordinator CoordinatorKind = iota
	TxnCoordinator
)

// Coordinator returns the target for the coordinator of a group or transactional ID.
func Coordinator(kind CoordinatorKind, key string) Target {
	return Target{kind: toCoordinator, partition: -1, coordinates: kind, key: key}
}

// coordinator is the lookup state of one coordinator.
type coordinator struct {
	kind     CoordinatorKind
	key      string
	broker   int32  // -1 if unknown
	wanted   bool   // a request is waiting for the lookup
	inFlight uint64 // the ID of the request in flight, or 0
	retryAt  int64  // the earliest time of the next request
	failures int
	lastErr  *Error // the error of the last lookup
	final    bool   // lastErr is not retriable; it is returned until retryAt
}

// coordinators tracks all coordinators that the client has needed.
type coordinators struct {
	list   []*coordinator
	lastID uint64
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

// coordinatorPeer returns the peer of a coordinator, or nil while it is being looked up. An error is not retriable.
func (c *Client) coordinatorPeer(kind CoordinatorKind, key string, use purpose) (*peer, *Error) {
	k := c.coordinator(kind, key)
	if k.broker >= 0 {
		if p := c.peer(k.broker, use); p != nil {
			return p, nil
		}
		k.broker = -1 // the broker has left the cluster
	}
	if k.final && c.now < k.retryAt {
		return nil, k.lastErr
	}
	k.wanted, k.final = true, false
	return nil, nil
}

// CoordinatorAddress returns the host:port of a coordinator or, during the lookup, of the broker that is being queried.
// It returns "" if no lookup is in progress.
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

// forgetCoordinator makes the next request look the coordinator up again.
func (c *Client) forgetCoordinator(kind CoordinatorKind, key string) {
	c.coordinator(kind, key).broker = -1
}

// movedCoordinator reports whether an error code means that the coordinator may have changed.
func movedCoordinator(code errcode.Code) bool {
	return code == errcode.CoordinatorNotAvailable || code == errcode.NotCoordinator
}

func (a *coordinators) advance(c *Client) {
	for _, k := range a.list {
		if !k.wanted || k.inFlight != 0 || c.now < k.retryAt {
			continue
		}
		p := c.anyPeer()
		if p == nil {
			return
		}
		req := kmsg.NewPtrFindCoordinatorRequest()
		req.CoordinatorKey, req.CoordinatorKeys, req.CoordinatorType = k.key, []string{k.key}, int8(k.kind)
		a.lastID++
		if !c.ask(p, req, -1, tag{ownCoordinator, a.lastID}, c.cfg.RequestTimeout) {
			err := c.unsupported(p, k.op(), 10, req.MaxVersion())
			err.Hint = "the broker does not support consumer groups"
			k.backOff(c, err, true)
			continue
		}
		k.inFlight = a.lastID
	}
}

func (k *coordinator) op() string { return "FindCoordinator " + k.key }

// backOff records a failed lookup and delays the next one.
func (k *coordinator) backOff(c *Client, cause *Error, final bool) {
	k.failures++
	k.retryAt = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, k.failures)
	k.lastErr, k.final, k.wanted = cause, final, !final
}

func (a *coordinators) find(id uint64) *coordinator {
	i := slices.IndexFunc(a.list, func(k *coordinator) bool { return k.inFlight == id })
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
	k.inFlight = 0
	resp := r.resp.(*kmsg.FindCoordinatorResponse)
	entry := kmsg.FindCoordinatorResponseCoordinator{Key: k.key, NodeID: resp.NodeID, Host: resp.Host, Port: resp.Port,
		ErrorCode: resp.ErrorCode, ErrorMessage: resp.ErrorMessage}
	if len(resp.Coordinators) > 0 {
		entry = resp.Coordinators[0]
	}
	if code := errcode.Code(entry.ErrorCode); code != errcode.None {
		err := &Error{Op: k.op(), Partition: -1, Broker: p.address, Code: code}
		if entry.ErrorMessage != nil {
			err.Message = *entry.ErrorMessage
		}
		k.backOff(c, err, !Retriable(code))
		return
	}
	c.meta.name(entry.NodeID, entry.Host, entry.Port, nil)
	k.broker, k.wanted, k.failures, k.lastErr = entry.NodeID, false, 0, nil
}

func (a *coordinators) lost(c *Client, at *peer, t tag, _ kmsg.Request, cause error) {
	if k := a.find(t.id); k != nil {
		k.inFlight = 0
		k.backOff(c, &Error{Op: k.op(), Partition: -1, Broker: at.address, Cause: cause}, false)
	}
}

func (a *coordinators) deadline(c *Client) (at int64, ok bool) {
	for _, k := range a.list {
		if k.wanted && k.inFlight == 0 && k.retryAt > c.now && (!ok || k.retryAt < at) {
			at, ok = k.retryAt, true
		}
	}
	return at, ok
}
