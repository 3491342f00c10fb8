package healing

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/clientlib/balance"
	"odradek/core/controller/demotion"
	"odradek/core/record"
)

// trial runs two healers that both consider themselves responsible.
type trial struct {
	cluster
	t         *rapid.T
	healers   [2]Healer
	changedMs int64             // when the online brokers last changed
	left      map[[2]int32]bool // the partitions and the brokers that they have left since then
}

func (r *trial) between(low, high int) int { return rapid.IntRange(low, high).Draw(r.t, "n") }

func newTrial(t *rapid.T) *trial {
	r := &trial{t: t, left: map[[2]int32]bool{}}
	goals := rapid.Permutation(strings.Split(allGoals, ",")).Draw(t, "goals")
	r.goals = strings.Join(goals[r.between(0, 3):], ",")
	var ids []int32
	for id := range r.between(3, 7) {
		ids = append(ids, int32(id))
		r.brokers = append(r.brokers, broker{rack: []string{"a", "b", "c", ""}[r.between(0, 3)], total: 100 * gib,
			foreign: int64(r.between(0, 3)) * 25 * gib, maintenance: r.between(0, 9) == 5})
	}
	if r.between(0, 3) == 2 {
		r.demoted = &demotion.Demotion{Broker: record.NodeID(r.between(0, len(ids)-1))}
	}
	for range r.between(3, 16) {
		r.add(int64(r.between(0, 12))*gib, rapid.Permutation(ids).Draw(t, "replicas")[:r.between(1, 3)]...)
	}
	return r
}

// disturb stops, starts or restarts a broker.
func (r *trial) disturb() {
	b := &r.brokers[r.between(0, len(r.brokers)-1)]
	b.down, b.epoch = !b.down && r.between(0, 2) < 2, b.epoch+1
	r.changedMs = r.nowMs
	clear(r.left)
}

// round lets both healers plan from the same survey, and reports whether anything has changed or still can.
func (r *trial) round() (active bool) {
	var decisions [2]Decision
	for i := range r.healers {
		r.healers[i].Observe(r.view())
		decisions[i] = r.healers[i].Decide(r.survey())
	}
	first := r.between(0, 1)
	for _, i := range []int{first, 1 - first} {
		r.healers[i].Observe(r.view())
		if d := &decisions[i]; len(d.Moves) > 0 && r.healers[i].Confirms(d) {
			r.checkDecision(d)
			for _, m := range d.Moves[:len(d.Moves)-r.between(0, len(d.Moves)-1)] { // a healer can die halfway
				r.checkAndStart(d.Goal, m)
			}
			active = true
		}
	}
	for i := range r.partitions {
		if p := &r.partitions[i]; p.moving() && r.leader(p) >= 0 && len(r.online(p.target)) == len(p.target) {
			active = true
			if r.between(0, 2) < 2 {
				p.replicas = p.target
			}
		}
	}
	r.nowMs += delayMs / 4
	return active
}

func (r *trial) down() (ids []int32) {
	for _, p := range r.partitions {
		all := slices.Concat(p.replicas, p.target)
		ids = append(ids, except(all, r.online(all))...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (r *trial) racks(ids []int32) int {
	set := map[string]bool{"": true}
	for _, id := range ids {
		set[r.brokers[id].rack] = true
	}
	return len(set) - 1
}

// distrusted reports whether a broker is alone in its rack, although other brokers share one.
func (r *trial) distrusted(id int32) bool {
	size := map[string]int{}
	for _, b := range r.brokers {
		size[b.rack]++
	}
	delete(size, "")
	return size[r.brokers[id].rack] == 1 && max(size["a"], size["b"], size["c"]) > 1
}

func (r *trial) moving() bool {
	return slices.ContainsFunc(r.partitions, func(p partition) bool { return p.moving() })
}

func (r *trial) receives(id int32) bool {
	return !r.brokers[id].down && !r.brokers[id].maintenance && !r.demoted.Of(record.NodeID(id))
}

func (r *trial) require(holds bool, rule string, subject any) {
	if !holds {
		r.t.Fatalf("%+v breaks the rule that %s: %+v", subject, rule, r.cluster)
	}
}

func (r *trial) checkDecision(d *Decision) {
	r.require(strings.Contains(r.goals, string(d.Goal)), "only configured goals run", d)
	r.require(r.nowMs-r.changedMs >= delayMs, "healing waits for the delay", d)
	r.require(len(r.down()) < 2, "at most one broker is down", d)
	r.require(d.Goal == DeadBrokers || !r.moving(), "only dead-brokers runs beside other moves", d)
}

func (r *trial) checkAndStart(goal Goal, m balance.Move) {
	p := &r.partitions[m.Partition]
	arriving, leaving, gained := except(m.To, p.target), except(p.target, m.To), r.racks(m.To)-r.racks(p.target)
	r.require(r.leader(p) >= 0, "offline partitions stay", m)
	r.require(len(m.To) == len(p.target) && len(arriving) == len(leaving) && gained >= 0, "nothing is reduced", m)
	r.require(goal != Racks || gained == len(arriving), "each copy adds a rack", m)
	r.require(!slices.ContainsFunc(arriving, r.distrusted), "every goal distrusts a lone broker", m)
	p.target = m.To
	for _, id := range arriving {
		_, peak := r.used(id)
		r.require(r.receives(id) && peak <= 85*gib, "only healthy brokers with room receive replicas", m)
		r.require(!r.left[[2]int32{m.Partition, id}], "no replica moves back", m)
	}
	for _, id := range leaving {
		b := r.brokers[id]
		used, _ := r.used(id)
		r.require(b.down == (goal == DeadBrokers) && !(b.down && b.maintenance), "only dead brokers are replaced", m)
		r.require(goal != Disks || used >= 90*gib, "only full disks are relieved", m)
		r.left[[2]int32{m.Partition, id}] = true
	}
}

// checkHealed verifies that no single allowed move would serve dead-brokers, disks or racks.
func (r *trial) checkHealed() {
	for i, p := range r.partitions {
		settled := !r.moving() && len(r.online(p.target)) == len(p.target)
		for to := range int32(len(r.brokers)) {
			_, peak := r.used(to)
			if r.leader(&p) < 0 || slices.Contains(p.target, to) || !r.receives(to) || peak+p.bytes >= 85*gib ||
				r.left[[2]int32{int32(i), to}] || r.distrusted(to) {
				continue
			}
			for _, from := range p.target {
				b, gained := r.brokers[from], r.racks(append(except(p.target, []int32{from}), to))-r.racks(p.target)
				used, _ := r.used(from)
				for goal, due := range map[Goal]bool{DeadBrokers: b.down && !b.maintenance,
					Racks: settled && gained > 0 && b.rack != "",
					Disks: settled && used >= 90*gib && p.bytes > 0} {
					r.require(!due || gained < 0 || !strings.Contains(r.goals, string(goal)), string(goal)+" is met", p)
				}
			}
		}
	}
}

func TestHealingConvergesWithinItsRules(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newTrial(t)
		for range r.between(0, 4) {
			r.disturb()
			for range r.between(1, 8) {
				r.round()
			}
		}
		for rounds, quiet := 0, 0; quiet < 8; rounds++ {
			r.require(rounds < 300, "healing converges", rounds)
			if quiet++; r.round() {
				quiet = 0
			}
		}
		if len(r.down()) < 2 {
			r.checkHealed()
		}
	})
}
