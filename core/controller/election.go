package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/controller/fitness"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// election decides leaders, ISRs and ELRs as Kafka's PartitionChangeBuilder does, over an image in which brokers are already what they become.
type election struct {
	node  *config.Node // as img configures it
	img   *image.Image
	elr   bool
	full  FullDirs
	topic string // whose configs are read
	cfg   config.Topic
	set   []image.ConfigEntry // from which cfg was parsed

	fit fitness.View

	sessions *Sessions // nil on a node that is not the active controller
	now      int64
	stale    *StaleReplicas
}

// ask is what is to become of a partition. The zero value asks only for a leader where none can lead now.
type ask struct {
	isr         []record.NodeID // the ISR to be; nil: as it is
	leaves      *record.NodeID  // leaves the ISR; the last member stays, or goes to the ELR
	lost        bool            // what leaves may have lost what it had: it leaves the ELR, too
	stale       bool            // with lost: it is known to have lost records, and cannot lead as a last resort
	prefer      bool            // the first replica leads if it can
	unclean     bool            // anyone may lead
	recovered   bool            // the leader has finished its recovery
	directories []record.UUID   // nil: as they are
	target      []record.NodeID // the replicas to move to; nil: as they are

	holdsRemoval bool // the proposal in isr does not confirm a removal
}

// newElection begins decisions over img as it is when records, which are of brokers, are applied.
func (s *State) newElection(img *image.Image, records ...image.Record) *election {
	next, err := img.Replay(records, img.At())
	if err != nil {
		panic("invariant: cannot apply a broker record that this controller generated: " + err.Error())
	}
	return &election{node: s.Config.At(next), img: next, full: s.Sessions.FullDirs(),
		fit: s.Sessions.Fitness(next), sessions: s.Sessions, now: s.Now, stale: &s.Stale,
		elr: img.Feature(image.EligibleLeaders) > 0 && img.Feature(image.MetadataVersion) >= image.MetadataVersionElr}
}

// configs returns what a topic is configured to.
func (e *election) configs(t *image.Topic) *config.Topic {
	if e.topic == t.Name {
		return &e.cfg
	}
	// Most topics have the same entries as their neighbor, and parsing costs more than an election.
	set := e.img.Config(image.ResourceTopic, t.Name)
	if e.topic == "" || !slices.Equal(set, e.set) {
		e.cfg, _ = config.StoredTopic(e.node, config.Entries(e.img, image.ResourceTopic, t.Name))
	}
	e.topic, e.set = t.Name, set
	return &e.cfg
}

// minISR returns how many in-sync replicas a partition with that replication factor needs to commit records.
func (e *election) minISR(t *image.Topic, replicas int) int {
	return min(e.configs(t).MinInsyncFor(replicas), replicas)
}

// draft is a partition in the making.
type draft struct {
	id        stream.ID
	p         *image.Partition
	replicas  []record.NodeID
	adding    []record.NodeID
	removing  []record.NodeID
	dirs      []record.UUID
	isr, elr  []record.NodeID
	leader    record.NodeID
	recovery  int8
	lastKnown []record.NodeID
	unflushed []record.NodeID
	unclean   bool // the leader may lack committed records
	recreated bool // the only replica that can lead starts with an empty log, even if it is in the ISR or the ELR
}

func newDraft(p *image.Partition) *draft {
	return &draft{p: p, replicas: p.Replicas, adding: p.Adding, removing: p.Removing, dirs: p.Directories, isr: p.Isr,
		elr: p.Elr, leader: p.Leader, recovery: p.RecoveryState, lastKnown: p.LastKnownElr}
}

// change returns the record that gives a partition what is asked for and, as far as it follows, another leader; nil if nothing changes.
func (e *election) change(t *image.Topic, partition int, a ask) *image.PartitionChangeRecord {
	p := t.Partitions[partition]
	d := newDraft(p)
	d.id = stream.ID{Topic: t.ID, Partition: int32(partition)}
	if a.target != nil {
		e.retarget(d, a.target)
	}
	if a.directories != nil {
		d.dirs = a.directories
	}
	if a.isr != nil {
		d.isr = a.isr
	}
	if a.recovered {
		d.recovery = 0
	}
	if a.leaves != nil {
		e.leave(d, a)
	}
	if a.unclean {
		if e.recreateMissingReplica(d); !slices.Equal(d.dirs, p.Directories) {
			a.directories = d.dirs
		}
	}
	e.elect(t, d, a)
	recall := e.removeFullFromISR(t, d)
	recall = e.removeDemotedFromISR(t, d) || recall
	if e.removeUnneededReplicas(t, d, a) {
		e.elect(t, d, a) // the leader may be one that goes
	}
	if e.settleElr(t, d, a); a.stale {
		d.lastKnown = without(d.lastKnown, *a.leaves)
	}
	settleUnflushed(d, a)

	c := image.NewPartitionChange()
	c.TopicID, c.PartitionID, c.Directories = t.ID, int32(partition), a.directories
	if d.leader != p.Leader || recall || d.leader != record.NoNode && e.mustRedirectConsumers(t, p, a) {
		c.Leader = d.leader
	}
	if d.recovery != p.RecoveryState {
		c.RecoveryState = d.recovery
	}
	c.Isr, c.Elr, c.LastKnownElr = differs(p.Isr, d.isr), differs(p.Elr, d.elr), differs(p.LastKnownElr, d.lastKnown)
	c.Unflushed = differs(p.Unflushed, d.unflushed)
	e.setReplicaChanges(d, c)
	if c.Leader == image.LeaderSame && c.RecoveryState == image.RecoverySame && c.Isr == nil && c.Elr == nil &&
		c.LastKnownElr == nil && c.Directories == nil && c.Unflushed == nil && c.Replicas == nil &&
		c.AddingReplicas == nil && c.RemovingReplicas == nil {
		return nil
	}
	return c
}

