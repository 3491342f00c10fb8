package workload

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/prng"
	"odradek/core/cluster/metadata"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// voterScenario is the state of a scenario whose voters change: every disk that each controller has had, and the
// operators.
type voterScenario struct {
	driver    *Driver
	opt       *scenario.VoterOptions
	rng       prng.Source
	disks     [][]*controllerDisk // per node; the first disk is the installed one
	operators []*voterOperator

	isolated []*cluster.Node // nodes that stay isolated after faults stop, while the others must make progress
	since    Time            // start of the time in which they must do so
	// Healed is set once all nodes agree again. In a run with records, the checks of the partitions then begin.
	Healed bool
}

// controllerDisk is a disk together with its node's configuration.
type controllerDisk struct {
	oracle.Voter
	removed    *oracle.Disk // nil while the disk is installed
	static     bool         // its configuration names controller.quorum.voters
	standalone bool
	// lost is set if the disk was removed from a static quorum. Such a quorum could not distinguish the disk from its
	// replacement, so it is never reinstalled.
	lost bool
}

// startVoterChanges formats the disks and starts the operators.
func (w *Driver) startVoterChanges() {
	c := &voterScenario{driver: w, opt: &w.Opt.Voters, rng: scenario.Source(w.Opt.Seed, scenario.ForVoters+1)}
	w.Voting, w.Membership = c, c
	var first oracle.Voters
	var initial []image.Voter
	for i, n := range w.Nodes {
		d := &controllerDisk{Voter: oracle.Voter{ID: n.Self(), Directory: n.NewUUID()}}
		c.disks = append(c.disks, []*controllerDisk{d})
		rank := slices.Index(w.Voters(), n)
		switch isFirst := rank >= 0 && rank < c.opt.First; {
		case c.opt.Static && isFirst:
			first, d.static = append(first, oracle.Voter{ID: d.ID}), true
		case isFirst:
			first, d.standalone = append(first, d.Voter), c.opt.First == 1
			initial = append(initial, image.Voter{ID: d.ID, DirectoryID: d.Directory, Max: image.KRaftDynamic,
				Endpoints: []image.VoterEndpoint{{Name: cluster.ListenerName(true), Host: n.Name, Port: 9093}}})
		default:
			d.static = c.opt.Static && !w.Opt.Nodes[i].Voter && c.rng.IntN(2) == 0
		}
	}
	w.Quorum.Changes(first)
	for i, n := range w.Nodes {
		var file *contract.Store
		if first.Has(c.disks[i][0].Voter) && len(initial) > 1 {
			file = new(metadata.FirstVoters(initial, scenario.WallBase))
		}
		c.insert(n, c.newFormattedDisk(c.disks[i][0], file))
		w.Quorum.Swapped(c.disks[i][0].Voter, nil)
	}
	for i := range 2 {
		c.operators = append(c.operators, newVoterOperator(c, int32(i)))
	}
	if c.opt.Away > 0 {
		w.After(c.opt.Away, cluster.Event{Kind: cluster.EvVoters, N: voterIsolated})
	}
}

// newFormattedDisk returns a newly formatted disk, optionally with one file in its metadata log directory.
func (c *voterScenario) newFormattedDisk(d *controllerDisk, file *contract.Store) *oracle.Disk {
	disk := oracle.NewDisk(memory.New(), 1, int(c.driver.Opt.Journal.Part))
	dir := segment.OpenDir(disk.Mount(), 0)
	var err error
	if file != nil {
		err = dir.WriteFirstFile(*file)
	}
	if err == nil {
		err = dir.WriteProperties(formats.Properties{ClusterID: c.driver.Cluster, NodeID: d.ID,
			DirectoryID: d.Directory})
	}
	if err != nil {
		panic("the simulator cannot format a disk: " + err.Error())
	}
	disk.Crash()
	return disk
}

// insert installs a disk in a stopped node, and returns the previous disk.
func (c *voterScenario) insert(n *cluster.Node, disk *oracle.Disk) (out *oracle.Disk) {
	out = new(*n.Disk)
	*n.Disk = *disk
	n.HookDisk()
	n.Disk.SetQuota(-1)
	return out
}

// Identity returns a node's quorum configuration. voters lists all controllers.
func (c *voterScenario) Identity(n *cluster.Node, voters []string) []contract.KeyValue {
	var servers []string
	for _, v := range c.driver.Voters() {
		servers = append(servers, v.Address(true))
	}
	list := []contract.KeyValue{{Key: "controller.quorum.bootstrap.servers", Value: strings.Join(servers, ",")},
		{Key: "controller.quorum.voters"}}
	switch d := c.disks[n.ID][0]; {
	case d.static:
		list[1].Value = strings.Join(voters[:c.opt.First], ",")
	// Model the first node of a cluster that was not planned to grow.
	case d.standalone && !c.opt.Asks && c.driver.Opt.Seed%2 == 0:
		return list[1:]
	}
	return list
}

