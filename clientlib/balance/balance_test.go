package balance

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const mib, gib = int64(1) << 20, int64(1) << 30

// roundRobinCluster returns a cluster whose partitions are assigned round-robin to its first used brokers.
func roundRobinCluster(brokers, used, racks, partitions, replicas int, size func(int) (bytes, rate int64)) *Cluster {
	c := &Cluster{}
	for i := range brokers {
		b := Broker{ID: int32(i + 1)}
		if racks > 0 {
			b.Rack = fmt.Sprint("r", i%racks)
		}
		c.Brokers = append(c.Brokers, b)
	}
	for i := range partitions {
		p := Partition{Topic: fmt.Sprint("t", i/20), Partition: int32(i % 20), Leader: int32(i%used + 1)}
		for j := range replicas {
			p.Replicas = append(p.Replicas, int32((i+j)%used+1))
		}
		p.Bytes, p.Rate = size(i)
		c.Partitions = append(c.Partitions, p)
	}
	return c
}

func fixedSize(bytes int64) func(int) (int64, int64) {
	return func(int) (int64, int64) { return bytes, 0 }
}

// randomCluster returns a random cluster that includes every kind of obstacle to a move.
func randomCluster(seed uint64) (*Cluster, *rand.Rand) {
	r := rand.New(rand.NewPCG(seed, 47))
	brokers := 2 + r.IntN(8)
	c := roundRobinCluster(brokers, brokers, r.IntN(4), r.IntN(80), 0, func(int) (int64, int64) {
		return r.Int64N(1 << r.IntN(34)), r.Int64N(1 << r.IntN(24))
	})
	used, brokerBytes := 1+r.IntN(brokers), make([]int64, brokers+1)
	for i := range c.Partitions {
		p := &c.Partitions[i]
		for _, at := range r.Perm(used)[:1+r.IntN(min(used, 3))] {
			p.Replicas, brokerBytes[at] = append(p.Replicas, int32(at+1)), brokerBytes[at]+p.Bytes
		}
		switch p.Leader = p.Replicas[0]; r.IntN(30) {
		case 0:
			p.Leader = -1
		case 1:
			p.Unsettled, p.Coming = true, p.Replicas[len(p.Replicas)-1:]
		case 2:
			p.Unsettled, p.Replicas = true, append(p.Replicas, 99) // an unknown broker
		}
	}
	for i := range c.Brokers {
		b := &c.Brokers[i]
		b.Fenced, b.Cordoned = r.IntN(12) == 0, r.IntN(12) == 0
		if r.IntN(3) > 0 {
			free := r.Int64N(40 * gib)
			b.Dirs = []Dir{{Path: "/a", Total: brokerBytes[i] + free + 1, Free: free, Cordoned: r.IntN(20) == 0}}
		}
	}
	return c, r
}

func racksOf(c *Cluster, replicas []int32) int {
	racks := map[string]bool{}
	for _, b := range c.Brokers {
		if slices.Contains(replicas, b.ID) && b.Rack != "" {
			racks[b.Rack] = true
		}
	}
	return len(racks)
}

// checkAndApply checks a plan against the guarantees of the package, and returns the cluster after the plan.
func checkAndApply(t testing.TB, c *Cluster, plan Plan) *Cluster {
	t.Helper()
	after := &Cluster{Brokers: c.Brokers, Partitions: slices.Clone(c.Partitions)}
	incoming, moves := map[int32]int64{}, plan.Moves
	for i := range after.Partitions {
		p := &after.Partitions[i]
		if len(moves) == 0 || moves[0].Topic != p.Topic || moves[0].Partition != p.Partition {
			continue
		}
		m := moves[0]
		moves, p.Replicas = moves[1:], m.To
		if !slices.Equal(m.From, c.Partitions[i].Replicas) || slices.Equal(m.From, m.To) || p.Leader < 0 ||
			len(slices.Compact(slices.Sorted(slices.Values(m.To)))) != len(m.From) ||
			racksOf(c, m.To) < racksOf(c, m.From) && !c.FewerRacks {
			t.Fatalf("%+v of %+v", m, c.Partitions[i])
		}
		for _, id := range m.To {
			if !slices.Contains(m.From, id) {
				incoming[id] += p.Bytes
				m.Bytes -= p.Bytes
			}
		}
		if m.Bytes != 0 {
			t.Fatalf("%+v: Bytes differs from the size of the new replicas", m)
		}
	}
	if len(moves) > 0 {
		t.Fatalf("%+v matches no partition", moves[0])
	}
	checkReceivers(t, c, incoming)
	for i, want := range newState(after).before {
		got := plan.After[slices.IndexFunc(plan.After, func(l Load) bool { return l.Broker == want.Broker })]
		if want.In, want.Out = incoming[want.Broker], got.Out; got != want {
			t.Fatalf("load %d is %+v, want %+v", i, got, want)
		}
	}
	return after
}

