package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// This file has the drill of the profile half-dead, and the oracle of that name: the clients of an impaired node are
// served in time, and no healthy broker is demoted, fenced or withdrawn. impairments.go has the course of each fault.

// normalOperation is the longest duration of an operation that counts as normal. Every impairment adds more.
const normalOperation = 280 * millisecond

type halfDead struct {
	*Drill
	opt     *scenario.HalfDeadOptions
	victim  *cluster.Node
	victims []*cluster.Node // also the other brokers of its rack, if the fault hits that
	eager   *client         // the producer with acks=1, or nil
	faulty  []*cluster.Node // the nodes that may be demoted, fenced or withdrawn
	clients []*client

	impairedAt Time
	normalFrom Time // from this time on, all operations must be normal
	abnormalAt Time // when an operation was last not normal
	stopping   bool // the clients begin no more operations
}

func (d *Drill) runHalfDead() {
	h := &halfDead{Drill: d, opt: &d.w.Opt.HalfDead, normalFrom: never}
	h.createTopics()
	h.chooseVictim()
	group, offset := d.newMember(), int64(0)
	h.addClient("the group member", d.commitStage(group, &offset))
	h.addProducers()
	if h.opt.AcksOne {
		h.addEagerProducer()
	}
	if !d.w.Opt.Nodes[h.victim.ID].Broker {
		h.addClient("the administrator", d.alterStage())
	}
	d.monitor = h.poll
	d.sleep(second/2 + Time(d.rng.N(uint64(second))))
	switch {
	case h.opt.Kind == scenario.Maintenance:
		h.runMaintenance()
	case h.opt.Reach == scenario.Leader:
		h.runLoad()
	case h.opt.Kind == scenario.Overload || h.opt.Shared:
		h.runWithoutDemotion()
	default:
		h.runDemotion()
	}
	h.stopping, h.eager = true, nil
	d.requireWithin(slowTarget, h.describeUnfinished)
	d.sleep(latencyBound)              // for the last marker
	d.stableAt = d.w.Now + stallTarget // preferred leaders may return
	for partition := range d.mainTopic.values {
		d.readAll(d.mainTopic, int32(partition))
	}
	d.expectEqual("committed offset", d.committed(group), []int64{offset})
}

func (h *halfDead) createTopics() {
	h.requireWithin(slowTarget, h.describeUnhealthy)
	h.stableAt = h.w.Now + stallTarget
	for _, topic := range []string{config.GroupsTopic, config.TransactionsTopic} {
		h.do(step{to: h.anyBroker, req: lookupRequest(topic)})
	}
	brokers := len(h.brokers())
	h.mainTopic = &topic{name: h.newName(), values: make([][]string, brokers)}
	h.changeMetadata(requests.CreateTopic(h.mainTopic.name, int32(brokers), 3, timeoutMs, "retention.ms", "-1",
		"min.insync.replicas", scenario.Pick(&h.rng, "1", "2"),
		"flush.messages", scenario.Pick(&h.rng, "1", "1", "1000000")))
	// The ISR of this idle topic needs all of its replicas.
	replicas := scenario.Pick(&h.rng, 2, 2, 3)
	h.changeMetadata(requests.CreateTopic(h.newName(), 1, replicas, timeoutMs,
		"min.insync.replicas", fmt.Sprint(2*replicas-3)))
	h.writer = h.newProducer()
}

func (h *halfDead) chooseVictim() {
	candidates := []*cluster.Node{h.anyBroker(), h.leader(config.GroupsTopic, 0)(),
		h.leader(config.TransactionsTopic, 0)()}
	if n := h.w.QuorumLeader(); h.w.Opt.Nodes[n.ID].Broker ||
		len(h.w.Voters()) > 1 && (h.opt.Kind == scenario.HungSyncs || h.opt.Kind == scenario.HungWrites) {
		candidates = append(candidates, n)
	}
	if h.opt.Reach != scenario.OneNode {
		candidates = slices.DeleteFunc(candidates, func(n *cluster.Node) bool { return !h.w.Opt.Nodes[n.ID].Broker })
	}
	h.victim = scenario.Pick(&h.rng, candidates...)
	h.victims = []*cluster.Node{h.victim}
	if h.opt.Reach == scenario.Rack {
		h.victims = slices.DeleteFunc(h.brokers(), func(n *cluster.Node) bool { return n.ID%3 != h.victim.ID%3 })
	}
}

// addProducers gives a partition that the victim leads, if there is one, to one of the two producers.
func (h *halfDead) addProducers() {
	t, _ := h.image().Topic(h.mainTopic.name)
	led := max(slices.IndexFunc(t.Partitions, func(p *image.Partition) bool { return p.Leader == h.victim.Self() }), 0)
	partitions, i := []int32{int32(led), int32((led + 1) % len(t.Partitions))}, h.rng.IntN(2)
	h.addClient("the producer", h.produceStage(&h.writer, partitions[i]))
	h.addClient("the transactional producer", h.transactionStages(partitions[1-i])...)
}

