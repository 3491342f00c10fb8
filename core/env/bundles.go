package env

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
)

// Transaction coordinators and partition leaders exchange many small messages. While a request to a broker is in
// flight, new items for that broker are batched into the next request. Slow commits therefore make requests larger
// instead of more numerous.

const bundleMax = 256 // items per request, which limits the work of a Step

// Bundles holds the queued and in-flight items for each broker.
type Bundles[T any] struct {
	waiting map[record.NodeID][]T
	busy    map[record.NodeID]bool
	Called  []record.NodeID // the brokers for which this Step has queued items
	sent    map[uint64]bundle[T]
	last    uint64 // the ID of the last bundle
}

// bundle is the set of items in one in-flight request.
type bundle[T any] struct {
	to    record.NodeID
	items []T
}

// Bundled describes how to send one kind of item.
type Bundled[T any] struct {
	Kind ContinuationKind // the continuation carries the ID of the bundle
	Lane contract.Lane
	// Pack builds a request from the longest compatible prefix of the items, and returns the length of that prefix.
	Pack     func([]T) (kmsg.Request, int)
	Done     func([]T, kmsg.Response) // handles the response, which is nil if the request failed
	Together func(a, b T) bool        // reports whether two items may share a local request
	// Recipient returns the broker that an item must now be sent to, or false if there is none.
	Recipient func(T) (record.NodeID, bool)
}

// Add queues an item for a broker. All items of a Step are sent together when the Step ends.
func (b *Bundles[T]) Add(to record.NodeID, item T) {
	if b.waiting == nil {
		b.waiting, b.busy = map[record.NodeID][]T{}, map[record.NodeID]bool{}
	}
	if !slices.Contains(b.Called, to) {
		b.Called = append(b.Called, to)
	}
	b.waiting[to] = append(b.waiting[to], item)
}

// SendBundles sends the items of this Step, except to brokers that already have a request in flight.
func SendBundles[T any](e *Env, b *Bundles[T], bundling *Bundled[T]) {
	for i := 0; i < len(b.Called); i++ { // a request that fails at once may append to Called
		switch to := b.Called[i]; {
		case to == e.Self:
			sendLocal(e, b, bundling)
		case !b.busy[to]:
			sendBundle(e, b, to, bundling)
		}
	}
	b.Called = b.Called[:0]
}

// sendBundle sends the queued items to another broker. Items that do not fit are sent after the response.
func sendBundle[T any](e *Env, b *Bundles[T], to record.NodeID, bundling *Bundled[T]) {
	items := b.waiting[to]
	if len(items) == 0 {
		delete(b.waiting, to)
		delete(b.busy, to)
		return
	}
	body, n := bundling.Pack(items[:min(len(items), e.Config.Limits.Of(bundleMax))])
	sent := items[:n:n]
	b.waiting[to], b.busy[to] = items[n:], true
	send(e, b, to, bundling, sent, body)
}

// sendLocal sends items to this node itself. Local requests share no connection and do not block each other, so only
// related items are batched.
func sendLocal[T any](e *Env, b *Bundles[T], bundling *Bundled[T]) {
	items := b.waiting[e.Self]
	delete(b.waiting, e.Self)
	for len(items) > 0 {
		together := 1
		for together < min(len(items), bundleMax) && bundling.Together(items[0], items[together]) {
			together++
		}
		body, n := bundling.Pack(items[:together])
		sent := items[:n:n]
		items = items[n:]
		send(e, b, e.Self, bundling, sent, body)
	}
}

func send[T any](e *Env, b *Bundles[T], to record.NodeID, bundling *Bundled[T], items []T, body kmsg.Request) {
	if b.sent == nil {
		b.sent = map[uint64]bundle[T]{}
	}
	b.last++
	b.sent[b.last] = bundle[T]{to, items}
	addr, ok := e.BrokerAddress(to)
	if !ok { // the broker was removed after it was chosen
		EndBundle(e, b, bundling, b.last, nil)
		return
	}
	e.Call(to, addr, bundling.Lane, body, Continuation{bundling.Kind, b.last})
}

// EndBundle handles the response to a bundle, which is nil if the request failed. It then sends the next items for that
// broker. During shutdown it does neither, because nothing can be appended.
func EndBundle[T any](e *Env, b *Bundles[T], bundling *Bundled[T], number uint64, resp kmsg.Response) {
	ended := b.sent[number]
	delete(b.sent, number)
	if e.Stop != Serving {
		return
	}
	bundling.Done(ended.items, resp)
	if ended.to != e.Self {
		sendBundle(e, b, ended.to, bundling)
	}
}