func checkReceivers(t testing.TB, c *Cluster, incoming map[int32]int64) {
	t.Helper()
	for id, bytes := range incoming {
		i := slices.IndexFunc(c.Brokers, func(b Broker) bool { return b.ID == id })
		if i < 0 || c.Brokers[i].Fenced || c.Brokers[i].Cordoned {
			t.Fatalf("unavailable broker %d receives replicas", id)
		}
		for j := range c.Partitions {
			if slices.Contains(c.Partitions[j].Coming, id) {
				bytes += c.Partitions[j].Bytes
			}
		}
		for _, d := range c.Brokers[i].Dirs {
			if d.Cordoned || (d.Total-d.Free+bytes-100)*100 > d.Total*85 {
				t.Fatalf("broker %d receives %d bytes, which %+v cannot accept", id, bytes, d)
			}
		}
	}
}

func spread(loads []Load, of func(Load) int64) (low, high int64) {
	low = of(loads[0])
	for _, l := range loads {
		low, high = min(low, of(l)), max(high, of(l))
	}
	return low, high
}

func bytesOf(l Load) int64 { return l.Bytes }
func rateOf(l Load) int64  { return l.Rate }

func TestEvenRespectsConstraints(t *testing.T) {
	moved := 0
	for seed := range uint64(1500) {
		c, _ := randomCluster(seed)
		plan := Even(c)
		if fresh, _ := randomCluster(seed); !reflect.DeepEqual(c, fresh) || !reflect.DeepEqual(plan, Even(fresh)) {
			t.Fatalf("seed %d: the planner modified its input or is not deterministic", seed)
		}
		after := checkAndApply(t, c, plan)
		for i := range c.Partitions {
			if p := &c.Partitions[i]; p.Unsettled && !slices.Equal(p.Replicas, after.Partitions[i].Replicas) {
				t.Fatalf("seed %d: unsettled partition %+v was moved", seed, p)
			}
		}
		moved += len(plan.Moves)
		relieves := slices.ContainsFunc(c.Brokers, func(b Broker) bool { return nodeOf(&b).excessBytes > 0 })
		repairs := relieves || len(SpreadRacks(c).Moves) > 0
		_, maxBefore := spread(plan.Before, bytesOf)
		if _, maxAfter := spread(plan.After, bytesOf); !repairs && maxAfter > maxBefore+max(maxBefore/100, mib) {
			t.Fatalf("seed %d: the largest broker grew from %d to %d bytes", seed, maxBefore, maxAfter)
		}
	}
	if moved < 10_000 {
		t.Errorf("only %d moves in total, too few to exercise the constraints", moved)
	}
}

func TestAddAndDrainRespectConstraints(t *testing.T) {
	causes := map[Cause]int{}
	for seed := range uint64(1500) {
		c, r := randomCluster(seed)
		id := 1 + r.Int32N(int32(len(c.Brokers)))
		plan := Add(c, id)
		checkAndApply(t, c, plan)
		if slices.ContainsFunc(plan.After, func(l Load) bool { return l.In > 0 && l.Broker != id }) {
			t.Fatalf("seed %d: brokers other than %d receive replicas: %+v", seed, id, plan.After)
		}
		c.FewerRacks = r.IntN(4) == 0
		gone := []int32{id, 99}
		plan = Drain(c, gone...)
		for i, p := range checkAndApply(t, c, plan).Partitions {
			for _, id := range c.Partitions[i].Replicas {
				stuckIndex := slices.IndexFunc(plan.Stuck, func(s Stuck) bool {
					return s.Topic == p.Topic && s.Partition == p.Partition && s.Broker == id
				})
				if stays := !slices.Contains(gone, id) || stuckIndex >= 0; stays != slices.Contains(p.Replicas, id) {
					t.Fatalf("seed %d: %+v becomes %v; stuck: %v", seed, c.Partitions[i], p.Replicas, plan.Stuck)
				}
			}
		}
		for _, s := range plan.Stuck {
			causes[s.Why]++
		}
	}
	if len(causes) != 4 {
		t.Errorf("not all causes occurred: %v", causes)
	}
}