// Start returns a node's startup options, other than its configuration.
func (c *voterScenario) Start(n *cluster.Node) contract.QuorumStart {
	d := c.disks[n.ID][0]
	return contract.QuorumStart{Joins: !d.static && (!d.standalone || c.opt.Asks), Founds: d.standalone,
		Replaces: n.Abstains(), Leaves: c.opt.Leaves}
}

// Swaps gives a stopped controller another disk, either empty or one that it had before. It reports whether the node
// can start. A dynamic quorum tolerates this at any time.
func (c *voterScenario) Swaps(n *cluster.Node) bool {
	disks, static := c.disks[n.ID], c.driver.Quorum.Committed().Static()
	switch {
	case c.driver.Opt.Nodes[n.ID].Broker: // Other profiles test the effect on partitions.
		return true
	case static && (!disks[0].static || c.opt.First < 3):
		return true
	case c.opt.Static && !c.staticAllowsSwap(n, static):
		return false
	}
	if i := c.rng.IntN(len(disks) + 1); i > 0 && i < len(disks) && !disks[i].lost {
		c.reinstall(n, i)
		return true
	}
	d := &controllerDisk{Voter: oracle.Voter{ID: n.Self(), Directory: n.NewUUID()},
		static: disks[0].static && (static || c.rng.IntN(2) == 0)}
	var file *contract.Store
	if d.static {
		file = &contract.Store{Slot: contract.ReplacesSlot, Bytes: []byte("lost")}
		c.driver.Reach(mark.StaticReplaced)
	}
	disks[0].lost, d.removed = static, c.newFormattedDisk(d, file)
	c.disks[n.ID] = append(disks, d)
	c.swap(n, len(disks))
	c.driver.Reach(mark.VoterWiped)
	return true
}

// staticAllowsSwap reports whether a disk may be replaced in a quorum that started as static. Static voters do not
// identify their disks. No node may therefore still lead or campaign in an epoch that the old disk knew to have ended,
// and no message from the stopped node may be in flight. Reaching that state takes seconds, which is less than a real
// disk replacement takes.
func (c *voterScenario) staticAllowsSwap(n *cluster.Node, static bool) bool {
	w := c.driver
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
	return !static || !inject.StillHeard(n) && len(w.Quorum.PossibleVoterSets()) == 1
}

// catchingUp reports whether a voter with a replaced disk may lack its new registration. It is not ready then, and
// counts as restored.
func (c *voterScenario) catchingUp(v *cluster.Node) bool {
	return len(c.disks[v.ID]) > 1 && c.driver.Newest != nil &&
		c.driver.Quorum.EndOf(v.Self()) <= c.driver.Newest.Offset()
}

// listsRegistration reports whether a voter's disk lists the process of its last registration. Otherwise the voter is
// not ready, and abstains again after a restart.
func listsRegistration(v *cluster.Node) bool {
	if v.W.Newest == nil || v.W.Newest.Controller(v.Self()) == nil {
		return true
	}
	text, _ := v.Disk.Peek(evidence.HistoryFile) // A missing file lists nothing.
	return slices.Contains(evidence.ParseHistory(text).Incarnations, v.W.Newest.Controller(v.Self()).IncarnationID)
}

func (c *voterScenario) reinstall(n *cluster.Node, i int) {
	c.swap(n, i)
	c.driver.Reach(mark.DiskPutBack)
}

// swap installs another of a stopped node's disks.
func (c *voterScenario) swap(n *cluster.Node, i int) {
	disks := c.disks[n.ID]
	disks[0].removed, disks[i].removed = c.insert(n, disks[i].removed), nil
	disks[0], disks[i] = disks[i], disks[0]
	c.driver.Quorum.Swapped(disks[0].Voter, disks[i].removed)
	n.Logs.DiskLost()
	n.CutAt = 0
	c.driver.Note(n.Name, fmt.Sprintf("has the disk %v", oracle.Voters{disks[0].Voter}))
}

// isAlive reports whether a voter can take part in elections.
func (c *voterScenario) isAlive(v oracle.Voter) bool {
	n := c.driver.Nodes[v.ID-1]
	return v.Is(c.disks[n.ID][0].Voter) && !slices.Contains(c.isolated, n) &&
		!(v.Directory.IsZero() && (n.Abstains() || c.abstainsAgain(n)))
}

