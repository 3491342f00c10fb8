package env

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// RerouteBundles moves the items whose recipient has changed to the new recipient, whether they are waiting or were
// sent. An item that has no recipient now ends without a response. A request that no item waits for any more is
// canceled; other requests continue, so that nothing is sent twice to the same broker.
func RerouteBundles[T any](e *Env, b *Bundles[T], how *Bundled[T]) {
	var moved []T
	keep := func(to record.NodeID, items []T) []T {
		return slices.DeleteFunc(items, func(item T) bool {
			if now, ok := how.Recipient(item); ok && now == to {
				return false
			}
			moved = append(moved, item)
			return true
		})
	}
	for _, number := range sortedKeys(b.sent) {
		sent := b.sent[number]
		if sent.to == e.Self { // this node responds by itself when it stops leading
			continue
		}
		sent.items = keep(sent.to, sent.items)
		if b.sent[number] = sent; len(sent.items) == 0 {
			e.cancelCalls(func(c *Call) bool { return c.Then == Continuation{how.Kind, number} })
		}
	}
	for _, to := range sortedKeys(b.waiting) {
		b.waiting[to] = keep(to, b.waiting[to])
	}
	var lost []T
	for _, item := range moved {
		if to, ok := how.Recipient(item); ok {
			b.Add(to, item)
		} else {
			lost = append(lost, item)
		}
	}
	if len(lost) > 0 {
		how.Done(lost, nil)
	}
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) (keys []K) {
	for k := range m { // any order: sorted below
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
