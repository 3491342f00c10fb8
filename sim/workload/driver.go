package workload

import (
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/linearizability"
	"odradek/sim/inject"
)

// Driver holds the state that the workloads of a run share.
type Driver struct {
	*inject.Injector

	admins   []*admin
	clients  []*Client
	programs []*program
	pipeline *txnPipeline        // nil if the run has no transactional applications
	stalls   map[stream.ID]stall // as of the last periodic check
	// Frozen is set while one voter stays disconnected from the quorum leader, and the others must make progress.
	Frozen           bool
	PartLater        bool // a voter is to be disconnected from the leader only, once there is a leader
	SteadyFrom       Time // from this time on, no new leader may be elected; 0 disables the check
	steadyEpoch      record.Epoch
	offsetsSent      int  // number of offsets that offset senders have sent
	guestMayHaveACL  bool // a client has requested an ALLOW rule for the guest or one of its groups
	Past             history
	allowedAnomalies map[linearizability.Anomaly]int
	checkedOps       int
	topicIDs         map[string][16]byte
	Voting           *voterScenario // nil if the voter set never changes
}

// NewDriver returns the driver for the cluster of an injector, and installs its hooks.
func NewDriver(injector *inject.Injector) *Driver {
	w := &Driver{Injector: injector, allowedAnomalies: map[linearizability.Anomaly]int{}}
	w.ClientHooks = w
	return w
}

// BeginHistory initializes the per-partition oracle state, the record oracle and the clients' history.
func (w *Driver) BeginHistory() {
	w.Ledger.Init(w.World)
	w.JudgeRecords()
	w.Past.init(w)
}

// OnMetadata implements cluster.ClientHooks.
func (w *Driver) OnMetadata() {
	if w.Opt.Hardships.Scribes {
		w.clients[0].poke()
	}
}

// OnCompacted implements cluster.ClientHooks.
func (w *Driver) OnCompacted() {
	for _, c := range w.clients {
		for _, l := range c.lines {
			if k, ok := l.Talk.(*compactionClient); ok {
				k.onCompacted()
			}
		}
	}
}

// OnPowerLoss implements cluster.ClientHooks.
func (w *Driver) OnPowerLoss() { w.Past.powerLost() }

// OnLogCreated implements cluster.ClientHooks.
func (w *Driver) OnLogCreated(topic string, partition int32) { w.Past.created(topic, partition) }

// OnLogRecovered implements cluster.ClientHooks.
func (w *Driver) OnLogRecovered(topic int, partition int32, start, end record.Offset) {
	w.Past.opened(topic, partition, start, end)
}

// PauseProducer implements cluster.ClientHooks.
func (w *Driver) PauseProducer(transactionalID string, d Time) {
	if a := w.pipeline.workerOf(transactionalID); a != nil {
		a.program.pause(d)
	}
}

// HasUnknownOutcome implements cluster.ClientHooks.
func (w *Driver) HasUnknownOutcome(client int, partition int32) bool {
	c := w.clients[client]
	return c.p.awaitsTimeout(partition)
}

// DeletedBelow implements cluster.ClientHooks.
func (w *Driver) DeletedBelow(topic string, partition int32) record.Offset {
	return w.trimmed(topic, partition)
}

// Report returns the anomalies that the clients' settings allow, the number of operations checked and
// the known anomalies of transaction protocol 1. It also stores the history in Config.Record.
func (w *Driver) Report() (allowed map[linearizability.Anomaly]int, checked int, known []KnownAnomaly) {
	if w.Cfg.Record != nil {
		w.Cfg.Record.History = w.Past.SoFar()
	}
	if w.pipeline != nil {
		known = w.pipeline.knownAnomalies
	}
	return w.allowedAnomalies, w.checkedOps, known
}

// CheckHistory checks everything that the clients have produced and consumed.
func (w *Driver) CheckHistory() {
	w.Records.CheckFinalRead()
	w.Past.judge(w.Past.end)
}

// CheckPartialHistory checks the history of a run that has ended before the final read, for example with a wiped disk.
func (w *Driver) CheckPartialHistory() {
	if w.Failure == nil && w.checkedOps == 0 {
		w.Past.judge(w.Past.addDamage)
	}
}