// abstainsAgain reports whether a voter with a replaced disk restarted before it was ready, and has detected that it is
// behind.
func (c *voterScenario) abstainsAgain(v *cluster.Node) bool {
	text, _ := v.Disk.Peek(evidence.ConflictFile) // A missing file records no conflict.
	conflict, _ := evidence.ParseConflict(text)
	return len(c.disks[v.ID]) > 1 && conflict == evidence.Behind
}

// canElect reports whether every voter set that may be in effect has a live majority.
func (c *voterScenario) canElect() bool {
	return !slices.ContainsFunc(c.driver.Quorum.PossibleVoterSets(),
		func(s oracle.Voters) bool { return !s.Majority(c.isAlive) })
}

// electionBound is how long a live majority may take to elect a leader, and the other nodes to find it. Each
// unreachable node that they try costs two seconds.
const electionBound = 40 * Second

// heal starts the final phase. In half of the runs, as many controllers as the quorum can spare stay isolated, and
// removed disks stay removed. A controller that was isolated for a long time rejoins in that state.
func (c *voterScenario) heal() {
	c.since = c.driver.Now
	if c.rng.IntN(2) == 0 && c.opt.Away == 0 {
		return
	}
	voters, first := c.driver.Voters(), c.rng.IntN(len(c.driver.Nodes))
	for k := range voters {
		n := voters[(first+k)%len(voters)]
		if c.isolated = append(c.isolated, n); !c.canElect() || c.opt.Away > 0 && n.ID == 0 {
			c.isolated = c.isolated[:len(c.isolated)-1]
			continue
		}
		c.driver.Note(n.Name, "stays cut off")
		c.driver.Isolate(n, 1<<60)
	}
}

// CheckHealed verifies that a live majority elects a leader, and that all nodes that can reach it follow it (oracle
// V5). The remaining nodes then return, requests must complete, and all nodes must agree.
func (c *voterScenario) CheckHealed() {
	w := c.driver
	var why string
	switch {
	case len(c.isolated) > 0:
		// A change in progress may need the isolated nodes.
		if why = c.describeLeaderless(); why == "" || !c.canElect() {
			c.isolated, c.since, why = nil, w.Now, ""
			w.MendWays()
			w.Note("world", "all is healed")
		}
	case !c.canElect() && c.restoreVoterDisks():
		c.since = w.Now
	default:
		if why = w.Unsettled(); why == "" {
			why = w.DescribeDisagreement()
		}
		if why == "" && w.Opt.Profile.Replicates() {
			c.Healed = true
		} else if why == "" {
			w.Phases.Enter(cluster.PhaseStop)
		}
	}
	if why != "" && w.Now > c.since+electionBound {
		w.Fail(cluster.Liveness, "V5", fmt.Sprintf("the controller quorum has made no progress, although a majority "+
			"of the voters %v has been available for %s: %s", w.Quorum.PossibleVoterSets(),
			w.Now-c.since,
			why))
	}
}

// StaysHealed reports whether the nodes have agreed, and the quorum needs no removed disk. A voter change that a broker
// was still forwarding can make such a disk necessary later, and the healing then starts again.
func (c *voterScenario) StaysHealed() bool {
	if c.Healed && !c.canElect() && c.restoreVoterDisks() {
		c.Healed, c.since = false, c.driver.Now
	}
	return c.Healed
}

// describeLeaderless describes a connected node that has no leader, or returns "" if all follow one.
func (c *voterScenario) describeLeaderless() string {
	leader := c.driver.QuorumLeader()
	if leader == nil || slices.Contains(c.isolated, leader) || !leader.Quorum().Active {
		return "the quorum has no leader: " + c.driver.States()
	}
	for _, n := range c.driver.Nodes {
		if slices.Contains(c.isolated, n) {
			continue
		}
		if n.P == nil || !n.P.Booted || n.Quorum().Epoch != leader.Quorum().Epoch || !n.Quorum().Led {
			return n.Name + " does not follow the quorum leader: " + c.driver.States()
		}
	}
	return ""
}

// restoreVoterDisks gives each node the disk under which the quorum knows it. It reports whether any node needed that.
func (c *voterScenario) restoreVoterDisks() (any bool) {
	named := slices.Concat(c.driver.Quorum.PossibleVoterSets()...)
	for _, n := range c.driver.Voters() {
		at := slices.IndexFunc(named, func(v oracle.Voter) bool { return v.ID == n.Self() })
		if at < 0 {
			continue
		}
		if i := slices.IndexFunc(c.disks[n.ID], func(d *controllerDisk) bool { return named[at].Is(d.Voter) }); i > 0 {
			if !n.Strike(scenario.PowerLoss) {
				n.LosePower()
				n.Cut = false
			}
			c.reinstall(n, i)
			any = true
		}
	}
	return any
}
