package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/balance"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/internal/services/healing"
	"odradek/sim/cluster"
	"odradek/sim/oracle/healcheck"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// healingPoll is the interval between two observations of a healer.
const healingPoll = 50 * Millisecond

// Healing returns the workload that runs the production healer on each broker, while one broker stays down and others
// fail temporarily. That broker returns only for the final checks, after it must have been replaced.
func Healing(w *Driver) Workload { return &selfHealing{driver: w} }

type selfHealing struct {
	Defaults
	driver    *Driver
	rng       prng.Source
	actor     cluster.ActorID
	checker   *healcheck.Checker
	healers   []*brokerHealer
	operator  *emptier // nil unless the operator empties a broker
	nextFault Time
}

func (s *selfHealing) Start() {
	w := s.driver
	if w.Opt.Healing.Delay == 0 {
		return
	}
	s.rng, s.actor, s.nextFault = w.Source(scenario.ForHealing+1), w.AddActor(s), 2*Second
	s.checker = healcheck.New(w.Findings(), int64(w.Opt.Healing.Delay/Millisecond), w.Opt.Topics[0].Name)
	for _, n := range w.Nodes[:scenario.HealingBrokers] {
		h := &brokerHealer{run: s, node: n}
		h.line = &Line{W: w, C: s, Name: "healer-" + n.Name, Talk: h, Patient: Second,
			to: func() string { return n.Address(false) }}
		s.healers = append(s.healers, h)
	}
	if w.Opt.Healing.Emptied {
		s.operator = newEmptier(s)
	}
	w.WakeAt(w.Opt.Settles, s.actor)
}

func (s *selfHealing) Enter(p cluster.Phase) {
	w := s.driver
	if p != cluster.PhaseDrain || s.checker == nil {
		return
	}
	if w.Now >= w.Opt.Safety && w.Newest != nil && s.operator == nil { // a shrunk run can end its faults earlier
		s.checker.Converged(w.Newest, w.Nodes[w.Opt.Healing.Victim].Self())
	}
	for _, h := range s.healers {
		h.reset()
	}
}

// Wake implements cluster.Actor.
func (s *selfHealing) Wake() {
	w := s.driver
	if w.Phase != cluster.PhaseSafety {
		return
	}
	w.WakeAt(w.Now+healingPoll, s.actor)
	if w.Newest == nil {
		return
	}
	if s.operator == nil {
		s.injectFaults()
	} else {
		w.Opt.Calm()
		s.operator.line.Work()
	}
	s.checker.Committed(w.Newest)
	for _, h := range s.healers {
		h.step()
	}
}

func (s *selfHealing) injectFaults() {
	w, o := s.driver, &s.driver.Opt.Healing
	victim := w.Nodes[o.Victim]
	if w.Now >= o.DiesAt && victim.DownUntil < w.Opt.Safety {
		s.stopUntil(victim, w.Opt.Safety)
	}
	if w.Now >= o.CalmAt {
		w.Opt.Calm()
		return
	}
	if w.Now < s.nextFault {
		return
	}
	s.nextFault = w.Now + Time(s.rng.N(uint64(o.Every)))
	n := scenario.Pick(&s.rng, w.Nodes...)
	until := min(w.Now+scenario.Pick(&s.rng, o.Delay/2, o.Delay, 3*o.Delay), o.CalmAt)
	switch kind := s.rng.IntN(4); {
	case n == victim || n.P == nil:
	case kind == 0:
		w.Note(n.Name, fmt.Sprintf("operator: the process is paused until %s", until))
		n.PausedUntil = max(n.PausedUntil, until)
	case kind == 1:
		w.Note(n.Name, fmt.Sprintf("operator: the node receives nothing until %s", until))
		n.Shut[simnet.Server] = until
		w.HoldUp()
	default:
		s.stopUntil(n, until)
	}
}

func (s *selfHealing) stopUntil(n *cluster.Node, until Time) {
	s.driver.Note(n.Name, fmt.Sprintf("operator: the node stays down until %s", until))
	n.DownUntil = until
	if !n.Strike(scenario.Pick(&s.rng, scenario.ProcessCrash, scenario.PowerLoss, scenario.CleanRestart)) {
		n.Strike(scenario.ProcessCrash)
	}
}

func (s *selfHealing) poke() {} // the healers poll instead

func (s *selfHealing) random() *prng.Source { return &s.rng }

// brokerHealer is the healer of one broker. It sees that broker's metadata, however outdated, so two healers can
// consider themselves responsible. Its surveys read the newest metadata directly.
type brokerHealer struct {
	pacing
	run    *selfHealing
	node   *cluster.Node
	line   *Line
	life   uint32
	config *config.Node
	healer healing.Healer
	unsent healing.Decision
}

func (h *brokerHealer) reset() {
	h.life, h.config, h.healer, h.unsent = h.node.Life, h.node.Cfg, healing.Healer{}, healing.Decision{}
	if h.line.Ch != nil {
		h.line.drop("the healer stops")
	}
}

func (h *brokerHealer) step() {
	w, n := h.run.driver, h.node
	if h.life != n.Life {
		h.reset()
	}
	if !n.Serving() || n.P.Ends() || n.PausedUntil > w.Now {
		return
	}
	img, nowMs := n.P.View.Image, int64(w.Now/Millisecond)
	h.config = h.config.At(img)
	h.run.checker.Seen(nowMs, img)
	h.healer.Observe(healing.View{NowMs: nowMs, Image: img, Config: h.config})
	if h.run.operator != nil { // in other runs, the moves of probers could suspend the replacement of the victim
		h.healer.Watch()
	}
	if h.busy || len(h.unsent.Moves) > 0 {
		h.line.Work()
	} else if h.healer.BeginRound() {
		h.unsent = h.healer.Decide(surveyOf(w.Newest))
	}
}

// Poll sends the moves of the last decision. The next round notices those that have failed.
func (h *brokerHealer) Poll(now Time) kmsg.Request {
	d := h.unsent
	h.unsent = healing.Decision{}
	if len(d.Moves) == 0 || !h.healer.Confirms(&d) {
		return nil
	}
	h.healer.Starting(&d)
	h.run.driver.Note(h.line.Name, d.Status.Reason)
	req := newReassignment()
	req.AllowReplicationFactorChange = false
	for _, m := range d.Moves {
		req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: m.Topic,
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
				{Partition: m.Partition, Replicas: m.To}}})
	}
	h.run.checker.Requested(int64(now/Millisecond), h.node.P.View.Image, req)
	h.busy = true
	return req
}

// surveyOf returns a survey with empty partitions and unlimited disks.
func surveyOf(img *image.Image) *balance.Cluster {
	c := &balance.Cluster{}
	for b := range img.Brokers() {
		broker := balance.Broker{ID: int32(b.ID), Fenced: b.Fenced}
		if b.Rack != nil {
			broker.Rack = *b.Rack
		}
		c.Brokers = append(c.Brokers, broker)
	}
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			part := balance.Partition{Topic: t.Name, Partition: int32(i), Leader: int32(p.Leader),
				Unsettled: p.Moving() || len(p.Isr) < len(p.Replicas)}
			for _, id := range p.Target() {
				part.Replicas = append(part.Replicas, int32(id))
			}
			c.Partitions = append(c.Partitions, part)
		}
	}
	return c
}
