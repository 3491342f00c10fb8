package env

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
)

// Coordinators of transactions and leaders of partitions have much to say to one another, each time
// little. What comes for a broker while it is asked goes out together with the next request: a disk
// that takes long to commit makes requests larger, not more.

const bundleMax = 256 // of one request: a Step is bounded

// Bundles are what waits for brokers, and is under way to them.
type Bundles[T any] struct {
	waiting map[record.NodeID][]T
	busy    map[record.NodeID]bool
	Called  []record.NodeID // who got something to wait for in this Step
	sent    map[uint64]bundle[T]
	last    uint64 // number of a bundle
}

// bundle is under way.
type bundle[T any] struct {
	to    record.NodeID
	items []T
}

// Bundled is how one kind of things is sent.
type Bundled[T any] struct {
	Kind ContinuationKind // with the number of the bundle
	Lane contract.Lane
	// Pack makes a request of the first ones that go together, and returns how many those are.
	Pack     func([]T) (kmsg.Request, int)
	Done     func([]T, kmsg.Response) // takes the answer for them, nil if none came
	Together func(a, b T) bool        // reports whether one may wait for the other where neither has to
	// Recipient returns the broker that an item must go to now; false if there is none.
	Recipient func(T) (record.NodeID, bool)
}

// Add has something sent to a broker when the Step is over: then all that the Step has for it goes
// together.
func (b *Bundles[T]) Add(to record.NodeID, item T) {
	if b.waiting == nil {
		b.waiting, b.busy = map[record.NodeID][]T{}, map[record.NodeID]bool{}
	}
	if !slices.Contains(b.Called, to) {
		b.Called = append(b.Called, to)
	}
	b.waiting[to] = append(b.waiting[to], item)
}

// SendBundles sends what the Step has brought, but to those that are being asked already.
func SendBundles[T any](e *Env, b *Bundles[T], how *Bundled[T]) {
	for i := 0; i < len(b.Called); i++ { // where no answer can come, others may be called
		switch to := b.Called[i]; {
		case to == e.Self:
			sendHere(e, b, how)
		case !b.busy[to]:
			sendBundle(e, b, to, how)
		}
	}
	b.Called = b.Called[:0]
}

// sendBundle sends what waits for another broker, and the rest when that is answered.
func sendBundle[T any](e *Env, b *Bundles[T], to record.NodeID, how *Bundled[T]) {
	items := b.waiting[to]
	if len(items) == 0 {
		delete(b.waiting, to)
		delete(b.busy, to)
		return
	}
	body, n := how.Pack(items[:min(len(items), e.Config.Limits.Of(bundleMax))])
	sent := items[:n:n]
	b.waiting[to], b.busy[to] = items[n:], true
	send(e, b, to, how, sent, body)
}

// sendHere asks this node itself. No connection is between, on which one request would wait for the
// one before: only what belongs together goes together.
func sendHere[T any](e *Env, b *Bundles[T], how *Bundled[T]) {
	items := b.waiting[e.Self]
	delete(b.waiting, e.Self)
	for len(items) > 0 {
		together := 1
		for together < min(len(items), bundleMax) && how.Together(items[0], items[together]) {
			together++
		}
		body, n := how.Pack(items[:together])
		sent := items[:n:n]
		items = items[n:]
		send(e, b, e.Self, how, sent, body)
	}
}

func send[T any](e *Env, b *Bundles[T], to record.NodeID, how *Bundled[T], items []T, body kmsg.Request) {
	if b.sent == nil {
		b.sent = map[uint64]bundle[T]{}
	}
	b.last++
	b.sent[b.last] = bundle[T]{to, items}
	addr, ok := e.BrokerAddress(to)
	if !ok { // it was there when it was chosen
		EndBundle(e, b, how, b.last, nil)
		return
	}
	e.Call(to, addr, how.Lane, body, Continuation{how.Kind, b.last})
}

// EndBundle takes the answer to a bundle, nil if none came, and sends what waits for the same
// broker. While the node stops it does neither: nothing is appended any more.
func EndBundle[T any](e *Env, b *Bundles[T], how *Bundled[T], number uint64, resp kmsg.Response) {
	ended := b.sent[number]
	delete(b.sent, number)
	if e.Stop != Serving {
		return
	}
	how.Done(ended.items, resp)
	if ended.to != e.Self {
		sendBundle(e, b, ended.to, how)
	}
}
