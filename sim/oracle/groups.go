package oracle

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/linearizability"
	"odradek/sim/mark"
)

// Groups judges coordinators of groups. It knows what each node has appended to __consumer_offsets,
// and of what a leader has said to be committed, the state of groups at every moment. Times are
// numbers of events.
type Groups struct {
	OnCommitted func(*record.Batch) // optional: receives each committed batch once

	deleted []string // groups whose offsets a client has asked to delete

	findings
	rules GroupRules
	nodes []Node      // by node.id, from 1
	parts []*groupLog // by partition

	offsets   map[offsetPlace][]offsetVersion
	stored    map[string][]groupVersion
	commits   map[string]commitRecord // by the name that its client gave it
	refused   map[string]errcode.Code // commits that clients were told to have failed
	consumers map[string][]consumerVersion
	held      map[heldPlace]int64 // since which event
	forgetful bool                // what was committed may be lost
}

// GroupRules are what a run has of groups.
type GroupRules struct {
	Partitions  int   // of __consumer_offsets
	RetentionMs int64 // of offsets
	Deletes     bool  // administrators delete offsets, too
	Relaxed     bool  // brokers flush seldom: a power loss may take what was committed
	Transacts   bool  // transactions commit offsets, too
	TopicID     func(topic string) record.UUID
}

// groupLog is one partition.
type groupLog struct {
	has    map[record.NodeID][]record.Batch
	fold   *fold
	folded record.Offset // what is before is committed
	reigns []groupReign
}

// groupReign is since when a node leads, by the newest metadata.
type groupReign struct {
	leader record.NodeID
	epoch  record.Epoch
	since  int64
}

// KeepsOffsets reports whether an offset stays until the next one is committed.
func (l *Groups) KeepsOffsets() bool {
	return l.rules.RetentionMs >= KeptMs && !l.rules.Deletes && !l.rules.Relaxed && !l.rules.Transacts
}

// PowerLost is told that the power of a node has failed. Where brokers flush seldom, nobody can say
// from then on what was committed; that groups come to rest, and that coordinators know what their
// logs say, is judged all the same.
func (l *Groups) PowerLost() { l.forgetful = l.forgetful || l.rules.Relaxed }

func (l *Groups) broken(oracle, format string, args ...any) {
	if !l.exempt(l.forgetful, mark.ExemptUnsyncedGroups) {
		l.findings.broken(oracle, format, args...)
	}
}

// KeptMs is a retention that no run is long enough for.
const KeptMs = 10_000 * 60_000

// Reign is one process that coordinates a group for as long as nobody else does.
type Reign struct {
	by     process
	reigns int
}

// ReignOf returns the reign of a node's process over a group.
func (l *Groups) ReignOf(node record.NodeID, life uint32, group string) Reign {
	return Reign{process{node, life}, len(l.of(group).reigns)}
}

// Assigned reports whether a generation may have been assigned.
func (l *Groups) Assigned(group string, generation int32) bool {
	return l.forgetful || slices.ContainsFunc(l.stored[group], func(v groupVersion) bool {
		return v.group != nil && v.group.Generation == generation
	})
}

// offsetVersion is what was committed from an event on.
type offsetVersion struct {
	since  int64
	offset int64 // -1: nothing
}

type groupVersion struct {
	since int64
	group *kmsg.GroupMetadataValue // nil: it is not stored
}

// commitRecord is what was stored of the group when a commit was.
type commitRecord struct {
	at     record.Offset
	group  *kmsg.GroupMetadataValue
	epochs map[string]int32 // of members, where the coordinator assigns
	since  map[string]int32 // the epoch in which a member got the partition that it still has
}

// NewGroups returns a judge of the groups of some nodes, in the order of their ids from 1.
func NewGroups(run Run, nodes []Node, rules GroupRules) *Groups {
	l := &Groups{findings: findings{run}, rules: rules, nodes: nodes, offsets: map[offsetPlace][]offsetVersion{},
		stored: map[string][]groupVersion{}, commits: map[string]commitRecord{},
		refused: map[string]errcode.Code{}, consumers: map[string][]consumerVersion{}, held: map[heldPlace]int64{}}
	for range rules.Partitions {
		l.parts = append(l.parts, &groupLog{has: map[record.NodeID][]record.Batch{}, fold: newFold()})
	}
	return l
}

