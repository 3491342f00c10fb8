package scenario

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/base/prng"
)

// TxnOptions describes a transaction scenario, in which applications consume records, produce results, and commit both
// atomically.
type TxnOptions struct {
	Version    int16 // transaction.version; 0 if the scenario has no such applications
	Stages     []StageOptions
	LosesEnds  int  // one in this many EndTxn responses is dropped; 0 for none
	Lates      int  // one in this many transactional requests is delayed; 0 for none
	OnlyEnds   bool // only requests that end a transaction are delayed, and no other fault occurs
	TimeoutMax Time
	FirstEpoch int16 // initial producer epoch of a new transactional ID
}

// StageOptions describes the applications that consume one topic and produce to the next.
type StageOptions struct {
	Partitions int32 // partitions of the output topic
	NextGen    bool
	Workers    []WorkerOptions
}

// WorkerOptions describes one application. It keeps its transactional ID across restarts.
type WorkerOptions struct {
	Timeout  Time // transaction.timeout.ms
	Session  Time // session timeout in its group
	Restless int  // one in this many transactions is disrupted
	MaxBytes int32
	Linger   Time
	Keeps    bool // it keeps its epoch after an abort, like Kafka's client with transaction.version 1
	Patience Time // request timeout
	Aborts   int  // it aborts one in this many transactions; 0 for none
	Thinks   Time // maximum pause between the records of a transaction, and before its offsets
	Delivers Time // delivery.timeout.ms; 0 means longer than any fault
}

// generateTxnScenario generates a scenario with groups whose members write transactions.
func generateTxnScenario(seed uint64, p Profile) Options {
	o := generateGroupScenario(seed, p)
	o.Groups.Teams, o.Groups.WallSpeed = nil, 0
	rng := Source(seed, ForTxns)
	brokers := o.BrokerCount()
	o.addTxnStages(&rng)
	o.Settles = 3 * Second // By then the topics exist and the groups have assigned their partitions.
	o.Safety = o.Settles + max(o.Safety, 5*Second)
	// A corrupt replica could be the only one, which would block the applications.
	if brokers < 3 || o.Faults[WipeNode] > 0 {
		for _, k := range slices.Concat(rotKinds, aloneKinds) {
			o.Faults[k] = 0
		}
	}
	// Make faults rarer, because no transaction completes under constant failures.
	for k, rarer := 0, Pick[Time](&rng, 1, 4, 10); k < len(o.Faults); k++ {
		o.Faults[k] *= rarer
	}
	c := &o.Clients[0]
	c.Batches, c.MinBytes, c.MaxWaitMs = Between(&rng, 10, 80), 1, 200
	c.Idempotent, c.Acks, c.Elects = true, -1, Pick(&rng, 0, 0, Second)
	c.Codec = Pick(&rng, c.Codec, 0)
	if rng.IntN(6) == 0 {
		o.delayOnlyEnds()
	}
	return o
}

// addTxnStages adds the applications, and configures the transaction coordinator.
func (o *Options) addTxnStages(rng *prng.Source) {
	brokers := o.BrokerCount()
	o.set("transaction.state.log.num.partitions", fmt.Sprint(Between(rng, 1, 3)))
	o.set("transaction.state.log.replication.factor", fmt.Sprint(brokers))
	o.set("transaction.state.log.min.isr", fmt.Sprint(min(brokers, Between(rng, 1, 2))))
	o.Txns = generateStages(rng)
	generateTxnDelays(o.Seed, &o.Txns)
	o.set("internal.transaction.first.epoch", fmt.Sprint(o.Txns.FirstEpoch))
}

// delayOnlyEnds configures a scenario whose only fault is that the end of a transaction arrives late, while the next
// one is open. This shows whether the broker applies it to the wrong transaction.
func (o *Options) delayOnlyEnds() {
	clear(o.Faults[:])
	o.Calm()
	t := &o.Txns
	t.Lates, t.OnlyEnds, t.LosesEnds, t.TimeoutMax = 2, true, 0, 5*Second
	t.Stages = t.Stages[:1]
	s := &t.Stages[0]
	s.Partitions = 3
	for i := range s.Workers {
		w := &s.Workers[i]
		w.Timeout, w.Patience, w.Thinks, w.Aborts, w.Keeps, w.MaxBytes = t.TimeoutMax, 200*Millisecond, 50*Millisecond, 3, true, 1<<20
	}
	o.Clients[0].Batches, o.Clients[0].BatchMax = 80, 5
}

