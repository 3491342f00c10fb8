package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

const (
	// StallTime is how long a broker must have copied nothing before the check says that it is not replicating.
	StallTime = 10 * time.Second
	// enoughSteps is the number of steps after which the time between samples no longer distorts the rates much.
	enoughSteps = 8
	// catchUpRatio is how much faster than the producers a broker must copy. A smaller lead can be sampling error.
	catchUpRatio = 1.1
)

// lagMeter derives the trend of each broker's lag from samples of log end offsets, which it counts as records.
//
// A follower's log grows by one fetch response at a time, so its lag is a sawtooth: it falls at each such step, even if
// it grows in the long run. The meter therefore compares only the samples that directly follow a step. It does so
// separately for each leader, because their responses are independent.
type lagMeter map[route]*lagSeries

// route is the replication from one leader to one broker.
type route struct{ broker, leader int32 }

// lagSeries holds the samples of one route.
type lagSeries struct {
	followers           []follower
	first, last         lagSample
	firstStep, lastStep lagSample // the samples in which the followers' logs had grown
	steps               int
	burst               int64 // the most records that producers have written between two samples
}

// lagSample holds the sums of a route's log end offsets.
type lagSample struct {
	at                   time.Duration
	copied, written, lag int64
	writtenByTopic       map[string]int64
}

// newLagMeter starts with the first sample. It ignores a follower unless the sample has it and its leader.
func newLagMeter(followers []follower, ends map[replica]int64) lagMeter {
	m := lagMeter{}
	for _, f := range followers {
		if !f.isIn(ends) {
			continue
		}
		r := route{f.broker, f.leader.broker}
		if m[r] == nil {
			m[r] = &lagSeries{}
		}
		m[r].followers = append(m[r].followers, f)
	}
	for _, s := range m { // any order: independent
		s.first, _ = s.sample(0, ends)
		s.last = s.first
	}
	return m
}

func (f *follower) isIn(ends map[replica]int64) bool {
	_, hasOwn := ends[f.replica]
	_, hasLeader := ends[f.leader]
	return hasOwn && hasLeader
}

func (s *lagSeries) sample(at time.Duration, ends map[replica]int64) (sum lagSample, complete bool) {
	sum = lagSample{at: at, writtenByTopic: map[string]int64{}}
	for _, f := range s.followers {
		if !f.isIn(ends) {
			return lagSample{}, false
		}
		sum.copied += ends[f.replica]
		sum.written += ends[f.leader]
		sum.lag += max(ends[f.leader]-ends[f.replica], 0)
		sum.writtenByTopic[f.Topic] += ends[f.leader]
	}
	return sum, true
}

// add records a sample. at is the time since the first one.
func (m lagMeter) add(at time.Duration, ends map[replica]int64) {
	for _, s := range m { // any order: independent
		sample, complete := s.sample(at, ends)
		if !complete {
			continue
		}
		if sample.copied > s.last.copied {
			if s.steps == 0 {
				s.firstStep = sample
			}
			s.lastStep = sample
			s.steps++
		}
		s.burst = max(s.burst, sample.written-s.last.written)
		s.last = sample
	}
}

// hasEnoughSteps reports whether further samples are unnecessary.
func (m lagMeter) hasEnoughSteps() bool {
	for _, s := range m { // any order: all must agree
		if s.last.lag > 0 && s.steps < enoughSteps {
			return false
		}
	}
	return true
}

// lagTrend describes how a broker's lag changes. Only lag and interval include the routes that have no lag left.
type lagTrend struct {
	lag      int64
	interval time.Duration
	copied   int64

	// The rates are in records per second. A route with fewer than two steps adds nothing to copyRate.
	copyRate, writeRate float64
	burstRate           float64 // what one more burst would add to writeRate; producers also write in steps
	writtenByTopic      map[string]int64
}

// trends returns the trend of each broker that has at least two samples.
func (m lagMeter) trends() map[int32]lagTrend {
	trends := map[int32]lagTrend{}
	for r, s := range m { // any order: only sums
		if s.last.at > 0 {
			t := trends[r.broker]
			t.include(s)
			trends[r.broker] = t
		}
	}
	return trends
}

func (t *lagTrend) include(s *lagSeries) {
	t.lag += s.last.lag
	t.interval = max(t.interval, s.last.at)
	if s.last.lag == 0 {
		return
	}
	t.copied += max(s.last.copied-s.first.copied, 0)
	from, to := s.first, s.last
	if s.steps >= 2 {
		from, to = s.firstStep, s.lastStep
		t.copyRate += float64(max(to.copied-from.copied, 0)) / (to.at - from.at).Seconds()
	}
	t.writeRate += float64(max(to.written-from.written, 0)) / (to.at - from.at).Seconds()
	t.burstRate += float64(s.burst) / (to.at - from.at).Seconds()
	if t.writtenByTopic == nil {
		t.writtenByTopic = map[string]int64{}
	}
	for topic, end := range s.last.writtenByTopic { // any order: only sums
		t.writtenByTopic[topic] += end - s.first.writtenByTopic[topic]
	}
}

func (t *lagTrend) shrinks() bool {
	return t.copyRate > max(catchUpRatio*t.writeRate, t.writeRate+t.burstRate)
}

// describe returns the broker's relation to its leaders, and the figures that show it.
func (t *lagTrend) describe() (state, figures string) {
	seconds := t.interval.Seconds()
	lag := "it is " + trouble.Plural(int(t.lag), "record") + " behind"
	switch {
	case t.lag == 0:
		return "is out of sync with", "it has all records, and waits for its leaders to add it to the ISR"
	case t.shrinks():
		remaining := float64(t.lag) / (t.copyRate - t.writeRate)
		return "is catching up with", fmt.Sprintf("%s, and needs about %s", lag, units.Seconds(max(remaining, 1)))
	case t.copied == 0 && t.interval >= StallTime:
		return "is not replicating from", fmt.Sprintf("%s, and copied none in %.1f s", lag, seconds)
	case t.copied == 0:
		return "is out of sync with", fmt.Sprintf("%s, and copied none in %.1f s", lag, seconds)
	case t.copyRate == 0:
		return "is replicating slowly from",
			fmt.Sprintf("%s, and copied %d in %.1f s%s", lag, t.copied, seconds, t.describeBusiest())
	}
	state = "cannot keep up with"
	if t.copyRate > t.writeRate {
		state = "barely keeps up with"
	}
	return state, fmt.Sprintf("%s, and copies %.1f per second while producers write %.1f%s", lag, t.copyRate,
		t.writeRate, t.describeBusiest())
}

// describeBusiest returns a clause that names the out-of-sync topic with the most new records, or "" if none has any.
func (t *lagTrend) describeBusiest() (clause string) {
	var most int64
	for _, topic := range slices.Sorted(maps.Keys(t.writtenByTopic)) {
		if written := t.writtenByTopic[topic]; written > most {
			most, clause = written, "; the busiest topic of these partitions is "+topic
		}
	}
	return clause
}
