package largecluster

import (
	"fmt"
	"strings"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/net/wire"
)

const clusterID = "large-cluster"

// node is a machine: its disk, and the process that runs on it.
type node struct {
	cluster *cluster
	id      record.NodeID
	broker  bool // otherwise it is a controller
	disk    disk
	starts  int
	process *process // nil while the node is down
}

// process is one incarnation of a node.
type process struct {
	*node
	core     *core.Core
	fx       contract.Effects
	loopback contract.Loopback
	wireEnv  *wire.Env // nil if it must be rebuilt from the committed metadata image
	lanes    map[laneKey]*lane
	conns    []*connection // inbound; the index is the connection ID minus 1
	wake     alarm
}

// alarm is a timer for a deadline that changes often. To avoid one event for each change, it schedules a new event only
// if the deadline becomes earlier.
type alarm struct {
	set bool
	at  contract.Instant
}

// arm calls onDue at the time at, or earlier. onDue must check what is due, and arm the alarm again.
func (p *process) arm(a *alarm, at contract.Instant, onDue func()) {
	if at = max(at, p.cluster.now); a.set && a.at <= at {
		return
	}
	*a = alarm{true, at}
	p.after(at-p.cluster.now, func() {
		if a.set && a.at == at {
			a.set = false
			onDue()
		}
	})
}

func (n *node) listener() string {
	if n.broker {
		return "PLAINTEXT"
	}
	return "CONTROLLER"
}

func address(id record.NodeID) string { return fmt.Sprintf("node%d:9092", id) }

// config sets the node's identity and min.insync.replicas. All other properties keep their defaults.
func (n *node) config() []contract.KeyValue {
	var voters []string
	for id := range record.NodeID(controllers) {
		voters = append(voters, fmt.Sprintf("%d@%s", id, address(id)))
	}
	role := "controller"
	if n.broker {
		role = "broker"
	}
	return []contract.KeyValue{
		env.Number("node.id", n.id), env.Text("process.roles", role),
		env.Text("listeners", n.listener()+"://"+address(n.id)), env.Text("controller.listener.names", "CONTROLLER"),
		env.Text("controller.quorum.voters", strings.Join(voters, ",")), env.Text("min.insync.replicas", "2"),
	}
}

// start boots a new process from the node's disk.
func (n *node) start() {
	n.starts++
	p := &process{node: n, core: core.New(), lanes: map[laneKey]*lane{}}
	n.process = p
	unique := [16]byte{1, byte(n.id >> 8), byte(n.id), byte(n.starts >> 8), byte(n.starts)}
	boot := &contract.Boot{ClusterID: clusterID, NodeID: n.id, Incarnation: unique, Config: n.config()}
	copy(boot.Seed[:], unique[:])
	opened := n.disk.recover(boot)
	p.step(contract.Event{Kind: contract.EvBoot, Boot: boot})
	for _, ev := range opened {
		p.step(ev)
	}
}

// exit ends the process. Its peers see their connections reset.
func (p *process) exit() {
	p.node.process, p.core, p.wireEnv = nil, nil, nil
	for _, c := range p.conns {
		if c != nil {
			c.reset()
		}
	}
	for _, n := range p.cluster.nodes {
		if n.process == nil {
			continue
		}
		for _, c := range n.process.conns {
			if c != nil && c.lane.from == p {
				c.hangUp()
			}
		}
	}
}

func (p *process) running() bool { return p.node.process == p }

// after schedules an action that is dropped if the process exits first.
func (p *process) after(delay contract.Instant, do func()) {
	p.cluster.after(delay, func() {
		if p.running() {
			do()
		}
	})
}

func (p *process) deliver(delay contract.Instant, ev contract.Event) {
	p.after(delay, func() { p.step(ev) })
}

// step passes an event to the core and executes the outputs. It never steps the core again itself.
func (p *process) step(ev contract.Event) {
	c := p.cluster
	now := contract.Now{Mono: c.now, Wall: contract.UnixMillis(c.now / millisecond)}
	p.fx.Reset()
	c.timer.Start()
	p.core.Step(now, &ev, &p.fx)
	c.counts.addStep(p, &ev, c.timer.Stop())
	p.execute(&p.fx)
	if p.running() {
		p.armDeadline()
	}
}

func (p *process) armDeadline() {
	if at, ok := p.core.Deadline(); ok && (!p.wake.set || at < p.wake.at) {
		p.arm(&p.wake, at, p.onDeadline)
	}
}

func (p *process) onDeadline() {
	if at, ok := p.core.Deadline(); ok && at <= p.cluster.now {
		p.step(contract.Event{Kind: contract.EvTimeout})
		return
	}
	p.armDeadline()
}

func (p *process) execute(fx *contract.Effects) {
	if len(fx.Halts) > 0 {
		p.fail("the core halted: %s", fx.Halts[0].Reason)
	}
	if fx.Publish != nil {
		p.wireEnv = nil
	}
	for i := range fx.Disk {
		p.executeDiskOp(&fx.Disk[i])
	}
	for _, s := range fx.Stores {
		p.disk.store(s, p.cluster.shared)
		p.deliver(diskDelay, contract.Event{Kind: contract.EvStored, Slot: s.Slot, Version: s.Version})
	}
	for i := range fx.Jobs {
		p.executeJob(&fx.Jobs[i])
	}
	for i := range fx.Replies {
		p.reply(&fx.Replies[i])
	}
	for i := range fx.Calls {
		p.call(&fx.Calls[i])
	}
	for _, c := range fx.Cancels {
		p.cancel(c)
	}
	for i := range fx.Notes {
		switch note := &fx.Notes[i]; note.Kind {
		case contract.NoteFault:
			p.fail("the core reported a fault: %v", note.Fields)
		case contract.NoteLeft:
			p.deliver(0, contract.Event{Kind: contract.EvStop})
		case contract.NoteStopped:
			p.exit()
		}
	}
}

// fail ends the run with an error, unless it has one already.
func (p *process) fail(format string, args ...any) {
	if p.cluster.err == nil {
		p.cluster.err = fmt.Errorf("node %d: %w", p.id, fmt.Errorf(format, args...))
	}
}