// differs returns what a record says of a list: nil if it stays as it is, never nil else.
func differs(before, after []record.NodeID) []record.NodeID {
	if slices.Equal(before, after) {
		return nil
	}
	return append([]record.NodeID{}, after...)
}

// leave takes a broker out of the ISR. Without eligible leader replicas the last member stays: nobody else has every committed record.
func (e *election) leave(d *draft, a ask) {
	isr := without(d.isr, *a.leaves)
	if len(isr) > 0 || e.elr || a.stale {
		d.isr = isr
	}
	if a.stale {
		d.lastKnown = without(d.lastKnown, *a.leaves)
	}
	if a.lost {
		d.elr = without(d.elr, *a.leaves)
	}
}

// elect chooses the leader: the present one as long as it can, else the first replica that can. Those in the ISR can or, if it is empty, in the ELR: they hold
// every committed record. Without such a one, ISR and ELR being empty, the last known leader, if exactly one is known; else, where that is configured or
// asked for, anyone: these may lack records, and the partition is marked as recovering.
// A replica that is full, demoted or in maintenance leads only if no eligible replica is fitter.
// An unverified replica leads only after a comparison with its witnesses.
func (e *election) elect(t *image.Topic, d *draft, a ask) {
	eligible, lastResort := d.isr, false
	if len(eligible) == 0 && e.elr {
		if eligible = d.elr; len(eligible) == 0 && len(d.lastKnown) == 1 {
			eligible, lastResort = d.lastKnown, true
		}
	}
	serves := func(id record.NodeID) bool { return e.serves(d, id) }
	candidate := func(id record.NodeID) bool { return slices.Contains(eligible, id) && serves(id) }
	can := func(id record.NodeID) bool { return candidate(id) && !e.needsVerification(d, id) }
	switch {
	case a.prefer && len(d.replicas) > 0 && can(d.replicas[0]) && e.fitnessIn(d, d.replicas[0]) == fitness.Healthy:
		d.leader = d.replicas[0]
	case e.electFittest(d, can):
	case !a.unclean && slices.ContainsFunc(d.replicas, candidate):
		candidates := slices.DeleteFunc(slices.Clone(d.replicas), func(id record.NodeID) bool { return !candidate(id) })
		d.leader = e.unlessEpochIsAhead(d, e.chooseVerifiedLeader(d, candidates, e.configs(t).UncleanElection))
		if d.leader != record.NoNode {
			d.isr = []record.NodeID{d.leader}
		}
	case slices.ContainsFunc(d.replicas, serves) && (a.unclean || e.configs(t).UncleanElection):
		// One that is being added may have nothing yet.
		if d.leader = e.mostComplete(d); d.leader == record.NoNode &&
			!e.electAnyone(d, func(id record.NodeID) bool { return serves(id) && !slices.Contains(d.adding, id) }) {
			e.electAnyone(d, serves)
		}
		d.leader, lastResort = e.unlessEpochIsAhead(d, d.leader), true
	default:
		d.leader = record.NoNode
	}
	if d.leader != record.NoNode && (lastResort || d.recreated) {
		d.isr, d.recovery, d.unclean = []record.NodeID{d.leader}, 1, true
	}
	if d.leader != record.NoNode && len(d.isr) == 0 {
		d.isr = []record.NodeID{d.leader}
	}
}

