package planner

import (
	"slices"
)

const maxNodes = 6

// The phases of a node's process.
const (
	stopped  = iota
	started  // the process is running
	voting   // its controller is caught up, and its broker is still fenced
	unfenced // its replicas are catching up
	synced   // its replicas have been in sync
)

// template is a revision of the pod template.
type template struct {
	number              int
	crashes, neverReady bool
	flaps               bool // a node becomes ready, and then crashes
}

type node struct {
	hasPod, terminating bool
	template            template
	phase               int
	lagging             bool // its controller is lagging, but the pod is still ready
	exited              bool // its container has exited once, and has not started again yet
	unstable            bool // its container has exited recently
	crashLoop           bool // it cannot start until it gets another template
	full                bool // its disk is full
	growing             bool // its volume is being expanded
	leftQuorum          bool // it does not rejoin the quorum until it restarts

	// The node's state in the cluster metadata. After the process stops, it is stale until detectStop is called.
	registered, online, cordoned, voter, caughtUp bool

	drainedByUser bool
	needsShare    bool // it needs replicas, because it is new or the operator drained it
}

type partition struct {
	replicas, isr []int32
	target        []int32 // of a reassignment in progress
	minISR        int
}

// model simulates a Kubernetes cluster that runs an Odradek cluster. It shares no logic with the planner.
type model struct {
	desired, replicas int32
	template, proven  template
	paused, evictable bool
	progress          Progress
	nodes             [maxNodes]node
	partitions        []*partition
	throttled         bool
	revisions         int
}

func newModel(size int32) *model {
	m := &model{desired: size, replicas: size, progress: Progress{Settled: size, Registered: size}}
	for id := range size {
		m.nodes[id] = node{hasPod: true, phase: synced, registered: true, online: true, voter: true, caughtUp: true}
	}
	return m
}

func (m *model) nodesWhere(test func(id int32, n *node) bool) (list []int32) {
	for id := range int32(maxNodes) {
		if test(id, &m.nodes[id]) {
			list = append(list, id)
		}
	}
	return list
}

func except(list []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(other int32) bool { return other == id })
}

func (m *model) voters() []int32 { return m.nodesWhere(func(_ int32, n *node) bool { return n.voter }) }

// activeVoters returns the voters that are running and acknowledge metadata records.
func (m *model) activeVoters() []int32 {
	return m.nodesWhere(func(_ int32, n *node) bool { return n.voter && n.phase >= voting && !n.lagging })
}

func (m *model) hasQuorum() bool { return 2*len(m.activeVoters()) > len(m.voters()) }

func (m *model) leader() int32 { return m.activeVoters()[len(m.activeVoters())/2] }

func (m *model) ready(id int32) bool {
	return m.nodes[id].phase == synced && !m.nodes[id].template.neverReady && !m.nodes[id].full && m.hasQuorum()
}

func (p *partition) holds(id int32) bool {
	return slices.Contains(p.replicas, id) || slices.Contains(p.target, id)
}

func (p *partition) finalReplicas() []int32 {
	if p.target != nil {
		return p.target
	}
	return p.replicas
}

func (m *model) holdsReplicas(id int32) bool {
	return slices.ContainsFunc(m.partitions, func(p *partition) bool { return p.holds(id) })
}

func (m *model) update(t template) {
	m.revisions++
	t.number = m.revisions
	m.template = t
}

// fillDisk takes a node out of each ISR that has another member.
func (m *model) fillDisk(id int32) {
	m.nodes[id].full = true
	for _, p := range m.partitions {
		if len(p.isr) > 1 {
			p.isr = except(p.isr, id)
		}
	}
}

// detectStop updates the cluster metadata if the node has stopped.
func (m *model) detectStop(id int32) {
	if n := &m.nodes[id]; n.phase < voting {
		n.online, n.caughtUp = false, false
		for _, p := range m.partitions {
			p.isr = except(p.isr, id)
		}
	}
}

// advance lets Kubernetes and a node take their next step.
func (m *model) advance(id int32) {
	switch n := &m.nodes[id]; {
	case n.terminating:
		n.hasPod, n.terminating, n.phase = false, false, stopped
	case id >= m.replicas:
		n.terminating = n.hasPod
	case !n.hasPod:
		n.crashLoop = n.crashLoop && n.template == m.template
		n.hasPod, n.template, n.exited, n.unstable = true, m.template, false, false
	case n.template.crashes || n.crashLoop:
		n.exited = false
	case n.phase == synced && n.template.flaps:
		n.phase, n.exited, n.unstable = stopped, !n.unstable, true
	case n.phase == stopped:
		n.exited = false
		n.phase, n.leftQuorum, n.lagging = started, false, false
	case n.phase == started:
		m.detectStop(id)
		n.phase, n.caughtUp = voting, true
	case n.lagging:
		n.lagging, n.caughtUp = false, true
	case !m.hasQuorum():
	case n.phase == voting:
		n.needsShare, n.growing = n.needsShare || !n.registered, !n.registered
		n.phase, n.registered, n.online, n.voter = unfenced, true, true, n.voter || !n.leftQuorum
	default:
		n.unstable = n.unstable && n.phase != synced
		n.phase, n.growing = synced, n.growing && n.phase != synced
		for _, p := range m.partitions {
			if slices.Contains(p.replicas, id) && (!n.full || len(p.isr) == 0) {
				p.isr = append(except(p.isr, id), id)
			}
		}
	}
}

