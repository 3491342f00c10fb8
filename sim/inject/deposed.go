package inject

import (
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// deposed is a leader that is cut off while clients still reach it. The next leader is crashed or
// cut off soon after. So the first one comes back with a log that may be longer than the others',
// and of an older epoch: elections and followers must tell the two apart.
type deposed struct {
	who   *cluster.Node // nil: nobody is
	topic string        // of whose first partition; "": of the metadata quorum
	ends  Time          // it comes back by then
	falls Time          // when its successor does; 0: there is none yet
	blow  cluster.Strike
}

// deposedStep is how long it is cut off at a time.
const deposedStep = 10 * Millisecond

// rules returns the node that leads in the latest epoch, by its own word; nil: none does.
func (d *deposed) rules(w *Injector) (ruler *cluster.Node) {
	if d.topic != "" {
		ruler, _, _ = w.Leads(d.topic, 0)
		return ruler
	}
	latest := record.NoEpoch
	for _, n := range w.Voters() {
		if n.P == nil || !n.P.Booted {
			continue
		}
		if q := n.Quorum(); cluster.Leads(&q) && q.Epoch > latest {
			ruler, latest = n, q.Epoch
		}
	}
	return ruler
}

// depose begins to cut a leader off: that of the quorum, or of a topic that clients write to.
func (w *Injector) depose(b *cluster.Strike) bool {
	d := deposed{ends: w.Now + 6*Second, blow: *b}
	if len(w.Opt.Topics) > 0 && (b.Small%2 == 0 || len(w.Voters()) < 3) {
		d.topic = w.Opt.Topics[b.Small/2%len(w.Opt.Topics)].Name
	}
	if d.who = d.rules(w); w.deposed.who != nil || d.who == nil {
		return false
	}
	w.deposed = d
	w.staysDeposed()
	return true
}

// staysDeposed keeps the leader cut off until its successor falls.
func (w *Injector) staysDeposed() {
	d := &w.deposed
	next := d.rules(w)
	succeeded := next != nil && next != d.who
	if w.Phase != cluster.PhaseSafety || w.Now >= d.ends || d.falls > 0 && w.Now >= d.falls {
		if w.Phase == cluster.PhaseSafety && succeeded {
			w.fallsToo(next)
		}
		d.who = nil
		return
	}
	if d.falls == 0 && succeeded {
		d.falls = w.Now + Time(1+d.blow.Small)*deposedStep
	}
	w.Isolate(d.who, 2*deposedStep)
	w.After(deposedStep, cluster.Event{Kind: cluster.EvDeposed})
}

// fallsToo has the successor fall.
func (w *Injector) fallsToo(n *cluster.Node) {
	switch b := &w.deposed.blow; {
	case b.Half:
		w.Isolate(n, 2*Second+b.Size)
	case b.Size%2 == 0:
		n.Strike(scenario.PowerLoss)
	default:
		n.Strike(scenario.ProcessCrash)
	}
}
