package telemetry

import (
	"cmp"
	"container/list"
	"net"
	"strings"
	"time"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/net/wire"
)

// The limits of one broker.
const (
	maxClients         = 16384
	maxSeriesPerClient = 1000
	maxSeries          = 200_000
	maxSeriesBytes     = 1024 // the maximum length of a series' name and labels
	maxAttributeBytes  = 256  // longer client IDs and software names are truncated
	minRetention       = time.Minute
)

type identity struct {
	instance                                           record.UUID
	clientID, software, version, host, port, principal string
}

func identify(instance record.UUID, req *contract.Request, from wire.Client) identity {
	short := func(text string) string {
		return strings.Clone(strings.ToValidUTF8(text[:min(len(text), maxAttributeBytes)], "\ufffd"))
	}
	host, port, _ := net.SplitHostPort(from.Peer)
	return identity{instance, short(req.ClientID), short(cmp.Or(from.Software, "unknown")),
		short(cmp.Or(from.Version, "unknown")), host, port, short(req.Principal.String())}
}

// attributes are in the order of config.ClientAttributes.
func (i *identity) attributes() []string {
	return []string{i.instance.String(), i.clientID, i.software, i.version, i.host, i.port}
}

type client struct {
	identity
	assignment
	generation int // the generation of the subscriptions from which the assignment was computed

	lastSeen, nextAllowed time.Time // the time of the latest request, and the earliest time for the next one
	mayPushEarly          bool      // clients add jitter to their first push
	mustResubscribe       bool
	terminated            bool

	series  map[string]series // by key; replaced as a whole, and never modified
	element *list.Element     // in Receiver.recent
}

// clientOf returns the client's updated entry, or nil if its instance ID belongs to another principal. The caller
// holds mu.
func (r *Receiver) clientOf(img *image.Image, who identity) *client {
	r.expire()
	c := r.clients[who.instance]
	if c == nil {
		if len(r.clients) == maxClients {
			r.remove(r.recent.Front().Value.(*client))
			r.evicted.Add(1)
		}
		c = &client{identity: who, generation: -1}
		c.element, r.clients[who.instance] = r.recent.PushBack(c), c
	} else if c.principal != who.principal {
		return nil
	}
	r.recent.MoveToBack(c.element)
	if r.subscriptions.update(img); c.generation != r.subscriptions.generation {
		c.assignment, c.generation = r.subscriptions.assign(&who), r.subscriptions.generation
		if c.nextAllowed = (time.Time{}); len(c.metrics) == 0 {
			r.replaceSeries(c, nil)
		}
	}
	c.lastSeen = time.Now()
	return c
}

// expire removes the clients that have been silent for three intervals, at most once per second.
func (r *Receiver) expire() {
	now := time.Now()
	if now.Sub(r.swept) < time.Second {
		return
	}
	r.swept = now
	for _, c := range r.clients { // any order: each expires by itself
		if silent := now.Sub(c.lastSeen); silent > minRetention && (silent > 3*c.interval || c.terminated) {
			r.remove(c)
		}
	}
}

func (r *Receiver) remove(c *client) {
	r.replaceSeries(c, nil)
	r.recent.Remove(c.element)
	delete(r.clients, c.instance)
}

func (r *Receiver) replaceSeries(c *client, next map[string]series) {
	r.series, c.series = r.series+len(next)-len(c.series), next
}

// store replaces a client's series with those of a push, and returns how many exceed the limits.
func (r *Receiver) store(instance record.UUID, pushed []series) (dropped int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.clients[instance]
	if c == nil {
		return len(pushed)
	}
	next, freeSpace := map[string]series{}, min(maxSeriesPerClient, maxSeries-r.series+len(c.series))
	for key, s := range c.series { // any order: a copy
		if s.delta { // a delta sum is kept even if this push does not update it
			next[key] = s
		}
	}
	for _, s := range pushed {
		previous, exists := next[s.key]
		if s.delta {
			s.value += previous.value
		}
		if exists || len(next) < freeSpace {
			next[s.key] = s
		} else {
			dropped++
		}
	}
	r.replaceSeries(c, next)
	return dropped
}

// snapshot returns copies of all clients, so that a slow reader does not delay pushes.
func (r *Receiver) snapshot() []client {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expire()
	out := make([]client, 0, len(r.clients))
	for e := r.recent.Front(); e != nil; e = e.Next() {
		out = append(out, *e.Value.(*client))
	}
	return out
}
