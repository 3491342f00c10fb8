package sim

import (
	"fmt"
	"strings"

	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
)

// After the final read and before the nodes stop, the cluster must become idle: no work is pending, all replicas have
// the same records, and no unknown files remain. This detects leaks that are harmless in a short run but would
// accumulate in production.

const (
	quietPoll    = 200 * Millisecond
	quietTimeout = 40 * Second // longer than the timeout of any client request
)

// startQuiesce stops all clients and starts to wait for an idle cluster.
func (w *run) startQuiesce() {
	w.quietSince = w.Now
	w.StopClients()
	w.After(quietPoll, cluster.Event{Kind: cluster.EvQuiet})
}

// unregisteredController describes a controller whose current registration is missing from a node's metadata, or
// returns "". Tools list the controllers from those registrations.
func (w *run) unregisteredController() string {
	for _, v := range w.Voters() {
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

// checkQuiet advances to the shutdown phase once the cluster is idle (oracle L6).
func (w *run) checkQuiet() {
	if w.Phase != cluster.PhaseQuiet || w.Failure != nil {
		return
	}
	pending := ""
	for _, n := range w.Nodes {
		if !n.Serving() && !(n.P != nil && n.P.Booted && !w.Opt.Nodes[n.ID].Broker) {
			pending += n.Name + " is not serving requests; "
			continue
		}
		if list := n.P.Core.Waits(); len(list) > 0 {
			pending += n.Name + " still has pending work: " + strings.Join(list, ", ") + "; "
		}
		if files := n.Logs.Strays(); files != "" && !w.Cfg.BlackBox {
			pending += n.Name + " has leftover files: " + files + "; "
		}
		pending += n.P.Overdue()
		// Skip this check if retention runs too seldom to finish in time.
		checkable := n.Cfg.RetentionCheckMs*int64(Millisecond) <= int64(quietTimeout)/4
		if checkable && !w.Cfg.BlackBox && w.Newest != nil {
			pending += n.Logs.DeletedKept(w.Newest, n.P.CoreView())
		}
	}
	if w.Shares != nil && w.Opt.Shares.PrunesOften {
		pending += w.Shares.Unpruned()
	}
	if pending == "" && !w.Alone() {
		pending = w.unregisteredController()
	}
	if pending == "" {
		pending = w.divergedReplicas()
	}
	switch left, misplaced := w.Moves.Leftovers(), w.Misplaced(); {
	case pending == "" && left == "" && misplaced == "":
		w.Enter(cluster.PhaseStop)
	case misplaced != "" && w.Now > w.quietSince+quietTimeout:
		w.Fail(cluster.Liveness, "M6", fmt.Sprintf(
			"replicas are still in the wrong log directories %s after the last client disconnected: %s",
			w.Now-w.quietSince,
			misplaced))
	case left != "" && w.Now > w.quietSince+quietTimeout:
		w.Fail(cluster.Liveness, "M5", fmt.Sprintf(
			"obsolete files still exist %s after the last client disconnected: %s",
			w.Now-w.quietSince, left))
	case w.Now > w.quietSince+quietTimeout:
		w.Fail(cluster.Liveness, "L6", fmt.Sprintf(
			"the cluster is still not idle %s after the last client disconnected: %s",
			w.Now-w.quietSince, pending))
	case w.Opt.Tier.Backup: // Offset the checks, so that they do not all coincide with periodic restore points.
		w.After(quietPoll+7*Millisecond, cluster.Event{Kind: cluster.EvQuiet})
	default:
		w.After(quietPoll, cluster.Event{Kind: cluster.EvQuiet})
	}
}

// divergedReplicas describes the replicas whose records differ from their leader's, or returns "".
func (w *run) divergedReplicas() string {
	if w.Alone() || w.Cfg.BlackBox || w.Newest == nil {
		return ""
	}
	var logs []*oracle.Logs
	var cores []oracle.Core
	for _, n := range w.Nodes {
		logs, cores = append(logs, n.Logs), append(cores, n.P.CoreView())
	}
	return oracle.DescribeDivergence(w.Newest, logs, cores)
}
