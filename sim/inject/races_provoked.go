package inject

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// This file injects the faults of scenario.Race.

// Fetches are much more frequent than the requests to the controller.
const (
	fetchFaultOneIn   = 30
	requestFaultOneIn = 3
)

// provokeAfterStep injects the faults that follow an output of the core.
func (w *Injector) provokeAfterStep(n *cluster.Node) {
	switch w.ActiveRace() {
	case scenario.LateMessages:
		w.delayMessages(n)
	case scenario.PausedSweep:
		w.pauseSweep(n)
	case scenario.AlternatingLeaders:
		w.alternateLeaders(n)
	case scenario.DepartingCandidate:
		w.findCandidate(n)
	case scenario.RotAtRead:
		w.rotBeforeReads(n)
	}
}

// provokeBeforeStep injects the faults that precede an event. It returns true if the event arrives later.
func (w *Injector) provokeBeforeStep(n *cluster.Node, ev *contract.Event) bool {
	switch w.ActiveRace() {
	case scenario.LateMessages:
		if resp, ok := ev.Answer.(*kmsg.FetchResponse); ok && resp.SessionID != 0 {
			w.raiseFetchedEpoch(n, resp)
		}
		if ev.Kind == contract.EvRequest && ev.Request.Fetch != nil && w.Opt.Profile.MetadataOnly() {
			w.trackProgress(n, ev.Request.Fetch)
		}
	case scenario.FullAtCreation:
		w.fillDiskAtCreation(n, ev)
	case scenario.SlowRestoredLog:
		return w.delayRestoredLog(n, ev)
	case scenario.LateRegistration:
		return w.delayRejection(n, ev)
	}
	return false
}

func (w *Injector) postpone(n *cluster.Node, ev contract.Event, delay Time) {
	w.After(delay, cluster.Event{Kind: cluster.EvCore, Who: n.ID, Life: n.Life, Core: &ev})
}

// alternateLeaders cuts a leader off from its followers when it appends, and restarts it. Each replica thus collects
// epochs that the others lack (KIP-279).
func (w *Injector) alternateLeaders(n *cluster.Node) {
	appends := slices.ContainsFunc(n.P.Fx.Disk, func(op contract.DiskOp) bool {
		return op.Kind == contract.DiskAppend && !op.Copied && op.Stream != stream.Metadata
	})
	if !appends || n.P.Ends() {
		return
	}
	for _, other := range w.Nodes {
		if other != n && w.Opt.Nodes[other.ID].Broker {
			w.CutBetween(int(n.ID), int(other.ID), w.Now+2*Second)
		}
	}
	w.HoldUp()
	w.RecordFault(scenario.CutWay, n.Name)
	w.later(Time(w.raceRNG.N(uint64(200*Millisecond))), func() { n.Strike(scenario.CleanRestart) })
}

// pauseSweep may freeze a leader that starts to delete unknown objects, until a successor has uploaded its own.
func (w *Injector) pauseSweep(n *cluster.Node) {
	for i := range n.P.Fx.Jobs {
		if job := n.P.Fx.Jobs[i].Tier; job != nil && job.Kind == contract.TierSweep && w.raceRNG.IntN(2) == 0 {
			w.later(0, func() {
				n.PausedUntil = max(n.PausedUntil, w.Now+w.Opt.Session()+2*Second)
				w.RecordFault(scenario.NodePause, n.Name)
			})
		}
	}
}

// delayRejection holds the response that metadata.version is too low for a controller's registration, until the
// controller has seen the version rise.
func (w *Injector) delayRejection(n *cluster.Node, ev *contract.Event) bool {
	resp, ok := ev.Answer.(*kmsg.ControllerRegistrationResponse)
	held := ok && resp.ErrorCode == int16(errcode.UnsupportedVersion) && n.P.View.Image != nil &&
		n.P.View.Image.Feature(image.MetadataVersion) < image.MetadataVersionControllers
	if held {
		w.postpone(n, *ev, pollEvery)
	}
	return held
}

// oneInFor returns how rarely a request is delayed. Periodic requests would otherwise keep their sender fenced.
func oneInFor(req kmsg.Request) int {
	if _, isPeriodic := req.(*kmsg.BrokerHeartbeatRequest); isPeriodic {
		return fetchFaultOneIn
	}
	return requestFaultOneIn
}

// delayMessages may delay the requests of a step to other nodes, or their responses.
func (w *Injector) delayMessages(n *cluster.Node) {
	for i := range n.P.Fx.Calls {
		call, oneIn := &n.P.Fx.Calls[i], requestFaultOneIn
		switch req := call.Body.(type) {
		case *kmsg.FetchRequest:
			oneIn = fetchFaultOneIn
			if len(req.Topics) == 0 {
				continue // it reports no position
			} else if call.Lane.Fetches() {
				oneIn /= 3
			}
		case *kmsg.AlterPartitionRequest, *kmsg.AssignReplicasToDirsRequest:
		default:
			if !w.Opt.DelaysRequests(req.Key()) {
				continue
			}
			oneIn = oneInFor(req)
		}
		for _, l := range n.P.Peers {
			if l.To == call.Node && l.Lane == call.Lane && l.Ch != nil && w.raceRNG.IntN(oneIn) == 0 {
				w.delayMessage(l.Ch)
			}
		}
	}
}

