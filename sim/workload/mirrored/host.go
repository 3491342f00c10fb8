package mirrored

import (
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// link is the network between the two clusters.
type link struct {
	slowUntil clock.Time // responses are delayed until this time
	cutUntil  clock.Time // responses are lost until this time
}

// host runs one of the production mirroring state machines. It has a client process in each cluster.
type host struct {
	x       *side
	machine mirroring.Machine
	clients [2]*client // indexed by mirroring.Side
	node    *cluster.Node
	life    uint32 // identifies the node's process, with which the state machine ends
	arrived [2][]mirroring.Result
	ended   bool
	// trueTimes holds the true time at which the state machine first saw each value of its wall clock.
	trueTimes map[record.UnixMillis]record.UnixMillis
}

// client is the process through which a host sends requests to one cluster.
type client struct {
	workload.Process
	h     *host
	side  mirroring.Side
	calls map[uint64]mirroring.Call // by the client's operation ID
}

// start runs a state machine whose local cluster is this one. node is nil for an operator's command.
func (x *side) start(name string, m mirroring.Machine, node *cluster.Node) *host {
	h := &host{x: x, machine: m, node: node, trueTimes: map[record.UnixMillis]record.UnixMillis{}}
	if node != nil {
		h.life = node.Life
	}
	for i, in := range []*side{x, x.other} {
		c := &client{h: h, side: mirroring.Side(i), calls: map[uint64]mirroring.Call{}}
		cfg := proto.Config{RequestTimeout: int64(2 * second), ConnectTimeout: int64(second)}
		if in.w.Opt.PermanentFaults { // a command must be able to try every broker within its timeout
			cfg.ConnectTimeout /= 4
		}
		c.Process, h.clients[i] = in.w.Launch(name, x.rng.Split(), cfg, c), c
	}
	x.w.AtClose(m.Close)
	return h
}

func (h *host) end() {
	if !h.ended {
		h.ended = true
		h.machine.Close()
		h.clients[mirroring.Local].Kill()
		h.clients[mirroring.Source].Kill()
	}
}

// Work implements workload.Application. Only the local client's process steps the machine.
func (c *client) Work() {
	h, now := c.h, c.h.x.now()
	switch {
	case h.ended || c.side == mirroring.Source:
		return
	case h.node != nil && (h.node.Life != h.life || h.node.P == nil) || h.x.finished:
		h.end()
		return
	case h.node != nil && now < h.node.PausedUntil:
		return
	}
	results := h.arrived[mirroring.Local]
	if h.arrived[mirroring.Local] = nil; now >= h.x.link.slowUntil {
		results, h.arrived[mirroring.Source] = append(results, h.arrived[mirroring.Source]...), nil
	}
	for _, call := range h.machine.Step(mirroring.Now{Mono: int64(now), Wall: h.wall()}, results) {
		if req, ok := call.Request.(*mirror.AlterRequest); ok && req.Action == mirror.SetPoint {
			h.x.model.ProposedPoint(req.Point, h.trueTimes[req.Point.Time])
		}
		if call.Side == mirroring.Local {
			h.x.checkCopiedOffsets(call.Request)
			h.resendLater(call.Operation)
		}
		to := h.clients[call.Side]
		to.calls[to.Do(call.Operation)] = call
		to.Wake()
	}
}

// wall reads the wall clock of the host's node, which faults can change. A command has the true time.
func (h *host) wall() record.UnixMillis {
	if h.node == nil {
		return h.x.wall()
	}
	now := h.node.Wall()
	if h.trueTimes[now] == 0 {
		h.trueTimes[now] = h.x.wall()
	}
	return now
}

// resendLater sends some of the mirror's append and alter requests a second time. This simulates a request that was
// delayed on an abandoned connection.
func (h *host) resendLater(op proto.Operation) {
	_, appends := op.Request.(*mirror.AppendRequest)
	change, alters := op.Request.(*mirror.AlterRequest)
	alters = alters && change.Action != mirror.Pause // A repeated pause would act as a new pause.
	if x := h.x; (appends || alters) && x.opt.LinkFaults && x.inFaultPhase() && x.rng.IntN(8) == 0 {
		x.delayedRequests++
		x.launch("delayed-request", func(s *workload.Script) {
			s.SleepUpTo(scenario.Pick(s.Random(), 100*millisecond, 2*second))
			op.OneTry = true
			s.Do(op)
			s.Await()
			x.delayedRequests--
		})
	}
}

// Due implements workload.Application.
func (c *client) Due() (clock.Time, bool) {
	h := c.h
	if h.ended || c.side == mirroring.Source {
		return 0, false
	}
	deadline, due := h.machine.Deadline()
	at := clock.Time(deadline)
	if len(h.arrived[mirroring.Source]) > 0 && (!due || h.x.link.slowUntil < at) {
		at, due = h.x.link.slowUntil, true
	}
	if len(h.arrived[mirroring.Local]) > 0 {
		at, due = 0, true
	}
	if h.node != nil {
		at = max(at, h.node.PausedUntil)
	}
	return at, due
}

// Done implements workload.Application.
func (c *client) Done(d *proto.Completion) {
	h, result := c.h, mirroring.Result{ID: c.calls[d.ID].ID, Response: d.Response, Err: d.Err}
	if c.side == mirroring.Local {
		h.x.recordStoredOffsets(c.calls[d.ID].Request, d.Response)
		h.x.annotate(d.Response)
	}
	if delete(c.calls, d.ID); c.side == mirroring.Source && h.x.now() < h.x.link.cutUntil {
		result.Response, result.Err = nil, fmt.Errorf("the link is cut: %w", proto.ErrUnreachable)
	}
	h.arrived[c.side] = append(h.arrived[c.side], result)
	h.clients[mirroring.Local].Wake()
}

// brokerHosts holds the two mirroring state machines of one broker process, for one generation of the mirror. One
// copies records, and the other runs the periodic synchronization rounds.
type brokerHosts struct {
	life       uint32
	generation record.Offset
	hosts      [2]*host
}

// runMachines starts and stops the mirroring state machines of a node according to its metadata, as the production host
// does.
func (x *side) runMachines(n *cluster.Node) {
	p := n.P
	if !x.w.Opt.Nodes[n.ID].Broker || !p.Ready || p.View.Image == nil || x.finished {
		return
	}
	m, running := p.View.Image.Mirror(mirrorcheck.Name), x.hosts[n]
	if running != nil && (m == nil || running.life != n.Life || running.generation != m.Generation) {
		running.hosts[0].end()
		running.hosts[1].end()
		running = nil
		delete(x.hosts, n)
	}
	if running != nil || m == nil {
		return
	}
	cfg := mirroring.Config{Options: x.options(), Name: m.Name, Node: n.Cfg, Missing: int64(6 * second),
		Image: func() *image.Image { return p.View.Image }}
	x.hosts[n] = &brokerHosts{n.Life, m.Generation, [2]*host{x.start(n.Name+"-copier", mirroring.NewCopier(cfg), n),
		x.start(n.Name+"-rounds", mirroring.NewRounds(cfg), n)}}
}

func (x *side) options() mirroring.Options {
	return mirroring.Options{Codec: x.w.Codec, RequestTimeout: int64(2 * second)}
}

// errInterrupted is the result of a command that the operator has killed.
var errInterrupted = fmt.Errorf("the operator has interrupted the command")

// command runs a CLI command against this cluster. During the fault phase, the operator may interrupt the command.
func (x *side) command(s *workload.Script, name string, procedure func(*mirroring.Session) error) error {
	x.step = "running mirror " + name
	x.w.Note("mirror-operator", "operator: mirror "+name)
	options := x.options()
	options.Progress = func(text string) { x.step = "running mirror " + name + ": " + text }
	task, killAt := mirroring.NewTask(options, procedure), clock.Time(1<<62)
	if x.inFaultPhase() && s.OneIn(5) {
		killAt = x.now() + clock.Time(s.Random().N(uint64(200*millisecond)))
	}
	h := x.start("mirror-"+name, task, nil)
	await(s, func() bool { done, _ := task.Done(); return done || x.now() >= killAt })
	done, err := task.Done()
	if h.end(); !done {
		err = errInterrupted
	}
	if err != nil {
		x.step = fmt.Sprintf("repeating mirror %s after: %v", name, err)
		x.w.Note("mirror-operator", fmt.Sprintf("operator: mirror %s has failed: %v", name, err))
	}
	return err
}
