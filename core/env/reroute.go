package env

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// RerouteBundles moves each queued or in-flight item whose recipient has changed to the new recipient. An item that no
// longer has a recipient completes without a response. A request is canceled if all of its items have moved. Other
// requests continue, so that no item is sent twice to the same broker.
func RerouteBundles[T any](e *Env, b *Bundles[T], bundling *Bundled[T]) {
	var moved []T
	keep := func(to record.NodeID, items []T) []T {
		return slices.DeleteFunc(items, func(item T) bool {
			if now, ok := bundling.Recipient(item); ok && now == to {
				return false
			}
			moved = append(moved, item)
			return true
		})
	}
	for _, number := range sortedKeys(b.sent) {
		sent := b.sent[number]
		if sent.to == e.Self { // a local request completes when this node loses leadership
			continue
		}
		sent.items = keep(sent.to, sent.items)
		if b.sent[number] = sent; len(sent.items) == 0 {
			e.cancelCalls(func(c *Call) bool { return c.Then == Continuation{bundling.Kind, number} })
		}
	}
	for _, to := range sortedKeys(b.waiting) {
		b.waiting[to] = keep(to, b.waiting[to])
	}
	var unroutable []T
	for _, item := range moved {
		if to, ok := bundling.Recipient(item); ok {
			b.Add(to, item)
		} else {
			unroutable = append(unroutable, item)
		}
	}
	if len(unroutable) > 0 {
		bundling.Done(unroutable, nil)
	}
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) (keys []K) {
	for k := range m { // any order: sorted below
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
