package sim

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/metadata"
	"odradek/core/prng"
	"odradek/core/quorum"
	"odradek/disk/segment"
	"odradek/disk/vfs/memory"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// voting is what a world has whose voters change: the disks that each controller has ever had,
// and the operators.
type voting struct {
	w         *Driver
	opt       *VoterOptions
	rng       prng.Source
	disks     [][]*controllerDisk // by node; the first is in it
	operators []*voterOperator

	apart []*node // stay cut off when faults have stopped, while the others must get on
	since Time    // from when they must
}

// controllerDisk is a disk with the configuration that goes with it.
type controllerDisk struct {
	oracle.Voter
	out    *oracle.Disk // nil: it is in its node
	static bool         // its configuration names controller.quorum.voters
	founds bool
	lost   bool // it left a static quorum, which could not tell it from the next: it is not put back
}

// beginVoting formats the disks, and sets the operators to work.
func (w *Driver) beginVoting() {
	c := &voting{w: w, opt: &w.opt.Voters, rng: source(w.opt.Seed, forVoters+1)}
	w.voting, w.membership = c, c
	var first oracle.Voters
	var initial []image.Voter
	for i, n := range w.nodes {
		d := &controllerDisk{Voter: oracle.Voter{ID: n.self(), Directory: n.newUUID()}}
		c.disks = append(c.disks, []*controllerDisk{d})
		switch {
		case c.opt.Static && i < c.opt.First:
			first, d.static = append(first, oracle.Voter{ID: d.ID}), true
		case i < c.opt.First:
			first, d.founds = append(first, d.Voter), c.opt.First == 1
			initial = append(initial, image.Voter{ID: d.ID, DirectoryID: d.Directory, Max: image.KRaftDynamic,
				Endpoints: []image.VoterEndpoint{{Name: listenerName(true), Host: n.name, Port: 9093}}})
		default:
			d.static = c.opt.Static && !w.opt.Nodes[i].Voter && c.rng.IntN(2) == 0
		}
	}
	w.quorum.Changes(first)
	for i, n := range w.nodes {
		var file *contract.Store
		if i < len(initial) && len(initial) > 1 {
			file = new(metadata.FirstVoters(initial, wallBase))
		}
		c.insert(n, c.formatted(c.disks[i][0], file))
		w.quorum.Swapped(c.disks[i][0].Voter, nil)
	}
	for i := range 2 {
		c.operators = append(c.operators, newVoterOperator(c, int32(i)))
	}
	if c.opt.Away > 0 {
		w.after(c.opt.Away, event{kind: evVoters, n: goesAway})
	}
}

// formatted returns a new disk as a first start leaves it, with one file beside its metadata log.
func (c *voting) formatted(d *controllerDisk, file *contract.Store) *oracle.Disk {
	disk := oracle.NewDisk(memory.New(), 1, int(c.w.opt.Journal.Part))
	dir := segment.OpenDir(disk.Mount(), 0)
	var err error
	if file != nil {
		err = dir.WriteFirstFile(*file)
	}
	if err == nil {
		err = dir.WriteProperties(segment.Properties{ClusterID: c.w.cluster, NodeID: d.ID, DirectoryID: d.Directory})
	}
	if err != nil {
		panic("the simulator cannot format a disk: " + err.Error())
	}
	disk.Crash()
	return disk
}

// insert puts a disk into a node that is down, and returns the one that was there.
func (c *voting) insert(n *node, disk *oracle.Disk) (out *oracle.Disk) {
	out = new(*n.disk)
	*n.disk = *disk
	n.hookDisk()
	n.disk.SetQuota(-1)
	return out
}

// identity is what a node's configuration says of the quorum. voters are all controllers.
func (c *voting) identity(n *node, voters []string) []contract.KeyValue {
	var servers []string
	for _, v := range c.w.voters() {
		servers = append(servers, v.address(true))
	}
	list := []contract.KeyValue{{Key: "controller.quorum.bootstrap.servers", Value: strings.Join(servers, ",")},
		{Key: "controller.quorum.voters"}}
	switch d := c.disks[n.id][0]; {
	case d.static:
		list[1].Value = strings.Join(voters[:c.opt.First], ",")
	case d.founds && !c.opt.Asks && c.w.opt.Seed%2 == 0: // the first node of a cluster that was never to grow
		return list[1:]
	}
	return list
}

// start is what a node is started with, beside its configuration.
func (c *voting) start(n *node) contract.QuorumStart {
	d := c.disks[n.id][0]
	return contract.QuorumStart{Joins: !d.static && (!d.founds || c.opt.Asks), Founds: d.founds,
		Replaces: n.abstains(), Leaves: c.opt.Leaves}
}

// abstains reports whether a node's disk stands in for a lost one, and has not caught up.
func (n *node) abstains() bool {
	_, err := n.disk.Peek(contract.ReplacesSlot.Name)
	return err == nil
}

// swaps gives a controller that is down another disk: an empty one, or one that it had before. It
// reports whether the node can start. A dynamic quorum takes that at any time.
func (c *voting) swaps(n *node) bool {
	had, static := c.disks[n.id], c.w.quorum.Committed().Static()
	switch {
	case c.w.opt.Nodes[n.id].Broker: // what becomes of partitions is for other worlds
		return true
	case static && (!had[0].static || c.opt.First < 3):
		return true
	case c.opt.Static && !c.staticSpares(n, static):
		return false
	}
	if i := c.rng.IntN(len(had) + 1); i > 0 && i < len(had) && !had[i].lost {
		c.putBack(n, i)
		return true
	}
	d := &controllerDisk{Voter: oracle.Voter{ID: n.self(), Directory: n.newUUID()},
		static: had[0].static && (static || c.rng.IntN(2) == 0)}
	var file *contract.Store
	if d.static {
		file = &contract.Store{Slot: contract.ReplacesSlot, Bytes: []byte("lost")}
		c.w.reach(mark.StaticReplaced)
	}
	had[0].lost, d.out = static, c.formatted(d, file)
	c.disks[n.id] = append(had, d)
	c.swap(n, len(had))
	c.w.reach(mark.VoterWiped)
	return true
}