func TestShareOfANewBroker(t *testing.T) {
	for _, bytes := range []int64{0, gib} {
		c := roundRobinCluster(4, 3, 0, 24, 3, fixedSize(bytes))
		for _, plan := range []Plan{Add(c, 4), Even(c)} {
			for _, l := range plan.After {
				if l.Replicas != 18 || l.Leaders != 6 {
					t.Errorf("partitions of %d bytes: %+v", bytes, l)
				}
			}
			if plan.Bytes() != 18*bytes || plan.Seconds(gib) != 18*bytes/gib {
				t.Errorf("the plan copies %d bytes in %d s", plan.Bytes(), plan.Seconds(gib))
			}
			if again := Even(checkAndApply(t, c, plan)); len(again.Moves) > 0 {
				t.Errorf("a balanced cluster needs further moves: %+v", again.Moves)
			}
		}
	}
}

// Brokers of equal size swap hot replicas for cold ones.
func TestRates(t *testing.T) {
	c := roundRobinCluster(2, 2, 0, 8, 1, func(i int) (int64, int64) { return gib, int64(1-i%2) * mib })
	plan := Even(c)
	checkAndApply(t, c, plan)
	for _, l := range plan.After {
		if l.Bytes != 4*gib || l.Rate != 2*mib || len(plan.Moves) != 4 {
			t.Errorf("%+v after %d moves", l, len(plan.Moves))
		}
	}
}

// One huge partition cannot be balanced, so moving the small ones is not worthwhile.
func TestSkipsMovesWithLittleGain(t *testing.T) {
	c := roundRobinCluster(2, 2, 0, 40, 1, fixedSize(5*mib))
	c.Partitions[0].Bytes = 500 * gib
	if plan := Even(c); len(plan.Moves) > 0 {
		t.Errorf("%d moves", len(plan.Moves))
	}
}

func TestFullDisk(t *testing.T) {
	c := roundRobinCluster(2, 2, 0, 20, 1, fixedSize(gib))
	c.Brokers[0].Dirs = []Dir{{Total: 10 * gib, Free: 0}}
	plan := Even(c)
	if checkAndApply(t, c, plan); plan.After[0].Bytes != 8*gib {
		t.Errorf("%+v", plan.After)
	}
}

func TestStuckReplicas(t *testing.T) {
	for want, change := range map[Cause]func(c *Cluster){
		0:        func(*Cluster) {},
		NoBroker: func(c *Cluster) { c.Brokers[3].Cordoned = true },
		NoRack:   func(c *Cluster) { c.Brokers[3].Rack = "r1" },
		NoRoom:   func(c *Cluster) { c.Brokers[3].Dirs = []Dir{{Total: 10 * gib, Free: 2 * gib}} },
		NoLeader: func(c *Cluster) { c.Partitions[0].Leader = -1 },
	} {
		c := roundRobinCluster(4, 3, 3, 1, 3, fixedSize(gib))
		change(c)
		plan := Drain(c, 1)
		if want == 0 && (len(plan.Stuck) > 0 || !slices.Equal(plan.Moves[0].To, []int32{4, 2, 3})) ||
			want != 0 && (len(plan.Moves) > 0 || plan.Stuck[0] != Stuck{"t0", 0, 1, want}) {
			t.Errorf("%v: %+v", want, plan)
		}
		if c.FewerRacks = true; (len(Drain(c, 1).Moves) == 1) != (want == 0 || want == NoRack) {
			t.Errorf("%v, with fewer racks: %+v", want, Drain(c, 1))
		}
	}
}

func TestGrow(t *testing.T) {
	c := roundRobinCluster(5, 2, 2, 4, 2, fixedSize(gib))
	c.Brokers[4].Cordoned = true
	if got, want := Grow(c, "t0", 4), [][]int32{{3, 4}, {4, 3}, {3, 4}, {4, 3}}; !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	c.Brokers[3].Fenced = true // broker 2 is more loaded, but is the only one left in its rack
	if got := Grow(c, "t0", 1); !reflect.DeepEqual(got, [][]int32{{3, 2}}) {
		t.Errorf("%v", got)
	}
	c.Brokers[0].Fenced, c.Brokers[1].Fenced = true, true
	if Grow(c, "t0", 1) != nil || Grow(c, "other", 1) != nil {
		t.Error("Grow placed partitions that cannot be placed")
	}
}

