package workload

import (
	"odradek/clientlib/proto"
	"odradek/core/base/prng"
)

// Application is the logic of a simulated client process, for workloads in other packages.
type Application interface {
	// Work does whatever is due.
	Work()
	// Due returns when Work must be called next, if at all.
	Due() (Time, bool)
	// Done receives the result of Process.Do.
	Done(*proto.Completion)
}

// Process is a simulated process with a Kafka client.
type Process struct {
	p   *program
	app Application
}

// Launch starts a process.
func (w *Driver) Launch(name string, rng prng.Source, cfg proto.Config, app Application) Process {
	process := Process{w.launch(name, rng, cfg), app}
	process.p.app = process
	return process
}

// Random returns the process's random stream.
func (p Process) Random() *prng.Source { return &p.p.rng }

// Client returns the process's Kafka client.
func (p Process) Client() *proto.Client { return p.p.client }

// Pause freezes the process. Its connections stay open.
func (p Process) Pause(d Time) { p.p.pause(d) }

// Do starts an operation, and returns the ID of its completion.
func (p Process) Do(o proto.Operation) uint64 { return p.p.client.Do(p.p.now(), o) }

// Wake schedules a call of the application's Work method. Call it after another process has given this one work.
func (p Process) Wake() { p.p.poke() }

// LoseReplies breaks each open connection just before its next response.
func (p Process) LoseReplies() {
	for _, l := range p.p.links {
		l.ch.LosesReply = true
	}
}

// Kill ends the process.
func (p Process) Kill() { p.p.end() }

func (p Process) work()                     { p.app.Work() }
func (p Process) due() (Time, bool)         { return p.app.Due() }
func (p Process) done(d *proto.Completion)  { p.app.Done(d) }
func (p Process) delivered(*proto.Delivery) {}