// finishMove completes a reassignment if all its brokers are up.
func (m *model) finishMove(p *partition) {
	down := func(id int32) bool {
		return m.nodes[id].phase != synced || m.nodes[id].full && !slices.Contains(p.replicas, id)
	}
	if p.target != nil && m.hasQuorum() && !slices.ContainsFunc(p.target, down) {
		p.replicas, p.isr, p.target = p.target, slices.Clone(p.target), nil
	}
}

func (m *model) acceptingBrokers() []int32 {
	return m.nodesWhere(func(_ int32, n *node) bool { return n.online && !n.cordoned })
}

// createPartition can also choose a fenced broker, as Kafka does.
func (m *model) createPartition(first, factor, minISR int) {
	brokers := m.nodesWhere(func(_ int32, n *node) bool { return n.registered && !n.cordoned })
	if len(brokers) < factor || !m.hasQuorum() {
		return
	}
	p := &partition{minISR: minISR}
	for i := range factor {
		id := brokers[(first+i)%len(brokers)]
		if p.replicas = append(p.replicas, id); m.nodes[id].online {
			p.isr = append(p.isr, id)
		}
	}
	m.partitions = append(m.partitions, p)
}

// planDrain returns the new replicas of the partitions on leaving nodes, and whether all of them can move.
func (m *model) planDrain() (targets map[*partition][]int32, possible bool) {
	targets = map[*partition][]int32{}
	for _, p := range m.partitions {
		target := slices.Clone(p.finalReplicas())
		for i, from := range target {
			if from < m.desired || from >= m.replicas {
				continue
			}
			free := slices.DeleteFunc(m.acceptingBrokers(), func(id int32) bool {
				return id >= m.desired || slices.Contains(target, id)
			})
			if len(free) == 0 {
				return nil, false
			}
			target[i], targets[p] = free[0], target
		}
	}
	return targets, true
}

// state returns the input of the planner. It contains nothing from the memory of an earlier operator process.
func (m *model) state(surveyFails bool) *State {
	s := &State{Name: "shop", Desired: m.desired, Replicas: m.replicas, Progress: m.progress, Evictable: m.evictable}
	s.Proven = m.template == m.proven
	if m.paused {
		s.Hold = Wait{"Paused", "paused"}
	}
	for _, id := range m.nodesWhere(func(_ int32, n *node) bool { return n.hasPod }) {
		n := &m.nodes[id]
		s.Pods = append(s.Pods, Pod{ID: id, Running: n.phase > stopped, Ready: m.ready(id), Terminating: n.terminating,
			Outdated: n.template != m.template, Restarting: n.exited, Unstable: n.unstable})
		if n.growing {
			s.Growing = append(s.Growing, id)
		}
	}
	if surveyFails || !m.hasQuorum() {
		return s
	}
	v := &Survey{Leader: m.leader()}
	for _, id := range m.voters() {
		v.Voters = append(v.Voters, Voter{id, m.nodes[id].caughtUp})
	}
	for _, id := range m.nodesWhere(func(_ int32, n *node) bool { return n.registered }) {
		v.Brokers = append(v.Brokers, Broker{id, m.nodes[id].online, m.nodes[id].cordoned && s.Scaling(),
			m.nodes[id].full && m.nodes[id].phase >= unfenced})
	}
	for i, p := range m.partitions {
		copying := slices.DeleteFunc(slices.Clone(p.target), func(id int32) bool {
			return slices.Contains(p.replicas, id)
		})
		v.Partitions = append(v.Partitions,
			Partition{"orders", int32(i), slices.Concat(p.replicas, copying), copying, p.isr, p.minISR})
		if p.target != nil && s.Scaling() {
			v.Moves = "reassignments are in progress"
		}
	}
	targets, possible := m.planDrain()
	if v.NeedsDrain = len(targets) > 0; !possible {
		v.DrainObstacle = "too few brokers"
	}
	s.Survey = v
	return s
}
