package oracle

import (
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

const (
	// FirstHold is how long a broker stays demoted after its last bad wait. Each relapse doubles it.
	FirstHold   = 30 * clock.Second
	longestHold = 32 * FirstHold
	// waitMemory is how long after a fault a broker may still report bad waits.
	waitMemory = 12 * clock.Second
)

// Demotions checks the effects and the duration of the demotions in one term of an active controller (oracle demotion).
type Demotions struct {
	findings
	working *image.Image
	current *demotion.Demotion
	since   map[record.NodeID]clock.Time
	holds   map[record.NodeID]clock.Time
	// nextTrialAt is the earliest time of another demotion for slowness.
	nextTrialAt clock.Time
}

// ControllerState is the state of the active controller after a step.
type ControllerState struct {
	Now, FaultsEnd clock.Time
	Working        *image.Image // the metadata at the end of its log
	MayDisable     bool         // a broker that sends no reports may end a demotion
}

// NewDemotions returns the checker for a new term.
func NewDemotions(run Run) *Demotions {
	return &Demotions{findings: findings{run}, since: map[record.NodeID]clock.Time{},
		holds: map[record.NodeID]clock.Time{}}
}

// Observe checks one step.
func (o *Demotions) Observe(s *Step, c ControllerState) {
	before, changed := o.working, o.current != s.Fitness.Demoted
	o.checkEnds(s.Fitness, c)
	o.checkBeginnings(s.Fitness, c)
	o.working, o.current = c.Working, s.Fitness.Demoted
	if before == nil || before == c.Working && !changed {
		return
	}
	for t := range c.Working.Topics() {
		old, existed := before.TopicByID(t.ID)
		for i, p := range t.Partitions {
			// A full replica ranks below a demoted one, and does not count for an ISR.
			if s.Causes.HasFullReplica(p) {
				o.exempt(o.current != nil, mark.ExemptFullReplica)
				continue
			}
			o.checkPartition(s.Fitness, t.Name, i, p)
			for d := range o.current.All() {
				if existed && i < len(old.Partitions) {
					o.checkRemoval(s, d.Broker, t.Name, i, old.Partitions[i], p)
				}
			}
		}
	}
}

func continues(d, list *demotion.Demotion) bool {
	other := list.Find(d.Broker)
	return other != nil && other.Epoch == d.Epoch
}

// checkEnds requires that a demotion lasts for its hold, unless it has only moved the waits, and then ends.
func (o *Demotions) checkEnds(f Fitness, c ControllerState) {
	for was := range o.current.All() {
		id := was.Broker
		b, ok := c.Working.Broker(id)
		restarted, lasted := !ok || b.Epoch != was.Epoch, c.Now-o.since[id]
		switch calm := c.Now - max(o.since[id], c.FaultsEnd); {
		case continues(was, f.Demoted):
			if calm > o.holds[id]+waitMemory {
				o.failStuck("demotion", "broker %d is still demoted %s after the last fault, and its hold is %s", id,
					calm, o.holds[id])
			}
		case restarted || c.MayDisable:
			o.nextTrialAt = 0
		case lasted+clock.Millisecond < o.holds[id] && !f.Overloaded:
			o.fail("demotion", "the demotion of broker %d ended after %s, but its hold is %s", id, lasted, o.holds[id])
		}
	}
}

// checkBeginnings bounds the number of demotions (oracle actions). Those for a stall are bounded by their holds.
func (o *Demotions) checkBeginnings(f Fitness, c ControllerState) {
	for d := range f.Demoted.All() {
		if continues(d, o.current) {
			continue
		}
		o.since[d.Broker], o.holds[d.Broker] = c.Now, min(max(FirstHold, 2*o.holds[d.Broker]), longestHold)
		if d.Stalled {
			continue
		}
		if c.Now < o.nextTrialAt {
			o.fail("actions", "broker %d is demoted for slowness only %s after the previous one", d.Broker,
				c.Now-o.nextTrialAt+FirstHold)
		}
		o.nextTrialAt = c.Now + FirstHold - clock.Millisecond
	}
}

func (o *Demotions) checkPartition(f Fitness, topic string, index int, p *image.Partition) {
	if p.Leader == record.NoNode {
		return
	}
	if rank := f.Rank(o.working, p, p.Leader); rank > Fit {
		if best := f.Fittest(o.working, p, p.Isr); f.Rank(o.working, p, best) < rank {
			o.fail("demotion", "%s-%d: the demoted broker %d leads although broker %d is in sync: %+v", topic, index,
				p.Leader, best, *p)
		}
	}
	for _, id := range p.Isr {
		if f.Excludes(o.working, topic, p, p.Isr, id) {
			o.fail("demotion", "%s-%d: the demoted broker %d is in an ISR that does not need it: %+v", topic, index, id,
				*p)
		}
	}
}

// checkRemoval checks a demoted replica that leaves an ISR for no other reason. The reference model checks proposals.
func (o *Demotions) checkRemoval(s *Step, id record.NodeID, topic string, index int, was, is *image.Partition) {
	if !slices.Contains(was.Isr, id) || slices.Contains(is.Isr, id) || !slices.Contains(is.Replicas, id) ||
		!isAvailable(o.working, is, id) {
		return
	}
	rest := is.Isr
	switch s.Event.Kind {
	case contract.EvRequest:
		if s.Event.Request.Key == api.AlterPartition {
			return
		}
	case contract.EvTimeout: // another member's session may expire later in the same step
		rest = was.Isr
	}
	switch {
	case !s.Fitness.Excludes(o.working, topic, is, rest, id):
		o.fail("demotion", "%s-%d: the demoted broker %d left an ISR that needs it: %+v", topic, index, id, *is)
	case len(is.Isr) == len(was.Isr)-1 && !slices.Equal(was.Elr, is.Elr):
		o.fail("demotion", "%s-%d: a demotion changed the ELR from %v to %v", topic, index, was.Elr, is.Elr)
	}
}
