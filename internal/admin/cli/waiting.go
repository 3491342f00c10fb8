package cli

import (
	"fmt"
	"time"

	"odradek/clientlib"
)

// quietPeriod is how long a command waits before it prints a notice.
const quietPeriod = 2 * time.Second

// stallsShown is the number of partitions that get their own line if many stall at the same time.
const stallsShown = 5

// watcher prints what a command is waiting for, once for each stall of a partition.
type watcher struct {
	s        *session
	since    map[clientlib.TopicPartition]time.Time // when the stall was first seen
	reported map[clientlib.TopicPartition]bool
	explain  func([]clientlib.TopicPartition) // optional; prints the cause of newly reported stalls
}

func (s *session) watcher() *watcher {
	return &watcher{s: s, since: map[clientlib.TopicPartition]time.Time{},
		reported: map[clientlib.TopicPartition]bool{}}
}

// update takes the current list of waiting partitions. It ignores those without an error, because they may simply be at
// the end of the log.
func (w *watcher) update(list []clientlib.Waiting) {
	now := time.Now()
	still := map[clientlib.TopicPartition]bool{}
	var stalled []clientlib.TopicPartition
	for _, p := range list {
		if p.Err == nil {
			continue
		}
		tp := clientlib.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		still[tp] = true
		if w.since[tp].IsZero() {
			w.since[tp] = now
		}
		if now.Sub(w.since[tp]) >= quietPeriod && !w.reported[tp] {
			w.reported[tp] = true
			if len(stalled) < stallsShown {
				w.s.say("odradek: waiting: %v", p.Err)
			}
			stalled = append(stalled, tp)
		}
	}
	if more := len(stalled) - stallsShown; more > 0 {
		w.s.say("odradek: waiting for %s", count(int64(more), "more partition"))
	}
	for tp := range w.since { // any order: independent
		if !still[tp] {
			delete(w.since, tp)
			delete(w.reported, tp)
		}
	}
	if w.explain != nil && len(stalled) > 0 {
		w.explain(stalled)
	}
}

// runPeriodically calls update in the background until the returned function is called.
func (w *watcher) runPeriodically(waiting func() []clientlib.Waiting) (cancel func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-time.After(quietPeriod / 8):
				w.update(waiting())
			case <-stop:
				return
			}
		}
	}()
	return func() {
		close(stop)
		<-stopped
	}
}

// unacknowledged sets an error on partitions that have no known obstacle, but whose records are still unacknowledged
// after quietPeriod.
func unacknowledged(list []clientlib.Waiting) []clientlib.Waiting {
	for i := range list {
		if p := &list[i]; p.Err == nil && p.For >= quietPeriod {
			p.Err = fmt.Errorf("%s-%d: the leader has not acknowledged any records for %v", p.Topic, p.Partition,
				p.For.Round(time.Second))
		}
	}
	return list
}
