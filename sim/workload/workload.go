package workload

import (
	"strings"

	"odradek/sim/cluster"
)

// Workload drives one feature during a simulated run. A run calls each method on all workloads in the
// order of its list. A workload does nothing in a run whose options do not ask for it.
type Workload interface {
	// Prepare is called before the nodes start. It may format disks and create oracles.
	Prepare()
	// Start schedules the first events. It uses only the workload's own PRNG streams.
	Start()
	// Stop ends the workload's clients, before the final readers start.
	Stop()
	// Enter is called once at the start of each phase.
	Enter(p cluster.Phase)
	// Pending describes unfinished work, or returns "" if there is none. It is called only when the
	// workloads before it in the list have finished, or when the phase is overdue.
	Pending() string
}

// Defaults implements Workload with methods that do nothing. Embed it and override what you need.
type Defaults struct{}

// Prepare does nothing.
func (Defaults) Prepare() {}

// Start does nothing.
func (Defaults) Start() {}

// Stop does nothing.
func (Defaults) Stop() {}

// Enter does nothing.
func (Defaults) Enter(cluster.Phase) {}

// Pending reports that nothing is pending.
func (Defaults) Pending() string { return "" }

// VoterChanges returns the workload that adds and removes controllers and replaces their disks.
func VoterChanges(w *Driver) Workload { return voterChanges{w: w} }

type voterChanges struct {
	Defaults
	w *Driver
}

func (v voterChanges) Prepare() {
	if v.w.Opt.Voters.First > 0 {
		v.w.startVoterChanges()
	}
}

func (v voterChanges) Pending() string {
	if c := v.w.Voting; c != nil && !c.Healed {
		return "the controllers do not agree yet"
	}
	return ""
}

// Clients returns the workload of the producers and consumers, with their groups and admin requests.
func Clients(w *Driver) Workload { return clientWorkload{w} }

type clientWorkload struct{ w *Driver }

func (l clientWorkload) Prepare() {
	if l.w.Opt.Groups.Partitions > 0 {
		l.w.startGroupOracle()
	}
}

func (l clientWorkload) Start() {
	w := l.w
	for i := range w.Opt.Clients {
		w.clients = append(w.clients, newClient(w, int32(i), &w.Opt.Clients[i]))
	}
	for _, c := range w.clients {
		c.start()
	}
}

func (l clientWorkload) Stop() { l.w.StopClients() }

func (l clientWorkload) Enter(p cluster.Phase) {
	if p == cluster.PhaseRead {
		l.w.startReaders()
	}
	if p == cluster.PhaseDrain || p == cluster.PhaseRead {
		for _, c := range l.w.clients {
			c.poke()
		}
	}
}

func (l clientWorkload) Pending() (text string) {
	for _, c := range l.w.clients {
		if why := c.unfinished(); why != "" {
			text += " " + why
		}
	}
	return strings.TrimPrefix(text, " ")
}

// StopClients ends the producers and consumers.
func (w *Driver) StopClients() {
	for _, c := range w.clients {
		c.stop()
	}
}

// Transactions returns the workload of the transactional read-process-write applications.
func Transactions(w *Driver) Workload { return transactions{w: w} }

type transactions struct {
	Defaults
	w *Driver
}

func (t transactions) Start() {
	w := t.w
	if w.Opt.Txns.Version > 0 {
		w.pipeline = newTxnPipeline(w)
	}
	w.Txns = w.newTxnOracle()
}

func (t transactions) Stop() {
	for _, p := range t.w.programs {
		p.end()
	}
}

func (t transactions) Enter(p cluster.Phase) {
	if p == cluster.PhaseDrain || p == cluster.PhaseRead {
		for _, program := range t.w.programs {
			program.poke()
		}
	}
}

func (t transactions) Pending() string {
	if t.w.pipeline == nil || t.w.Phase != cluster.PhaseDrain {
		return ""
	}
	return t.w.pipeline.unfinished()
}

// Admins returns the workload of the admin clients that change metadata.
func Admins(w *Driver) Workload { return adminWorkload{w: w} }

type adminWorkload struct {
	Defaults
	w *Driver
}

func (a adminWorkload) Start() {
	for i := range a.w.Opt.Admins {
		a.w.admins = append(a.w.admins, newAdmin(a.w, int32(i)))
	}
}

func (a adminWorkload) Enter(p cluster.Phase) {
	for _, client := range a.w.admins {
		if p == cluster.PhaseDrain && a.w.Alone() { // in a cluster, HealNetwork does this
			client.done = 0
			client.poke()
		}
	}
}

func (a adminWorkload) Pending() string {
	for _, client := range a.w.admins {
		if !client.finished() {
			return client.name + " is still waiting for a response: " + a.w.States()
		}
	}
	return ""
}