// staticSpares says when a disk may go in a world that began static. Static voters do not know
// disks: so nobody may still lead or stand in an epoch that the lost one has seen end, and nothing
// that it has said may be on its way. That takes seconds, and to change a disk takes longer.
func (c *voting) staticSpares(n *node, static bool) bool {
	w := c.w
	for _, v := range w.voters() {
		if v == n {
			continue
		}
		if v.p != nil && v.p.booted {
			if q := v.quorum(); (leads(&q) || q.Role == quorum.Candidate) && q.Epoch < w.quorum.Epoch() {
				return false
			}
		}
		if static && c.disks[v.id][0].static && (v.abstains() ||
			w.quorum.StoredEpoch(v.self()) < w.quorum.StoredEpoch(n.self())) {
			return false
		}
	}
	return !static || !stillHeard(n) && len(w.quorum.InQuestion()) == 1
}

func (c *voting) putBack(n *node, i int) {
	c.swap(n, i)
	c.w.reach(mark.DiskPutBack)
}

// swap has a node that is down go on with another of its disks.
func (c *voting) swap(n *node, i int) {
	had := c.disks[n.id]
	had[0].out, had[i].out = c.insert(n, had[i].out), nil
	had[0], had[i] = had[i], had[0]
	c.w.quorum.Swapped(had[0].Voter, had[i].out)
	n.logs.DiskLost()
	n.cutAt = 0
	c.w.note(n.name, fmt.Sprintf("has the disk %v", oracle.Voters{had[0].Voter}))
}

// lives reports whether a voter can take part.
func (c *voting) lives(v oracle.Voter) bool {
	n := c.w.nodes[v.ID-1]
	return v.Is(c.disks[n.id][0].Voter) && !slices.Contains(c.apart, n) && !(v.Directory.IsZero() && n.abstains())
}

// canElect reports whether a majority lives of all voters that may count.
func (c *voting) canElect() bool {
	return !slices.ContainsFunc(c.w.quorum.InQuestion(), func(s oracle.Voters) bool { return !s.Majority(c.lives) })
}

// electsBound is how long a majority that lives may take to elect, and the others to find its
// leader: each node that they ask in vain takes two seconds.
const electsBound = 40 * Second

// heal begins the end. In every second world as many controllers stay cut off as the quorum can do
// without, and disks that are out stay out. Who was away for long comes back to that.
func (c *voting) heal() {
	c.since = c.w.now
	if c.rng.IntN(2) == 0 && c.opt.Away == 0 {
		return
	}
	voters, first := c.w.voters(), c.rng.IntN(len(c.w.nodes))
	for k := range voters {
		n := voters[(first+k)%len(voters)]
		if c.apart = append(c.apart, n); !c.canElect() || c.opt.Away > 0 && n.id == 0 {
			c.apart = c.apart[:len(c.apart)-1]
			continue
		}
		c.w.note(n.name, "stays cut off")
		c.w.isolate(n, 1<<60)
	}
}

// checkHealed: a majority that lives elects, and all who reach its leader follow it (V5). Then the
// rest comes back, requests are carried out, and all nodes agree.
func (c *voting) checkHealed() {
	w := c.w
	var why string
	switch {
	case len(c.apart) > 0:
		if why = c.unled(); why == "" || !c.canElect() { // a change that was under way may need them
			c.apart, c.since, why = nil, w.now, ""
			w.mendWays()
			w.note("world", "all is healed")
		}
	case !c.canElect() && c.putBackVoters():
		c.since = w.now
	default:
		if why = w.unsettled(); why == "" {
			why = w.disagree()
		}
		if why == "" {
			w.judgeQuorum()
			w.phases.enter(phaseStop)
		}
	}
	if why != "" && w.now > c.since+electsBound {
		w.fail(Liveness, "V5", fmt.Sprintf("a majority of %v has lived for %s: %s", w.quorum.InQuestion(),
			w.now-c.since,
			why))
	}
}

// unled says who of the nodes that reach one another has no leader; "": all follow one.
func (c *voting) unled() string {
	leader := c.w.quorumLeader()
	if leader == nil || slices.Contains(c.apart, leader) || !leader.quorum().Active {
		return "nobody leads: " + c.w.states()
	}
	for _, n := range c.w.nodes {
		if slices.Contains(c.apart, n) {
			continue
		}
		if n.p == nil || !n.p.booted || n.quorum().Epoch != leader.quorum().Epoch || !n.quorum().Led {
			return n.name + " does not follow: " + c.w.states()
		}
	}
	return ""
}

// putBackVoters gives each node the disk that the quorum knows it by. It reports whether one lacked
// that.
func (c *voting) putBackVoters() (any bool) {
	named := slices.Concat(c.w.quorum.InQuestion()...)
	for _, n := range c.w.voters() {
		at := slices.IndexFunc(named, func(v oracle.Voter) bool { return v.ID == n.self() })
		if at < 0 {
			continue
		}
		if i := slices.IndexFunc(c.disks[n.id], func(d *controllerDisk) bool { return named[at].Is(d.Voter) }); i > 0 {
			if !n.strike(powerLoss) {
				n.losePower()
				n.cut = false
			}
			c.putBack(n, i)
			any = true
		}
	}
	return any
}
