// Package fair divides a node's slots and caches among the principals that use them. See design record 82. Start
// reading at Slots and Cache.
package fair

import (
	"context"
	"slices"
	"sync"
)

// Slots is a semaphore that no single owner can exhaust. An owner gets a slot only while it holds fewer slots than are
// free. One owner therefore gets at most half of the slots, rounded up, and a second owner at most half of the rest.
// Waiting owners are served in rotation.
type Slots struct {
	mu      sync.Mutex
	free    int
	owners  map[string]*owner // the owners that hold a slot or wait for one
	waiting []*owner          // the owner that has waited longest comes first
}

type owner struct {
	name  string
	held  int
	queue []chan struct{} // each is closed when its caller has a slot
}

// NewSlots returns a semaphore with the given number of slots.
func NewSlots(capacity int) *Slots { return &Slots{free: capacity, owners: map[string]*owner{}} }

// TryAcquire takes a slot if the owner may have one now.
func (s *Slots) TryAcquire(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.owner(name)
	defer s.forget(o)
	return s.take(o)
}

// Acquire waits until the owner has a slot, or the context ends.
func (s *Slots) Acquire(ctx context.Context, name string) error {
	s.mu.Lock()
	o := s.owner(name)
	if s.take(o) {
		s.mu.Unlock()
		return nil
	}
	granted := make(chan struct{})
	if o.queue = append(o.queue, granted); len(o.queue) == 1 {
		s.waiting = append(s.waiting, o)
	}
	s.mu.Unlock()
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(o.queue, granted)
	if i < 0 {
		return nil // the slot was granted just before the cancellation
	}
	if o.queue = slices.Delete(o.queue, i, i+1); len(o.queue) == 0 {
		s.requeue(o)
	}
	s.forget(o)
	return ctx.Err()
}

// Release returns one of the owner's slots.
func (s *Slots) Release(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.owners[name]
	o.held--
	s.free++
	s.requeue(o)
	for next := s.next(); next != nil && s.take(next); next = s.next() {
		close(next.queue[0])
		next.queue = next.queue[1:]
		s.requeue(next)
	}
	s.forget(o)
}

// Usage returns the number of slots that are held, and the number of callers that wait.
func (s *Slots) Usage() (held, waiting int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.owners {
		held, waiting = held+o.held, waiting+len(o.queue)
	}
	return held, waiting
}

func (s *Slots) owner(name string) *owner {
	if s.owners[name] == nil {
		s.owners[name] = &owner{name: name}
	}
	return s.owners[name]
}

func (s *Slots) forget(o *owner) {
	if o.held == 0 && len(o.queue) == 0 {
		delete(s.owners, o.name)
	}
}

// take gives the owner a slot if it is allowed one. This is fair to the waiters, because Release has already served
// every waiter that is allowed a slot.
func (s *Slots) take(o *owner) bool {
	if o.held >= s.free {
		return false
	}
	o.held++
	s.free--
	return true
}

// next returns the first of the waiting owners with the fewest slots.
func (s *Slots) next() (best *owner) {
	for _, o := range s.waiting {
		if best == nil || o.held < best.held {
			best = o
		}
	}
	return best
}

// requeue moves an owner to the end of the queue, or removes it if it no longer waits.
func (s *Slots) requeue(o *owner) {
	if s.waiting = slices.DeleteFunc(s.waiting, func(other *owner) bool { return other == o }); len(o.queue) > 0 {
		s.waiting = append(s.waiting, o)
	}
}
