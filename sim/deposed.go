package sim

import "odradek/core/record"

// deposed is a leader that is cut off while clients still reach it. The next leader is crashed or
// cut off soon after. So the first one comes back with a log that may be longer than the others',
// and of an older epoch: elections and followers must tell the two apart.
type deposed struct {
	who   *node  // nil: nobody is
	topic string // of whose first partition; "": of the metadata quorum
	ends  Time   // it comes back by then
	falls Time   // when its successor does; 0: there is none yet
	blow  blow
}

// deposedStep is how long it is cut off at a time.
const deposedStep = 10 * Millisecond

// rules returns the node that leads in the latest epoch, by its own word; nil: none does.
func (d *deposed) rules(w *Injector) (ruler *node) {
	if d.topic != "" {
		ruler, _, _ = w.leads(d.topic, 0)
		return ruler
	}
	latest := record.NoEpoch
	for _, n := range w.voters() {
		if n.p == nil || !n.p.booted {
			continue
		}
		if q := n.quorum(); leads(&q) && q.Epoch > latest {
			ruler, latest = n, q.Epoch
		}
	}
	return ruler
}

// depose begins to cut a leader off: that of the quorum, or of a topic that clients write to.
func (w *Injector) depose(b *blow) bool {
	d := deposed{ends: w.now + 6*Second, blow: *b}
	if len(w.opt.Topics) > 0 && (b.small%2 == 0 || len(w.voters()) < 3) {
		d.topic = w.opt.Topics[b.small/2%len(w.opt.Topics)].Name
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
	if w.phase != phaseSafety || w.now >= d.ends || d.falls > 0 && w.now >= d.falls {
		if w.phase == phaseSafety && succeeded {
			w.fallsToo(next)
		}
		d.who = nil
		return
	}
	if d.falls == 0 && succeeded {
		d.falls = w.now + Time(1+d.blow.small)*deposedStep
	}
	w.isolate(d.who, 2*deposedStep)
	w.after(deposedStep, event{kind: evDeposed})
}

// fallsToo has the successor fall.
func (w *Injector) fallsToo(n *node) {
	switch b := &w.deposed.blow; {
	case b.half:
		w.isolate(n, 2*Second+b.size)
	case b.size%2 == 0:
		n.strike(powerLoss)
	default:
		n.strike(processCrash)
	}
}