// of is the log that a group is in.
func (l *Groups) of(group string) *groupLog {
	return l.parts[coordinator.PartitionFor(group, int32(len(l.parts)))]
}

// Observe is shown each Step of a node, and the newest metadata; nil: there is one node.
func (l *Groups) Observe(s *Step, newest *image.Image) {
	l.observeLeaders(newest)
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		if op.Kind != contract.DiskAppend {
			continue // what is cut may be back after a power loss, and is replaced by what is appended next
		}
		if p := l.part(s, op.Stream); p != nil {
			p.append(s.Node, op.Batch)
		}
	}
	for _, id := range s.Core.Coordinates() {
		if p := l.part(s, id); p != nil {
			l.commit(s, p, id)
		}
	}
}

// part is the partition that a stream is; nil if it is of another topic.
func (l *Groups) part(s *Step, id stream.ID) *groupLog {
	if id == stream.Metadata || int(id.Partition) >= len(l.parts) {
		return nil
	}
	if p, ok := s.Core.Look(id); !ok || p.Topic != config.GroupsTopic {
		return nil
	}
	return l.parts[id.Partition]
}

// append enters a batch in place of all that a node had from there on.
func (p *groupLog) append(node record.NodeID, b record.Batch) {
	all := p.has[node]
	i, _ := slices.BinarySearchFunc(all, b.BaseOffset, byBase)
	b.Data = slices.Clone(b.Data)
	p.has[node] = append(all[:i], b)
}

func byBase(b record.Batch, to record.Offset) int { return cmp.Compare(b.BaseOffset, to) }

// commit reads on where a leader says that more is committed.
func (l *Groups) commit(s *Step, p *groupLog, id stream.ID) {
	now, _ := s.Core.Look(id)
	if now.HighWatermark <= p.folded {
		return
	}
	all := p.has[s.Node]
	first, _ := slices.BinarySearchFunc(all, p.folded, byBase)
	for i := range all[first:] {
		b := &all[first+i]
		if b.NextOffset() > now.HighWatermark {
			return
		}
		if b.BaseOffset > p.folded {
			l.broken("P4", "%s leads partition %s-%d, but its log is missing the committed records at offsets %d to %d",
				l.nodes[s.Node-1].Name, config.GroupsTopic, id.Partition, p.folded, b.BaseOffset)
			return
		}
		if err := l.readCommitted(p, b); err != nil {
			l.broken("P4", "%s-%d: cannot decode the record at offset %d: %v", config.GroupsTopic,
				id.Partition, b.BaseOffset, err)
			return
		}
		if p.folded = b.NextOffset(); l.OnCommitted != nil {
			l.OnCommitted(b)
		}
	}
}

func (l *Groups) readCommitted(p *groupLog, b *record.Batch) error {
	if m, ends := b.Marker(); ends {
		l.endHeld(p.fold, b.ProducerID, m.Commit)
		return nil
	}
	p.fold.begin(b)
	var moved []string
	records := b.Records(nil, nil)
	for records.Next() {
		r := &records.Record
		wall := b.BaseTimestamp + record.UnixMillis(r.TimestampDelta)
		l.checkRemoval(p.fold, r, wall)
		got, err := p.fold.read(b.BaseOffset+record.Offset(r.OffsetDelta), r.Key, r.Value)
		if err != nil {
			return err
		}
		switch {
		case got.consumers:
			if !slices.Contains(moved, got.group) {
				moved = append(moved, got.group)
			}
		case got.offset && p.fold.within != record.NoProducer:
			l.enterHeld(p.fold, &got)
		case got.offset:
			l.enterOffset(p.fold, &got)
		case got.group != "":
			g := p.fold.groups[got.group]
			l.stored[got.group] = append(l.stored[got.group], groupVersion{l.event(), g})
			l.checkGeneration(got.group, g)
		}
	}
	for _, group := range moved { // a batch is there whole, or not at all
		l.enterConsumers(p.fold, group)
	}
	return records.Err()
}

