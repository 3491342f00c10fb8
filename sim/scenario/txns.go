package scenario

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/prng"
)

// TxnOptions are those of the worlds that are about transactions: programs read records, write what follows from them, and commit both at once.
type TxnOptions struct {
	Version    int16 // transaction.version; 0: the world has no such programs
	Stages     []StageOptions
	LosesEnds  int  // of so many answers to EndTxn one is lost; 0: none by itself
	Lates      int  // of so many requests of transactions one comes late; 0: none by itself
	OnlyEnds   bool // of these: no others do, and nothing else fails
	TimeoutMax Time
	FirstEpoch int16 // of a new transactional id's producer
}

// StageOptions are those of the programs that read one topic and write the next.
type StageOptions struct {
	Partitions int32 // of the topic that is written
	NextGen    bool
	Workers    []WorkerOptions
}

// WorkerOptions are one program's. The next process of it has the same transactional id.
type WorkerOptions struct {
	Timeout  Time // transaction.timeout.ms
	Session  Time // of its group
	Restless int  // of so many transactions one is disturbed
	MaxBytes int32
	Linger   Time
	Keeps    bool // its epoch after an abort, as Kafka's own client does by the first protocol
	Patience Time // for an answer
	Aborts   int  // of so many transactions it aborts one; 0: none by itself
	Thinks   Time // at most, between the records of a transaction, and before its offsets
	Delivers Time // delivery.timeout.ms; 0: longer than any fault
}

// drawTxnWorld draws a world of groups whose members write transactions.
func drawTxnWorld(seed uint64, p Profile) Options {
	o := drawGroupWorld(seed, p)
	o.Groups.Teams, o.Groups.WallSpeed = nil, 0
	rng := Source(seed, ForTxns)
	brokers := o.BrokerCount()
	o.set("transaction.state.log.num.partitions", fmt.Sprint(Between(&rng, 1, 3)))
	o.set("transaction.state.log.replication.factor", fmt.Sprint(brokers))
	o.set("transaction.state.log.min.isr", fmt.Sprint(min(brokers, Between(&rng, 1, 2))))
	o.Txns = drawStages(&rng)
	drawLates(seed, &o.Txns)
	o.set("internal.transaction.first.epoch", fmt.Sprint(o.Txns.FirstEpoch))
	o.Settles = 3 * Second // until then the topics are made, and the groups have dealt their partitions
	o.Safety = o.Settles + max(o.Safety, 5*Second)
	if brokers < 3 || o.Faults[WipeNode] > 0 { // what is damaged may be the only copy, and then programs get no further
		for _, k := range slices.Concat(rotKinds, aloneKinds) {
			o.Faults[k] = 0
		}
	}
	// where something fails all the time no transaction gets far
	for k, rarer := 0, Pick[Time](&rng, 1, 4, 10); k < len(o.Faults); k++ {
		o.Faults[k] *= rarer
	}
	c := &o.Clients[0]
	c.Batches, c.MinBytes, c.MaxWaitMs = Between(&rng, 10, 80), 1, 200
	c.Idempotent, c.Acks, c.Elects = true, -1, Pick(&rng, 0, 0, Second)
	c.Codec = Pick(&rng, c.Codec, 0)
	if rng.IntN(6) == 0 {
		o.overtakes()
	}
	return o
}

// overtakes makes a world in which nothing fails but that the ends of transactions come late: when the next one is open. There it shows whether they count for that.
func (o *Options) overtakes() {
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

func drawStages(rng *prng.Source) TxnOptions {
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

// drawLates draws what is late, and who is open to it.
func drawLates(seed uint64, t *TxnOptions) {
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

// lines are the options as text.
func (t *TxnOptions) lines() (out []string) {
	if t.Version == 0 {
		return nil
	}
	out = append(out, fmt.Sprintf("transaction settings: transaction.version=%d lost-EndTxn-responses=1/%d "+
		"delayed-requests=1/%d delay-only-EndTxn=%t", t.Version, t.LosesEnds, t.Lates, t.OnlyEnds))
	for i, s := range t.Stages {
		for k, w := range s.Workers {
			out = append(out, fmt.Sprintf("settings of pipeline stage %d, transactional worker %d: partitions=%d "+
				"consumer-group-protocol=%t transaction-timeout=%s session-timeout=%s disrupted-transactions=1/%d "+
				"max-fetch-bytes=%d linger=%s keeps-epoch-after-abort=%t request-timeout=%s max-pause=%s "+
				"aborted-transactions=1/%d delivery-timeout=%s",
				i, k, s.Partitions, s.NextGen, w.Timeout, w.Session, w.Restless,
				w.MaxBytes, w.Linger, w.Keeps, w.Patience, w.Thinks, w.Aborts, w.Delivers))
		}
	}
	return out
}

// drawRaces adds it to some worlds of transactions with several nodes.
func drawRaces(o *Options) {
	if o.Txns.Version == 0 || len(o.Nodes) == 1 {
		return
	}
	rng := Source(o.Seed, ForRaces)
	o.Hardships.LateAnswers = Pick(&rng, 0, 0, 6)
	if len(o.Nodes) > 2 && rng.IntN(3) == 0 {
		o.loseCoordinator(Between(&rng, 1, 20))
	}
}

// loseCoordinator makes a world in which a coordinator sleeps or is cut off for long, at its nth write.
// The other nodes are left alone, so that they must get on without it.
func (o *Options) loseCoordinator(nth int) {
	for k := range o.Faults {
		switch FaultKind(k) {
		case ConnReset, ReplyLost, ClockJump, ClockSkew:
		default:
			o.Faults[k] = 0
		}
	}
	o.Aims = []Aim{{At: OnCoordinate, Nth: nth, Whom: WhoActs, After: 1, Sleep: true}}
}