func (h *halfDead) addClient(name string, stages ...stage) {
	c := &client{d: h.Drill, name: name, stages: stages, source: h.victim, pause: operationPause, began: never}
	if !h.w.Opt.Nodes[h.victim.ID].Broker {
		c.source = h.anyBroker()
	}
	h.clients = append(h.clients, c)
}

// needsVictim reports whether the ISR of a stage's partition must keep the victim even if that is demoted.
func (h *halfDead) needsVictim(s stage) bool {
	t, _ := h.image().Topic(s.topic)
	p, id := t.Partitions[s.partition], h.victim.Self()
	f := oracle.Fitness{Demoted: &demotion.Demotion{Broker: id, Stalled: h.isStalledForGood()},
		MinISR: cluster.MinInsync}
	return slices.Contains(p.Replicas, id) && !f.Excludes(h.image(), s.topic, p, p.Replicas, id)
}

// isStalledForGood reports whether the victim never works again while targets apply.
func (h *halfDead) isStalledForGood() bool {
	return !h.opt.Kind.IsSlow() && h.opt.Sequel == scenario.Restart
}

// exemptClients exempts the clients that must wait for the victim's disk. A follower needs no listener.
func (h *halfDead) exemptClients() {
	for _, c := range h.clients {
		if !h.opt.Kind.OfListener() && slices.ContainsFunc(c.stages, h.needsVictim) {
			c.exempt = true
			h.w.Reach(mark.ExemptNeededReplica)
		}
	}
}

func (h *halfDead) poll() {
	now := h.w.Now
	for _, c := range h.clients {
		if !c.exempt && now > c.began+normalOperation {
			if h.wasLatent() {
				h.normalFrom = max(h.normalFrom, c.began+h.target())
			}
			h.abnormalAt = now
			if now > h.normalFrom {
				h.fail("half-dead", "%s after the fault of %s began, %s has waited for %s", now-h.impairedAt,
					h.victim.Name, c, now-c.began)
			}
		}
		c.poll(!h.stopping)
	}
	if h.eager != nil {
		h.eager.poll(true)
	}
	for _, n := range h.w.Nodes {
		if state := h.sanction(n); state != "" && !slices.Contains(h.faulty, n) {
			h.fail("half-dead", "%s after the fault began, %s has no fault of its own, but is %s", now-h.impairedAt,
				n.Name, state)
		}
		if n.Impairment == scenario.Overload {
			h.starve(n)
		}
	}
}

// wasLatent reports whether a hung disk has delayed no operation yet. The target counts from the first one that it
// delays, because an idle disk shows no fault.
func (h *halfDead) wasLatent() bool {
	isLatent := func(n *cluster.Node) bool {
		return (n.Impairment == scenario.HungSyncs || n.Impairment == scenario.HungWrites) && h.sanction(n) == ""
	}
	return h.abnormalAt < h.impairedAt && slices.ContainsFunc(h.victims, isLatent)
}

// sanction describes how a broker is out of service, or returns "".
func (h *halfDead) sanction(n *cluster.Node) string {
	if d := h.w.Fitness().Demoted.Find(n.Self()); d != nil {
		return "demoted: " + d.Reason
	}
	if b, ok := h.image().Broker(n.Self()); ok && b.Fenced {
		return "fenced"
	}
	if n.P != nil && n.P.Withdrawn() {
		return "withdrawn"
	}
	return ""
}

func (h *halfDead) describeUnfinished() string {
	for _, c := range h.clients {
		if c.began != never {
			return c.String() + " has not finished"
		}
	}
	return h.describeUnhealthy()
}

// sendProbes sends requests whose results depend on a demotion or a recent election. The reference model checks them.
func (h *halfDead) sendProbes() {
	send := func(to *cluster.Node, req kmsg.Request) {
		if to != nil && h.w.Opt.Nodes[to.ID].Broker {
			h.pickVersion(req)
			h.send(to, req)
		}
	}
	t := h.mainTopic.name
	for partition := range int32(len(h.mainTopic.values)) {
		if h.writer.sequences[fmt.Sprint(t, "-", partition)] > 0 {
			send(h.leader(t, partition)(), h.writer.request(t, partition, 1000, "gap"))
			send(h.victim, fetchRequest(t, partition, 0))
		}
	}
	send(h.victim, scenario.Pick[kmsg.Request](&h.rng, &kmsg.ListGroupsRequest{}, kmsg.NewPtrListTransactionsRequest()))
	send(h.anyBroker(), scenario.Pick[kmsg.Request](&h.rng, &kmsg.ElectLeadersRequest{TimeoutMillis: timeoutMs},
		requests.CreateTopic(h.newName(), 1, 3, timeoutMs)))
	h.sleep(latencyBound)
}
