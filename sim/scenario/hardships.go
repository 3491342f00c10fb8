package scenario

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/prng"
)

// Hardships are what a world asks of coordinators and controllers besides its faults.
type Hardships struct {
	SegmentBytes int  // of the coordinators' topics, so that they are compacted; 0: as they are made
	Hands        int  // programs whose transactions commit offsets of the first group
	Meddlers     int  // programs with one group and one transactional id, which keep to no order
	Scribes      bool // metadata are written without pause while a broker joins or leaves
	Expires      bool // transactional ids do, within the run
	Forgets      bool // producer ids expire within the run
	LateAnswers  int  // of so many answers to whether a transaction is open one is held up; 0: none by itself
}

func (h *Hardships) lines() []string {
	if *h == (Hardships{}) {
		return nil
	}
	return []string{fmt.Sprintf("coordinator stress settings: segment.bytes=%d transactional-offset-committers=%d "+
		"random-request-clients=%d continuous-metadata-writes=%t transactional-ids-expire=%t producer-ids-expire=%t "+
		"delayed-verifications=1/%d", h.SegmentBytes, h.Hands, h.Meddlers, h.Scribes, h.Expires, h.Forgets,
		h.LateAnswers)}
}

// drawHardships adds them to a world that is drawn otherwise.
func drawHardships(o *Options) {
	if add := o.Profile.spec().hardships; add != nil {
		rng := Source(o.Seed, ForHardships)
		add(&rng, o)
	}
}

func drawControllerHardships(rng *prng.Source, o *Options) { o.Hardships.Scribes = rng.IntN(10) == 0 }

func drawTransactionHardships(rng *prng.Source, o *Options) {
	if !o.Txns.OnlyEnds {
		drawTxnHardships(rng, o)
		drawCoordinatorHardships(rng, o)
	}
}

func drawCoordinatorHardships(rng *prng.Source, o *Options) {
	h := &o.Hardships
	if rng.IntN(3) == 0 {
		h.SegmentBytes = Between(rng, 400, 3000)
		o.set("log.cleaner.backoff.ms", Pick(rng, "200", "1000"))
	}
	if rng.IntN(5) == 0 {
		h.Meddlers = Between(rng, 1, 2)
	}
	if len(o.Nodes) > 1 && rng.IntN(3) == 0 {
		aimAtCoordinators(rng, o)
	}
	drawRaces(o)
}

func (o *Options) set(key, value string) {
	o.Node = append(o.Node, contract.KeyValue{Key: key, Value: value})
}

func drawTxnHardships(rng *prng.Source, o *Options) {
	h := &o.Hardships
	if h.Hands = Pick(rng, 0, 0, 0, 2); h.Hands > 0 {
		o.Groups.Teams = []TeamOptions{{Manual: true, Members: []SubscriberOptions{{Session: 600 * Millisecond}}}}
	}
	if h.Expires = rng.IntN(4) == 0; h.Expires {
		o.set("transactional.id.expiration.ms", Pick(rng, "300", "1500", "4000"))
		o.set("transaction.remove.expired.transaction.cleanup.interval.ms", "250")
	}
	if h.Forgets = rng.IntN(4) == 0; h.Forgets {
		o.set("producer.id.expiration.ms", Pick(rng, "200", "1000"))
		o.set("producer.id.expiration.check.interval.ms", "250")
		o.Clients[0].Idempotent = false // of one that is forgotten a repeated batch counts twice, as with Kafka
	}
	for i := range o.Txns.Stages {
		for k := range o.Txns.Stages[i].Workers {
			o.Txns.Stages[i].Workers[k].Delivers = Pick(rng, 0, 0, 50*Millisecond, 250*Millisecond)
		}
	}
}

// aimAtCoordinators has blows fall at the steps of coordinators.
func aimAtCoordinators(rng *prng.Source, o *Options) {
	steps := []Occasion{OnCoordinate, OnLoad}
	if o.Txns.Version > 0 {
		steps = append(steps, OnVerify, OnMarker)
	}
	for range Between(rng, 2, 6) {
		a := drawAim(rng)
		if a.At, a.Whom = Pick(rng, steps...), Pick(rng, WhoActs, WhoActs, WhoElse, WhoAgain); a.At != OnLoad {
			a.Nth = Between(rng, 1, 20)
		}
		o.Aims = append(o.Aims, a)
	}
	for _, k := range rotKinds { // a blow may wipe a disk, and what is damaged may be the only copy then
		o.Faults[k] = 0
	}
}
