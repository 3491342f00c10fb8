package healing

import (
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/balance"
	"odradek/core/image"
	"odradek/core/record"
)

// operator holds what a healer knows about the reassignments and cancellations of other clients.
type operator struct {
	ledger
	watched *image.Image              // as of the last call of Watch
	recent  []notice                  // empty while this broker is the healer
	own     map[partitionName][]int32 // the targets that this healer has requested, but not seen yet
	changes int                       // counts the observations in which another client had changed a target
	moving  bool                      // reassignments have been in progress since the last of them
	movedMs int64                     // when moving was last set
}

// takeoverMs exceeds the usual time from the failure of a healer until its broker is fenced.
const takeoverMs = 30_000

// notice holds the overrides for the changes in one observation.
type notice struct {
	atMs    int64
	entries overrides
}

// Starting records that the caller is about to start the moves of a decision, so that they do not count as an
// operator's.
func (h *Healer) Starting(d *Decision) {
	h.operator.own = make(map[partitionName][]int32, len(d.Moves))
	for _, m := range d.Moves {
		h.operator.own[partitionName{m.Topic, m.Partition}] = m.To
	}
}

// Watch suspends the goals that could undo what other clients have reassigned or cancelled since the last call. Call it
// after each Observe.
func (h *Healer) Watch() {
	o, v := &h.operator, &h.view
	if v.Config.HealingGoals == "" {
		return
	}
	var moves []balance.Move
	if o.watched != nil && o.watched != v.Image {
		moves = o.compare(o.watched, v.Image)
	}
	entries, lifted := overridesFor(moves, o.watched, v.Image)
	o.watched = v.Image
	if !h.acts() {
		o.rememberForTakeover(entries, v)
		return
	}
	for _, n := range o.recent {
		o.add(n.entries)
	}
	o.recent = nil
	if len(moves) > 0 {
		o.add(entries)
		o.expire(lifted)
		o.changes, o.moving = o.changes+1, true
	}
	if o.moving {
		o.movedMs, o.moving = v.NowMs, h.census.moving > 0
	}
}

// rememberForTakeover keeps the entries that the healer may have failed to save. This broker cannot tell the healer's
// moves from an operator's, but the entries for the healer's moves are seldom in force. The exception is the entry for
// a replaced broker, which is therefore left out.
func (o *operator) rememberForTakeover(entries overrides, v *View) {
	entries = slices.DeleteFunc(entries, func(entry string) bool {
		subject, emptied := strings.CutPrefix(entry, override(NewBrokers, ""))
		id, _ := strconv.Atoi(subject)
		return emptied && !isOnline(v.Image, int32(id))
	})
	o.recent = append(o.recent, notice{v.NowMs, entries})
	saved := parseOverrides(StoredOverrides(v.Image))
	for i := range o.recent {
		o.recent[i].entries = o.recent[i].entries.without(saved)
	}
	o.recent = slices.DeleteFunc(o.recent, func(n notice) bool {
		return len(n.entries) == 0 || v.NowMs-n.atMs > takeoverMs
	})
}

func isOnline(img *image.Image, id int32) bool {
	b, ok := img.Broker(record.NodeID(id))
	return ok && !b.Fenced
}

// compare returns the changes that other clients have made to the targets between two images.
func (o *operator) compare(before, after *image.Image) (moves []balance.Move) {
	for t := range after.Topics() {
		old, existed := before.TopicByID(t.ID)
		if !existed || old == t {
			continue
		}
		for i, was := range old.Partitions[:min(len(old.Partitions), len(t.Partitions))] {
			if was.Equal(t.Partitions[i]) {
				continue
			}
			m := o.foreignMove(partitionName{t.Name, int32(i)}, was, t.Partitions[i])
			if !sameBrokers(m.From, m.To) {
				moves = append(moves, m)
			}
		}
	}
	return moves
}

// foreignMove returns the change of a partition's target, or the zero value if this healer has requested it. A
// cancellation is a move from the abandoned target to the original replicas.
func (o *operator) foreignMove(name partitionName, was, is *image.Partition) balance.Move {
	m := balance.Move{Topic: name.topic, Partition: name.partition, From: targetOf(was), To: targetOf(is)}
	requested, pending := o.own[name]
	switch {
	case pending && sameBrokers(m.To, requested):
		delete(o.own, name)
		return balance.Move{}
	case pending && sameBrokers(m.From, m.To) && is.PartitionEpoch >= was.PartitionEpoch+2:
		delete(o.own, name)
		m.From = requested // it was started and cancelled between two observations
	}
	return m
}

// overridesFor returns an entry for each goal that could undo one of the moves, and the entries for the emptied brokers
// that the moves have filled again.
func overridesFor(moves []balance.Move, before, img *image.Image) (entries, lifted overrides) {
	if len(moves) == 0 {
		return nil, nil
	}
	racks, wasSparse, isSparse := racksOf(brokersWithRacks(img)), sparseBrokers(before), sparseBrokers(img)
	var suspend, lift []string
	for _, m := range moves {
		for _, id := range removed(m) {
			if isSparse(id) {
				suspend = append(suspend, override(NewBrokers, id))
			}
		}
		for _, id := range added(m) {
			if isOnline(img, id) {
				suspend = append(suspend, override(Disks, id))
			} else {
				suspend = append(suspend, override(DeadBrokers, id))
			}
			if wasSparse(id) && !isSparse(id) {
				lift = append(lift, override(NewBrokers, id))
			}
		}
		if racks.couldSpanMore(m.To) {
			suspend = append(suspend, override(Racks, m.Topic))
		}
	}
	return entries.with(suspend), lifted.with(lift)
}

// sparseBrokers returns a test for whether a broker is in the targets of less than half the mean number of partitions.
// That holds for each broker that is underloaded.
func sparseBrokers(img *image.Image) func(id int32) bool {
	replicas, all := map[int32]int{}, 0
	for t := range img.Topics() {
		for _, p := range t.Partitions {
			for _, id := range p.Target() {
				replicas[int32(id)]++
				all++
			}
		}
	}
	online := len(membersOf(img))
	return func(id int32) bool { return 2*online*replicas[id] < all }
}

// quietInMs returns how long the goals other than DeadBrokers must still wait after the moves of other clients.
func (o *operator) quietInMs(v *View) int64 {
	if o.changes == 0 {
		return 0
	}
	return v.Config.HealingDelayMs - (v.NowMs - o.movedMs)
}

func brokersWithRacks(img *image.Image) (list []balance.Broker) {
	for b := range img.Brokers() {
		if b.Rack != nil {
			list = append(list, balance.Broker{ID: int32(b.ID), Rack: *b.Rack})
		}
	}
	return list
}

func targetOf(p *image.Partition) (ids []int32) {
	for _, id := range p.Target() {
		ids = append(ids, int32(id))
	}
	return ids
}

func sameBrokers(a, b []int32) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id int32) bool { return !slices.Contains(b, id) })
}
