package workload

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/metadata"
	"odradek/core/prng"
	"odradek/core/quorum"
	"odradek/disk/segment"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// voting is what a world has whose voters change: the disks that each controller has ever had,
// and the operators.
type voting struct {
	w         *Driver
	opt       *scenario.VoterOptions
	rng       prng.Source
	disks     [][]*controllerDisk // by node; the first is in it
	operators []*voterOperator

	apart []*cluster.Node // stay cut off when faults have stopped, while the others must get on
	since Time            // from when they must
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
	c := &voting{w: w, opt: &w.Opt.Voters, rng: scenario.Source(w.Opt.Seed, scenario.ForVoters+1)}
	w.Voting, w.Membership = c, c
	var first oracle.Voters
	var initial []image.Voter
	for i, n := range w.Nodes {
		d := &controllerDisk{Voter: oracle.Voter{ID: n.Self(), Directory: n.NewUUID()}}
		c.disks = append(c.disks, []*controllerDisk{d})
		switch {
		case c.opt.Static && i < c.opt.First:
			first, d.static = append(first, oracle.Voter{ID: d.ID}), true
		case i < c.opt.First:
			first, d.founds = append(first, d.Voter), c.opt.First == 1
			initial = append(initial, image.Voter{ID: d.ID, DirectoryID: d.Directory, Max: image.KRaftDynamic,
				Endpoints: []image.VoterEndpoint{{Name: cluster.ListenerName(true), Host: n.Name, Port: 9093}}})
		default:
			d.static = c.opt.Static && !w.Opt.Nodes[i].Voter && c.rng.IntN(2) == 0
		}
	}
	w.Quorum.Changes(first)
	for i, n := range w.Nodes {
		var file *contract.Store
		if i < len(initial) && len(initial) > 1 {
			file = new(metadata.FirstVoters(initial, scenario.WallBase))
		}
		c.insert(n, c.formatted(c.disks[i][0], file))
		w.Quorum.Swapped(c.disks[i][0].Voter, nil)
	}
	for i := range 2 {
		c.operators = append(c.operators, newVoterOperator(c, int32(i)))
	}
	if c.opt.Away > 0 {
		w.After(c.opt.Away, cluster.Event{Kind: cluster.EvVoters, N: goesAway})
	}
}

// formatted returns a new disk as a first start leaves it, with one file beside its metadata log.
func (c *voting) formatted(d *controllerDisk, file *contract.Store) *oracle.Disk {
	disk := oracle.NewDisk(memory.New(), 1, int(c.w.Opt.Journal.Part))
	dir := segment.OpenDir(disk.Mount(), 0)
	var err error
	if file != nil {
		err = dir.WriteFirstFile(*file)
	}
	if err == nil {
		err = dir.WriteProperties(segment.Properties{ClusterID: c.w.Cluster, NodeID: d.ID, DirectoryID: d.Directory})
	}
	if err != nil {
		panic("the simulator cannot format a disk: " + err.Error())
	}
	disk.Crash()
	return disk
}

// insert puts a disk into a node that is down, and returns the one that was there.
func (c *voting) insert(n *cluster.Node, disk *oracle.Disk) (out *oracle.Disk) {
	out = new(*n.Disk)
	*n.Disk = *disk
	n.HookDisk()
	n.Disk.SetQuota(-1)
	return out
}

// Identity is what a node's configuration says of the quorum. voters are all controllers.
func (c *voting) Identity(n *cluster.Node, voters []string) []contract.KeyValue {
	var servers []string
	for _, v := range c.w.Voters() {
		servers = append(servers, v.Address(true))
	}
	list := []contract.KeyValue{{Key: "controller.quorum.bootstrap.servers", Value: strings.Join(servers, ",")},
		{Key: "controller.quorum.voters"}}
	switch d := c.disks[n.ID][0]; {
	case d.static:
		list[1].Value = strings.Join(voters[:c.opt.First], ",")
	case d.founds && !c.opt.Asks && c.w.Opt.Seed%2 == 0: // the first node of a cluster that was never to grow
		return list[1:]
	}
	return list
}

