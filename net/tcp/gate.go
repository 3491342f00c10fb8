package tcp

import (
	"container/list"
	"sync"
	"time"
)

// gate limits how many clients do one kind of expensive work at a time. It admits the oldest and the newest waiter
// alternately, so that none starves and a newcomer does not wait for a whole burst. A slot is a lease: it returns by
// itself if its holder turns out to wait for something other than the CPU.
type gate struct {
	open func() bool // an additional condition, or nil; call admit after it becomes true

	mu         sync.Mutex // guards the following fields
	free       int
	waiters    list.List // of chan struct{}; each is closed when its caller has a slot
	newestNext bool
}

// enter waits for a slot and returns the function that gives it back, which may be called repeatedly. It returns nil if
// one of the channels is closed first.
func (g *gate) enter(lease time.Duration, closed, stopping <-chan struct{}) (leave func(), waited bool) {
	granted := make(chan struct{})
	g.mu.Lock()
	waiter := g.waiters.PushBack(granted)
	g.admitLocked()
	waited = !isClosed(granted)
	g.mu.Unlock()
	select {
	case <-granted:
	case <-closed:
	case <-stopping:
	}
	g.mu.Lock()
	g.waiters.Remove(waiter)
	g.mu.Unlock()
	if !isClosed(granted) {
		return nil, true
	}
	release := sync.OnceFunc(g.release)
	expiry := time.AfterFunc(lease, release)
	return func() { expiry.Stop(); release() }, waited
}

func isClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

func (g *gate) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.free++
	g.admitLocked()
}

// admit gives the free slots to waiters.
func (g *gate) admit() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.admitLocked()
}

// admitOne admits one waiter even if the additional condition does not hold.
func (g *gate) admitOne() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.grant()
}

func (g *gate) admitLocked() {
	for (g.open == nil || g.open()) && g.grant() {
	}
}

func (g *gate) grant() bool {
	next := g.waiters.Front()
	if next == nil || g.free == 0 {
		return false
	}
	if g.newestNext {
		next = g.waiters.Back()
	}
	g.newestNext = !g.newestNext
	g.free--
	close(g.waiters.Remove(next).(chan struct{}))
	return true
}

func (g *gate) waiting() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.waiters.Len()
}