func generateStages(rng *prng.Source) TxnOptions {
	t := TxnOptions{Version: Pick[int16](rng, 2, 2, 1), LosesEnds: Pick(rng, 0, 3, 10)}
	for range Between(rng, 1, 2) {
		s := StageOptions{Partitions: int32(Between(rng, 1, 3)), NextGen: rng.IntN(3) == 0}
		for range Between(rng, 1, 3) {
			w := WorkerOptions{Timeout: Pick(rng, 300*Millisecond, Second, 5*Second),
				Session: Pick(rng, 300*Millisecond, Second, 3*Second), Restless: Pick(rng, 4, 8, 30),
				MaxBytes: Pick[int32](rng, 1, 300, 1<<20), Linger: Pick(rng, -1, 5*Millisecond)}
			t.TimeoutMax = max(t.TimeoutMax, w.Timeout)
			s.Workers = append(s.Workers, w)
		}
		t.Stages = append(t.Stages, s)
	}
	return t
}

// generateTxnDelays generates the delayed requests, and the application settings that are sensitive to them.
func generateTxnDelays(seed uint64, t *TxnOptions) {
	rng := Source(seed, ForTxns+0x11)
	t.Lates, t.FirstEpoch = Pick(&rng, 0, 5, 20),
		Pick(&rng, 0, 0, int16(Between(&rng, math.MaxInt16-10, math.MaxInt16-1)))
	for i := range t.Stages {
		for k := range t.Stages[i].Workers {
			w := &t.Stages[i].Workers[k]
			w.Keeps, w.Patience, w.Thinks = rng.IntN(2) == 0, Pick(&rng, 200*Millisecond, Second),
				Pick(&rng, 0, 5*Millisecond, 50*Millisecond)
			w.Aborts = Pick(&rng, 0, 3, 10)
		}
	}
}

// lines formats the options as text.
func (t *TxnOptions) lines() (out []string) {
	if t.Version == 0 {
		return nil
	}
	out = append(out, fmt.Sprintf("transactions version=%d loses-ends=1/%d late=1/%d only-ends=%t", t.Version, t.LosesEnds, t.Lates, t.OnlyEnds))
	for i, s := range t.Stages {
		for k, w := range s.Workers {
			out = append(out, fmt.Sprintf("stage %d worker %d partitions=%d next-gen=%t timeout=%s session=%s restless=%d max=%d linger=%s keeps-epoch=%t patience=%s thinks=%s aborts=1/%d delivers=%s", i, k, s.Partitions, s.NextGen, w.Timeout, w.Session, w.Restless,
				w.MaxBytes, w.Linger, w.Keeps, w.Patience, w.Thinks, w.Aborts, w.Delivers))
		}
	}
	return out
}

// generateRaces adds coordinator race conditions to some multi-node transaction scenarios.
func generateRaces(o *Options) {
	if o.Txns.Version == 0 || len(o.Nodes) == 1 {
		return
	}
	rng := Source(o.Seed, ForRaces)
	o.Hardships.LateAnswers = Pick(&rng, 0, 0, 6)
	if len(o.Nodes) > 2 && rng.IntN(3) == 0 {
		o.loseCoordinator(Between(&rng, 1, 20))
	}
}

// loseCoordinator pauses or isolates a coordinator for a long time at its nth write. The other nodes get no faults, so
// they must make progress without it.
func (o *Options) loseCoordinator(nth int) {
	for k := range o.Faults {
		switch FaultKind(k) {
		case ConnReset, ReplyLost, ClockJump, ClockSkew:
		default:
			o.Faults[k] = 0
		}
	}
	o.Aims = []TargetedFault{{At: OnCoordinate, Nth: nth, Whom: WhoActs, After: 1, Sleep: true}}
}
