package workload

import (
	"fmt"

	"odradek/clientlib/proto"
	"odradek/clientlib/registry/state"
	"odradek/core/errcode"
	"odradek/core/prng"
	model "odradek/linearizability/registry"
	"odradek/sim/cluster"
)

// registryDeadline is how long a registry node retries one request.
const registryDeadline = 3 * Second

// registryNode is one process of a schema registry node. It serves one request at a time, and
// performs the steps that state.Operation returns.
type registryNode struct {
	all     *registries
	index   int
	p       *program
	state   *state.State
	crashAt Time

	// The node waits either for a broker or for a timer.
	onResponse func(*proto.Completion)
	onTimer    func()
	timerAt    Time

	operation *state.Operation
	current   model.Operation
	deadline  Time
	finalStep int // counts the requests that were completed after the faults
	finished  bool
}

func (r *registries) startNode(index int, rng prng.Source) {
	o := &r.w.Opt.Registry
	n := &registryNode{all: r, index: index, state: state.New(state.Options{Formats: numberSchema(0)})}
	n.p = r.w.launch(fmt.Sprintf("registry%d", index), rng,
		proto.Config{ConditionalAppends: true, RequestTimeout: int64(o.Timeout), ConnectTimeout: int64(o.Timeout)})
	n.p.app, r.nodes[index] = n, n
	n.crashAt = max(r.w.Now, r.w.Opt.Settles) + 1 + Time(n.p.rng.N(uint64(o.Lifetime)))
	n.after(o.Pause, n.load)
}

// after calls next after a random delay up to the limit.
func (n *registryNode) after(limit Time, next func()) {
	n.timerAt, n.onTimer = n.p.w.Now+Time(n.p.rng.N(uint64(limit+1))), next
}

func (n *registryNode) mayCrash() bool { return n.p.w.Phase == cluster.PhaseSafety }

func (n *registryNode) work() {
	switch next := n.onTimer; {
	case n.mayCrash() && n.p.w.Now >= n.crashAt:
		n.p.w.Note(n.p.name, "the simulator restarts this registry node")
		n.stop()
		n.all.startNode(n.index, n.p.rng)
	case next != nil && n.p.w.Now >= n.timerAt:
		n.onTimer = nil
		next()
	}
}

func (n *registryNode) due() (Time, bool) {
	if n.mayCrash() && (n.onTimer == nil || n.crashAt < n.timerAt) {
		return n.crashAt, true
	}
	return n.timerAt, n.onTimer != nil
}

func (n *registryNode) done(d *proto.Completion) { n.onResponse(d) }

func (n *registryNode) delivered(*proto.Delivery) {}

func (n *registryNode) stop() {
	n.abandon()
	n.p.end()
}

// abandon ends the current request without a result. Its latest batch may still be appended.
func (n *registryNode) abandon() {
	if n.current.InDoubt {
		n.all.record(n.current)
		n.current.InDoubt = false
	}
}

// begin starts the next request. After the faults, each node must complete a write and list all versions.
func (n *registryNode) begin() {
	request := n.all.drawRequest(&n.p.rng, n.current.Request)
	if !n.mayCrash() {
		final := []model.Request{{Kind: model.Register, Subject: n.p.name, Schema: 100 + n.index}, {Kind: model.List}}
		if n.finished = n.finalStep == len(final); n.finished {
			return
		}
		request = final[n.finalStep]
	}
	n.current = model.Operation{Node: n.p.name, Request: request, Begin: n.all.tick()}
	n.operation = state.NewOperation(stateRequest(request), fmt.Sprint(n.current.Begin))
	n.deadline = n.p.w.Now + registryDeadline
	n.perform(n.operation.Start(n.state.View()))
}

func (n *registryNode) perform(step state.Step) {
	switch backoff := Time(step.BackoffMillis) * Millisecond; {
	case backoff > 0 && n.p.w.Now > n.deadline:
		n.perform(n.operation.Expire())
	case backoff > 0:
		step.BackoffMillis = 0
		n.after(backoff, func() { n.perform(step) })
	case step.Action == state.CatchUp:
		n.catchUp(func(err error) {
			if err != nil {
				n.perform(n.operation.Unavailable(n.state.View(), err.Error()))
			} else {
				n.perform(n.operation.CaughtUp(n.state.View()))
			}
		})
	case step.Action == state.Append:
		n.current.Response, n.current.InDoubt = modelResponse(n.current.Request.Kind, step.Response), true
		n.current.Offset, n.current.NextOffset = step.Offset, step.Offset+int64(len(step.Records))
		n.appendAt(step.Offset, step.Records, n.appended)
	default:
		n.respond(step.Response)
	}
}

func (n *registryNode) appended(code errcode.Code) {
	outcome := state.Unknown
	switch code {
	case errcode.None:
		outcome = state.Committed
	case errcode.OffsetOutOfRange, errcode.NotEnoughReplicas:
		outcome = state.NotAppended
	}
	n.perform(n.operation.Appended(outcome, nil))
}

func (n *registryNode) respond(response state.Response) {
	if response.Stale || response.Err != nil && response.Err.Code >= state.StoreError {
		n.abandon()
	} else {
		n.current.Response, n.current.InDoubt = modelResponse(n.current.Request.Kind, response), false
		n.all.record(n.current)
		if n.finalStep > 0 || n.current.Request.Subject == n.p.name {
			n.finalStep++
		}
	}
	n.after(n.p.w.Opt.Registry.Pause, n.begin)
}
