package inject

import (
	"odradek/core/contract"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// rollout is a rolling restart that stops the next node as soon as /readyz succeeds on the previous one,
// as Kubernetes does. A rollout that is unfinished when the faults stop stays so.
type rollout struct {
	left    []*cluster.Node
	setting *contract.KeyValue // that each node gets with its restart; nil: none
}

// beginRollout starts a rollout, unless one is in progress.
func (w *Injector) beginRollout(k scenario.FaultKind, b *cluster.Strike) bool {
	if w.rollingOut {
		return false
	}
	r := &rollout{}
	for i := range w.Nodes {
		r.left = append(r.left, w.Nodes[(int(b.N.ID)+i)%len(w.Nodes)])
	}
	if k == scenario.RollingChange {
		r.setting = new(w.Opt.DrawChange(b.RNG))
	}
	w.rollingOut = true
	w.rollOn(r)
	return true
}

func (w *Injector) rollOn(r *rollout) {
	if len(r.left) == 0 {
		w.rollingOut = false
		w.Reach(mark.RolledOut)
		return
	}
	n := r.left[0]
	r.left = r.left[1:]
	if r.setting != nil {
		n.Settings = append(n.Settings, *r.setting)
		w.Note(n.Name, "operator: the configuration gets "+r.setting.Key+"="+r.setting.Value)
	}
	started := len(n.Incarnations)
	n.Strike(scenario.CleanRestart)
	w.poll(func() bool {
		if len(n.Incarnations) == started || !cluster.Readyz(n) {
			return false
		}
		w.rollOn(r)
		return true
	})
}