// settleElr keeps in the ELR who left an ISR that is too small to commit anything more: they have all that is committed. Of a partition that loses its last
// eligible leader the last one is kept in mind.
func (e *election) settleElr(t *image.Topic, d *draft, a ask) {
	if !e.elr {
		return
	}
	if len(d.isr) > 0 && len(d.isr) >= e.minISR(t, len(d.replicas)-len(d.adding)) {
		d.elr, d.lastKnown = nil, nil
		return
	}
	var elr []record.NodeID
	for _, id := range common(slices.Concat(d.p.Elr, d.p.Isr), common(d.replicas, d.p.Replicas)) {
		lost := a.lost && id == *a.leaves || e.removesWitness(d, id)
		if !lost && !slices.Contains(d.isr, id) && !slices.Contains(elr, id) {
			elr = append(elr, id)
		}
	}
	if d.unclean {
		elr = nil // who leads now may lack what they have
	}
	if d.elr = elr; len(d.isr) > 0 {
		d.lastKnown = nil
	} else if slices.Contains(d.replicas, d.p.Leader) {
		d.lastKnown = []record.NodeID{d.p.Leader}
	} else if a.leaves != nil && len(elr) == 0 && len(d.lastKnown) == 0 { // it had lost its leader before the feature was on
		d.lastKnown = []record.NodeID{*a.leaves}
	}
}

// settleUnflushed keeps in mind who may have to flush what it has: only of those that may lead. Of an ISR that a leader proposes it has confirmed that they have.
func settleUnflushed(d *draft, a ask) {
	for _, id := range d.p.Unflushed {
		if inIsr := slices.Contains(d.isr, id); inIsr && a.isr == nil || !inIsr && slices.Contains(d.elr, id) {
			d.unflushed = append(d.unflushed, id)
		}
	}
}

// serves reports whether a broker may lead what lies in its directory.
func (e *election) serves(d *draft, id record.NodeID) bool {
	return slices.Contains(d.replicas, id) && e.fitnessIn(d, id) != fitness.Offline
}

// active reports whether a broker takes part: it is unfenced and does not leave.
func active(b *image.Broker) bool { return !b.Fenced && !b.InControlledShutdown }

func without(list []record.NodeID, id record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(list), func(other record.NodeID) bool { return other == id })
}

// leaderless returns the records that give partitions without a leader one, where somebody can lead,
// and end the moves that a controller with other rules has left standing.
func (e *election) leaderless() (records []image.Record) {
	for t := range e.img.Topics() {
		for i, p := range t.Partitions {
			if p.Leader == record.NoNode || p.Moving() {
				if c := e.change(t, i, ask{}); c != nil && (c.Leader != image.LeaderSame || c.AddingReplicas != nil) {
					records = append(records, c)
				} else {
					records = append(records, e.requestConfirmation(t, i)...)
				}
			}
		}
	}
	return records
}

// departed returns the records that follow when a broker can lead and be in sync no more. lost tells of the partitions of which it may have lost what it had.
func (e *election) departed(id record.NodeID, lost func(*image.Topic, *image.Partition) bool) (records []image.Record) {
	for t := range e.img.Topics() {
		for i := range t.Partitions {
			if c := e.depart(t, i, id, lost); c != nil {
				records = append(records, c)
			}
		}
	}
	return records
}

// depart returns the record of departed for one partition, or nil.
func (e *election) depart(t *image.Topic, partition int, id record.NodeID,
	lost func(*image.Topic, *image.Partition) bool) *image.PartitionChangeRecord {
	p := t.Partitions[partition]
	inIsr, inElr := p.Leader == id || slices.Contains(p.Isr, id), slices.Contains(p.Elr, id)
	if inIsr || inElr && lost(t, p) {
		return e.change(t, partition, ask{leaves: &id, lost: lost(t, p)})
	}
	if p.Leader == record.NoNode && electable(p, id) { // the election may have waited for its verification
		return e.change(t, partition, ask{})
	}
	return nil
}

// settleConfigs adds to changes of configs what follows for partitions. With another min.insync.replicas an ISR may be large enough by now: records are committed that
// nobody in the ELR has. With unclean.leader.election.enable a partition without a leader gets one that serves at once: what Kafka does within
// unclean.leader.election.interval.ms. Whose value it is, of a topic, of a broker or of all, does not matter here.
func (s *State) settleConfigs(img *image.Image, records []image.Record) []image.Record {
	changed := func(names ...string) bool {
		return slices.ContainsFunc(records, func(r image.Record) bool { return slices.Contains(names, r.(*image.ConfigRecord).Name) })
	}
	elrs, leaders := changed("min.insync.replicas", config.DemotedKey), changed("unclean.leader.election.enable")
	if !elrs && !leaders {
		return records
	}
	e := s.newElection(img, records...)
	for t := range e.img.Topics() {
		for i, p := range t.Partitions {
			if !(elrs && (len(p.Elr) > 0 || p.Moving() || e.unfitInISR(p))) && !(leaders && p.Leader == record.NoNode) {
				continue
			}
			if c := e.change(t, i, ask{}); c != nil {
				records = append(records, c)
			} else {
				records = append(records, e.requestConfirmation(t, i)...)
			}
		}
	}
	return records
}

func nothingLost(*image.Topic, *image.Partition) bool { return false }

// Elect returns the records that give partitions without a leader one, where somebody can lead: what a new controller looks for first.
func (s *State) Elect(img *image.Image) []image.Record { return s.newElection(img).leaderless() }
