package sim

import (
	"fmt"
	"strings"

	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
)

// When the last reader has gone, and before the nodes stop, all must be at rest: nothing waits for anybody, every replica has the same records, and no file lies about that
// nobody knows. What lingers does no harm in a minute; in a month it does.

const (
	quietLook  = 200 * Millisecond
	quietBound = 40 * Second // longer than any client's request may wait for its time
)

// growQuiet ends all clients.
func (w *run) growQuiet() {
	w.quietSince = w.Now
	w.StopClients()
	w.After(quietLook, cluster.Event{Kind: cluster.EvQuiet})
}

// unnamed tells of a controller that a broker does not know as it is now: tools list them by what is registered.
func (w *run) unnamed() string {
	for _, v := range w.Voters() {
		if v.P.Core.Released() && w.Opt.FirstLevels()[0].From < image.MetadataVersionControllers {
			continue // it may have been refused, and does not ask again
		}
		for _, n := range w.Nodes {
			if im := n.P.View.Image; im == nil || im.Feature(image.MetadataVersion) < image.MetadataVersionControllers {
				continue
			}
			found := false
			for r := range n.P.View.Image.Controllers() {
				found = found || r.ControllerID == v.Self() && r.IncarnationID == v.P.Incarnation
			}
			if !found {
				return n.Name + " does not have the current registration of controller " + v.Name +
					" in its metadata; "
			}
		}
	}
	return ""
}

// checkQuiet goes on to the end when everything is at rest (L6).
func (w *run) checkQuiet() {
	if w.Phase != cluster.PhaseQuiet || w.Failure != nil {
		return
	}
	waits := ""
	for _, n := range w.Nodes {
		if !n.Serving() && !(n.P != nil && n.P.Booted && !w.Opt.Nodes[n.ID].Broker) {
			waits += n.Name + " is not serving requests; "
			continue
		}
		if list := n.P.Core.Waits(); len(list) > 0 {
			waits += n.Name + " still has pending work: " + strings.Join(list, ", ") + "; "
		}
		if files := n.Logs.Strays(); files != "" && !w.Cfg.BlackBox {
			waits += n.Name + " has leftover files: " + files + "; "
		}
		waits += n.P.Overdue()
		// Where retention looks seldom nobody can tell.
		looks := n.Cfg.RetentionCheckMs*int64(Millisecond) <= int64(quietBound)/4
		looks = looks && !n.P.Core.Released() // which keeps a last segment without records
		if looks && !w.Cfg.BlackBox && w.Newest != nil {
			waits += n.Logs.DeletedKept(w.Newest, n.P.CoreView())
		}
	}
	if w.Shares != nil && w.Opt.Shares.PrunesOften {
		waits += w.Shares.Unpruned()
	}
	if waits == "" && !w.Alone() {
		waits = w.unnamed()
	}
	if waits == "" {
		waits = w.differ()
	}
	switch left, misplaced := w.Moves.Leftovers(), w.Misplaced(); {
	case waits == "" && left == "" && misplaced == "":
		w.Enter(cluster.PhaseStop)
	case misplaced != "" && w.Now > w.quietSince+quietBound:
		w.Fail(cluster.Liveness, "M6", fmt.Sprintf(
			"replicas are still in the wrong log directories %s after the last client disconnected: %s",
			w.Now-w.quietSince,
			misplaced))
	case left != "" && w.Now > w.quietSince+quietBound:
		w.Fail(cluster.Liveness, "M5", fmt.Sprintf(
			"obsolete files still exist %s after the last client disconnected: %s",
			w.Now-w.quietSince, left))
	case w.Now > w.quietSince+quietBound:
		w.Fail(cluster.Liveness, "L6", fmt.Sprintf(
			"the cluster is still not idle %s after the last client disconnected: %s",
			w.Now-w.quietSince, waits))
	case w.Opt.Tier.Backup: // the checks must not all coincide with the commits of periodic restore points
		w.After(quietLook+7*Millisecond, cluster.Event{Kind: cluster.EvQuiet})
	default:
		w.After(quietLook, cluster.Event{Kind: cluster.EvQuiet})
	}
}

// differ says which replicas do not have the records that their leader has; "": all do.
func (w *run) differ() string {
	if w.Alone() || w.Cfg.BlackBox || w.Newest == nil {
		return ""
	}
	var logs []*oracle.Logs
	var cores []oracle.Core
	for _, n := range w.Nodes {
		logs, cores = append(logs, n.Logs), append(cores, n.P.CoreView())
	}
	return oracle.Differ(w.Newest, logs, cores)
}
