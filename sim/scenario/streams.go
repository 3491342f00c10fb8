package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/prng"
)

// ForStreams is the PRNG stream for the options of the streams application. ForStreams+1 is for its operator,
// ForStreams+2 for its oracle, and ForStreams+3+i for the choices of its thread i.
const ForStreams Purpose = 0x7800

// StreamsOptions describes the Kafka Streams application of a run, which uses a streams group.
type StreamsOptions struct {
	Threads       []int // number of threads in each process; empty if the run has no such application
	Subtopologies []SubtopologyOptions
	Standbys      int
	Static        bool
	Lifetime      Time // the longest time that a thread runs
	Downtime      Time // the longest time until it is replaced
	Rebalance     Time // the time that a thread has to revoke tasks
}

// SubtopologyOptions describes one part of the topology.
type SubtopologyOptions struct {
	Partitions int32 // partitions of its source topic, or 0 if it has none
	Upstream   int   // the earlier subtopology whose repartition topic it reads, or -1
	Stateful   bool
}

// StreamsSession is the session timeout of the application's members.
const StreamsSession = Second

// generateStreams adds a streams application to half of the seeds of the profile Groups. Its oracle needs every
// committed record of __consumer_offsets to survive, so it leaves out the runs that can lose some. The previous release
// has no streams groups.
func generateStreams(o *Options) {
	rng := Source(o.Seed, ForStreams)
	loses := o.LosesGroups() || slices.ContainsFunc(LastFaults, func(k FaultKind) bool { return o.Faults[k] > 0 })
	if !o.Profile.spec().streams || o.Profile.Own != nil || o.Profile.Release != nil || loses || rng.IntN(2) == 0 {
		return
	}
	addStreams(&rng, o)
}

func addStreams(rng *prng.Source, o *Options) {
	s := StreamsOptions{Standbys: Pick(rng, 0, 1, 1, 2), Static: rng.IntN(4) == 0,
		Lifetime: Pick(rng, Second, 4*Second), Downtime: Pick(rng, 50*Millisecond, 2*Second),
		Rebalance: Pick(rng, 300*Millisecond, Second)}
	for range Between(rng, 1, 3) {
		s.Threads = append(s.Threads, Between(rng, 1, 2))
	}
	for i := range Between(rng, 1, 3) {
		sub := SubtopologyOptions{Upstream: rng.IntN(i+1) - 1, Stateful: rng.IntN(3) > 0}
		if sub.Upstream < 0 || rng.IntN(3) == 0 {
			sub.Partitions = int32(Between(rng, 1, 3))
		}
		s.Subtopologies = append(s.Subtopologies, sub)
	}
	o.Streams = s
	o.set("group.streams.session.timeout.ms", fmt.Sprint(int64(StreamsSession/Millisecond)))
	o.set("group.streams.heartbeat.interval.ms", "100")
	o.set("group.streams.assignment.interval.ms", "200")
	o.set("group.streams.initial.rebalance.delay.ms", Pick(rng, "0", "200"))
	o.set("group.streams.num.standby.replicas", fmt.Sprint(s.Standbys))
}

func (s *StreamsOptions) lines() []string {
	if len(s.Threads) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("streams threads=%v subtopologies=%+v standbys=%d static=%t lifetime<=%s downtime<=%s",
		s.Threads, s.Subtopologies, s.Standbys, s.Static, s.Lifetime, s.Downtime)}
}
