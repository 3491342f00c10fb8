// Package timer keeps keyed deadlines. Setting a key again replaces its deadline; a cancelled key never fires.
package timer

import "iter"

// Queue is a binary heap of deadlines by (deadline, order of setting), so that equal deadlines fire in the order in which they were set.
// K names what is due. The zero Queue is ready.
type Queue[K comparable] struct {
	heap  []item[K]
	place map[K]int
	next  uint64
}

type item[K comparable] struct {
	at  int64 // monotonic nanoseconds
	seq uint64
	key K
}

// Len returns the number of deadlines set.
func (q *Queue[K]) Len() int { return len(q.heap) }

// All yields the keys that have a deadline, in no order that means anything.
func (q *Queue[K]) All() iter.Seq[K] {
	return func(yield func(K) bool) {
		for i := range q.heap {
			if !yield(q.heap[i].key) {
				return
			}
		}
	}
}

// Set makes key due at the given monotonic time in nanoseconds.
func (q *Queue[K]) Set(key K, at int64) {
	i, ok := q.place[key]
	if !ok {
		if q.place == nil {
			q.place = make(map[K]int)
		}
		i, q.heap = len(q.heap), append(q.heap, item[K]{})
	}
	q.next++
	q.settle(i, item[K]{at, q.next, key})
}

// Cancel forgets key.
func (q *Queue[K]) Cancel(key K) {
	i, ok := q.place[key]
	if !ok {
		return
	}
	delete(q.place, key)
	last := q.heap[len(q.heap)-1]
	if q.heap = q.heap[:len(q.heap)-1]; i < len(q.heap) {
		q.settle(i, last)
	}
}

// Next returns the earliest deadline.
func (q *Queue[K]) Next() (at int64, ok bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

// Pop removes and returns the earliest key that is due at now.
func (q *Queue[K]) Pop(now int64) (key K, ok bool) {
	if len(q.heap) == 0 || q.heap[0].at > now {
		return key, false
	}
	key = q.heap[0].key
	q.Cancel(key)
	return key, true
}

func (a *item[K]) before(b *item[K]) bool { return a.at < b.at || (a.at == b.at && a.seq < b.seq) }

// settle moves the hole at i to where an item belongs, and puts it there. That is one write to the
// map for each item that moves, where swaps take two.
func (q *Queue[K]) settle(i int, it item[K]) {
	for ; i > 0 && it.before(&q.heap[(i-1)/2]); i = (i - 1) / 2 {
		q.put(i, q.heap[(i-1)/2])
	}
	for child := 2*i + 1; child < len(q.heap); i, child = child, 2*child+1 {
		if child+1 < len(q.heap) && q.heap[child+1].before(&q.heap[child]) {
			child++
		}
		if !q.heap[child].before(&it) {
			break
		}
		q.put(i, q.heap[child])
	}
	q.put(i, it)
}

func (q *Queue[K]) put(i int, it item[K]) { q.heap[i], q.place[it.key] = it, i }
