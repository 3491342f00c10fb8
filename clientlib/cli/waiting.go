package cli

import (
	"fmt"
	"time"

	"odradek/clientlib"
)

// patience is how long a command waits without a word.
const patience = 2 * time.Second

// watcher says what a command waits for, once until that is over.
type watcher struct {
	s     *session
	since map[clientlib.TopicPartition]time.Time // when it was first found to be in trouble
	told  map[clientlib.TopicPartition]bool
	why   func([]clientlib.TopicPartition) // looks for the cause of what was just told; nil: the error says it
}

func (s *session) watcher() *watcher {
	return &watcher{s: s, since: map[clientlib.TopicPartition]time.Time{}, told: map[clientlib.TopicPartition]bool{}}
}

// look takes what is awaited now. Nothing is said of a partition in no trouble: it may be at its end.
func (w *watcher) look(list []clientlib.Waiting) {
	now := time.Now()
	still := map[clientlib.TopicPartition]bool{}
	var fresh []clientlib.TopicPartition
	for _, p := range list {
		if p.Err == nil {
			continue
		}
		tp := clientlib.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		still[tp] = true
		if w.since[tp].IsZero() {
			w.since[tp] = now
		}
		if now.Sub(w.since[tp]) >= patience && !w.told[tp] {
			w.told[tp] = true
			w.s.say("odradek: waiting: %v", p.Err)
			fresh = append(fresh, tp)
		}
	}
	for tp := range w.since { // any order: each by itself
		if !still[tp] {
			delete(w.since, tp)
			delete(w.told, tp)
		}
	}
	if w.why != nil && len(fresh) > 0 {
		w.why(fresh)
	}
}

// during has look called now and then until the returned function is.
func (w *watcher) during(waiting func() []clientlib.Waiting) (over func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-time.After(patience / 8):
				w.look(waiting())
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

// unacknowledged makes errors of partitions that have nothing in their way, and whose records nobody answers all the same.
func unacknowledged(list []clientlib.Waiting) []clientlib.Waiting {
	for i := range list {
		if p := &list[i]; p.Err == nil && p.For >= patience {
			p.Err = fmt.Errorf("%s-%d: the leader has not acknowledged any records for %v", p.Topic, p.Partition,
				p.For.Round(time.Second))
		}
	}
	return list
}
