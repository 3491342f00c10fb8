package drill

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/sim/cluster"
)

// watchEffects shows the effects of every healthy node to a check while an action runs. The first complaint of the
// check fails the run as wasted work.
func (d *Drill) watchEffects(complain func(*cluster.Node, *contract.Effects) string, action func()) {
	complaint := ""
	d.w.OnStep = func(n *cluster.Node, fx *contract.Effects) {
		if complaint == "" && !d.outage.affects(n) {
			complaint = complain(n, fx)
		}
	}
	action()
	if d.w.OnStep = nil; complaint != "" {
		d.fail("waste", "%s", complaint)
	}
}

// writesNothing checks that an action makes no coordinator append a record for a group or transactional ID.
func (d *Drill) writesNothing(what, key string, action func()) {
	d.watchEffects(func(n *cluster.Node, fx *contract.Effects) string {
		for i := range fx.Disk {
			op := &fx.Disk[i]
			if op.Kind == contract.DiskAppend && !op.Copied && bytes.Contains(op.Batch.Data, []byte(key)) {
				return fmt.Sprintf("%s appended a record for %s", n.Name, what)
			}
		}
		return ""
	}, action)
}

// idleWork counts what the nodes do on an idle cluster. Any piece of work may happen twice, because the first time may
// predate the last change of a log.
type idleWork struct {
	d      *Drill
	period Time
	done   map[*cluster.Node]map[string]int
}

// keepsInTouch are the requests that idle nodes send periodically.
var keepsInTouch = []kmsg.Key{kmsg.Fetch, kmsg.BrokerHeartbeat, kmsg.BeginQuorumEpoch}

// complain describes work that a node repeats although none of its logs has changed, or returns "".
func (w *idleWork) complain(n *cluster.Node, fx *contract.Effects) (complaint string) {
	count := func(most int, work ...any) {
		if w.done[n] == nil {
			w.done[n] = map[string]int{}
		}
		text := fmt.Sprint(work...)
		if w.done[n][text]++; w.done[n][text] > most {
			complaint = fmt.Sprintf("on an idle cluster, %s repeated this work %d times: %s", n.Name, most, text)
		}
	}
	for i := range fx.Disk {
		if op := &fx.Disk[i]; op.Kind == contract.DiskAppend { // an expiry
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
		if key := kmsg.Key(fx.Calls[i].Body.Key()); w.d.outage.node == nil && !slices.Contains(keepsInTouch, key) {
			count(2, "sending ", key.Name())
		}
	}
	for i := range fx.Jobs {
		if job := &fx.Jobs[i]; job.Kind == contract.JobScrub && w.d.w.Opt.Groups.WallSpeed == 0 {
			count(2+int(w.period/(Time(n.Cfg.ScrubMs)*millisecond)), "scrubbing ", job.Stream, " at ", job.Scrub.Base,
				job.Scrub.Pos)
		}
	}
	return complaint
}
