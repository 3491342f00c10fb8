// Package share simulates the producers, workers and operator of share groups. Package sharecheck has the oracles.
// Start reading at New.
package share

import (
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// finishBound is how long the groups may take to finish all records after the faults stop (oracle H8). It exceeds the
// 30 seconds for which a half-open connection keeps a session alive.
const finishBound = 60 * clock.Second

// New returns the workload.
func New(w *workload.Driver) workload.Workload { return &shareWorkload{w: w, opt: &w.Opt.Shares} }

type shareWorkload struct {
	workload.Defaults
	w   *workload.Driver
	opt *scenario.ShareOptions
	rng prng.Source

	topicID         [16]byte
	partitionCount  int32        // partitions of the source topic
	activeProducers int          // producers that have not finished
	stopped         map[int]bool // groups whose workers the operator has stopped
	recent          []heldRange  // the ranges that any member has received
	verified        bool         // the operator has seen that no group has lag
}

func (q *shareWorkload) Prepare() {
	if len(q.opt.Groups) > 0 {
		q.w.Shares = sharecheck.New(q.w.Findings(), q.w.Tracker, q.opt.Rules, q.w.Codec)
		q.w.Shares.Limits = q.w.Opt.Limits
	}
}

func (q *shareWorkload) Start() {
	if q.w.Shares != nil {
		q.rng, q.stopped = scenario.Source(q.w.Opt.Seed, scenario.ForShare+1), map[int]bool{}
		if q.partitionCount = q.opt.Partitions; q.opt.AddsPartition {
			q.partitionCount--
		}
		q.startOperator()
	}
}

// startClients is called once the topics and the group configs exist.
func (q *shareWorkload) startClients() {
	q.w.Shares.TopicID = q.topicID
	q.startProducer("")
	if q.opt.Transactions {
		q.startProducer("transactional")
	}
	for i, o := range q.opt.Workers {
		if o.Raw {
			q.startRawWorker(i)
		} else {
			q.startWorker(i)
		}
	}
	if q.opt.LateWrites {
		q.startLateWrites()
	}
	if q.rng.IntN(4) == 0 { // the prober's records suspend the check of pruning
		q.startStateProber("stateprober")
	}
	if q.opt.Guest {
		q.startGuest()
	}
}

func (q *shareWorkload) Pending() string {
	if q.w.Shares == nil || q.verified {
		return ""
	}
	if waited := q.w.Now - q.w.Healed; waited > finishBound {
		q.w.Fail(cluster.Liveness, "H8", fmt.Sprintf("%v after the faults stopped, a share group still has lag "+
			"(%d producers are running): %s", waited, q.activeProducers, q.w.Shares.Unfinished()))
	}
	return "a share group has lag"
}

func (q *shareWorkload) inFaultPhase() bool { return q.w.Phase == cluster.PhaseSafety }

// script is a client process that waits for one timer or one operation at a time.
type script struct {
	*shareWorkload
	workload.Process
	name    string
	timerAt clock.Time
	onTimer func()
	onDone  func(*proto.Completion)
}

func (s *script) launch(q *shareWorkload, name string, cfg proto.Config, app workload.Application) {
	cfg.RequestTimeout = int64(scenario.Pick(&q.rng, 700*clock.Millisecond, 2*clock.Second))
	cfg.ConnectTimeout = int64(clock.Second)
	s.shareWorkload, s.name, s.Process = q, name, q.w.Launch(name, q.rng.Split(), cfg, app)
}

func (s *script) now() int64 { return int64(s.w.Now) }

func (s *script) oneIn(n int) bool { return s.Random().IntN(n) == 0 }

func (s *script) randomDelay(limit clock.Time) clock.Time {
	return clock.Time(s.Random().N(uint64(limit + 1)))
}

// after calls next after a random delay up to the limit.
func (s *script) after(limit clock.Time, next func()) {
	s.timerAt, s.onTimer = s.w.Now+s.randomDelay(limit), next
}

func (s *script) call(o proto.Operation, then func(*proto.Completion)) {
	o.Timeout, o.MaxVersion, s.onDone = int64(2*clock.Second), -1, then
	s.Do(o)
}

func (s *script) Work() {
	if next := s.onTimer; next != nil && s.w.Now >= s.timerAt {
		s.onTimer = nil
		next()
	}
}

func (s *script) Due() (clock.Time, bool) { return s.timerAt, s.onTimer != nil }

func (s *script) Done(d *proto.Completion) { s.onDone(d) }