func (l *Groups) event() int64 { return l.run.Event() }

func (l *Groups) enterOffset(f *fold, got *storedRecord) {
	v := offsetVersion{l.event(), -1}
	if o, ok := f.offsets[got.place]; ok {
		v.offset = o.Offset
		l.commits[o.Metadata] = l.commitRecord(f, got, &o)
		if code, refused := l.refused[o.Metadata]; refused {
			l.broken("G2", "group %s: offset commit %s was written to __consumer_offsets at offset %d, although the "+
				"client received the error %s",
				got.group, o.Metadata, got.at, code)
		}
	} else {
		l.reach(mark.OffsetRemoved)
		for at := range l.held { // any order: each by itself
			if at.offsetPlace == got.place {
				l.held[at] = 0 // it may be held anew
			}
		}
	}
	l.offsets[got.place] = append(l.offsets[got.place], v)
}

// commitRecord is what the log says of a group where one of its offsets lies.
func (l *Groups) commitRecord(f *fold, got *storedRecord, o *foldedOffset) commitRecord {
	c := commitRecord{at: got.at, group: f.groups[got.group]}
	g := f.consumers[got.group]
	if g == nil {
		return c
	}
	topic := o.TopicID
	if topic == (record.UUID{}) { // a record that says when it expires does not say it
		topic = l.rules.TopicID(got.place.topic)
	}
	c.epochs, c.since = map[string]int32{}, map[string]int32{}
	for id, m := range g.members { // any order: a copy
		c.epochs[id] = m.epoch
		if epoch, has := m.since[foldedPlace{topic, got.place.partition}]; has {
			c.since[id] = epoch
		}
	}
	return c
}

// checkGeneration: in one generation no partition is two members', and no instance is there twice
// (G1).
func (l *Groups) checkGeneration(id string, g *kmsg.GroupMetadataValue) {
	if g == nil {
		return
	}
	owner, instances := map[proto.TopicPartition]string{}, map[string]string{}
	for i := range g.Members {
		m := &g.Members[i]
		if name := orEmpty(m.InstanceID); name != "" {
			if other, taken := instances[name]; taken {
				l.broken("G1", "group %s, generation %d: members %s and %s have the same group.instance.id %s", id,
					g.Generation, other, m.MemberID, name)
			}
			instances[name] = m.MemberID
		}
		for _, tp := range AssignedIn(m.Assignment) {
			if other, taken := owner[tp]; taken {
				l.broken("G1", "group %s, generation %d: partition %s-%d must have one owner, but is assigned to "+
					"members %s and %s", id,
					g.Generation, tp.Topic, tp.Partition, other, m.MemberID)
			}
			owner[tp] = m.MemberID
		}
	}
	if len(g.Members) > 1 {
		l.reach(mark.Shared)
	}
	if g.Generation > 1 {
		l.reach(mark.Rebalanced)
	}
}

// Deleting is called when a client asks to delete a group or some of its offsets.
func (l *Groups) Deleting(group string) {
	if !slices.Contains(l.deleted, group) {
		l.deleted = append(l.deleted, group)
	}
}

