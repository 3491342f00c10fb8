// Package roundrobin provides a queue whose classes take turns. Start reading at Queue.
package roundrobin

import "slices"

// Queue is FIFO within each class, and serves its classes in rotation. The zero value is empty.
type Queue[K comparable, V any] struct {
	turns   []K
	classes map[K][]V
}

// Push adds a value to the end of its class.
func (q *Queue[K, V]) Push(class K, value V) {
	if q.classes == nil {
		q.classes = map[K][]V{}
	}
	if len(q.classes[class]) == 0 {
		q.turns = append(q.turns, class)
	}
	q.classes[class] = append(q.classes[class], value)
}

// Pop removes the first value of the next eligible class. It returns false if there is none.
func (q *Queue[K, V]) Pop(eligible func(K) bool) (value V, ok bool) {
	i := slices.IndexFunc(q.turns, eligible)
	if i < 0 {
		return value, false
	}
	class := q.turns[i]
	values := q.classes[class]
	copy(q.turns[1:], q.turns[:i])
	value, q.turns = values[0], q.turns[1:]
	clear(values[:1])
	if len(values) == 1 {
		delete(q.classes, class)
	} else {
		q.classes[class], q.turns = values[1:], append(q.turns, class)
	}
	return value, true
}

// Len returns the number of values in a class.
func (q *Queue[K, V]) Len(class K) int { return len(q.classes[class]) }
