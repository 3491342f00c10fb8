package demotion

import (
	"odradek/core/config"
	"odradek/core/record"
)

// A leader acknowledges acks=1 before its followers have the record, and learns of its successor only after that one
// leads. Before the controller deposes a reachable leader, it therefore asks it to hold those acknowledgements,
// and waits until the followers have all earlier records. See design record 124.

// Exposure tells whether a leader change can lose records that a broker has acknowledged.
type Exposure int8

// The exposures.
const (
	Unexposed Exposure = iota // the broker has never received a write with acks=1
	Exposed
	Secured // it holds acknowledgements, and its in-sync followers have all that it has acknowledged
)

// Readiness is the state of a handover.
type Readiness int

// The states of a handover.
const (
	Ready Readiness = iota
	Pending
	Expired // the followers have not caught up in time
)

const (
	// catchUpMs is how long followers may take to catch up, in addition to the exchange of heartbeats.
	catchUpMs = 5000
	// roundMs exceeds the interval at which brokers check their followers, and at which the controller asks again.
	roundMs = 500
)

// handover is the request to one broker to hold its acknowledgements.
type handover struct {
	sinceMs, askedMs int64
	progressMs       int64         // when the followers last came closer
	unsecured        int64         // see Report.Unsecured
	secured          bool          // according to a report that arrived after the request
	dropsLagging     bool          // see giveUpFollowers
	until            record.Offset // the broker must apply this metadata first, because it may name its successors
}

func (h *handover) receive(nowMs int64, r *Report) {
	if h.secured = r != nil && r.Exposure == Secured; r == nil {
		return
	}
	if r.Unsecured < h.unsecured && !h.dropsLagging {
		h.progressMs = nowMs
	}
	h.unsecured = r.Unsecured
}

// Secure asks a broker to prepare a handover. The caller repeats the call while the result is Pending.
func (d *Detector) Secure(nowMs int64, id record.NodeID, cfg *config.Node) Readiness {
	if r := d.reports[id]; r.Report == nil || r.Exposure == Unexposed {
		return Ready
	}
	h := d.handovers[id]
	if h == nil {
		h = &handover{sinceMs: nowMs}
		d.handovers[id] = h
	}
	h.askedMs, h.until = nowMs, 0
	switch {
	case h.secured:
		return Ready
	case nowMs-h.sinceMs > exchangeMs(cfg)+catchUpMs:
		return Expired
	}
	return Pending
}

// exchangeMs is how long a request takes to reach a broker, and its result to return.
func exchangeMs(cfg *config.Node) int64 { return 2*cfg.Replication.HeartbeatMs + roundMs }

// secureStalled is Secure for a broker that must be demoted in any case. If followers do not catch up, the broker
// removes them from its ISRs, as the lag timeout would later. It then keeps only those partitions. The result is false
// while the demotion must wait.
func (r *review) secureStalled(id record.NodeID) bool {
	readiness := r.Secure(r.nowMs, id, r.cfg)
	if readiness != Expired {
		return readiness == Ready
	}
	h := r.handovers[id]
	return h.giveUpFollowers(r.nowMs-h.sinceMs, r.cfg)
}

// SecureRequested is Secure for a change that an operator has requested, so it never expires. It waits for as long as
// the followers make progress, and then gives up those that still lack records.
func (d *Detector) SecureRequested(nowMs int64, id record.NodeID, cfg *config.Node) Readiness {
	readiness := d.Secure(nowMs, id, cfg)
	if readiness != Expired {
		return readiness
	}
	h := d.handovers[id]
	if idleMs := nowMs - max(h.sinceMs, h.progressMs); idleMs > exchangeMs(cfg)+catchUpMs &&
		h.giveUpFollowers(idleMs, cfg) {
		return Ready
	}
	return Pending
}

// giveUpFollowers asks the broker to remove the lagging followers from its ISRs. It reports whether the broker has had
// enough time for that, waitedMs into the handover. A broker that cannot even change its ISRs has failed.
func (h *handover) giveUpFollowers(waitedMs int64, cfg *config.Node) (timedOut bool) {
	h.dropsLagging = true
	return waitedMs > catchUpMs+2*exchangeMs(cfg)+roundMs
}

// VerdictFor returns the verdict that a broker must receive.
func (d *Detector) VerdictFor(id record.NodeID) Verdict {
	v := d.Verdict
	if h := d.handovers[id]; h != nil {
		v.HoldAcks, v.DropLagging = true, h.dropsLagging
	}
	return v
}

// endHandovers releases the brokers that know the result of their handover. end is that of the metadata log.
func (d *Detector) endHandovers(nowMs int64, end record.Offset) {
	for id, h := range d.handovers { // any order: each by itself
		r := d.reports[id]
		if nowMs-h.askedMs <= roundMs || h.until == 0 {
			h.until = end
		} else if r.Report == nil || r.Metadata >= h.until {
			delete(d.handovers, id)
		}
	}
}

// HandsOver reports whether a broker has been asked to hold its acknowledgements.
func (d *Detector) HandsOver() bool { return len(d.handovers) > 0 }
