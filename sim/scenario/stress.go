package scenario

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/contract"
)

// StressOptions are the stress conditions that a scenario puts on coordinators and controllers, in addition to its
// faults.
type StressOptions struct {
	SegmentBytes int  // segment size of the coordinator topics, to trigger compaction; 0 keeps the default
	Hands        int  // number of clients that commit the first group's offsets in transactions
	Meddlers     int  // number of clients that send random requests for one group and transactional ID
	Scribes      bool // metadata is written continuously while a broker joins or leaves
	Expires      bool // transactional IDs expire within the run
	Forgets      bool // producer IDs expire within the run
	LateAnswers  int  // one in this many transaction verification responses is delayed; 0 for none
}

func (h *StressOptions) lines() []string {
	if *h == (StressOptions{}) {
		return nil
	}
	return []string{fmt.Sprintf("hardships coordinators' segment.bytes=%d hands=%d meddlers=%d scribes=%t expires=%t "+
		"forgets=%t late-answers=1/%d", h.SegmentBytes, h.Hands, h.Meddlers, h.Scribes, h.Expires, h.Forgets,
		h.LateAnswers)}
}

// generateStress adds stress conditions to an otherwise complete scenario.
func generateStress(o *Options) {
	if add := o.Profile.spec().addStress; add != nil {
		rng := Source(o.Seed, ForHardships)
		add(&rng, o)
	}
}

func generateControllerStress(rng *prng.Source, o *Options) { o.Hardships.Scribes = rng.IntN(10) == 0 }

func generateTxnProfileStress(rng *prng.Source, o *Options) {
	if !o.Txns.OnlyEnds {
		generateTxnStress(rng, o)
		generateCoordinatorStress(rng, o)
	}
}

func generateCoordinatorStress(rng *prng.Source, o *Options) {
	generateCoordinatorLoad(rng, o)
	if len(o.Nodes) > 1 && rng.IntN(3) == 0 {
		targetCoordinators(rng, o)
	}
	generateRaces(o)
}

func generateCoordinatorLoad(rng *prng.Source, o *Options) {
	h := &o.Hardships
	if rng.IntN(3) == 0 {
		h.SegmentBytes = Between(rng, 400, 3000)
		o.set("log.cleaner.backoff.ms", Pick(rng, "200", "1000"))
	}
	if rng.IntN(5) == 0 {
		h.Meddlers = Between(rng, 1, 2)
	}
}

func (o *Options) set(key, value string) {
	o.Node = append(o.Node, contract.KeyValue{Key: key, Value: value})
}

func generateTxnStress(rng *prng.Source, o *Options) {
	h := &o.Hardships
	if h.Hands = Pick(rng, 0, 0, 0, 2); h.Hands > 0 {
		o.Groups.Teams = []ConsumerGroupOptions{{Manual: true,
			Members: []SubscriberOptions{{Session: 600 * Millisecond}}}}
	}
	if h.Expires = rng.IntN(4) == 0; h.Expires {
		o.set("transactional.id.expiration.ms", Pick(rng, "300", "1500", "4000"))
		o.set("transaction.remove.expired.transaction.cleanup.interval.ms", "250")
	}
	if h.Forgets = rng.IntN(4) == 0; h.Forgets {
		expiryMs := Pick(rng, "200", "1000")
		o.set("producer.id.expiration.ms", expiryMs)
		if expiryMs == "1000" && h.Hands == 0 { // memory is short, so the brokers evict producers before they expire
			o.set("producer.state.max.bytes", "1")
			o.set("producer.id.min.retention.ms", "600")
		}
		o.set("producer.id.expiration.check.interval.ms", "250")
		o.Clients[0].Idempotent = false // As in Kafka, a retry of an expired producer would be stored twice.
	}
	for i := range o.Txns.Stages {
		for k := range o.Txns.Stages[i].Workers {
			o.Txns.Stages[i].Workers[k].Delivers = Pick(rng, 0, 0, 50*Millisecond, 250*Millisecond)
		}
	}
}

// targetCoordinators adds faults that target the operations of coordinators.
func targetCoordinators(rng *prng.Source, o *Options) {
	steps := []Trigger{OnCoordinate, OnLoad}
	if o.Txns.Version > 0 {
		steps = append(steps, OnVerify, OnMarker)
	}
	for range Between(rng, 2, 6) {
		a := generateTargetedFault(rng)
		if a.At, a.Whom = Pick(rng, steps...), Pick(rng, WhoActs, WhoActs, WhoElse, WhoAgain); a.At != OnLoad {
			a.Nth = Between(rng, 1, 20)
		}
		o.Aims = append(o.Aims, a)
	}
	// A targeted fault may wipe a disk, after which a corrupt replica could be the only one.
	for _, k := range rotKinds {
		o.Faults[k] = 0
	}
}