// checkRemoval: a committed offset is only removed when its time is over, or when a client has asked to delete
// offsets of its group, and never while members consume its topic (G4).
func (l *Groups) checkRemoval(f *fold, r *record.Record, now record.UnixMillis) {
	var k kmsg.OffsetCommitKey
	if r.Value != nil || len(r.Key) < 2 || r.Key[0] != 0 || r.Key[1] > 1 || k.ReadFrom(r.Key) != nil {
		return
	}
	place := offsetPlace{k.Group, k.Topic, k.Partition}
	asked := slices.Contains(l.deleted, k.Group)
	if l.heldSince(place) != 0 && !asked {
		l.broken("G4",
			"group %s: the committed offset of %s-%d was deleted while a transaction had a pending offset commit for "+
				"that partition",
			k.Group, k.Topic, k.Partition)
	}
	o, there := f.offsets[place]
	if !there {
		return
	}
	from, why := record.UnixMillis(o.CommitTimestamp), "it was committed"
	g := f.groups[k.Group]
	switch {
	case o.Version == 1:
		if now < record.UnixMillis(o.ExpireTimestamp) && !l.exempt(asked, mark.ExemptOffsetDeleted) {
			l.broken("G4",
				"group %s: the committed offset of %s-%d was deleted %d ms before the expiry time that the client set",
				k.Group, k.Topic, k.Partition, record.UnixMillis(o.ExpireTimestamp)-now)
		}
		return
	case g != nil && len(g.Members) > 0 && subscribes(g, k.Topic), f.consumers[k.Group].subscribes(k.Topic):
		l.broken("G4", "group %s: the committed offset of %s-%d was deleted while members were subscribed to the topic",
			k.Group, k.Topic, k.Partition)
		return
	case g != nil && len(g.Members) == 0 && g.ProtocolType != "" && g.Version >= 2 && g.CurrentStateTimestamp >= 0:
		from, why = record.UnixMillis(g.CurrentStateTimestamp), "the last member left"
	}
	if int64(now-from) < l.rules.RetentionMs && !l.exempt(asked, mark.ExemptOffsetDeleted) {
		l.broken("G4", "group %s: the committed offset of %s-%d was deleted %d ms after %s, but the retention is %d ms",
			k.Group, k.Topic, k.Partition, now-from, why, l.rules.RetentionMs)
	}
}

// observeLeaders takes note of who leads by the newest metadata.
func (l *Groups) observeLeaders(newest *image.Image) {
	if newest == nil {
		return
	}
	t, ok := newest.Topic(config.GroupsTopic)
	if !ok {
		return
	}
	for i, p := range t.Partitions {
		if i >= len(l.parts) {
			return
		}
		part := l.parts[i]
		if n := len(part.reigns); n > 0 && part.reigns[n-1].leader == p.Leader {
			continue
		}
		part.reigns = append(part.reigns, groupReign{p.Leader, p.LeaderEpoch, l.event()})
		if len(part.reigns) > 2 {
			l.reach(mark.CoordinatorMoved)
		}
	}
}

// Asked is when a node was asked for a group, and what it knew then.
type Asked struct {
	Call  int64
	group string
	node  record.NodeID
	epoch record.Epoch // in which somebody leads the group's partition, as far as the node had heard
	loads bool         // or nobody serves there: then it answers without looking
}

// Ask is told that a node is about to be asked for a group, by what metadata it goes, and which
// partitions it coordinates; nil: none, and it does not run.
func (l *Groups) Ask(node record.NodeID, group string, img *image.Image, serves []stream.ID) Asked {
	a := Asked{Call: l.event(), group: group, node: node, epoch: record.NoEpoch, loads: true}
	if img == nil {
		return a
	}
	partition := coordinator.PartitionFor(group, int32(len(l.parts)))
	if t, ok := img.Topic(config.GroupsTopic); ok && int(partition) < len(t.Partitions) {
		a.epoch = t.Partitions[partition].LeaderEpoch
	}
	for _, at := range serves {
		a.loads = a.loads && at.Partition != partition
	}
	return a
}

// since is from when on an answer may tell of the state of a group: from its call, or, of a node
// that had not heard of its successor, from when that one came to lead.
func (l *Groups) since(a *Asked) int64 {
	for _, r := range l.of(a.group).reigns {
		if r.epoch > a.epoch && r.leader != a.node {
			return min(a.Call, r.since)
		}
	}
	return a.Call
}

// Certain reports whether an answer tells of the state after the call.
func (l *Groups) Certain(a *Asked) bool { return l.since(a) == a.Call }