// Start is what a node is started with, beside its configuration.
func (c *voting) Start(n *cluster.Node) contract.QuorumStart {
	d := c.disks[n.ID][0]
	return contract.QuorumStart{Joins: !d.static && (!d.founds || c.opt.Asks), Founds: d.founds,
		Replaces: n.Abstains(), Leaves: c.opt.Leaves}
}

// Swaps gives a controller that is down another disk: an empty one, or one that it had before. It
// reports whether the node can start. A dynamic quorum takes that at any time.
func (c *voting) Swaps(n *cluster.Node) bool {
	had, static := c.disks[n.ID], c.w.Quorum.Committed().Static()
	switch {
	case c.w.Opt.Nodes[n.ID].Broker: // what becomes of partitions is for other worlds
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
	d := &controllerDisk{Voter: oracle.Voter{ID: n.Self(), Directory: n.NewUUID()},
		static: had[0].static && (static || c.rng.IntN(2) == 0)}
	var file *contract.Store
	if d.static {
		file = &contract.Store{Slot: contract.ReplacesSlot, Bytes: []byte("lost")}
		c.w.Reach(mark.StaticReplaced)
	}
	had[0].lost, d.out = static, c.formatted(d, file)
	c.disks[n.ID] = append(had, d)
	c.swap(n, len(had))
	c.w.Reach(mark.VoterWiped)
	return true
}

// staticSpares says when a disk may go in a world that began static. Static voters do not know
// disks: so nobody may still lead or stand in an epoch that the lost one has seen end, and nothing
// that it has said may be on its way. That takes seconds, and to change a disk takes longer.
func (c *voting) staticSpares(n *cluster.Node, static bool) bool {
	w := c.w
	for _, v := range w.Voters() {
		if v == n {
			continue
		}
		if v.P != nil && v.P.Booted {
			if q := v.Quorum(); (cluster.Leads(&q) || q.Role == quorum.Candidate) && q.Epoch < w.Quorum.Epoch() {
				return false
			}
		}
		if static && c.disks[v.ID][0].static && (v.Abstains() || !listsRegistration(v) || c.catchingUp(v) ||
			w.Quorum.StoredEpoch(v.Self()) < w.Quorum.StoredEpoch(n.Self())) {
			return false
		}
	}
	return !static || !inject.StillHeard(n) && len(w.Quorum.InQuestion()) == 1
}

// catchingUp reports whether a voter with a replaced disk may lack its new registration. It is not ready then, and
// counts as restored.
func (c *voting) catchingUp(v *cluster.Node) bool {
	return len(c.disks[v.ID]) > 1 && c.w.Newest != nil && c.w.Quorum.EndOf(v.Self()) <= c.w.Newest.Offset()
}

// listsRegistration reports whether a voter's disk lists the process of its last registration. Otherwise the voter is
// not ready, and abstains again after a restart.
func listsRegistration(v *cluster.Node) bool {
	if v.W.Newest == nil || v.W.Newest.Controller(v.Self()) == nil {
		return true
	}
	text, _ := v.Disk.Peek(evidence.HistoryFile) // a missing file lists nothing
	return slices.Contains(evidence.ParseHistory(text).Incarnations, v.W.Newest.Controller(v.Self()).IncarnationID)
}

func (c *voting) putBack(n *cluster.Node, i int) {
	c.swap(n, i)
	c.w.Reach(mark.DiskPutBack)
}

// swap has a node that is down go on with another of its disks.
func (c *voting) swap(n *cluster.Node, i int) {
	had := c.disks[n.ID]
	had[0].out, had[i].out = c.insert(n, had[i].out), nil
	had[0], had[i] = had[i], had[0]
	c.w.Quorum.Swapped(had[0].Voter, had[i].out)
	n.Logs.DiskLost()
	n.CutAt = 0
	c.w.Note(n.Name, fmt.Sprintf("has the disk %v", oracle.Voters{had[0].Voter}))
}

// lives reports whether a voter can take part.
func (c *voting) lives(v oracle.Voter) bool {
	n := c.w.Nodes[v.ID-1]
	return v.Is(c.disks[n.ID][0].Voter) && !slices.Contains(c.apart, n) &&
		!(v.Directory.IsZero() && (n.Abstains() || c.abstainsAgain(n)))
}

// abstainsAgain reports whether a voter with a replaced disk has restarted before it was ready, and has noticed that.
func (c *voting) abstainsAgain(v *cluster.Node) bool {
	text, _ := v.Disk.Peek(evidence.ConflictFile) // a missing file records no conflict
	conflict, _ := evidence.ParseConflict(text)
	return len(c.disks[v.ID]) > 1 && conflict == evidence.Behind
}

// canElect reports whether a majority lives of all voters that may count.
func (c *voting) canElect() bool {
	return !slices.ContainsFunc(c.w.Quorum.InQuestion(), func(s oracle.Voters) bool { return !s.Majority(c.lives) })
}

// electsBound is how long a majority that lives may take to elect, and the others to find its
// leader: each node that they ask in vain takes two seconds.
const electsBound = 40 * Second

// heal begins the end. In every second world as many controllers stay cut off as the quorum can do
// without, and disks that are out stay out. Who was away for long comes back to that.
func (c *voting) heal() {
	c.since = c.w.Now
	if c.rng.IntN(2) == 0 && c.opt.Away == 0 {
		return
	}
	voters, first := c.w.Voters(), c.rng.IntN(len(c.w.Nodes))
	for k := range voters {
		n := voters[(first+k)%len(voters)]
		if c.apart = append(c.apart, n); !c.canElect() || c.opt.Away > 0 && n.ID == 0 {
			c.apart = c.apart[:len(c.apart)-1]
			continue
		}
		c.w.Note(n.Name, "stays cut off")
		c.w.Isolate(n, 1<<60)
	}
}

// CheckHealed: a majority that lives elects, and all who reach its leader follow it (V5). Then the
// rest comes back, requests are carried out, and all nodes agree.
func (c *voting) CheckHealed() {
	w := c.w
	var why string
	switch {
	case len(c.apart) > 0:
		if why = c.unled(); why == "" || !c.canElect() { // a change that was under way may need them
			c.apart, c.since, why = nil, w.Now, ""
			w.MendWays()
			w.Note("world", "all is healed")
		}
	case !c.canElect() && c.putBackVoters():
		c.since = w.Now
	default:
		if why = w.Unsettled(); why == "" {
			why = w.Disagree()
		}
		if why == "" {
			w.JudgeQuorum()
			w.Phases.Enter(cluster.PhaseStop)
		}
	}
	if why != "" && w.Now > c.since+electsBound {
		w.Fail(cluster.Liveness, "V5", fmt.Sprintf("the controller quorum has made no progress, although a majority "+
			"of the voters %v has been available for %s: %s", w.Quorum.InQuestion(),
			w.Now-c.since,
			why))
	}
}

// unled says who of the nodes that reach one another has no leader; "": all follow one.
func (c *voting) unled() string {
	leader := c.w.QuorumLeader()
	if leader == nil || slices.Contains(c.apart, leader) || !leader.Quorum().Active {
		return "the quorum has no leader: " + c.w.States()
	}
	for _, n := range c.w.Nodes {
		if slices.Contains(c.apart, n) {
			continue
		}
		if n.P == nil || !n.P.Booted || n.Quorum().Epoch != leader.Quorum().Epoch || !n.Quorum().Led {
			return n.Name + " does not follow the quorum leader: " + c.w.States()
		}
	}
	return ""
}

// putBackVoters gives each node the disk that the quorum knows it by. It reports whether one lacked
// that.
func (c *voting) putBackVoters() (any bool) {
	named := slices.Concat(c.w.Quorum.InQuestion()...)
	for _, n := range c.w.Voters() {
		at := slices.IndexFunc(named, func(v oracle.Voter) bool { return v.ID == n.Self() })
		if at < 0 {
			continue
		}
		if i := slices.IndexFunc(c.disks[n.ID], func(d *controllerDisk) bool { return named[at].Is(d.Voter) }); i > 0 {
			if !n.Strike(scenario.PowerLoss) {
				n.LosePower()
				n.Cut = false
			}
			c.putBack(n, i)
			any = true
		}
	}
	return any
}
