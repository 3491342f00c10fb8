// Package deadman disconnects a server's clients while the Go runtime is stopped (design record 94).
//
// A goroutine that waits in a page fault cannot be preempted. If a mapped file is on a hung disk, the next garbage
// collection therefore stops all other goroutines until the disk recovers. Only a thread that the runtime considers to
// be in a system call keeps running, and this package has such a thread.
package deadman

import (
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

// Interval is how often the caller must call Feed.
const Interval = 100 * time.Millisecond

// Switch fires once Feed is overdue and Steps has not changed for the limit. It then suspends the listening sockets,
// whose Accept returns EINVAL until they listen again, and resets their connections. It does nothing except on Linux.
// One goroutine calls its methods.
type Switch struct {
	Steps *atomic.Int64 // the server's progress

	listeners []netip.AddrPort
	thread    *shared // nil if stopped
}

// shared is what the thread reads. Only the Switch writes it.
type shared struct {
	steps      *atomic.Int64
	feeds      atomic.Int64
	limitTicks atomic.Int64 // 0 ends the thread
}

// Feed shows that goroutines still run, and updates the listeners and the limit. A limit of 0 stops the switch.
func (s *Switch) Feed(listeners []netip.AddrPort, limit time.Duration) {
	if limit == 0 || !slices.Equal(listeners, s.listeners) {
		s.Stop()
	}
	if limit == 0 || len(listeners) == 0 {
		return
	}
	if s.thread == nil {
		s.listeners, s.thread = listeners, &shared{steps: s.Steps}
		defer start(s.thread, listeners)
	}
	s.thread.limitTicks.Store(max(int64(limit/Interval), 1))
	s.thread.feeds.Add(1)
}

// Stop ends the thread within one Interval.
func (s *Switch) Stop() {
	if s.thread != nil {
		s.thread.limitTicks.Store(0)
		s.thread = nil
	}
}