// CheckFetched: an offset that was asked for was the last one committed at some moment between call
// and answer (G3).
func (l *Groups) CheckFetched(a *Asked, topic string, partition int32, offset int64) {
	place := offsetPlace{a.group, topic, partition}
	from := l.since(a)
	versions := l.offsets[place]
	until := int64(math.MaxInt64)
	for i := len(versions) - 1; i >= 0 && until >= from; i-- {
		if versions[i].offset == offset {
			return
		}
		until = versions[i].since
	}
	if offset == -1 && until >= from {
		return // nothing was committed yet
	}
	l.broken("G3", "group %s: %s returned the committed offset %d for %s-%d (requested at simulator event %d), but "+
		"__consumer_offsets has%s",
		place.group, l.nodes[a.node-1].Name, offset, place.topic, place.partition, a.Call, l.versions(place))
}

// Stored is what the log of a group's partition says of all its groups.
func (l *Groups) Stored(group string) []byte { return l.of(group).fold.appendStored(nil) }

func (l *Groups) versions(place offsetPlace) string {
	var text strings.Builder
	for _, v := range l.offsets[place][max(0, len(l.offsets[place])-6):] {
		fmt.Fprintf(&text, " %d since event %d,", v.offset, v.since)
	}
	if text.Len() == 0 {
		return " no commit"
	}
	return text.String()
}

// CheckCommitted: an acknowledged commit is in the log, where its member was in the group and its
// generation the present one; one that was refused is not (G2). It returns what the client knows
// now.
func (l *Groups) CheckCommitted(group, name, member string, generation int32,
	code errcode.Code) linearizability.Outcome {
	c, there := l.commits[name]
	switch code {
	case errcode.None:
		l.checkCommitter(group, name, member, generation, c, there)
		return linearizability.OK
	case errcode.NotCoordinator, errcode.CoordinatorNotAvailable, errcode.RequestTimedOut:
		return linearizability.Unknown // it may be in a log, and come to be committed
	}
	if l.refused[name] = code; there {
		l.broken("G2", "group %s: offset commit %s was written to __consumer_offsets at offset %d, although the "+
			"client received the error %s", group,
			name, c.at, code)
	}
	return linearizability.Fail
}

func (l *Groups) checkCommitter(group, name, member string, generation int32, c commitRecord, there bool) {
	switch {
	case !there:
		l.broken("G2", "group %s: offset commit %s was acknowledged but is missing from __consumer_offsets (checked "+
			"up to offset %d)",
			group, name, l.of(group).folded)
	case generation < 0:
		if c.group != nil && len(c.group.Members) > 0 || len(c.epochs) > 0 {
			l.broken("G2",
				"group %s: offset commit %s came from a non-member while the group had members and should have been "+
					"rejected, but was stored at offset %d",
				group, name, c.at)
		}
	case c.epochs != nil:
		// The member may have processed a record before it heard of its next epoch.
		since, has := c.since[member]
		if epoch, there := c.epochs[member]; !there || epoch != generation &&
			(epoch < generation || !has || generation < since) {
			l.broken("G2", "group %s: offset commit %s should have been rejected because member %s sent the wrong "+
				"epoch %d, but was stored at offset %d; __consumer_offsets has the member epochs %v and the "+
				"partition's assignment epochs %v",
				group, name, member, generation, c.at, c.epochs, c.since)
		}
	case c.group == nil || c.group.Generation != generation || !hasMember(c.group, member):
		l.broken("G2",
			"group %s: offset commit %s should have been rejected because %s is not a current member of generation "+
				"%d, but was stored at offset %d; __consumer_offsets has%s",
			group, name, member, generation, c.at, describe(c.group))
	}
}

func hasMember(g *kmsg.GroupMetadataValue, id string) bool {
	return slices.ContainsFunc(g.Members, func(m kmsg.GroupMetadataValueMember) bool { return m.MemberID == id })
}