func TestEmptyDir(t *testing.T) {
	b := &Broker{ID: 1, Dirs: []Dir{{Path: "/a"}, {Path: "/b", Total: 100 * gib, Free: 25 * gib},
		{Path: "/c", Total: 100 * gib, Free: 21 * gib}, {Path: "/d", Cordoned: true}}}
	replicas := []Stored{{"t", 0, "/a", 5 * gib}, {"t", 1, "/a", 8 * gib}, {"t", 2, "/a", 3 * gib}, {"t", 3, "/b", 1}}
	moves, stuck := EmptyDir(b, replicas, "/a")
	if !slices.Equal(moves, []DirMove{{replicas[1], 1, "/b"}, {replicas[0], 1, "/c"}}) ||
		!slices.Equal(stuck, []Stuck{{"t", 2, 1, NoRoom}}) {
		t.Errorf("%+v, %+v", moves, stuck)
	}
	b.Dirs = b.Dirs[:1]
	if _, stuck := EmptyDir(b, replicas, "/a"); len(stuck) != 3 || stuck[0].Why != NoDir {
		t.Errorf("%+v", stuck)
	}
}

func TestGiven(t *testing.T) {
	c := roundRobinCluster(6, 3, 3, 2, 2, fixedSize(gib))
	c.Brokers[4].Fenced, c.Brokers[5].Cordoned = true, true
	c.Brokers[3].Dirs = []Dir{{Total: 2 * gib, Free: gib}}
	to := func(partition int32, ids ...int32) Move { return Move{Topic: "t0", Partition: partition, To: ids} }
	for want, moves := range map[string][]Move{
		`partition 2 of topic "t0" does not exist`: {to(2, 1)}, "t0-0 is listed twice": {to(0, 1), to(0, 2)},
		"the replica list is empty": {to(0)},
		"broker 7 does not exist":   {to(0, 7)}, "broker 3 is listed twice": {to(0, 3, 3)}, "is offline": {to(0, 5)},
		"undrain 6": {to(0, 6)},
	} {
		if _, _, err := Given(c, moves); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	plan, warnings, err := Given(c, []Move{to(0, 1, 4), to(1, 2, 3)})
	if err != nil || len(plan.Moves) != 1 || plan.Bytes() != gib || len(warnings) != 2 || plan.After[1].Replicas != 1 {
		t.Errorf("%+v, %q, %v", plan, warnings, err)
	}
}

// largeCluster returns a cluster that has grown by a quarter, with a few large partitions among many small ones. The
// partitions that broker 1 leads have a higher write rate.
func largeCluster(brokers, partitions int) *Cluster {
	r := rand.New(rand.NewPCG(1, 2))
	used := brokers * 4 / 5
	return roundRobinCluster(brokers, used, 5, partitions, 3, func(i int) (int64, int64) {
		rate := r.Int64N(1 << r.IntN(20))
		if i%used == 0 {
			rate *= 8
		}
		return r.Int64N(1 << (20 + r.IntN(14))), rate
	})
}

func checkBalanced(t testing.TB, c *Cluster, plan Plan) {
	t.Helper()
	checkAndApply(t, c, plan)
	for _, m := range []struct {
		name    string
		of      func(Load) int64
		percent int64
	}{
		{"bytes", bytesOf, 3}, {"rate", rateOf, 12}, {"replicas", func(l Load) int64 { return int64(l.Replicas) }, 15},
		{"leaders", func(l Load) int64 { return int64(l.Leaders) }, 3},
	} {
		if low, high := spread(plan.After, m.of); (high-low)*100 > m.percent*high {
			t.Errorf("%s: from %d to %d", m.name, low, high)
		}
	}
	var needed int64
	for i, l := range plan.After {
		needed += max(0, l.Bytes-plan.Before[i].Bytes)
	}
	if plan.Bytes() > needed*11/10 {
		t.Errorf("the plan copies %d bytes, but only %d are needed", plan.Bytes(), needed)
	}
}

func TestLarge(t *testing.T) {
	c := largeCluster(15, 5000)
	checkBalanced(t, c, Even(c))
}

func BenchmarkEven(b *testing.B) {
	c := largeCluster(50, 100_000)
	var plan Plan
	b.ReportAllocs()
	for b.Loop() {
		plan = Even(c)
	}
	b.ReportMetric(float64(len(plan.Moves)), "moves")
	checkBalanced(b, c, plan)
}

func BenchmarkDrain(b *testing.B) {
	c := largeCluster(50, 100_000)
	b.ReportAllocs()
	for b.Loop() {
		Drain(c, 1, 2, 3, 4, 5)
	}
}
