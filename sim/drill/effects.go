package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/sim/cluster"
)

// watchEffects passes the outputs of every healthy node to findProblem while an action runs. The first problem that it
// reports fails the run as wasted work.
func (d *Drill) watchEffects(findProblem func(*cluster.Node, *contract.Effects) string, action func()) {
	problem := ""
	d.w.OnStep = func(n *cluster.Node, fx *contract.Effects) {
		if problem == "" && !d.outage.affects(n) {
			problem = findProblem(n, fx)
		}
	}
	action()
	if d.w.OnStep = nil; problem != "" {
		d.fail("waste", "%s", problem)
	}
}

// idleWork counts what the nodes do on an idle cluster. Any piece of work may happen twice, because the first time may
// predate the last change of a log.
type idleWork struct {
	d      *Drill
	period Time
	done   map[*cluster.Node]map[string]int
}

// probeInterval is the least time between two probes of the same broker.
const probeInterval = 500 * millisecond

// periodicRequests are the requests that idle nodes send periodically.
var periodicRequests = []kmsg.Key{kmsg.Fetch, kmsg.BrokerHeartbeat, kmsg.BeginQuorumEpoch}

// findRepeatedWork describes work that a node repeats although none of its logs has changed, or returns "".
func (w *idleWork) findRepeatedWork(n *cluster.Node, fx *contract.Effects) (problem string) {
	count := func(limit int, work ...any) {
		if w.done[n] == nil {
			w.done[n] = map[string]int{}
		}
		text := fmt.Sprint(work...)
		if w.done[n][text]++; w.done[n][text] > limit {
			problem = fmt.Sprintf("on an idle cluster, %s repeated this work %d times: %s", n.Name, limit, text)
		}
	}
	for i := range fx.Disk {
		if op := &fx.Disk[i]; op.Kind == contract.DiskAppend { // an expiry has changed a log, so counting starts again
			clear(w.done[n])
		} else {
			count(2, "disk operation ", op.Kind, " on ", op.Stream, " at ", op.Base, op.To)
			if op.Kind == contract.DiskDelete { // retention has changed a log, so checkpoints are due again
				for work := range w.done[n] { // any order: independent
					if strings.HasPrefix(work, "storing ") {
						delete(w.done[n], work)
					}
				}
			}
		}
	}
	for i := range fx.Stores {
		count(2, "storing ", fx.Stores[i].Slot, " with ", string(fx.Stores[i].Bytes))
	}
	for i := range fx.Calls {
		switch key := kmsg.Key(fx.Calls[i].Body.Key()); {
		case key == kmsg.ApiVersions:
			count(2+int(w.period/probeInterval), "probing broker ", fx.Calls[i].Node)
		case w.d.outage.node == nil && !slices.Contains(periodicRequests, key):
			count(2, "sending ", key.Name())
		}
	}
	for i := range fx.Jobs {
		if job := &fx.Jobs[i]; job.Kind == contract.JobScrub && w.d.w.Opt.Groups.WallSpeed == 0 {
			count(2+int(w.period/(Time(n.Cfg.ScrubMs)*millisecond)), "scrubbing ", job.Stream, " at ", job.Scrub.Base,
				job.Scrub.Pos)
		}
	}
	return problem
}