// delayMessage delays either the next response or the next request of a connection. The sender of a delayed request
// loses the connection, so its retry and its later requests arrive first.
func (w *Injector) delayMessage(ch *cluster.Channel) {
	response := w.raceRNG.IntN(3) == 0
	longest := scenario.Pick(&w.raceRNG, 1500*Millisecond, 1500*Millisecond, 10*Second)
	if response { // its sender waits meanwhile
		longest = 1500 * Millisecond
	}
	ch.Stall(response, min(Time(w.raceRNG.N(uint64(longest))), w.Opt.Safety-w.Now))
	w.RecordFault(scenario.ConnStall, ch.Name)
	if !response {
		w.later(Microsecond, func() { ch.Reset(false) })
	}
}

// replicaEpoch identifies a replica of the metadata log in one epoch of the quorum.
type replicaEpoch struct {
	id    record.NodeID
	epoch record.Epoch
}

// trackProgress calls OnProgressFell if a fetch reports a lower offset to the quorum leader than the one before it.
func (w *Injector) trackProgress(n *cluster.Node, req *api.FetchRequest) {
	if len(req.Partitions) != 1 || req.Partitions[0].TopicID != stream.MetadataTopic || n != w.QuorumLeader() {
		return
	}
	if w.fetched == nil {
		w.fetched = map[replicaEpoch]record.Offset{}
	}
	p := &req.Partitions[0]
	replica := replicaEpoch{req.ReplicaID, p.CurrentEpoch}
	if p.Offset < w.fetched[replica] && w.OnProgressFell != nil {
		w.later(0, func() { w.OnProgressFell(n) })
	}
	w.fetched[replica] = p.Offset
}

// fillDiskAtCreation may fill the disk after the controller has accepted new partitions, and before they are committed.
func (w *Injector) fillDiskAtCreation(n *cluster.Node, ev *contract.Event) {
	if ev.Kind != contract.EvRequest {
		return
	}
	switch ev.Request.Body.(type) {
	case *kmsg.CreateTopicsRequest, *kmsg.CreatePartitionsRequest:
		b := w.RandomFaultParams(&w.raceRNG)
		if b.Half && reportDiskFull(n, &b, 3500<<10) { // too little for a partition, but enough for coordinators
			w.RecordFault(scenario.DiskFull, n.Name)
		}
	}
}

// raiseFetchedEpoch may give a fetched batch an epoch after the leader's. No CRC covers that field, and a Kafka leader
// sends such a batch if its log changes during the transfer (KAFKA-18723).
func (w *Injector) raiseFetchedEpoch(n *cluster.Node, resp *kmsg.FetchResponse) {
	const epochPosition = 12
	for _, t := range resp.Topics {
		topic, known := w.Newest.TopicByID(t.TopicID)
		for _, p := range t.Partitions {
			if known && len(p.RecordBatches) >= record.HeaderSize && w.raceRNG.IntN(fetchFaultOneIn) == 0 {
				epoch := topic.Partitions[p.Partition].LeaderEpoch + 1
				binary.BigEndian.PutUint32(p.RecordBatches[epochPosition:], uint32(epoch))
				w.Note(n.Name, fmt.Sprintf("receives a batch of %s-%d with epoch %d", topic.Name, p.Partition, epoch))
			}
		}
	}
}

// delayRestoredLog delays the first read of a restored voter's metadata, and crashes the quorum leader. The voter is
// then asked for its vote before it knows its own log. The result is true if the event arrives later.
func (w *Injector) delayRestoredLog(n *cluster.Node, ev *contract.Event) bool {
	r := w.restoring
	if ev.Kind != contract.EvLoaded || r == nil || r == w.slowRestore || r.node != n || !r.done ||
		!w.includesVoter(r) || !w.isRestoreDetectable(r) {
		return false
	}
	w.slowRestore = r
	if n.P.View.Image != nil || w.raceRNG.IntN(2) == 0 {
		return false
	}
	delay := min(2*Second, w.Opt.Safety-w.Now)
	n.SlowUntil, n.SlowBy = max(n.SlowUntil, w.Now+delay), max(n.SlowBy, 1)
	w.postpone(n, *ev, delay)
	w.Note(n.Name, "operator: the restored metadata takes "+delay.String()+" to read")
	w.later(0, func() {
		if leader := w.QuorumLeader(); leader != nil {
			leader.Strike(scenario.ProcessCrash)
		}
	})
	return true
}