func describe(g *kmsg.GroupMetadataValue) string {
	if g == nil {
		return " no such group"
	}
	text := fmt.Sprintf(" generation %d of the consumer group, with these member IDs:", g.Generation)
	for i := range g.Members {
		text += " " + g.Members[i].MemberID
	}
	return text
}

// CheckMember: whom a coordinator takes for a member of a generation is one by the log, at some
// moment between call and answer (G2).
func (l *Groups) CheckMember(a *Asked, member string, generation int32, what string) {
	if a.loads {
		return // a Heartbeat is welcome while the group is not known yet
	}
	group, from := a.group, l.since(a)
	versions := l.stored[group]
	until := int64(math.MaxInt64)
	for i := len(versions) - 1; i >= 0 && until >= from; i-- {
		if g := versions[i].group; g != nil && g.Generation == generation && hasMember(g, member) {
			return
		}
		until = versions[i].since
	}
	if slices.ContainsFunc(l.consumers[group+" "+member],
		func(v consumerVersion) bool { return v.epoch == generation }) {
		return // the coordinator assigns: its generation is the member's epoch
	}
	l.broken("G2", "group %s: a %s request from %s for generation %d (sent at simulator event %d) was accepted by "+
		"%s, but should have been rejected because the sender was not a member of that generation; "+
		"__consumer_offsets has%s",
		group, what, member, generation, a.Call, l.nodes[a.node-1].Name, l.last(group))
}

func (l *Groups) last(group string) string {
	versions, text := l.stored[group], ""
	for _, v := range versions[max(0, len(versions)-3):] {
		text += fmt.Sprintf(" since event %d%s;", v.since, describe(v.group))
	}
	return text
}

// CheckAssigned: a member is told what the log says that it was assigned in its generation (G1).
func (l *Groups) CheckAssigned(group, member string, generation int32, told []byte) {
	versions := l.stored[group]
	if l.of(group).fold.consumers[group] != nil {
		return // what it has may have changed since
	}
	for i := len(versions) - 1; i >= 0; i-- {
		g := versions[i].group
		if g == nil || g.Generation != generation {
			continue
		}
		for k := range g.Members {
			if m := &g.Members[k]; m.MemberID == member {
				if !bytes.Equal(m.Assignment, told) {
					l.broken("G1", "group %s, generation %d: member %s received the assignment %v, expected %v",
						group, generation, member, AssignedIn(told), AssignedIn(m.Assignment))
				}
				return
			}
		}
	}
}

// consumerVersion is what was stored of a member from an event on.
type consumerVersion struct {
	since int64
	epoch int32
}

// enterConsumers takes note of where the members of a group are. No partition is ever two members'
// (G1).
func (l *Groups) enterConsumers(f *fold, group string) {
	g := f.consumers[group]
	if g == nil {
		return
	}
	if _, twice := g.owners(); twice != "" {
		l.broken("G1", "%s", group+": "+twice)
	}
	for id, m := range g.members { // any order: each by itself
		if !m.agrees() {
			l.broken("G2", "group %s: __consumer_offsets records that member %s received its partitions in the "+
				"epochs %v, expected %v", group,
				id, m.stored, m.since)
		}
		key := group + " " + id
		if versions := l.consumers[key]; len(versions) == 0 || versions[len(versions)-1].epoch != m.epoch {
			l.consumers[key] = append(versions, consumerVersion{l.event(), m.epoch})
		}
	}
	if len(g.members) > 1 {
		l.reach(mark.AssignedByBroker)
	}
}

// CheckConsumer: a member is told an epoch that the log says it had since it asked (G2).
func (l *Groups) CheckConsumer(group, id string, epoch int32, call int64) {
	versions := l.consumers[group+" "+id]
	for i := len(versions) - 1; i >= 0; i-- {
		if versions[i].epoch == epoch {
			return
		}
		if versions[i].since < call {
			break
		}
	}
	l.broken("G2", "group %s: the coordinator gave member %s epoch %d (requested at simulator event %d), which is "+
		"not among the member's epochs in __consumer_offsets: %v",
		group, id, epoch, call, versions)
}
