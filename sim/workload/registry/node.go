package registry

import (
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/internal/services/registry/state"
	model "odradek/linearizability/registry"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/workload"
)

// requestDeadline is how long a registry node retries one request.
const requestDeadline = 3 * clock.Second

// node is one process of a schema registry node. It serves one request at a time, and
// performs the steps that state.Operation returns.
type node struct {
	all     *registryWorkload
	index   int
	process workload.Process
	name    string
	state   *state.State
	crashAt clock.Time

	// The node waits either for a broker or for a timer.
	onResponse func(*proto.Completion)
	onTimer    func()
	timerAt    clock.Time

	operation *state.Operation
	current   model.Operation
	deadline  clock.Time
	finalStep int // counts the requests that were completed after the faults
	finished  bool
}

func (r *registryWorkload) startNode(index int, rng prng.Source) {
	o := &r.driver.Opt.Registry
	n := &node{all: r, index: index, state: state.New(state.Options{Formats: numberSchema(0)})}
	n.name = fmt.Sprint("registry", index)
	n.process = r.driver.Launch(n.name, rng, proto.Config{ConditionalAppends: true,
		RequestTimeout: int64(o.Timeout), ConnectTimeout: int64(o.Timeout)}, n)
	r.nodes[index] = n
	n.crashAt = max(r.driver.Now, r.driver.Opt.Settles) + 1 + clock.Time(n.process.Random().N(uint64(o.Lifetime)))
	n.after(o.Pause, n.load)
}

// after calls next after a random delay up to the limit.
func (n *node) after(limit clock.Time, next func()) {
	n.timerAt, n.onTimer = n.all.driver.Now+clock.Time(n.process.Random().N(uint64(limit+1))), next
}

func (n *node) mayCrash() bool { return n.all.driver.Phase == cluster.PhaseSafety }

func (n *node) Work() {
	switch next := n.onTimer; {
	case n.mayCrash() && n.all.driver.Now >= n.crashAt:
		n.all.driver.Note(n.name, "the simulator restarts this registry node")
		n.stop()
		n.all.startNode(n.index, *n.process.Random())
	case next != nil && n.all.driver.Now >= n.timerAt:
		n.onTimer = nil
		next()
	}
}

func (n *node) Due() (clock.Time, bool) {
	if n.mayCrash() && (n.onTimer == nil || n.crashAt < n.timerAt) {
		return n.crashAt, true
	}
	return n.timerAt, n.onTimer != nil
}

func (n *node) Done(d *proto.Completion) { n.onResponse(d) }

func (n *node) stop() {
	n.abandon()
	n.process.Kill()
}

// abandon ends the current request without a result. Its latest batch may still be appended.
func (n *node) abandon() {
	if n.current.InDoubt {
		n.all.record(n.current)
		n.current.InDoubt = false
	}
}

// begin starts the next request. After the faults, each node must complete a write and list all versions.
func (n *node) begin() {
	request := n.all.randomRequest(n.process.Random(), n.current.Request)
	if !n.mayCrash() {
		final := []model.Request{{Kind: model.Register, Subject: n.name, Schema: 100 + n.index}, {Kind: model.List}}
		if n.finished = n.finalStep == len(final); n.finished {
			return
		}
		request = final[n.finalStep]
	}
	n.current = model.Operation{Node: n.name, Request: request, Begin: n.all.tick()}
	n.operation = state.NewOperation(stateRequest(request), fmt.Sprint(n.current.Begin))
	n.deadline = n.all.driver.Now + requestDeadline
	n.perform(n.operation.Start(n.state.View()))
}

func (n *node) perform(step state.Step) {
	switch backoff := clock.Time(step.BackoffMillis) * clock.Millisecond; {
	case backoff > 0 && n.all.driver.Now > n.deadline:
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

func (n *node) appended(code errcode.Code) {
	outcome := state.Unknown
	switch code {
	case errcode.None:
		outcome = state.Committed
	case errcode.OffsetOutOfRange, errcode.NotEnoughReplicas:
		outcome = state.NotAppended
	}
	n.perform(n.operation.Appended(outcome, nil))
}

func (n *node) respond(response state.Response) {
	if response.Stale || response.Err != nil && response.Err.Code >= state.StoreError {
		n.abandon()
	} else {
		n.current.Response, n.current.InDoubt = modelResponse(n.current.Request.Kind, response), false
		n.all.record(n.current)
		if n.finalStep > 0 || n.current.Request.Subject == n.name {
			n.finalStep++
		}
	}
	n.after(n.all.driver.Opt.Registry.Pause, n.begin)
}
