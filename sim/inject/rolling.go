package inject

import (
	"slices"

	"odradek/core/contract"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// rollout is a rolling restart that stops the next node as soon as /readyz succeeds on the previous one, as Kubernetes
// does. A rollout that is unfinished when the faults stop is never completed.
type rollout struct {
	remaining []*cluster.Node
	setting   *contract.KeyValue // a property that each node gets with its restart, or nil
	mistake   cluster.RetentionMistake
}

// beginRollout starts a rollout, unless one is in progress.
func (w *Injector) beginRollout(k scenario.FaultKind, b *cluster.Strike) bool {
	if w.rollingOut {
		return false
	}
	r := &rollout{}
	for i := range w.Nodes {
		r.remaining = append(r.remaining, w.Nodes[(int(b.N.ID)+i)%len(w.Nodes)])
	}
	if k == scenario.RollingChange {
		r.setting = new(w.Opt.RandomRollingChange(b.RNG))
		if w.toleratesRetentionMistake() {
			r.mistake = scenario.Pick(b.RNG, cluster.NoMistake, cluster.OmittedRetention, cluster.ShortRetention)
		}
	}
	w.rollingOut = true
	w.restartNextNode(r)
	return true
}

// toleratesRetentionMistake reports whether several brokers state a default retention, and none of them acts as Kafka.
func (w *Injector) toleratesRetentionMistake() bool {
	hasKafka := slices.ContainsFunc(w.Opt.Nodes, func(n scenario.NodeOptions) bool { return n.Kafkas })
	return w.Opt.Profile.Name == scenario.Operator && w.Opt.BrokerCount() > 1 && !hasKafka
}

func (w *Injector) restartNextNode(r *rollout) {
	if len(r.remaining) == 0 {
		w.rollingOut = false
		w.Reach(mark.RolledOut)
		return
	}
	n := r.remaining[0]
	r.remaining = r.remaining[1:]
	if r.setting != nil {
		n.Settings = append(n.Settings, *r.setting)
		w.Note(n.Name, "operator: the configuration gets "+r.setting.Key+"="+r.setting.Value)
	}
	// A value that all brokers have is no mistake, so only the last node ever gets a short one.
	isLast := n == w.Nodes[len(w.Nodes)-1]
	if r.mistake == cluster.OmittedRetention || r.mistake == cluster.ShortRetention && isLast {
		n.RetentionMistake = r.mistake
		w.Note(n.Name, "operator: the configuration gets "+string(r.mistake))
	}
	started := len(n.Incarnations)
	n.Strike(scenario.CleanRestart)
	w.poll(func() bool {
		if len(n.Incarnations) == started || !cluster.Readyz(n) {
			return false
		}
		w.restartNextNode(r)
		return true
	})
}
